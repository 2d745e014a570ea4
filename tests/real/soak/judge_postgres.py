"""PostgreSQL as a judge, with data checksums, bulk loads and index builds."""
import errno
import io
import os
import re
import shutil
import signal
import subprocess
import time
from pathlib import Path
from typing import Any

import psycopg2  # type: ignore[import]

from judge import SLOTS, Judge, ProgramError, Wrong, execute, value_of
from losses import Symptom, symptoms_in
from processes import text_of

AS_POSTGRES: dict[str, Any] = {"user": "postgres", "group": "postgres", "extra_groups": []}
# With few buffers the server reads back what it wrote. With many, it can run long without a write that fails.
BUFFERS = ("512kB", "16MB")
# With the minimal WAL, only fsync(2) makes a bulk load or a new index durable.
SETTINGS = """listen_addresses= max_connections=8 autovacuum=off jit=off
    wal_level=minimal max_wal_senders=0 wal_skip_threshold=64kB min_wal_size=4MB max_wal_size=16MB
    restart_after_crash=off dynamic_shared_memory_type=sysv max_parallel_workers=0""".split()
BULK_ROWS = 4000
SCHEMA = f"""create extension amcheck
create table list (number bigint primary key)
create table slots (slot int primary key, value bytea)
create table bulk (number int, key text)
create index by_key on bulk (key)
insert into bulk select n, n from generate_series(0, {BULK_ROWS - 1}) n
update pg_database set datistemplate = false
drop database template0
drop database template1
"""
# Classes of SQLSTATE: corruption or an internal error, a violated constraint, a wrong catalog.
DAMAGE = ("XX", "23", "42")


def program(name: str) -> Path:
    return max(Path("/usr/lib/postgresql").glob(f"*/bin/{name}"), key=lambda path: float(path.parts[-3]))


class Postgres(Judge):
    errors = (psycopg2.Error,)

    @property
    def data(self) -> Path:
        return self.mount / "data"

    def create(self) -> None:
        """On the local disk and without the templates, which is much faster."""
        shutil.chown(self.run_dir, "postgres")
        local = self.run_dir / "data"
        execute(program("initdb"), "--no-sync", "--data-checksums", "--wal-segsize=1", "--no-locale", "-A", "trust",
                local, **AS_POSTGRES)
        execute(program("postgres"), "--single", "-F", "-D", local, "-c", "exit_on_error=on", "postgres",
                input=SCHEMA.encode(), **AS_POSTGRES)
        execute("cp", "-a", local, self.data)
        shutil.rmtree(local)

    def start(self) -> None:
        shutil.chown(self.run_dir, "postgres")
        # Its process id belongs to another namespace.
        (self.data / "postmaster.pid").unlink(missing_ok=True)
        self.server = subprocess.Popen([program("postgres"), "-D", self.data, "-k", self.run_dir,
                                        "-B", self.chance.choice(BUFFERS),
                                        *(f"--{setting}" for setting in SETTINGS)], **AS_POSTGRES)
        while "ready to accept connections" not in text_of(self.run_dir / "log"):
            if self.server.poll() is not None:
                raise self.server_error()
            time.sleep(0.1)
        self.connection, self.other_connection = self.connect(), self.connect()

    def connect(self) -> Any:
        connection = psycopg2.connect(host=str(self.run_dir), user="postgres", dbname="postgres")
        connection.autocommit = True
        return connection

    def switch_backend(self) -> None:
        """One process then uses what another has written, through old descriptors or new ones."""
        self.connection, self.other_connection = self.other_connection, self.connection
        if self.chance.random() < 0.05:
            self.connection.close()
            self.connection = self.connect()

    def server_error(self) -> ProgramError:
        lines = text_of(self.run_dir / "log").splitlines()
        return ProgramError(" ".join([line for line in lines if "FATAL" in line or "PANIC" in line] or lines[-2:]))

    def sql(self, statement: str, *values: object) -> list[Any]:
        with self.connection.cursor() as cursor:
            cursor.execute(statement, values or None)
            return cursor.fetchall() if cursor.description else []

    def commit(self, number: int) -> None:
        # A commit syncs only the WAL, so the tables have unsynced data between transactions.
        self.pause()
        self.switch_backend()
        self.sql("select sum(length(md5(value))) from slots")
        with self.connection:
            self.sql("insert into slots values (%s, %s) on conflict (slot) do update set value = excluded.value",
                     number % SLOTS, value_of(number))
            self.sql("insert into list values (%s)", number)

    def numbers(self) -> list[int]:
        return [number for number, in self.sql("select number from list")]

    def value(self, slot: int) -> bytes | None:
        rows = self.sql("select value from slots where slot = %s", slot)
        if len(rows) > 1:
            raise Wrong(f"slot {slot} has {len(rows)} rows")
        return bytes(rows[0][0]) if rows else None

    def check_bulk(self) -> None:
        (count, total), = self.sql("select count(*), sum(number) from bulk")
        if (count, total) != (BULK_ROWS, sum(range(BULK_ROWS))):
            raise Wrong(f"a bulk load of {BULK_ROWS} rows has {count} rows with the sum {total}")

    def check(self) -> None:
        """Only the tables that change. stop() checks the others too."""
        self.check_bulk()
        for table in "list", "slots", "bulk", "pg_class":
            if damage := self.sql("select blkno, msg from verify_heapam(%s, check_toast => true)", table):
                raise Wrong(f"amcheck of {table}: {damage[:3]}")
            self.sql("select bt_index_parent_check(indexrelid, true) from pg_index where indrelid = %s::regclass",
                     table)

    def maintain(self) -> None:
        self.check_bulk()
        if self.chance.random() < 0.5:
            self.sql(self.chance.choice(("checkpoint", "vacuum list, slots, pg_class", "reindex table list")))
            return
        rows = "".join(f"{number}\t{self.chance.randbytes(30).hex()}\n" for number in range(BULK_ROWS))
        with self.connection, self.connection.cursor() as cursor:
            cursor.execute("drop index by_key; truncate bulk")
            cursor.copy_from(io.StringIO(rows), "bulk")
            self.pause()
            cursor.execute("create index by_key on bulk (key)")
            self.pause()

    def stop(self) -> None:
        execute(program("pg_amcheck"), "--heapallindexed", "-h", self.run_dir, "-U", "postgres", "postgres")
        self.connection.close()
        self.server.send_signal(signal.SIGINT)
        if self.server.wait() != 0:
            raise self.server_error()
        execute(program("pg_checksums"), "--check", self.data)

    def proves_damage(self, error: Exception) -> bool:
        """An errno that PostgreSQL does not expect, such as ETIMEDOUT, is an internal error too."""
        if not isinstance(error, psycopg2.Error) or error.diag.severity != "ERROR":
            return False
        cause = str(error)
        if cause.startswith("checkpoint request failed"):  # only the log has the checkpointer's error
            earlier = text_of(self.run_dir / "log").rpartition("ERROR:  checkpoint request failed")[0]
            cause = earlier.rpartition("checkpoint starting")[2]
        has_errno = any(os.strerror(number) in cause for number in errno.errorcode)
        return (error.pgcode or "").startswith(DAMAGE) and not has_errno

    def symptoms(self, error: Exception) -> list[Symptom]:
        """If another process of the server has failed, only the log has its error."""
        logged = re.findall("(?:ERROR|FATAL|PANIC): .*", text_of(self.run_dir / "log"))
        return symptoms_in("\n".join([str(error), *logged]))
