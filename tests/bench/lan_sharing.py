"""The works of lan.sh for hosts that share files, and for a distant client. The output is that of lan_works.py."""
import contextlib
import os
import random
import re
import sqlite3
import struct
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

from lan_works import CLIENTS, NODE, OTHER_NODE, Figures, System, parse_arguments, seconds_of

FAR = 9
QUERIES = 200
LINES = 200
CREATES = 150
TREE_DIRS, TREE_FILES = 25, 20
REPOSITORY_DIRS, REPOSITORY_FILES = 10, 10
# Longer than an idle lease of raftfs lasts.
PAUSE_S = 14
# A slower listing is stopped. Its rate is then given as if it had ended.
LIST_MIN_S, LIST_NAMES_PER_S = 8, 2500
GIT = "git -c user.name=bench -c user.email=bench@localhost -c gc.auto=0"


def shell(script: str, directory: Path) -> None:
    subprocess.run(["sh", "-ec", script], cwd=directory, stdout=subprocess.DEVNULL, check=True)


def new_place(system: System, *hosts: int) -> list[Path]:
    """One new directory, as each of the hosts sees it."""
    name = f"place-{time.monotonic_ns()}"
    places = [system.mount(host) / name for host in hosts]
    places[0].mkdir()
    shell("sync .", places[0])
    return places


def write_tree(top: Path, dirs: int, files: int) -> int:
    """Text files of 1 to 8 KB. Returns their number."""
    chance = random.Random(1)
    for number in range(dirs):
        directory = top / f"part{number % 5}" / f"dir{number}"
        directory.mkdir(parents=True)
        for file in range(files):
            (directory / f"{file}.txt").write_text(chance.randbytes(chance.randrange(500, 4000)).hex() + "\n")
    shell("sync .", top)
    return dirs * files


def rate(system: System, name: str, count: int, work: Callable[..., object], *arguments: object) -> Figures:
    """Operations a second, and log entries for each."""
    commits = system.commits()
    yield name, count / seconds_of(work, *arguments)
    if system.name == "raftfs":
        yield f"{name}.commits", (system.commits() - commits) / count


# --- shared

def run_sql(database: Path, *statements: str) -> None:
    with contextlib.closing(sqlite3.connect(database, timeout=100, isolation_level=None)) as connection:
        for statement in statements:
            connection.execute(statement).fetchall()


def select(place: Path) -> None:
    run_sql(place / "db", *["select count(*) from t"] * QUERIES)


def create(place: Path) -> None:
    for number in range(CREATES):
        (place / f"{place.parent.name}-{number}").write_bytes(bytes(range(250)) * 8)
    shell("sync .", place)


def on_each(pool: ProcessPoolExecutor, work: Callable[[Path], object], places: list[Path]) -> None:
    list(pool.map(work, places))


def two_hosts(system: System) -> Figures:
    with ProcessPoolExecutor(2) as pool:
        places = new_place(system, NODE, OTHER_NODE)
        run_sql(places[0] / "db", "create table t(a)", "insert into t values(1)")
        on_each(pool, os.listdir, places)  # starts the processes
        yield from rate(system, "two_hosts.select", 2 * QUERIES, on_each, pool, select, places)
        places = new_place(system, NODE, OTHER_NODE)
        yield from rate(system, "two_hosts.create", 2 * CREATES, on_each, pool, create, places)


def one_host(system: System) -> Figures:
    here, = new_place(system, NODE)
    yield from rate(system, "node.wal", QUERIES, run_sql, here / "db", "pragma journal_mode=wal",
                    "pragma synchronous=normal", "create table t(a)", *["insert into t values(1)"] * QUERIES)
    here, = new_place(system, NODE)
    yield from rate(system, "node.append", LINES, shell,
                    f"for i in $(seq {LINES}); do echo line >>log; done; sync log", here)


def old_trees(system: System) -> Figures:
    here, client = new_place(system, NODE, CLIENTS[0])
    count = write_tree(here / "theirs", TREE_DIRS, TREE_FILES)
    yield from rate(system, "client.rm_theirs", count, shell, "rm -r theirs; sync .", client)
    write_tree(here / "own", TREE_DIRS, TREE_FILES)
    for name, script in ("chmod", "chmod -R g+w own"), ("rm", "rm -r own"):
        time.sleep(1)  # so that the work is no part of the previous burst
        yield from rate(system, f"node.{name}", count, shell, f"{script}; sync .", here)


def ask_node(system: System, host: int, *words: str) -> str:
    conf = system.settings.top / f"raftfs/h{host}/raftfs.conf"
    return subprocess.check_output([system.settings.raftfs, "-c", conf, *words], text=True)


