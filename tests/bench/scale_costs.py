"""Grows one cluster, does the same jobs at each size, and compares their costs. scale.sh runs it.

    scale_costs.py PROGRAMS DIRECTORY ROUNDS SIZE...

Bytes are counted between two clean stops of the node. Each stop ends with a checkpoint, so they cover whole periods.
A new base is rare, and would make the result a matter of chance. It comes when the change files have as many dead
bytes as it will have. So a job pays for each byte of its changes twice, and for no base that falls into its time.
The rows "at the device" have no such correction, and the row "bases for each byte of changes" checks the premise.
"""
import collections
import contextlib
import json
import os
import random
import statistics
import sys
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from scale_rig import FILES_PER_DIR, MIB, Rig, length_of, space_of, wait_for

FILE_BYTES = 1024
BLOCK_BYTES = 4096
FULL_SIZE = 100_000  # a smaller first size shrinks the jobs too
BATCH_FILES = 30_000  # their entries exceed raft.snapshot_after
OVERWRITES, OVERWRITES_PER_S = 1024, 50
IMAGE_MIB, IMAGE_ROUNDS, IMAGE_SNAPSHOTS, IMAGE_REST_S, IMAGE_TARGET = 32, 32, 2, 60, 1.5
BACKUP_WRITES, BACKUP_MEMORY_MIB = 4, 128
FREED_S = 6  # freed chunks wait for a checkpoint


@dataclass
class Row:
    ratio_max: float | None
    value_max: float | None
    values: list[float] = field(default_factory=list)

    def ratio(self) -> float:
        """The largest value against the smallest."""
        least, most = min(self.values), max(self.values)
        return most / least if least > 0 else 1 if most == least else float("inf")

    def verdict(self) -> str:
        checks = {}
        if self.value_max:
            checks[f"at most {self.value_max:g}"] = max(self.values) <= self.value_max
        if self.ratio_max:
            checks[f"within {self.ratio_max:g} x"] = self.ratio() <= self.ratio_max
        return "; ".join(f"{target}: {'reached' if holds else 'missed'}" for target, holds in checks.items())


class Table:
    def __init__(self, sizes: list[int]) -> None:
        self.sizes = sizes
        self.rows: dict[str, Row] = {}
        self.start_s = time.monotonic()

    def add(self, name: str, value: float, within: float | None = None, at_most: float | None = None) -> None:
        self.rows.setdefault(name, Row(within, at_most)).values.append(value)
        print(f"{time.monotonic() - self.start_s:5.0f} s  {name}: {value:,.2f}", file=sys.stderr, flush=True)

    def show(self) -> None:
        for title, has_target in ("Other figures", False), ("Targets", True):
            print(f"\n{title + ', at so many files':62}", *(f"{size:12,}" for size in self.sizes), " ratio")
            for name, row in self.rows.items():
                if bool(row.verdict()) == has_target:
                    result = [f"{row.ratio():6.2f}", row.verdict()] if len(row.values) == len(self.sizes) else []
                    print(f"{name:62}", *(f"{value:12,.2f}" for value in row.values), *result)


def overwrite_block(fd: int, file_mib: int) -> int:
    offset = random.randrange(0, file_mib * MIB, BLOCK_BYTES)
    os.pwrite(fd, random.randbytes(BLOCK_BYTES), offset)
    return offset


