"""inotify on a mount, compared with a local file system.

notified.py LOCAL THERE HERE: HERE is mounted with -o inotify, THERE is the same
tree through another node.
"""
import ctypes
import itertools
import os
import select
import struct
import subprocess
import sys

from lockers import verdict

EVENTS = {0x2: "modify", 0x4: "attrib", 0x40: "moved_from", 0x80: "moved_to",
          0x100: "create", 0x200: "delete", 0x400: "delete_self",
          0x800: "move_self"}
IS_DIR = 0x40000000
HEAD = struct.Struct("iIII")
LIBC = ctypes.CDLL(None)

BEFORE = "mkdir sub; echo a >log; echo a >conf; echo a >sub/old"
WATCHED = (".", "sub", "log", "conf")
CHANGES = """
    echo b >>log; chmod 600 log; echo b >new; mv new conf; ln -s log link
    mv log sub/log; mv sub moved; echo c >>moved/log; mkfifo moved/pipe
    rm moved/old moved/log moved/pipe; rmdir moved
    mkdir again; rmdir again; mkdir again; echo kept >again/file
"""


def shell(folder, commands):
    subprocess.run(["sh", "-ec", commands], cwd=folder, check=True)


def watch(folder, names):
    fd = LIBC.inotify_init()
    for name in names:
        path = os.fsencode(f"{folder}/{name}")
        assert LIBC.inotify_add_watch(fd, path, sum(EVENTS)) > 0
    return fd


def events_until(fd, folder, marker):
    """Make a marker in the folder, and return the events before it."""
    os.mkdir(f"{folder}/{marker}")
    events = []
    while select.select([fd], [], [], 120)[0]:
        data = os.read(fd, 1 << 16)
        while data:
            watched, mask, _, length = HEAD.unpack_from(data)
            name = data[HEAD.size:HEAD.size + length].rstrip(b"\0").decode()
            data = data[HEAD.size + length:]
            if name == marker:
                # The kernel merges equal events only until they are read.
                return [event for event, _ in itertools.groupby(events)]
            if mask & ~IS_DIR in EVENTS:
                events.append((watched, EVENTS[mask & ~IS_DIR], name, mask >= IS_DIR))
    raise TimeoutError(f"no event for {marker} after {events}")


def play(there, here):
    top = watch(here, ["."])
    shell(there, f"mkdir play; cd play; {BEFORE}")
    events_until(top, there, "ready")
    fd = watch(f"{here}/play", WATCHED)
    shell(f"{there}/play", CHANGES)
    return fd, events_until(fd, f"{there}/play", "played")


def main(local, there, here):
    _, expected = play(local, local)
    fd, seen = play(there, here)
    verdict(f"changes of another node raise the {len(expected)} events of local ones",
            seen == expected)
    if seen != expected:
        print(f"expected {expected}\nseen     {seen}")
    there, here = f"{there}/play", f"{here}/play"
    with open(f"{here}/again/file") as file:
        verdict("raising them changes nothing", file.read() == "kept\n"
                and sorted(os.listdir(there)) == sorted(os.listdir(f"{local}/play")))
    shell(here, "mkdir own; rmdir own")
    verdict("changes through the mount itself are reported once",
            len(events_until(fd, there, "once")) == 2)
    for number in range(20):
        shell(there, "mkdir cwd cwd/a")
        os.chdir(f"{here}/cwd")
        os.rename(f"{here}/cwd", f"{here}/cwd{number}")
    events_until(fd, there, "settled")
    verdict("a working directory keeps its path", os.getcwd() == f"{here}/cwd19")


if __name__ == "__main__":
    main(*sys.argv[1:])