def snapshots(system: System) -> Figures:
    """The requests for a snapshot, divided by those for the same tree in the present."""
    def requests(script: str, directory: Path) -> float:
        def total() -> float:
            metrics = ask_node(system, OTHER_NODE, "metrics")
            return sum(map(float, re.findall(r"^raftfs_storage_reads_total\S* (\S+)", metrics, re.MULTILINE)))
        before = total()
        shell(script, directory)
        return total() - before

    for name, script in ("du", "du -s ."), ("tar", "tar -cf - . | cat"):
        here, there = new_place(system, NODE, OTHER_NODE)
        write_tree(here, TREE_DIRS, TREE_FILES)
        ask_node(system, NODE, "snapshot", "create", here.name)
        past = there.parent / ".raftfs/snapshots" / here.name / here.name
        yield f"node.snapshot_{name}.requests", requests(script, past) / requests(script, there)
        ask_node(system, NODE, "snapshot", "remove", here.name)


def shared(system: System) -> Figures:
    yield from two_hosts(system)
    yield from one_host(system)
    yield from old_trees(system)
    if system.name == "raftfs":
        yield from snapshots(system)


# --- distant

def trips(system: System) -> int:
    return int(struct.unpack("Q", (system.settings.top / "trips").read_bytes())[0])


@contextlib.contextmanager
def new_far_mount(system: System) -> Iterator[None]:
    system.mount(FAR).mkdir(exist_ok=True)
    subprocess.check_call(["bash", system.settings.top / "mount", system.name, str(FAR), system.mount(FAR)], stdout=2)
    try:
        yield
    finally:
        subprocess.check_call(["nsenter", f"--net={system.settings.top}/host{FAR}", "umount", system.mount(FAR)])


def from_afar(system: System, name: str, count: int, script: str, directory: Path) -> Figures:
    """Files a second, and the round trips of the whole work."""
    before = trips(system)
    yield f"far.{name}", count / seconds_of(shell, script, directory)
    # figures.awk divides by the peers' values.
    yield f"far.{name}.trips", max(trips(system) - before, int(system.name != "raftfs"))


def long_listing(system: System, count: int) -> Figures:
    here, far = new_place(system, NODE, FAR)
    for number in range(count):
        os.close(os.open(here / f"name-{number}", os.O_CREAT | os.O_WRONLY))
    shell("sync .", here)
    limit_s = LIST_MIN_S + count // LIST_NAMES_PER_S
    with new_far_mount(system):
        before = trips(system)
        taken_s = seconds_of(shell, f"timeout {limit_s} ls -l || test $? = 124", far)
        taken = trips(system) - before
    yield f"far.ls_{count}", count / taken_s
    if taken_s >= limit_s:
        print(f"bench-lan: {system.name} has not listed {count} names in {limit_s} s", file=sys.stderr)
    if system.name == "raftfs":
        yield f"far.ls_{count}.trips_per_1000", taken * 1000 / count


def distant(system: System) -> Figures:
    here, far = new_place(system, NODE, FAR)
    archive = system.settings.top / "small.tar"
    count = write_tree(here / "repository", REPOSITORY_DIRS, REPOSITORY_FILES)
    write_tree(here / "texts", REPOSITORY_DIRS, REPOSITORY_FILES)
    # git reads the files that are not older than its index.
    shell(f"sleep 1; git init -q; git add .; {GIT} commit -qm bench; git status; sync .", here / "repository")
    shell(f"git archive -o '{archive}' HEAD part0", here / "repository")
    with new_far_mount(system):
        yield from from_afar(system, "git_status_new", count, "git status", far / "repository")
        time.sleep(PAUSE_S)
        yield from from_afar(system, "git_status_pause", count, "git status", far / "repository")
        shell(f"mkdir unpacked; tar -C unpacked -xf '{archive}'; sync .", far)
        yield from from_afar(system, "git_status_untar", count, "git status", far / "repository")
        yield from from_afar(system, "first_grep", count, "grep -r absent . || test $? = 1", far / "texts")
    for names in os.environ.get("NAMES", "5000").split():
        yield from long_listing(system, int(names))


ROWS: dict[str, Callable[[System], Figures]] = {"shared": shared, "distant": distant}


def main() -> None:
    settings = parse_arguments(ROWS)
    for turn in range(1, settings.rounds + 1):
        for name in settings.systems:
            for work, value in ROWS[settings.row](System(name, settings)):
                print(f"lan.{settings.row}.{work} {turn} {name} {value}", flush=True)


if __name__ == "__main__":
    main()
