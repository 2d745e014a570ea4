"""Processes that a test steers call by call, each with one file open."""
import fcntl
import mmap
import multiprocessing
import os
import signal
import struct
import time

PATIENCE_S = int(os.environ.get("PATIENCE_S", "90"))
FLOCK = "hhqqi4x"
HANGS = "no answer"
SH, EX, UN, NB = fcntl.LOCK_SH, fcntl.LOCK_EX, fcntl.LOCK_UN, fcntl.LOCK_NB
PAGES: dict[int, mmap.mmap] = {}


def interrupt(*_):
    raise OSError(4, "interrupted")


def serve(path, pipe):
    signal.signal(signal.SIGUSR1, interrupt)
    fd = os.open(path, os.O_RDWR | os.O_CREAT)
    while True:
        function, arguments = pipe.recv()
        pipe.send("begun")
        try:
            pipe.send(function(fd, *arguments) or 0)
        except OSError as error:
            pipe.send(error.errno)


class Program:
    """A call gives the function's result, 0 for None, or the errno."""

    def __init__(self, path):
        self.pipe, theirs = multiprocessing.Pipe()
        self.process = multiprocessing.get_context("fork").Process(
            target=serve, args=(path, theirs), daemon=True)
        self.process.start()
        self(os.get_inheritable)

    def begin(self, function, *arguments):
        self.pipe.send((function, arguments))
        self.result()

    def result(self, seconds=PATIENCE_S):
        return self.pipe.recv() if self.pipe.poll(seconds) else HANGS

    def waits(self, function, *arguments):
        self.begin(function, *arguments)
        return not self.pipe.poll(0.2)

    def __call__(self, function, *arguments):
        self.begin(function, *arguments)
        return self.result()


def end_programs():
    for process in multiprocessing.active_children():
        process.kill()


def soon(function):
    end = time.monotonic() + PATIENCE_S
    while not function():
        if time.monotonic() > end:
            return False
        time.sleep(0.05)
    return True


def in_the_way(fd):
    """The type and the process of the lock that F_GETLK finds."""
    asked = struct.pack(FLOCK, fcntl.F_WRLCK, os.SEEK_SET, 0, 0, 0)
    found = struct.unpack(FLOCK, fcntl.fcntl(fd, fcntl.F_GETLK, asked))
    return found[0], found[4]


def add_one(fd):
    """To a counter in a mapping of the file."""
    if fd not in PAGES:
        PAGES[fd] = mmap.mmap(fd, mmap.PAGESIZE)
    struct.pack_into("q", PAGES[fd], 0, struct.unpack_from("q", PAGES[fd])[0] + 1)


def msync(fd):
    PAGES[fd].flush()
