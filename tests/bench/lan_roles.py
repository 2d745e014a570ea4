"""The works of lan.sh with a witness or a chunk_dir. It prints lines as lan_works.py does.

Host 1 leads. The works use only the mounts of data nodes, and that of a remote client.
"""
import argparse
import os
import re
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lan_works import (STREAM_S, Figures, System, parse_arguments, seconds_of, small_syncs_s, streams, trees,
                       write_stream)
from scale_rig import FILES_PER_DIR, MIB, Node, execute, files_below, wait_for, words_of

LEADER, FOLLOWER, WITNESS = 1, 2, 3
WRITERS = {"node": FOLLOWER, "client": 6}
STREAM_BYTES = 128 * MIB
PGBENCH_SCALE, PGBENCH_S = 2, 4
LARGE_FILE_BYTES = 256 * MIB
MISSED_FILE_BYTES, MISSED_STREAM_BYTES = 16384, 48 * MIB
TREE_FILE_BYTES = 1024
LOOK_S = 0.5
CATCH_UP_S = 3600

Lines = Iterator[tuple[str, int, str, float]]  # work, round, system, value


def say(text: str) -> None:
    print(time.strftime("%T"), text, file=sys.stderr, flush=True)


class Host(Node):
    """A node that lan.sh has started."""

    def launch(self) -> None:
        execute("bash", self.dir / "start")

    def read_bytes(self) -> int:
        """From the disk, also through mappings."""
        tables = (words_of(f"/proc/{pid}/io") for pid in self.pids())
        return sum(int(words[words.index("read_bytes:") + 1]) for words in tables if words)

    def resident_bytes(self) -> int:
        """With the mapped files, which the kernel can drop."""
        pages = sum(int(word) for pid in self.pids() for word in words_of(f"/proc/{pid}/statm")[1:2])
        return pages * os.sysconf("SC_PAGE_SIZE")

    def disk_bytes(self) -> int:
        """Chunks share files by hard links."""
        return sum({status.st_ino: status.st_blocks * 512 for _, status in files_below(self.data)}.values())

    def drop_cache(self) -> None:
        """Of a stopped node."""
        for path, _ in files_below(self.data):
            if path.is_file():
                with path.open("rb") as file:
                    os.fsync(file)
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


class Cluster:
    def __init__(self, settings: argparse.Namespace) -> None:
        self.system = System("raftfs", settings)
        self.nodes = [Host(Path(settings.raftfs).parent, settings.top / f"raftfs/h{host}")
                      for host in (LEADER, FOLLOWER, WITNESS)]
        self.leader, self.follower, self.witness = self.nodes

    def await_log(self, node: Host) -> None:
        """A thin link may need many minutes."""
        index, end_s = self.leader.status("storage")["applied_index"], time.monotonic() + CATCH_UP_S
        while node.status("storage").get("applied_index", 0) < index:
            if time.monotonic() > end_s:
                raise TimeoutError(f"{node.dir.name} has not reached entry {index} in {CATCH_UP_S} s")
            time.sleep(LOOK_S)

    def await_whole(self, node: Host) -> None:
        self.await_log(node)
        wait_for(f"{node.dir.name} to have all data",
                 lambda: node.status("storage").get("copies", {}).get("complete"), LOOK_S)

    def await_empty_witness(self) -> None:
        self.await_log(self.witness)
        wait_for("the witness to drop all file data",
                 lambda: self.witness.status("storage").get("chunk_bytes") == 0, LOOK_S)


def postgres(sockets: Path, function: str, *words: object) -> str:
    return execute("env", f"PGHOST={sockets}", "bash", "-c", '. tests/real/postgres.sh; "$@"', "bash",
                   f"postgres_{function}", *words)


def pgbench(fast: Path, default: Path, local: Path) -> Figures:
    """On the default mount. Only the copy of the empty database goes through the fast one."""
    with tempfile.TemporaryDirectory() as name:
        os.chmod(name, 0o755)
        sockets = Path(name, "sockets")

        def load() -> None:
            postgres(sockets, "client", "pgbench", "-q", "-i", "-s", PGBENCH_SCALE)
            postgres(sockets, "client", "psql", "-qc", "checkpoint")

        if not local.exists():
            postgres(sockets, "make", local)
        execute("cp", "-a", local, fast / "pg")
        execute("sync", fast / "pg", fast)
        postgres(sockets, "start", default / "pg")
        yield "node.pg_init", 1 / seconds_of(load)
        report = postgres(sockets, "client", "pgbench", "-c", 8, "-T", PGBENCH_S)
        yield "node.pg_clients", float(re.findall(r"tps = ([\d.]+)", report)[0])
        postgres(sockets, "stop", default / "pg")


def witness(cluster: Cluster) -> Figures:
    """Streams in MiB a second. They come first, so that host 3 receives no entries of other works meanwhile."""
    fast, settings = cluster.system, cluster.system.settings
    default = System("default", settings)
    data, before = os.urandom(STREAM_BYTES), fast.received_bytes(WITNESS)
    for place, host in WRITERS.items():
        yield f"{place}.stream", len(data) / MIB / seconds_of(write_stream, default.mount(host) / place, data)
    yield "third.streams.received_mib", (fast.received_bytes(WITNESS) - before) / MIB
    yield from trees(fast, {"node": (FOLLOWER, LEADER)})
    yield from pgbench(fast.mount(FOLLOWER), default.mount(FOLLOWER), settings.top / "pg")
    yield "third.all.received_mib", (fast.received_bytes(WITNESS) - before) / MIB


def database(cluster: Cluster) -> Figures:
    settings = cluster.system.settings
    yield from pgbench(cluster.system.mount(FOLLOWER), System("default", settings).mount(FOLLOWER), settings.top / "pg")


