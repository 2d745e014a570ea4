"""The works of lan.sh. Prints lines "NAME ROUND SYSTEM VALUE" for figures.awk.

Every time ends when the work is durable. On limited links, a transfer is given as its share of one link's rate.
"""
import argparse
import contextlib
import json
import os
import random
import re
import shutil
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

MIB = 1 << 20
PAGE = 4096
NODE, OTHER_NODE = 2, 3
CLIENTS = (6, 7, 8)
# place: the host that works, and the one that looks at its work
PLACES = {"node": (NODE, OTHER_NODE), "client": CLIENTS[:2]}
STREAM_S = 4
FLUSHED_FILES = 3
LARGE_BYTES = 256 * MIB
FOLDER_BYTES = 80 * MIB
FOLDER_FILES_MAX = 500
# The scrub begins to read new chunks back within 2 s after a write.
QUIET_S = 2.5
SCRUB_MAX_S = 120

Figures = Iterator[tuple[str, float]]


@dataclass
class System:
    name: str
    settings: argparse.Namespace

    def mount(self, host: int) -> Path:
        return Path(self.settings.top, "mnt", f"{self.name}.{host}")

    def link_bytes(self, seconds: float) -> int:
        return int(self.settings.mbit * 125_000 * seconds)

    def port_bytes(self, host: int, direction: str) -> int:
        """The direction is that of the switch."""
        port = json.loads(subprocess.check_output(["ip", "-s", "-j", "link", "show", f"port{host}"]))[0]
        return int(port["stats64"][direction]["bytes"])

    def sent_bytes(self, host: int) -> int:
        return self.port_bytes(host, "rx")

    def received_bytes(self, host: int) -> int:
        return self.port_bytes(host, "tx")

    def flushes(self) -> int:
        """Of the one disk that all nodes share."""
        device = os.stat(self.settings.top).st_dev
        disk = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}").resolve()
        if (disk / "partition").exists():
            disk = disk.parent
        return int((disk / "stat").read_text().split()[15]) if disk.exists() else 0

    def commits(self) -> int:
        if self.name != "raftfs":
            return 0
        conf = self.settings.top / "raftfs/h1/raftfs.conf"
        status = subprocess.run([self.settings.raftfs, "-c", conf, "--json", "status"],
                                capture_output=True, text=True, check=False).stdout
        return int(re.findall(r'"commit_index": *(\d+)', status)[0])


def seconds_of(work: Callable[..., object], *arguments: object) -> float:
    start_s = time.perf_counter()
    work(*arguments)
    return time.perf_counter() - start_s


def nodes_read_bytes() -> int:
    """From the disk. The benchmark's PID namespace has no other cluster."""
    total = 0
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if (process / "comm").read_text() == "raftfs-storaged\n":
                total += int(re.findall(r"^read_bytes: (\d+)", (process / "io").read_text(), re.MULTILINE)[0])
    return total


def await_scrub() -> None:
    """The first scrub of new data would compete with its first reader. The other systems get the same pause."""
    end_s = time.monotonic() + SCRUB_MAX_S
    before = -1
    while (now := nodes_read_bytes()) != before:
        if time.monotonic() > end_s:
            raise RuntimeError(f"the nodes still read their disks after {SCRUB_MAX_S} s")
        before = now
        time.sleep(QUIET_S)


# --- file data

def write_stream(path: Path, data: bytes) -> None:
    with path.open("wb", buffering=0) as file:
        for at in range(0, len(data), MIB):
            file.write(memoryview(data)[at:at + MIB])
        os.fsync(file)


