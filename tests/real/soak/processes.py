"""Processes and mounts of the soak's namespaces. No function here waits for a FUSE mount."""
import contextlib
import ctypes
import os
import subprocess
import tempfile
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

MNT_FORCE, MNT_DETACH = 1, 2


@dataclass
class Process:
    pid: int
    parent: int
    gid: int
    name: str
    alive: bool  # False if the main thread has ended; other threads can still hang


class Command(subprocess.Popen):
    """Its output goes to a file, because a daemon or a hung child would keep a pipe open."""

    def __init__(self, *words: object, log: Path | None = None, **options: Any) -> None:
        self.file = open(log, "ab+") if log else tempfile.TemporaryFile("ab+")
        super().__init__([str(word) for word in words], stdin=subprocess.DEVNULL, stdout=self.file,
                         stderr=self.file, cwd="/", **options)

    def ended(self) -> bool:
        return self.poll() is not None

    def output(self) -> str:
        self.file.seek(0)
        return self.file.read().decode(errors="replace").strip()

    def must_succeed(self) -> str:
        if self.wait(120) != 0:
            raise RuntimeError(f"{self.args!r} failed: {self.output()}")
        return self.output()


def text_of(path: Path) -> str:
    """Empty if the file, or its process, does not exist."""
    try:
        return path.read_text(errors="replace")
    except OSError:
        return ""


def all_processes() -> list[Process]:
    """Reads only "status": "stat" and "cmdline" can block while the process hangs."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        lines = text_of(Path("/proc", pid, "status")).splitlines()
        if fields := dict(line.partition(":\t")[::2] for line in lines):
            found.append(Process(int(pid), int(fields["PPid"]), int(fields["Gid"].split()[0]),
                                 fields["Name"], fields["State"][0] not in "ZX"))
    return found


def descendants(pid: int) -> list[Process]:
    everyone = all_processes()
    found = [p for p in everyone if p.parent == pid]
    for parent in found:
        found.extend(p for p in everyone if p.parent == parent.pid)
    return found


def send(processes: Iterable[Process], number: int) -> None:
    for process in processes:
        with contextlib.suppress(ProcessLookupError):
            os.kill(process.pid, number)


def stacks(processes: Iterable[Process]) -> str:
    """The kernel stacks. Threads of a process that wait in the same place share a line."""
    lines = []
    for process in processes:
        threads: dict[str, list[str]] = {}
        with contextlib.suppress(OSError):
            for task in Path(f"/proc/{process.pid}/task").iterdir():
                place = text_of(task / "wchan")
                # "stack" blocks while its thread hangs in execve(2).
                reader = Command("cat", task / "stack")
                try:
                    if reader.wait(2) == 0:
                        frames = [line.split()[1].split("+")[0] for line in reader.output().splitlines()]
                        place = " < ".join(frames[:8]) or "running"
                except subprocess.TimeoutExpired:
                    reader.kill()
                threads.setdefault(place, []).append(task.name)
        lines.append(f"    {process.name}, pid {process.pid}")
        lines += [f"      {len(ids)} x {place}" for place, ids in threads.items()]
    return "\n".join(lines)


def mount_types() -> dict[Path, str]:
    rows = (line.split() for line in text_of(Path("/proc/self/mounts")).splitlines())
    return {Path(row[1]): row[2] for row in rows}


def detach(path: Path, abort: bool) -> None:
    """With abort, all requests of the FUSE connection fail, which wakes whatever hangs in it."""
    ctypes.CDLL(None).umount2(bytes(path), MNT_DETACH | (MNT_FORCE if abort else 0))
