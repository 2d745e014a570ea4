"""lock_owners.py MOUNT1 MOUNT2 MOUNT3 PID_OF_MOUNT3: when locks end."""
import errno
import fcntl
import multiprocessing
import os
import signal
import struct
import sys
import time

from lockers import count, cross, verdict

PATIENCE_S = 120
WHOLE = struct.pack("hhqqi4x", fcntl.F_WRLCK, os.SEEK_SET, 0, 0, 0)


def create(path):
    return os.open(path, os.O_RDWR | os.O_CREAT)


def error_of(function, *arguments):
    try:
        function(*arguments)
    except OSError as error:
        return error.errno
    return 0


def takes(fd):
    return error_of(fcntl.fcntl, fd, fcntl.F_OFD_SETLK, WHOLE) == 0


def soon(function, *arguments):
    end = time.monotonic() + PATIENCE_S
    while not function(*arguments):
        if time.monotonic() > end:
            return False
        time.sleep(0.05)
    return True


def start(function, *arguments):
    process = multiprocessing.Process(target=function, args=arguments, daemon=True)
    process.start()
    return process


def all_end(processes):
    return soon(lambda: all(process.exitcode == 0 for process in processes))


def descriptions(here, there):
    mine, beside, other = (create(f"{mount}/ofd") for mount in (here, here, there))
    verdict("the lock of an open file description keeps all others out",
            takes(mine) and not takes(beside) and not takes(other))
    os.close(beside)
    os.close(os.dup(mine))
    verdict("it stays when other descriptors are closed", not takes(other))
    os.close(mine)
    verdict("it ends with the last descriptor", soon(takes, other))


def deadlock(here):
    first, second = f"{here}/first", f"{here}/second"
    for path in (first, second):
        os.close(create(path))
    queue, barrier = multiprocessing.Queue(), multiprocessing.Barrier(2)
    verdict("a circle within one mount is EDEADLK for one process",
            all_end([start(cross, first, second, queue, barrier),
                     start(cross, second, first, queue, barrier)])
            and {queue.get(), queue.get()} == {0, errno.EDEADLK})


def neighbours(here, there):
    fd = create(f"{here}/counter")
    os.write(fd, b"0")
    os.fsync(fd)
    verdict("a lock passes between processes of one mount and of another",
            all_end([start(count, "flock", f"{mount}/counter", 20)
                     for mount in (here, here, there, there)])
            and os.pread(fd, 9, 0) == b"80")


def wait_for_lock(path, queue):
    queue.put(error_of(fcntl.lockf, create(path), fcntl.LOCK_EX))


def lost_session(here, paused, pid):
    wanted = create(f"{here}/wanted")
    fcntl.lockf(wanted, fcntl.LOCK_SH)
    queue = multiprocessing.Queue()
    writer = start(wait_for_lock, f"{paused}/wanted", queue)
    writer.join(1)
    verdict("a writer waits for a reader of another node", queue.empty())
    old, new = create(f"{paused}/lost"), create(f"{here}/lost")
    fcntl.lockf(old, fcntl.LOCK_EX)
    os.kill(pid, signal.SIGSTOP)
    verdict("the locks of a silent mount end with its session", soon(takes, new))
    os.kill(pid, signal.SIGCONT)
    verdict("its program gets EIO", error_of(os.write, old, b"late") == errno.EIO)
    writer.join(3)
    verdict("a request that waited is not granted", writer.is_alive())
    os.close(wanted)
    verdict("it gets the lock in the new session", queue.get(timeout=PATIENCE_S) == 0)
    os.close(old)
    verdict("and the mount respects the new owner", not takes(create(f"{paused}/lost")))


def main(here, there, paused, pid):
    descriptions(here, there)
    deadlock(here)
    neighbours(here, there)
    lost_session(here, paused, int(pid))


if __name__ == "__main__":
    main(*sys.argv[1:])
