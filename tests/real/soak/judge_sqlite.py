"""SQLite as a judge, with a rollback journal or in WAL mode. It syncs as it does by default.

So nothing syncs the removal of the journal, which is the commit. The unlock that follows must make it durable.
"""
import ctypes
import errno
import random
import re
import sqlite3
from pathlib import Path

from judge import SLOTS, Judge, ProgramError, Wrong, value_of
from losses import UNTOLD, Symptom

PREAD = ctypes.CFUNCTYPE(ctypes.c_ssize_t, ctypes.c_int, ctypes.c_void_p, ctypes.c_size_t, ctypes.c_int64,
                         use_errno=True)
LOGGER = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.c_int, ctypes.c_char_p)
SQLITE_CONFIG_LOG = 16


class Vfs(ctypes.Structure):
    """struct sqlite3_vfs of version 3, as far as needed."""
    _fields_ = [("integers", ctypes.c_int * 3), ("pointers", ctypes.c_void_p * 16),
                ("xSetSystemCall", ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_char_p, PREAD))]


class ReadMonitor:
    """Notices failed reads, because SQLite reports "malformed" for EIO as it does for wrong data."""

    def __init__(self) -> None:
        self.failed = False
        self.original = PREAD(("pread64", ctypes.CDLL(None)))
        self.replacement = PREAD(self.pread)
        library = ctypes.CDLL("libsqlite3.so.0")
        library.sqlite3_vfs_find.restype = ctypes.POINTER(Vfs)
        vfs = library.sqlite3_vfs_find(None)
        for name in b"pread", b"pread64":
            vfs.contents.xSetSystemCall(vfs, name, self.replacement)

    def pread(self, *arguments: int) -> int:
        count = self.original(*arguments)
        self.failed |= count < 0
        return count


class ErrorLog:
    """Only SQLite's log has the errno of a failed sync. Create the object while no database is open."""

    def __init__(self) -> None:
        self.symptoms: list[Symptom] = []
        self.logger = LOGGER(self.log)
        library = ctypes.CDLL("libsqlite3.so.0")
        if (library.sqlite3_shutdown() or library.sqlite3_config(SQLITE_CONFIG_LOG, self.logger, None) or
                library.sqlite3_initialize()):
            raise RuntimeError("SQLite refuses a function for its log")

    def log(self, _context: int, code: int, message: bytes) -> None:
        call = re.match(rb"os_unix.c:\d+: \((\d+)\) (\w+)", message)
        if call and code & 0xff in (sqlite3.SQLITE_IOERR, sqlite3.SQLITE_CANTOPEN):
            self.symptoms.append(Symptom(int(call[1]), b"sync" in call[2]))


class Sqlite(Judge):
    errors = (sqlite3.Error,)
    journal_mode = "delete"

    def __init__(self, mount: Path, run_dir: Path, chance: random.Random) -> None:
        super().__init__(mount, run_dir, chance)
        self.log = ErrorLog()
        self.reads = ReadMonitor()

    def create(self) -> None:
        db = sqlite3.connect(self.mount / "db")
        db.executescript(f"""
            pragma journal_mode = {self.journal_mode};
            create table list (number integer, key integer);
            create index by_key on list (key);
            create table slots (slot integer primary key, value blob);""")
        db.close()

    def start(self) -> None:
        self.db = sqlite3.connect(self.mount / "db", timeout=20, isolation_level=None)
        if self.chance.random() < 0.5:
            # These change no promise. SQLite then writes before the commit, and reads back what it wrote.
            self.db.executescript("pragma cache_size = 5; pragma wal_autocheckpoint = 100")

    def commit(self, number: int) -> None:
        self.db.rollback()
        self.db.execute("begin immediate")
        self.db.execute("replace into slots values (?, ?)", (number % SLOTS, value_of(number)))
        self.pause()
        self.db.execute("insert into list values (?, ?)", (number, self.chance.getrandbits(60)))
        self.db.execute("commit")

    def numbers(self) -> list[int]:
        return [number for number, in self.db.execute("select number from list")]

    def value(self, slot: int) -> bytes | None:
        rows = self.db.execute("select value from slots where slot = ?", (slot,)).fetchall()
        return rows[0][0] if rows else None

    def check(self) -> None:
        report = " ".join(line for line, in self.db.execute("pragma integrity_check"))
        if report != "ok":
            unreadable = "error code" in report or "failed to" in report.lower()
            raise (ProgramError if unreadable or self.reads.failed else Wrong)(f"integrity_check: {report}")

    def maintain(self) -> None:
        self.db.executescript(self.chance.choice(("vacuum", "reindex", "pragma wal_checkpoint(truncate)")))

    def stop(self) -> None:
        self.db.close()

    def proves_damage(self, error: Exception) -> bool:
        code = getattr(error, "sqlite_errorcode", 0) & 0xff
        return code in (sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB) and not self.reads.failed

    def symptoms(self, error: Exception) -> list[Symptom]:
        """SQLite logs no failed read, write or lock. A write gives SQLITE_FULL for ENOSPC."""
        code = getattr(error, "sqlite_errorcode", 0)
        if code == sqlite3.SQLITE_FULL:
            return [Symptom(errno.ENOSPC, False)]
        if code == sqlite3.SQLITE_IOERR_WRITE:
            return [Symptom(number, False) for number in (errno.EIO, errno.EDQUOT, errno.ESTALE)]
        is_io = code & 0xff == sqlite3.SQLITE_IOERR or isinstance(error, ProgramError) or self.reads.failed
        return self.log.symptoms or ([Symptom(UNTOLD, False)] if is_io else [])


class SqliteWal(Sqlite):
    maps_for_writing = True  # its index
    kernel_writes = True
    journal_mode = "wal"
