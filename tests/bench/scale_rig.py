"""The cluster of scale_costs.py, and its instruments.

Three nodes have default options, except for the level of their logs. n1 leads and has the mount. The follower n3 is
measured: its data is an ext4 on a loop device, whose counters include the journal and all rewritten pages.
"""
import contextlib
import json
import os
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

MIB = 1 << 20
FILES_PER_DIR = 1000
PATIENCE_S = 600


def execute(*words: object) -> str:
    result = subprocess.run([str(word) for word in words], capture_output=True, text=True, timeout=6 * PATIENCE_S)
    if result.returncode != 0:
        raise RuntimeError(f"{result.args[:8]} failed: {result.stderr}")
    return result.stdout


def wait_for(what: str, done: Callable[[], object], step_s: float = 0.1) -> None:
    end_s = time.monotonic() + PATIENCE_S
    while not done():
        if time.monotonic() > end_s:
            raise TimeoutError(f"waited {PATIENCE_S} s for {what}")
        time.sleep(step_s)


def words_of(path: Path | str) -> list[str]:
    """Empty if the file, or its process, is gone."""
    try:
        return Path(path).read_text().split()
    except OSError:
        return []


def files_below(directory: Path, pattern: str = "*") -> Iterator[tuple[Path, os.stat_result]]:
    for path in directory.rglob(pattern):
        with contextlib.suppress(FileNotFoundError):
            yield path, path.stat()


def space_of(directory: Path) -> int:
    return sum(status.st_blocks * 512 for _, status in files_below(directory))


def length_of(directory: Path, pattern: str = "*") -> int:
    """Leaves out the space that is allocated ahead."""
    return sum(status.st_size for _, status in files_below(directory, pattern))