def witness_size(cluster: Cluster) -> Figures:
    """Peaks are those of samples. Memory is without mapped files, and `resident` with them."""
    count, file_bytes = int(os.getenv("FILES", "1000000")), int(os.getenv("FILE_BYTES", "1024"))
    large_bytes = int(os.getenv("DATA_MB", "10000")) * 10**6 - count * file_bytes
    node, mount, over = cluster.witness, cluster.system.mount(LEADER), threading.Event()
    before = cluster.system.received_bytes(WITNESS)

    def sample() -> tuple[float, float, float]:
        return node.disk_bytes() / 1e6, node.anonymous_bytes() / MIB, node.resident_bytes() / MIB

    def keep_sampling() -> list[tuple[float, float, float]]:
        samples = [sample()]
        while not over.wait(LOOK_S):
            samples.append(sample())
        return samples

    with ThreadPoolExecutor() as pool:
        sampler = pool.submit(keep_sampling)
        try:
            say(f"{count} small files")
            yield "small_files_s", seconds_of(cluster.leader.import_files, mount / "small", count, file_bytes)
            say("large files")
            data = os.urandom(LARGE_FILE_BYTES)
            yield "large_files_s", sum(seconds_of(write_stream, mount / f"large{at}", data[:large_bytes - at])
                                       for at in range(0, large_bytes, len(data)))
            say("the witness catches up")
            yield "catch_up_s", seconds_of(cluster.await_empty_witness)
        finally:
            over.set()
    for name, last, *earlier in zip(("disk{}_mb", "memory{}_mib", "resident{}_mib"), sample(), *sampler.result()):
        yield name.format(""), last
        yield name.format("_peak"), max(last, *earlier)
    yield "received_mb", (cluster.system.received_bytes(WITNESS) - before) / 1e6
    yield "data_node_disk_mb", cluster.follower.disk_bytes() / 1e6


def come_back(cluster: Cluster) -> Figures:
    """Costs count from the node's start, with a cold cache, until the witness has dropped its copies."""
    system, node = cluster.system, cluster.follower
    top = system.mount(LEADER) / f"missed-{time.monotonic_ns()}"

    def costs(*hosts: int) -> dict[str, float]:
        nodes = [cluster.nodes[host - 1] for host in hosts]
        return {"received_mib": sum(map(system.received_bytes, hosts)) / MIB,
                "read_mib": sum(node.read_bytes() for node in nodes) / MIB,
                "processor_s": sum(node.processor_s() for node in nodes)}

    node.stop()
    cluster.leader.import_files(top, FILES_PER_DIR, MISSED_FILE_BYTES)
    write_stream(top / "large", os.urandom(MISSED_STREAM_BYTES))
    node.drop_cache()
    own, everyone = costs(FOLLOWER), costs(LEADER, FOLLOWER, WITNESS)
    yield "node.seconds", seconds_of(node.start) + seconds_of(cluster.await_whole, node)
    cluster.await_empty_witness()
    yield from ((f"node.{name}", value - own[name]) for name, value in costs(FOLLOWER).items())
    yield from ((f"all.{name}", value - everyone[name]) for name, value in costs(LEADER, FOLLOWER, WITNESS).items())


def witness_back(cluster: Cluster) -> Lines:
    """One tree grows, so its sizes cannot take turns. The targets are counts, which other load changes little."""
    count = 0
    for name, size in zip(("small", "raftfs"), map(int, os.getenv("TREE_FILES", "10000 200000").split()), strict=True):
        say(f"{size} files")
        cluster.leader.import_files(cluster.system.mount(LEADER) / name, size - count, TREE_FILE_BYTES)
        count = size
        cluster.await_whole(cluster.follower)
        cluster.await_empty_witness()
        for turn in range(1, cluster.system.settings.rounds + 1):
            yield from ((work, turn, name, value) for work, value in come_back(cluster))


def witness_wire(cluster: Cluster) -> Lines:
    """Streams as a share of the data nodes' link."""
    for turn in range(1, cluster.system.settings.rounds + 1):
        yield from ((work, turn, "raftfs", value) for work, value in streams(cluster.system, LEADER))


def chunk_dir(cluster: Cluster) -> Figures:
    """Syncs a second, by the median wait and by the mean. Only the mean shows rare waits for the slow disk."""
    system = cluster.system
    data = os.urandom(system.link_bytes(STREAM_S))
    for place, host in WRITERS.items():
        with ThreadPoolExecutor() as pool:
            stream = pool.submit(seconds_of, write_stream, system.mount(host) / place, data)
            waits_s = small_syncs_s(system.mount(LEADER) / "small", stream.done)
        yield f"{place}.small_syncs", 1 / statistics.median(waits_s)
        yield f"{place}.small_syncs_mean", 1 / statistics.mean(waits_s)
        yield f"{place}.stream", STREAM_S / stream.result()


def once(works: Callable[[Cluster], Figures]) -> Callable[[Cluster], Lines]:
    """lan.sh gives these a new cluster for each round, if they have a peer."""
    return lambda cluster: ((work, 1, "raftfs", value) for work, value in works(cluster))


ROWS: dict[str, Callable[[Cluster], Lines]] = {"witness": once(witness), "witness_size": once(witness_size),
                                               "witness_back": witness_back, "witness_wire": witness_wire,
                                               "pgbench": once(database), "chunk_dir": once(chunk_dir)}


def main() -> None:
    settings = parse_arguments(ROWS)
    for work, turn, system, value in ROWS[settings.row](Cluster(settings)):
        print(f"lan.{settings.row}.{work} {turn} {system} {value}", flush=True)


if __name__ == "__main__":
    main()