class Jobs:
    def __init__(self, rig: Rig, table: Table, rounds: int) -> None:
        self.rig = rig
        self.add = table.add
        self.rounds = rounds
        self.share = min(1, table.sizes[0] / FULL_SIZE)
        self.batch_files = self.scaled(BATCH_FILES // FILES_PER_DIR) * FILES_PER_DIR
        self.size = 0
        self.asked_base_bytes = 0

    def scaled(self, amount: int) -> int:
        return max(1, round(amount * self.share))

    def file_count(self) -> int:
        return self.rig.leader.status("storage")["files"]

    def make_base(self) -> int:
        before = self.rig.made_bytes(".snap")
        size = self.rig.make_base()
        self.asked_base_bytes += self.rig.made_bytes(".snap") - before
        return size

    def counters_at_stop(self) -> dict[str, int]:
        rig = self.rig
        rig.await_whole()
        rig.node.stop()
        counters = {"device": rig.disk.written_bytes(), "bases": rig.made_bytes(".snap"),
                    "changes": rig.made_bytes(".changes"), "state": length_of(rig.storaged, "state.mdb"),
                    "data": rig.data_bytes(), "inodes": rig.disk.inode_count(),
                    "checkpoints": rig.logged_count("checkpoint at ")}
        rig.node.start()
        rig.await_whole()
        return counters

    def count_writes(self, job: str, work: Callable[[], None], user_bytes: int, within: float | None) -> dict[str, int]:
        before = self.counters_at_stop()
        work()
        self.rig.await_whole()
        log_bytes = sum(link["received_bytes"] for link in self.rig.node.status("raft")["links"])
        cost = {name: value - before[name] for name, value in self.counters_at_stop().items()}
        written = cost["device"] - cost["bases"] + cost["changes"]
        self.add(f"{job}: MiB written", written / MIB, within)
        self.add(f"{job}: MiB written at the device", cost["device"] / MIB)
        self.add(f"{job}: bytes written for each byte", written / user_bytes)
        self.add(f"{job}: checkpoints before the stop", cost["checkpoints"])
        return cost | {"log": log_bytes}

    @contextlib.contextmanager
    def small_writer(self, longest_ms: list[float]) -> Iterator[None]:
        """Syncs 100 bytes every 20 ms, and appends its longest wait to the list."""
        over = threading.Event()

        def write() -> float:
            longest_s = 0.0
            with open(self.rig.mount / "small", "wb", 0) as file:
                while not longest_s or not over.wait(0.02):
                    start_s = time.monotonic()
                    os.pwrite(file.fileno(), random.randbytes(100), 0)
                    os.fdatasync(file.fileno())
                    longest_s = max(longest_s, time.monotonic() - start_s)
            return longest_s

        with ThreadPoolExecutor() as pool:
            writer = pool.submit(write)
            try:
                yield
            finally:
                over.set()
        longest_ms.append(writer.result() * 1000)

    def large_file(self) -> None:
        """Runs once, in the empty tree, where no freed pages hide the growth of the state."""
        mib, empty_bytes = self.scaled(1024), self.make_base()
        cost = self.count_writes(f"one file of {mib} MiB", lambda: self.rig.write_file("large", mib), mib * MIB, None)
        cost["base"] = self.make_base() - empty_bytes
        for part in "data", "state", "base", "changes", "log":
            self.add(f"each GiB: KiB of {part}", cost[part] / mib)
        self.add("each GiB: inodes", cost["inodes"] * 1024 / mib)
        (self.rig.mount / "large").unlink()
        wait_for("the space of the large file", lambda: self.rig.data_bytes() < cost["data"] / 2, 1)

    def grow(self) -> None:
        rig = self.rig
        count = max(1, round((self.size - self.file_count()) / FILES_PER_DIR)) * FILES_PER_DIR
        start_s = time.monotonic()
        rig.import_files(f"tree{self.size}", count, FILE_BYTES)
        self.add("growth: files a second", count / (time.monotonic() - start_s))
        rig.await_rest(FREED_S)
        self.add("each file: bytes of state", length_of(rig.storaged, "state.mdb") / self.file_count())
        self.add("each file: bytes of kept bases and changes",
                 length_of(rig.storaged / "snapshots") / self.file_count())
        self.add("each file: bytes of base", self.make_base() / self.file_count())
        self.add("MiB on disk beside data and log", (space_of(rig.storaged) - rig.data_bytes()) / MIB)
        self.add("inodes", rig.disk.inode_count())

    def image(self) -> None:
        """Each round makes a snapshot, removes the oldest, and overwrites an eighth of the blocks."""
        rig, name = self.rig, f"image{self.size}"
        others_bytes, peak_bytes = rig.data_bytes(), 0
        kept: collections.deque[tuple[str, set[int]]] = collections.deque()
        rig.write_file(name, IMAGE_MIB)
        with open(rig.mount / name, "r+b", 0) as file:
            for number in range(self.scaled(IMAGE_ROUNDS)):
                rig.leader.raftfs("snapshot", "create", f"round{number}")
                if len(kept) == IMAGE_SNAPSHOTS:
                    rig.leader.raftfs("snapshot", "remove", kept.popleft()[0])
                writes = range(IMAGE_MIB * MIB // BLOCK_BYTES // 8)
                kept.append((f"round{number}", {overwrite_block(file.fileno(), IMAGE_MIB) for _ in writes}))
                os.fdatasync(file.fileno())
                peak_bytes = max(peak_bytes, rig.data_bytes() - others_bytes)
        needed_bytes = IMAGE_MIB * MIB + sum(len(blocks) for _, blocks in kept) * BLOCK_BYTES
        rig.await_whole()
        rest_s = 0
        while (factor := (rig.data_bytes() - others_bytes) / needed_bytes) > IMAGE_TARGET and rest_s < IMAGE_REST_S:
            time.sleep(1)
            rest_s += 1
        self.add("image under snapshots: space / (size + overwritten)", factor, at_most=IMAGE_TARGET)
        self.add("image under snapshots: seconds of rest until then", rest_s)
        self.add("image under snapshots: the factor at full speed", peak_bytes / needed_bytes)
        rig.leader.raftfs("snapshot", "remove", *(snapshot for snapshot, _ in kept))

    def waits(self) -> None:
        rig, raftfs = self.rig, self.rig.leader.raftfs
        longest_ms: dict[str, list[float]] = collections.defaultdict(list)
        os.sync()  # the pages of the growth are no cost of these jobs
        for _ in range(self.rounds):
            with self.small_writer(longest_ms["import"]):
                rig.import_files("batch", self.batch_files, FILE_BYTES)
            raftfs("snapshot", "create", "batch")
            left_count = self.file_count() - self.batch_files
            with self.small_writer(longest_ms["rm -r"]):
                raftfs("rm", "-r", "/batch")
                wait_for("the end of the removed files", lambda: self.file_count() <= left_count, 0.5)
            with self.small_writer(longest_ms["snapshot expiry"]):
                raftfs("snapshot", "remove", "batch")
                wait_for("the expiry", lambda: json.loads(raftfs("df", "--json"))["snapshot_bytes"] == 0, 0.5)
                time.sleep(FREED_S * self.share)
        for job, values in longest_ms.items():
            self.add(f"longest wait during {job}: ms, median of {self.rounds}", statistics.median(values), within=2)
            self.add(f"longest wait during {job}: ms, worst round", max(values))

    def overwrites(self) -> None:
        """They have a fixed pace, because checkpoints also come by time."""
        name, count = f"database{self.size}", self.scaled(OVERWRITES)

        def work() -> None:
            start_s = time.monotonic()
            with open(self.rig.mount / name, "r+b", 0) as file:
                for number in range(count):
                    time.sleep(max(0, start_s + number / OVERWRITES_PER_S - time.monotonic()))
                    overwrite_block(file.fileno(), 1)
                    os.fdatasync(file.fileno())

        self.rig.write_file(name, 1)
        self.rig.await_rest(FREED_S)
        self.count_writes(f"{count:,} synced overwrites of 4 KiB", work, count * BLOCK_BYTES, 1.25)

    def imports(self) -> None:
        count = 2 * self.batch_files
        cost = self.count_writes(f"import of {count:,} files of 1 KiB",
                                 lambda: self.rig.import_files(f"import{self.size}", count, FILE_BYTES),
                                 count * FILE_BYTES, 1.25)
        for part in "data", "changes", "log":
            self.add(f"each file: bytes of {part}", cost[part] / count)

    def backups(self) -> None:
        """Between two backups, whole chunks of an image are replaced, and the tree is renamed."""
        rig, node, name = self.rig, self.rig.leader, f"saved{self.size}"
        full, increment = rig.mount.parent / "full.tar", rig.mount.parent / "increment.tar"
        rig.write_file(name, IMAGE_MIB)
        rig.await_rest(FREED_S)
        peaks = {"full backup": node.peak_bytes("backup", "--compact", full)}
        with open(rig.mount / name, "r+b", 0) as file:
            for mib in random.sample(range(IMAGE_MIB), BACKUP_WRITES):
                os.pwrite(file.fileno(), random.randbytes(MIB), mib * MIB)
        (rig.mount / f"tree{self.size}").rename(rig.mount / f"moved{self.size}")
        start_s = time.monotonic()
        peaks["increment"] = node.peak_bytes("backup", "--since", full, increment)
        self.add("increment: seconds", time.monotonic() - start_s)
        self.add(f"increment after {BACKUP_WRITES} MiB of changed chunks: MiB", increment.stat().st_size / MIB,
                 at_most=1.25 * BACKUP_WRITES + 1)
        peaks["backup verify"] = node.peak_bytes("backup", "verify", full, increment)
        for job, peak_bytes in peaks.items():
            self.add(f"{job}: peak MiB of memory", peak_bytes / MIB, at_most=BACKUP_MEMORY_MIB)
        full.unlink()
        increment.unlink()

    def cold_start(self, job: str, within: float | None) -> None:
        rig = self.rig
        rig.drop_cache()
        before, start_s = rig.disk.read_bytes(), time.monotonic()
        rig.node.start()
        self.add(f"{job}: MiB read until the first answer", (rig.disk.read_bytes() - before) / MIB, within)
        self.add(f"{job}: seconds", time.monotonic() - start_s)
        rig.await_whole()

    def clean_start(self) -> None:
        self.rig.node.stop()
        self.cold_start("start after a clean stop", 2)

    def power_cut(self) -> None:
        """A node discards its state after each stop that was not clean."""
        self.rig.node.stop(in_order=False)
        self.cold_start("start after SIGKILL or a power cut", None)

    def catch_up(self) -> None:
        """Half of the data travels in the log, and the node must fetch the other half. Its start counts too."""
        rig, half_mib = self.rig, self.scaled(50)
        rig.node.stop()
        rig.import_files(f"missed{self.size}", FILES_PER_DIR, half_mib * MIB // FILES_PER_DIR)
        rig.write_file(f"missed{self.size}/large", half_mib)
        rig.drop_cache()
        before, start_s = rig.disk.written_bytes() + rig.disk.read_bytes(), time.monotonic()
        rig.node.start()
        rig.await_whole()
        job = f"catching up on {2 * half_mib} MiB"
        self.add(f"{job}: seconds", time.monotonic() - start_s)
        self.add(f"{job}: processor seconds", rig.node.processor_s(), within=2)
        self.add(f"{job}: MiB read and written", (rig.disk.read_bytes() + rig.disk.written_bytes() - before) / MIB, 2)

    def measure_at(self, size: int) -> None:
        """The image comes before the jobs that free space. Only the last jobs leave more files."""
        rig = self.rig
        self.size = size
        with rig.sampling:
            rig.peak_memory_bytes = rig.peak_log_bytes = 0
        for job in (self.grow, self.image, self.waits, self.overwrites, self.clean_start, self.catch_up,
                    self.power_cut, self.imports, self.backups):
            job()
            print(f"peak memory until the end of {job.__name__}: {rig.peak_memory_bytes // MIB} MiB", file=sys.stderr)
        self.add("anonymous memory: peak MiB of any node", rig.peak_memory_bytes / MIB, within=1.5, at_most=256)
        self.add("log: peak MiB on disk", rig.peak_log_bytes / MIB)
        self.add("bases for each byte of changes, so far",
                 (rig.made_bytes(".snap") - self.asked_base_bytes) / max(1, rig.made_bytes(".changes")), at_most=1)


def main(programs: str, directory: str, rounds: str, *size_words: str) -> None:
    sizes = [int(word) for word in size_words if word.isdigit()]
    if not 2 <= len(sizes) == len(size_words) or any(not FILES_PER_DIR <= a <= b / 2 for a, b in zip(sizes, sizes[1:])):
        sys.exit(f"SIZES needs two or more numbers from {FILES_PER_DIR} on, each at least twice the one before")
    if not rounds.isdigit() or int(rounds) == 0:
        sys.exit("ROUNDS must be 1 or more")
    random.seed(1)
    table = Table(sizes)
    jobs = Jobs(Rig(Path(programs), Path(directory), 4096 * MIB + sizes[-1] * 6 * FILE_BYTES), table, int(rounds))
    try:
        jobs.rig.await_rest(0)
        jobs.large_file()
        for size in sizes:
            jobs.measure_at(size)
    finally:
        table.show()


if __name__ == "__main__":
    main(*sys.argv[1:])
