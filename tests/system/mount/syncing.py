"""For sync_test.sh and the guests of tests/real/kernels/sync.sh.

    syncing.py syncfs FD              call it, and print its error
    syncing.py write CALL DIR... -- COMMAND...
                                      leave unsent changes of each kind in each DIR, make the
                                      call (sync, syncfs or none), and run COMMAND; files stay open
    syncing.py check DIR              print the names in DIR whose data is missing
"""
import ctypes
import errno
import mmap
import os
import pathlib
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / "lib"))
import burst

NAMES = [f"closed{i}" for i in range(10)] + ["open", "mapped"]
libc = ctypes.CDLL(None, use_errno=True)


def data_of(name):
    return name.encode().ljust(16, b".") * (1 << 17 if name == "mapped" else 100)


def syncfs(fd):
    return errno.errorcode[ctypes.get_errno()] if libc.syncfs(fd) != 0 else None


def write(top):
    mapped = os.open(f"{top}/mapped", os.O_RDWR | os.O_CREAT)
    os.ftruncate(mapped, len(data_of("mapped")))
    pages = mmap.mmap(mapped, 0)
    os.mkdir(f"{top}/burst")
    if top.endswith("fast"):
        burst.burst(f"{top}/burst")
    for name in NAMES[:-2]:
        pathlib.Path(top, "burst", name).write_bytes(data_of(name))
    return pages, os.open(f"{top}/open", os.O_WRONLY | os.O_CREAT)


def write_and_call(call, tops, command):
    # A child that starts later would close the files, and so send their data.
    runner = subprocess.Popen(["sh", "-c", 'read -r _ && exec "$@"', "sh", *command], stdin=subprocess.PIPE)
    opened = [write(top) for top in tops]
    for pages, fd in opened:
        pages[:] = data_of("mapped")
        os.write(fd, data_of("open"))
    if call == "sync":
        os.sync()
    elif call == "syncfs":
        assert not any(syncfs(fd) for _, fd in opened)
    runner.communicate(b"\n")
    os._exit(runner.returncode)


def is_whole(top, name):
    path = pathlib.Path(top, "burst" if name.startswith("closed") else "", name)
    return path.exists() and path.read_bytes() == data_of(name)


if sys.argv[1] == "syncfs":
    sys.exit(syncfs(int(sys.argv[2])))
elif sys.argv[1] == "write":
    split = sys.argv.index("--")
    write_and_call(sys.argv[2], sys.argv[3:split], sys.argv[split + 1:])
else:
    print(*(name for name in NAMES if not is_whole(sys.argv[2], name)))
