"""Commit waits on hosts of tiers.sh, each read on its own skewed raw clock.

    commit_wait.py order BUILD PAGES    runs until PAGES.stop exists
"""
import os
import subprocess
import sys
import time

sys.path.insert(0, "contrib/examples")
NONE = 2**63 - 1


def serve(page: str) -> None:
    """Answers each line with a reading; "wait" first makes that one past."""
    from clock import Clock
    clock = Clock(page)
    for line in sys.stdin:
        now = clock.timeline()
        if line == "wait\n" and now.latest_ns != NONE:
            try:
                clock.timeline_wait_until_past(now.latest_ns, 10**9)
            except TimeoutError:
                now.latest_ns = NONE
        print(now.earliest_ns, now.latest_ns, now.epoch, flush=True)


class Host:
    """A reader of one page."""

    def __init__(self, build: str, line: str) -> None:
        _, ppm, offset, self.page = line.split()
        self.reader = subprocess.Popen(
            [sys.executable, "-B", __file__, "serve", self.page], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            env={**os.environ, "LD_PRELOAD": build + "/skew.so",
                 "LIBRAFTFS_CLOCK": build + "/libraftfs-clock.so",
                 "SKEW_RAW_PPM": ppm, "SKEW_RAW_NS": offset})

    def ask(self, what: str) -> list[int]:
        """Earliest, latest and epoch."""
        assert self.reader.stdout is not None
        print(what, file=self.reader.stdin, flush=True)
        return [int(word) for word in self.reader.stdout.readline().split()]


def order(hosts: list[Host], stop: str) -> bool:
    """After a wait on one host, every host must read a later time."""
    waits = 0
    while not os.path.exists(stop) or waits == 0:
        for first in hosts:
            time.sleep(0.02)
            _, stamp, epoch = first.ask("wait")
            if stamp == NONE:
                continue
            waits += 1
            for second in hosts:
                _, latest, its = second.ask("read")
                if latest <= stamp:
                    print(f"{second.page} in epoch {its} is {stamp - latest} ns",
                          f"before {first.page} in epoch {epoch}")
                    return False
    print(waits, "commit waits")
    return True


def main() -> bool:
    """Runs the command of the arguments."""
    if sys.argv[1] == "serve":
        serve(sys.argv[2])
        return True
    with open(sys.argv[3], encoding="ascii") as pages:
        hosts = [Host(sys.argv[2], line) for line in pages]
    return order(hosts, sys.argv[3] + ".stop")


sys.exit(not main())
