"""Takes something of a node until it is refused, and prints how much it got.

    limits.py LIBRARY WHERE connections|sessions|files|names

"names" prints nothing: it makes enough long names for an index of more than 1 MiB.
"""
import ctypes
import sys
from concurrent.futures import ThreadPoolExecutor

ROOT = ctypes.c_uint64(1)
MOST = 40
lib = ctypes.CDLL(sys.argv[1])
where, what = sys.argv[2:]


def connect() -> ctypes.c_void_p | None:
    fs = ctypes.c_void_p()
    assert lib.raftfs_open(where.encode(), ctypes.byref(fs)) == 0
    clients.append(fs)
    attr = (ctypes.c_uint64 * 16)()
    return fs if lib.raftfs_getattr(fs, ROOT, attr) == 0 else None


def pin(fs: ctypes.c_void_p | None, number: int) -> bool:
    attr = (ctypes.c_uint64 * 16)()
    assert fs and lib.raftfs_lookup(fs, ROOT, b"file%d" % number, attr) == 0
    return bool(lib.raftfs_pin(fs, ctypes.c_uint64(attr[0])) == 0)


def make_name(number: int) -> None:
    new = (ctypes.c_uint32 * 12)(0, 0, 0o100644)
    assert lib.raftfs_create(first, ROOT, b"%0255d" % number, new, (ctypes.c_uint64 * 16)()) == 0


def take(number: int) -> bool:
    if what == "connections":
        return connect() is not None
    return pin(connect(), 0) if what == "sessions" else pin(first, number)


clients: list[ctypes.c_void_p] = []
first = connect() if what in ("files", "names") else None
if what == "names":
    with ThreadPoolExecutor(32) as pool:
        list(pool.map(make_name, range(3500)))
else:
    print(next((number for number in range(MOST) if not take(number)), MOST))
for client in clients:
    lib.raftfs_close(client)