class Node:
    def __init__(self, programs: Path, directory: Path) -> None:
        self.programs = programs
        self.dir = directory
        self.conf = directory / "raftfs.conf"
        self.socket = directory / "run/files.sock"
        self.data = directory / "data"
        self.cli = [str(programs / "raftfs"), "-c", str(self.conf), "-t", str(PATIENCE_S)]

    def raftfs(self, *words: object) -> str:
        return execute(*self.cli, *words)

    def peak_bytes(self, *words: object) -> int:
        """Runs a command, and returns its largest resident size. That includes mapped files."""
        pid = os.posix_spawn(self.cli[0], [*self.cli, *map(str, words)], os.environ,
                             file_actions=[(os.POSIX_SPAWN_DUP2, 2, 1)])
        _, status, usage = os.wait4(pid, 0)
        if status != 0:
            raise RuntimeError(f"{words} failed")
        return usage.ru_maxrss << 10

    def status(self, daemon: str) -> dict[str, Any]:
        """Empty while the daemon does not answer."""
        text = subprocess.run([*self.cli, "status", "--json"], capture_output=True).stdout
        nodes = json.loads(text or "{}").get("nodes", [])
        return next((node.get(daemon) or {} for node in nodes if node["name"] == self.dir.name), {})

    def pids(self) -> list[int]:
        """The supervisor comes first."""
        return [int(pid) for first in words_of(self.dir / "run/supervisor.pid")[:1]
                for pid in (first, *words_of(f"/proc/{first}/task/{first}/children"))]

    def anonymous_bytes(self) -> int:
        tables = (words_of(f"/proc/{pid}/status") for pid in self.pids())
        return sum(int(words[words.index("RssAnon:") + 1]) << 10 for words in tables if "RssAnon:" in words)

    def processor_s(self) -> float:
        ticks = sum(int(word) for pid in self.pids() for word in words_of(f"/proc/{pid}/stat")[13:15])
        return ticks / os.sysconf("SC_CLK_TCK")

    def stop(self, in_order: bool = True) -> None:
        pids = self.pids()
        for pid in pids[:1] if in_order else pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGTERM if in_order else signal.SIGKILL)
        wait_for("the node to stop", lambda: not any(Path(f"/proc/{pid}").exists() for pid in pids))

    def start(self) -> None:
        """Returns after the node's first answer."""
        self.socket.unlink(missing_ok=True)
        self.launch()
        wait_for("the node's socket", self.socket.exists, 0.002)
        self.raftfs("stat", "/")

    def launch(self) -> None:
        with open(self.dir / "log", "a") as log:
            subprocess.run(["setsid", "-f", self.programs / "raftfs-supervisor", "-c", self.conf],
                           stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=True)

    def import_files(self, top: Path, count: int, file_bytes: int) -> None:
        """top is a new directory in a mount."""
        directories = [top / str(number) for number in range(count // FILES_PER_DIR)]
        for directory in directories:
            directory.mkdir(parents=True)
        execute(self.programs / "tests/bench/treeload", self.socket, FILES_PER_DIR, file_bytes,
                *(directory.stat().st_ino for directory in directories))


class Disk:
    def __init__(self, image: Path, path: Path, size_bytes: int) -> None:
        self.image = image
        self.path = path
        path.mkdir(parents=True)
        execute("mkfs.ext4", "-q", "-b", 4096, image, f"{size_bytes // MIB}M")
        self.mount()
        (path / "lost+found").rmdir()

    def mount(self) -> None:
        execute("mount", "-o", "loop,noinit_itable", self.image, self.path)
        self.device = Path(execute("findmnt", "-no", "SOURCE", self.path).strip())

    def drop_cache(self) -> None:
        execute("umount", self.path)
        with open(self.image) as image:
            os.fsync(image.fileno())
            os.posix_fadvise(image.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        self.mount()

    def counter_bytes(self, column: int) -> int:
        return int(words_of(f"/sys/block/{self.device.name}/stat")[column]) * 512

    def read_bytes(self) -> int:
        return self.counter_bytes(2)

    def written_bytes(self) -> int:
        execute("sync", "-f", self.path)
        return self.counter_bytes(6)

    def inode_count(self) -> int:
        status = os.statvfs(self.path)
        return status.f_files - status.f_ffree


class Rig:
    def __init__(self, programs: Path, directory: Path, disk_bytes: int) -> None:
        self.programs = programs
        self.nodes = [Node(programs, directory / name) for name in ("n1", "n2", "n3")]
        self.leader, _, self.node = self.nodes
        self.storaged = self.node.data / "storaged"
        self.disk = Disk(directory / "disk", self.node.data, disk_bytes)
        self.mount = directory / "mnt"
        self.peak_memory_bytes = self.peak_log_bytes = 0
        self.lengths: dict[Path, int] = {}  # of each base and change file that ever existed
        self.sampling = threading.RLock()
        cluster = (programs / "raftfs", "-d", directory, "cluster")
        execute(*cluster, "up")
        execute(*cluster, "down")
        for node in self.nodes:
            node.conf.write_text(node.conf.read_text() + "log { level = info }\n")
        execute(*cluster, "up")
        self.mount.mkdir()
        subprocess.run([programs / "raftfs-mount", self.leader.socket, self.mount], check=True)
        threading.Thread(target=self.keep_sampling, daemon=True).start()

    def sample(self) -> None:
        with self.sampling:
            self.peak_memory_bytes = max(self.peak_memory_bytes, *(node.anonymous_bytes() for node in self.nodes))
            self.peak_log_bytes = max(self.peak_log_bytes, space_of(self.node.data / "raftd"))
            for path, status in files_below(self.storaged / "snapshots"):
                self.lengths[path] = max(self.lengths.get(path, 0), status.st_size)

    def keep_sampling(self) -> None:
        while True:
            self.sample()
            time.sleep(0.2)

    def made_bytes(self, suffix: str) -> int:
        """All that went into bases (.snap) or change files (.changes) so far."""
        with self.sampling:
            self.sample()
            return sum(length for path, length in self.lengths.items() if path.suffix == suffix)

    def logged_count(self, text: str) -> int:
        return (self.node.dir / "log").read_text().count(text)

    def data_bytes(self) -> int:
        return space_of(self.storaged / "chunks") + space_of(self.storaged / "packs")

    def drop_cache(self) -> None:
        with self.sampling:
            self.disk.drop_cache()

    def await_whole(self) -> None:
        index = self.leader.status("storage")["applied_index"]

        def is_whole() -> bool:
            status = self.node.status("storage")
            return status.get("applied_index", 0) >= index and status.get("copies", {}).get("complete", False)

        wait_for("n3 to have all data", is_whole, 0.2)

    def await_rest(self, quiet_s: float) -> None:
        """Waits until deferred work and the freeing of space have ended. A few entries renew sessions."""
        def progress() -> tuple[int, int]:
            return self.node.status("storage")["applied_index"], self.data_bytes()

        def rests() -> bool:
            index, data_bytes = progress()
            time.sleep(quiet_s)
            later_index, later_bytes = progress()
            return later_index - index <= 2 and later_bytes == data_bytes

        wait_for("the cluster to rest", rests)
        if self.leader.status("raft")["role"] != "leader":
            self.leader.raftfs("leader", "transfer", "n1")

    def make_base(self) -> int:
        """Returns its size. A backup begins with a new base."""
        with subprocess.Popen([*self.node.cli, "backup", "-"], stdout=subprocess.PIPE) as backup:
            if not backup.stdout or not backup.stdout.read(1):
                raise RuntimeError("the backup did not begin")
            backup.kill()
        return max((self.storaged / "snapshots").glob("*.snap")).stat().st_size

    def import_files(self, name: str, count: int, file_bytes: int) -> None:
        self.leader.import_files(self.mount / name, count, file_bytes)

    def write_file(self, name: str, mib: int) -> None:
        execute("dd", "if=/dev/urandom", f"of={self.mount / name}", "bs=1M", f"count={mib}", "conv=fsync")