def write_scattered(path: Path, data: bytes) -> None:
    """With gaps, so that no cache can join the pages."""
    with path.open("wb", buffering=0) as file:
        for at in random.Random(1).sample(range(0, len(data), PAGE), len(data) // PAGE):
            os.pwrite(file.fileno(), data[at:at + PAGE], 3 * at)
        os.fsync(file)


def read_back(path: Path, data: bytes) -> None:
    with path.open("rb") as file:
        for at in range(0, len(data), MIB):
            if file.read(MIB) != data[at:at + MIB]:
                raise RuntimeError(f"{path} differs in the MiB at {at}")


def small_syncs_s(path: Path, is_over: Callable[[], bool]) -> list[float]:
    waits_s: list[float] = []
    with path.open("wb", buffering=0) as file:
        while not (waits_s and is_over()):
            time.sleep(0.02)
            waits_s.append(seconds_of(os.pwrite, file.fileno(), os.urandom(PAGE), 0) + seconds_of(os.fsync, file))
    path.unlink()
    return waits_s


def streams(system: System, syncing_host: int = OTHER_NODE) -> Figures:
    """From a node and from a client, while another node syncs small writes."""
    for place, (host, _) in PLACES.items():
        data = os.urandom(system.link_bytes(STREAM_S))
        path = system.mount(host) / "stream"
        sent = system.sent_bytes(host)
        with ThreadPoolExecutor() as pool:
            stream = pool.submit(seconds_of, write_stream, path, data)
            waits_s = small_syncs_s(system.mount(syncing_host) / "small", stream.done)
        yield f"{place}.small_syncs", 1 / statistics.median(waits_s)
        yield f"{place}.stream", STREAM_S / stream.result()
        time.sleep(1)  # for the last copy
        if system.name == "raftfs":
            yield f"{place}.sent_per_byte", (system.sent_bytes(host) - sent) / len(data)
        path.unlink()


def wire(system: System) -> Figures:
    yield from streams(system)
    path = system.mount(NODE) / "scattered"
    yield "node.random", 1 / seconds_of(write_scattered, path, os.urandom(system.link_bytes(1)))
    path.unlink()

    # Each client gets a file of its own, which no cache of that host has seen.
    files = {client: os.urandom(system.link_bytes(STREAM_S)) for client in CLIENTS}
    name = f"read-{time.monotonic_ns()}-"
    for client, data in files.items():
        write_stream(system.mount(NODE) / f"{name}{client}", data)
    time.sleep(1)
    paths = [system.mount(client) / f"{name}{client}" for client in files]
    with ThreadPoolExecutor() as pool:
        together_s = seconds_of(lambda: list(pool.map(read_back, paths, files.values())))
    yield "clients.read", len(files) * STREAM_S / together_s
    for path in paths:
        path.unlink()


def flushes(system: System) -> Figures:
    """Of the disk, for three streams and the second after them. The files stay, because a removal has flushes too."""
    data = os.urandom(system.link_bytes(STREAM_S))
    time.sleep(1)  # for the start of the nodes
    place = system.settings.flushes
    before = system.flushes()
    for _ in range(FLUSHED_FILES):
        write_stream(system.mount(PLACES[place][0]) / f"flushed-{time.monotonic_ns()}", data)
    time.sleep(1)
    if count := system.flushes() - before:
        yield f"{place}.flushes_per_mib", count * MIB / (FLUSHED_FILES * len(data))


def large_file(system: System) -> Figures:
    """MiB a second."""
    data = os.urandom(LARGE_BYTES)
    name = f"large-{time.monotonic_ns()}"
    yield "node.write", LARGE_BYTES / MIB / seconds_of(write_stream, system.mount(NODE) / name, data)
    os.sync()  # MooseFS would write during the next work
    await_scrub()
    yield "client.read", LARGE_BYTES / MIB / seconds_of(read_back, system.mount(CLIENTS[0]) / name, data)
    (system.mount(NODE) / name).unlink()
    time.sleep(2)


# --- folders

def copy_folder(system: System, place: str, sizes: list[int]) -> dict[str, float]:
    """MB a second of cp -a, and of the first read on another host."""
    name = f"folder-{time.monotonic_ns()}"
    here, there = (system.mount(host) / name for host in PLACES[place])

    def rate(script: str, *paths: str | Path) -> float:
        return sum(sizes) / 1e6 / seconds_of(subprocess.check_call, ["sh", "-ec", script, "sh", *paths])

    # The source is in memory, so that its write-back does not compete for the disk.
    with tempfile.TemporaryDirectory(dir="/dev/shm") as source:
        for number, size in enumerate(sizes):
            Path(source, str(number)).write_bytes(os.urandom(size))
        rates = {"write": rate('cp -a "$1" "$2"; sync "$2"', source, here)}
        if not system.settings.mbit:
            await_scrub()
            rates["read"] = rate('cat "$1"/* >/dev/null', there)
            subprocess.check_call(["diff", "-r", source, there], stdout=2)
    shutil.rmtree(here)
    subprocess.check_call(["sync", here.parent])
    return rates


def folders(system: System) -> Figures:
    """A folder's write is also given as its share of the link, or else of the rate of one file with all the data."""
    link_rate = system.link_bytes(1) / 1e6
    total = system.link_bytes(STREAM_S) or FOLDER_BYTES
    for place in system.settings.places:
        whole_rate = link_rate or copy_folder(system, place, [total])["write"]
        if not link_rate:
            yield f"{place}.one_file.write", whole_rate
        for kib in system.settings.sizes:
            count = max(1, min(total // (kib * 1024), FOLDER_FILES_MAX))
            rates = copy_folder(system, place, [int(kib * 1024 * random.uniform(0.7, 1.3)) for _ in range(count)])
            yield from ((f"{place}.{kib}k.{work}", value) for work, value in rates.items())
            if system.name == "raftfs":
                yield f"{place}.{kib}k.share", rates["write"] / whole_rate


# --- trees

NEW_TREES = {
    "git_clone": 'git clone -q "$SOURCE.git" cloned',
    "rsync": 'rsync -a "$SOURCE/" copied',
    "untar": 'mkdir tree && tar -C tree -xf "$SOURCE.tar"',
}
# Another host lists the trees before each of these. cp_links has another tree, so that rm finds no second names.
OLD_TREES = {
    "chmod": "chmod -R g+w tree",
    "sed": "find tree -type f -exec sed -i 1d {} +",
    "rsync_over": 'rsync -a "$SOURCE/" tree',
    "cp_links": "cp -al copied linked",
    "rm": "rm -r tree",
}
# CephFS can take minutes to list files that were just replaced.
LOOK = "timeout 10 ls -lR tree copied || test $? = 124"
MAKE_SOURCE = """
    cp -r "$TREE" "$SOURCE"; cd "$SOURCE"; tar -cf "$SOURCE.tar" .
    git init -q --bare "$SOURCE.git"; export GIT_DIR=$SOURCE.git GIT_WORK_TREE=$SOURCE
    git add .; git -c user.name=bench -c user.email=bench@localhost commit -qm bench; git gc -q
"""


def trees(system: System, places: dict[str, tuple[int, int]] | None = None) -> Figures:
    """Files a second, and commits for a file. With places, only the former."""
    source = system.settings.top / "source"

    def shell(script: str, directory: Path) -> None:
        names = {"SOURCE": str(source), "TREE": str(system.settings.tree.resolve())}
        subprocess.run(["sh", "-ec", script], cwd=directory, env=os.environ | names,
                       stdout=subprocess.DEVNULL, check=True)

    def change(name: str, script: str, directory: Path) -> Figures:
        commits = 0 if places else system.commits()
        yield name, count / seconds_of(shell, f"{script}; sync .", directory)
        if system.name == "raftfs" and not places:
            yield f"{name}.commits", (system.commits() - commits) / count

    if not source.exists():
        shell(MAKE_SOURCE, source.parent)
    count = sum(1 for _ in source.rglob("*"))
    for place, hosts in (places or {place: PLACES[place] for place in system.settings.places}).items():
        name = f"trees-{time.monotonic_ns()}"
        here, there = (system.mount(host) / name for host in hosts)
        here.mkdir()
        for work, script in NEW_TREES.items():
            yield from change(f"{place}.{work}", script, here)
        yield f"{place}.first_ls", count / seconds_of(shell, "ls -lR tree", there)
        for work, script in OLD_TREES.items():
            shell(LOOK, there)
            yield from change(f"{place}.{work}", script, here)


ROWS: dict[str, Callable[[System], Figures]] = {
    "wire": wire, "five": streams, "fast": trees, "cpu": large_file,
    "sizes": folders, "sizes_cpu": folders, "sizes_link": folders}


def parse_arguments(rows: Iterable[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("row", choices=rows)
    parser.add_argument("top", type=Path)
    parser.add_argument("--mbit", type=int, required=True)
    parser.add_argument("--rounds", type=int, required=True)
    parser.add_argument("--raftfs", required=True)
    parser.add_argument("--tree", type=Path, required=True)
    parser.add_argument("--places", nargs="+", choices=PLACES, required=True)
    parser.add_argument("--systems", nargs="+", required=True)
    parser.add_argument("--sizes", nargs="+", type=int, required=True, help="KiB")
    parser.add_argument("--flushes", choices=PLACES, help="only count the flushes of streams from there")
    return parser.parse_args()


def main() -> None:
    settings = parse_arguments(ROWS)
    works = flushes if settings.flushes else ROWS[settings.row]
    for turn in range(1, settings.rounds + 1):
        for name in settings.systems:
            for work, value in works(System(name, settings)):
                print(f"lan.{settings.row}.{work} {turn} {name} {value}", flush=True)


if __name__ == "__main__":
    main()
