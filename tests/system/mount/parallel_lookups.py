"""PID DIRECTORY FUSECTL: the kernel queues several lookups and listings of one directory for a stopped mount.

The mount has a long attr_timeout, so that the calls need no other request first.
"""

import os
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

EACH = 4
LIMIT_S = 60


def is_stopped(pid: int) -> bool:
    try:
        return all("\nState:\tT" in path.read_text() for path in Path(f"/proc/{pid}/task").glob("*/status"))
    except OSError:  # a thread has just ended
        return False


def main() -> None:
    pid, directory, fusectl = int(sys.argv[1]), Path(sys.argv[2]), Path(sys.argv[3])
    listings = [os.scandir(directory) for _ in range(EACH)]
    device = directory.stat().st_dev
    waiting = fusectl / str(os.major(device) << 20 | os.minor(device)) / "waiting"
    until_s = time.monotonic() + LIMIT_S
    with ThreadPoolExecutor(2 * EACH) as pool:
        os.kill(pid, signal.SIGSTOP)
        try:
            while not is_stopped(pid):
                assert time.monotonic() < until_s, "the mount does not stop"
                time.sleep(0.01)
            found = pool.map(os.stat, [directory / str(number) for number in range(EACH)])
            listed = pool.map(lambda listing: {entry.inode() for entry in listing}, listings)
            while (count := int(waiting.read_text())) < 2 * EACH:
                assert time.monotonic() < until_s, f"only {count} requests wait"
                time.sleep(0.01)
        finally:
            os.kill(pid, signal.SIGCONT)
        assert list(listed) == EACH * [{status.st_ino for status in found}]


if __name__ == "__main__":
    main()
