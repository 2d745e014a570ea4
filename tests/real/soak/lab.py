"""The soak's cluster, and the hosts that mount it.

All share one loopback interface. A host is one mount, whose processes have a group id of their
own. That id finds them after a restart, and selects their packets. Nodes have one too.
Each node and each remote client is a machine of its own. A mount on a node runs on that node's machine.
"""
import contextlib
import errno
import functools
import glob
import itertools
import json
import math
import os
import re
import shutil
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from machines import Machines
from processes import Command, Process, all_processes, descendants, detach, mount_types, send, text_of
from timeline import Failure, Timeline

NODES = (1, 2, 3)
BASE_PORT = 7100
NODE_PORTS = 10
# name: whether it is a remote client, and its options
KINDS = {
    "default": (False, ""),
    "lease-commit": (False, "fast,nosuspend"),
    "remote": (True, ""),
    "remote-lease-commit": (True, "fast,nosuspend"),
}
HARD, SOFT = "hard,session=10s", "timeout=8s,session=12s"
SESSION_END_S = 18  # both sessions have ended after this silence
KILL_INTERVAL_S = 8  # the watcher gives up at the tenth crash in a minute
# A mount logs each loss, also one that no program notices.
LOSS_LINE = r".*(?:could not be written back|are lost|Lost: the last|this mount has stopped).*"
BUS_ERROR = f"storaged died: signal {signal.SIGBUS.value} "
STATUS_S = 10
MIB = 1 << 20
DISK_SIZE, WITNESS_DISK_SIZE = "8G", "1G"  # sparse
DISK_OPTIONS = "nobarrier,noinit_itable"
# No reserve or buffer of a node is larger. The queues between its daemons have this size without an option.
BUFFER_BYTES_MAX = RESERVE_BYTES = 64 * MIB
STORE_CACHE_BYTES = 4 * MIB  # far less than the judges' data, so that nodes evict it and read it back
OPTIONS = f"""
log {{ level = info }}
raft {{
    snapshot_after = {BUFFER_BYTES_MAX // 4}
    log_bytes_max = {BUFFER_BYTES_MAX * 3 // 4}
}}
storage {{
    reserve = {RESERVE_BYTES}
    watch_memory = {BUFFER_BYTES_MAX}
    flight_per_user = {BUFFER_BYTES_MAX // 2}
    flight_max = {BUFFER_BYTES_MAX}
}}
"""


@dataclass
class Programs:
    dir: Path  # of those under test
    sickdisk: Path
    wall_shim: Path


@dataclass
class Layout:
    has_witness: bool  # the last node
    has_chunk_disks: bool
    witness_mbit: int = 0  # of its link, in each direction; 0: no limit
    has_store: bool = False  # file data moves to an S3 server


def switch_stopped(processes: Callable[[], list[Process]], on: bool) -> None:
    """The second pass reaches the children that were forked during the first."""
    for _ in range(2):
        send(processes(), signal.SIGSTOP if on else signal.SIGCONT)


def tc(words: str) -> None:
    Command("tc", *words.split()).must_succeed()


def set_class_rate(number: int, rate: str) -> None:
    tc(f"class replace dev lo parent 1: classid 1:{number} htb rate {rate} burst 128k cburst 128k quantum 65536")


class Condition:
    """A state that overlapping faults share. It lasts until the last of them ends."""

    def __init__(self, switch: Callable[[bool], None]) -> None:
        self.switch = switch
        self.count = 0
        self.lock = threading.Lock()

    @contextlib.contextmanager
    def held(self) -> Iterator[None]:
        with self.lock:
            self.count += 1
            self.switch(True)  # each time, because the processes may be new
        try:
            yield
        finally:
            with self.lock:
                self.count -= 1
                if self.count == 0:
                    self.switch(False)


class Disk:
    """An ext4 on a loop device. No node loses power, so its syncs need not reach the host's disk."""

    def __init__(self, image: Path, path: Path, size: str = DISK_SIZE) -> None:
        self.image = image
        self.size = size
        self.path = path
        self.busy = threading.Lock()  # while it is frozen, damaged or replaced
        path.mkdir(parents=True)
        self.insert()

    def insert(self) -> None:
        Command("mkfs.ext4", "-q", "-m0", "-b4096", self.image, self.size).must_succeed()
        self.mount()

    def mount(self) -> None:
        Command("mount", "-o", f"loop,{DISK_OPTIONS}", self.image, self.path).must_succeed()

    def replace(self) -> None:
        with self.busy:
            detach(self.path, abort=False)
            self.image.unlink()
            self.insert()

    def free_bytes(self) -> int:
        return shutil.disk_usage(self.path).free

    @contextlib.contextmanager
    def shrunk(self, free_bytes: int) -> Iterator[None]:
        """Takes all other free space away, so that the disk is quick to fill."""
        with tempfile.TemporaryFile(dir=self.path) as ballast:
            os.posix_fallocate(ballast.fileno(), 0, max(1, self.free_bytes() - free_bytes))
            yield

    def keep_full(self, duration_s: float) -> None:
        """Takes every free block, again and again."""
        until_s = time.monotonic() + duration_s
        with tempfile.TemporaryFile(dir=self.path) as ballast:
            while time.monotonic() < until_s:
                for step_bytes in (256 * MIB, MIB, 4096):
                    with contextlib.suppress(OSError):
                        while True:
                            os.posix_fallocate(ballast.fileno(), ballast.seek(0, os.SEEK_END), step_bytes)
                time.sleep(0.5)


class SickDisk(Disk):
    """It can freeze and get bad sectors: tests/system/programs/sickdisk.c."""

    def __init__(self, image: Path, path: Path, size: str, program: Path) -> None:
        self.program = program
        super().__init__(image, path, size)

    def order(self, *words: object) -> Command:
        return Command(self.program, self.image, *words)

    def mount(self) -> None:
        self.order("mount", self.path, DISK_OPTIONS).must_succeed()


class Node:
    def __init__(self, lab: "Lab", number: int, make_disk: Callable[[Path, Path, str], Disk]) -> None:
        self.lab = lab
        self.name = f"n{number}"
        self.dir = lab.dir / "cluster" / self.name
        self.conf = self.dir / "raftfs.conf"
        self.machine = lab.machines.add(self.name + lab.suffix)
        self.first_port = lab.base_port + NODE_PORTS * (number - 1)
        self.storage_port = self.first_port + 2
        self.gid = next(lab.gids)
        self.is_witness = lab.layout.has_witness and number == NODES[-1]
        size = WITNESS_DISK_SIZE if self.is_witness else DISK_SIZE
        self.disks = [make_disk(lab.dir / f"{self.name}.ext4", self.dir / "data", size)]
        if lab.layout.has_chunk_disks:
            self.disks.append(make_disk(lab.dir / f"{self.name}-chunks.ext4", lab.dir / f"{self.name}-chunks", size))
        self.chunk_disk = self.disks[-1]
        self.excused_aborts: list[str] = []  # names of daemons
        self.bad_bases: list[BadBase] = []
        self.paused = Condition(lambda on: switch_stopped(self.processes, on))
        self.dead = Condition(lambda on: self.kill() if on else self.start())

    def processes(self) -> list[Process]:
        pids = text_of(self.dir / "run/supervisor.pid").split()[:1]
        return [q for p in all_processes() if str(p.pid) in pids for q in (p, *descendants(p.pid))]

    def kill(self) -> None:
        switch_stopped(self.processes, True)
        victims = self.processes()
        send(victims, signal.SIGKILL)
        # On a frozen disk they cannot end yet, and keep their locks and ports.
        self.lab.timeline.wait(f"the end of {self.name}",
                               lambda: not any(Path(f"/proc/{p.pid}").exists() for p in victims))

    def start(self) -> None:
        Command("setsid", "-f", *self.machine.entry_with_wall(), self.lab.programs.dir / "raftfs-supervisor",
                "-c", self.conf, log=self.dir / "log", group=self.gid).must_succeed()
        self.lab.timeline.wait(f"the start of {self.name}", self.processes)

    def raftfs(self, *words: object) -> Command:
        return Command(*self.machine.entry_with_wall(), self.lab.programs.dir / "raftfs", "-c", self.conf, *words,
                       group=self.gid)  # a join starts the node

    @contextlib.contextmanager
    def link_rule(self, hook: str, action: str) -> Iterator[None]:
        """Applies an nftables statement to all packets from and to this node. One rule at a time."""
        ports = f"{self.first_port}-{self.first_port + NODE_PORTS - 1}"
        matches = (f"ct mark {self.gid}", f"th sport {ports}", f"th dport {ports}")
        Command("nft", f"add table ip link; add chain ip link sick; add rule ip link sick {action};"
                f"add chain ip link choose {{ type filter hook {hook} priority 0; }};",
                *(f"add rule ip link choose {match} goto sick;" for match in matches)).must_succeed()
        try:
            yield
        finally:
            Command("nft", "delete table ip link").must_succeed()

    def accept_chunk_disk(self) -> None:
        (self.chunk_disk.path / "accept-disk").touch()

    def move_chunks(self) -> None:
        """Follows "Moving the chunks of a node" in raftfs(7)."""
        Command("mv", self.dir / "data/storaged/chunks", self.chunk_disk.path).must_succeed()
        self.accept_chunk_disk()
        self.conf.write_text(self.conf.read_text() + f'chunk_dir = "{self.chunk_disk.path}"\n')

    def chunk_files(self) -> set[Path]:
        """Path.glob() fails if a directory goes meanwhile."""
        return {Path(path) for path in glob.glob(f"{self.chunk_disk.path}/**/*.chunk", recursive=True)}

    def status_shows(self, condition: Callable[[dict[str, Any]], bool]) -> bool:
        command = self.raftfs("status", "--json")
        self.lab.timeline.finish(command)
        with contextlib.suppress(ValueError, LookupError, TypeError):  # a daemon does not answer
            return condition({node["name"]: node for node in json.loads(command.output())["nodes"]}[self.name])
        return False

    def is_whole_voter(self) -> bool:
        return self.status_shows(lambda own: own["raft"]["standing"] == "voter" and
                                 own["storage"]["copies"]["complete"])

    def has_no_data(self) -> bool:
        return not self.chunk_files() and self.status_shows(lambda own: own["storage"]["chunk_bytes"] == 0)

    @contextlib.contextmanager
    def watchdog_excused(self) -> Iterator[None]:
        """Meanwhile the supervisor may abort daemons that hang."""
        start = len(text_of(self.dir / "log"))
        yield
        self.excused_aborts += re.findall(r"(\w+): no heartbeat; aborting", text_of(self.dir / "log")[start:])

    def excused_bus_errors(self) -> list[int]:
        """Where the log says that storaged died by SIGBUS while a base had a bad sector."""
        return [death.start() for death in re.finditer(BUS_ERROR, text_of(self.dir / "log"))
                if any(base.log_start <= death.start() < base.log_end for base in self.bad_bases)]

    def crashes(self) -> list[str]:
        log = text_of(self.dir / "log")
        for start in reversed(self.excused_bus_errors()):
            log = log[:start] + log[start + len(BUS_ERROR):]
        for daemon in self.excused_aborts:
            log = log.replace(f"{daemon} died: signal 6 ", "", 1)
        return re.findall(r".* died: signal (?!9 |15 ).*", log)


class BadBase(threading.Thread):
    """The part of a node's log that was written while a base had a bad sector.

    A bad sector under a mapping ends storaged by SIGBUS (FORMATS.md). A backup keeps its base mapped after the base has
    lost its name. Create the object before the sector goes bad, and start it afterwards.
    """
    LOOK_S = 0.4
    LAST_LOOKS = 3  # a look can miss a rename, and the supervisor logs a death a moment later

    def __init__(self, node: Node, disk: SickDisk, path: Path) -> None:
        super().__init__(daemon=True)
        self.node = node
        self.disk = disk
        self.dir = path.parent
        self.inode = path.stat().st_ino
        self.log_start: int = len(text_of(node.dir / "log"))
        self.log_end: float = math.inf

    def is_it(self, path: Path) -> bool:
        """A new base may have the same inode number."""
        with contextlib.suppress(OSError):
            if path.is_symlink() and path.readlink().parent != self.dir:
                return False
            return path.stat().st_ino == self.inode and self.disk.order("is-bad", path).wait() == 0
        return False

    def may_last(self) -> bool:
        paths = [*self.dir.glob("*")]
        for process in self.node.processes():
            if process.name == "raftfs-storaged":
                descriptors = [*Path(f"/proc/{process.pid}/fd").glob("*")]
                if not descriptors:  # it is dying, and a paused supervisor logs that late
                    return True
                paths += descriptors
        return any(map(self.is_it, paths))

    def run(self) -> None:
        looks_left = self.LAST_LOOKS
        try:
            while looks_left:
                time.sleep(self.LOOK_S)
                with self.disk.busy, contextlib.suppress(FileNotFoundError, ProcessLookupError):
                    looks_left = self.LAST_LOOKS if self.may_last() else looks_left - 1
        finally:
            self.log_end = len(text_of(self.node.dir / "log"))


class Lab:
    def __init__(self, programs: Programs, directory: Path, timeline: Timeline, seed: int, layout: Layout,
                 generation: int = 0) -> None:
        """Labs of different generations can run side by side."""
        self.base_port = BASE_PORT + 100 * generation
        self.programs = programs
        self.dir = directory
        self.timeline = timeline
        self.gids = itertools.count(50000 + 1000 * generation)
        self.layout = layout
        self.suffix = f"-{generation}" if generation else ""  # of the nodes' host names
        self.machines = Machines(directory / "machines", programs.wall_shim, seed + generation, timeline)
        # Only one node loses data, so that each chunk keeps a copy.
        sick = NODES[(seed + 1) % len(NODES)]
        make_sick = functools.partial(SickDisk, program=programs.sickdisk)
        self.nodes = [Node(self, n, make_sick) if n == sick else Node(self, n, Disk) for n in NODES]
        self.data_nodes = [node for node in self.nodes if not node.is_witness]
        self.sick_node = self.nodes[NODES.index(sick)]
        self.sick_disks = [disk for disk in self.sick_node.disks if isinstance(disk, SickDisk)]
        self.newest_node = self.nodes[-1]
        self.disk_work = threading.Lock()  # the operator fills or replaces disks, one job at a time
        self.backup_node: Node | None = None
        self.shaped = Condition(self.switch_shaped)
        usage = Command(programs.dir / "raftfs-mount", "-h").must_succeed()
        self.has_exclusive = bool(re.search(r"\bexclusive\b", usage))
        Command("ip", "link", "set", "lo", "up").must_succeed()
        Command("nft", "add table ip soak; add set ip soak cut { type mark; };"
                "add chain ip soak out { type filter hook output priority 0; };"
                "add rule ip soak out ct mark @cut drop").must_succeed()
        self.store: Command | None = None
        options = OPTIONS + (self.start_store() if layout.has_store else "")
        self.raftfs("cluster", "up", "--nodes", len(NODES), "--base-port", self.base_port,
                    *(("--witnesses", 1) if layout.has_witness else ())).must_succeed()
        self.raftfs("cluster", "down").must_succeed()
        for node in self.nodes:
            node.conf.write_text(node.conf.read_text() + options)
            if layout.has_chunk_disks:
                node.move_chunks()
            Command("nft", f"insert rule ip soak out ct state new meta skgid {node.gid}",
                    f"ct mark set {node.gid}").must_succeed()
            node.start()
        if layout.witness_mbit and not generation:
            self.limit_link(self.nodes[-1], f"{layout.witness_mbit}mbit")
        timeline.describe = self.describe
        for node in self.nodes:
            timeline.wait(f"{node.name} to serve", node.is_whole_voter)
            node.machine.prove_running(node.processes())
        if layout.has_store:
            self.insist("objects", "on")

    def start_store(self) -> str:
        """Returns the section for raftfs.conf."""
        conf, log = self.dir / "objects.conf", self.dir / "store.log"
        # Linux shares the processors among sessions, and the server must not use the share of the judges.
        self.store = store = Command("bash", Path(__file__).resolve().with_name("store.sh"), self.dir, log=log,
                                     start_new_session=True)
        self.timeline.wait("the S3 server to start", lambda: conf.exists() or store.ended())
        if store.ended():
            raise RuntimeError(f"the S3 server does not start: {store.output()[-1000:]}")
        return f"objects {{\n{conf.read_text()}cache = {STORE_CACHE_BYTES}\n}}\n"

    def switch_shaped(self, on: bool) -> None:
        if not on:
            tc("qdisc del dev lo root")
        elif self.shaped.count == 1:
            tc("qdisc add dev lo root handle 1: htb")

    def limit_link(self, node: Node, rate: str) -> None:
        """For the life of the lab. Its hook is the last one, so no fault makes that link faster."""
        self.shaped.count += 1
        self.switch_shaped(True)
        ports = f"{node.first_port}-{node.first_port + NODE_PORTS - 1}"
        Command("nft", "add table ip far; add chain ip far out { type filter hook postrouting priority 2; }"
                ).must_succeed()
        for number, port, direction in (3, "sport", "original"), (4, "dport", "reply"):
            set_class_rate(number, rate)
            tc(f"qdisc add dev lo parent 1:{number} bfifo limit 256k")
            for match in f"th {port} {ports}", f"ct mark {node.gid} ct direction {direction}":
                Command("nft", f'add rule ip far out {match} meta priority set "1:{number}"').must_succeed()

    @contextlib.contextmanager
    def thin_class(self, number: int, rate: str, queue: str) -> Iterator[Callable[[str], None]]:
        """Limits the packets with the priority 1:number; others pass the queue. It yields a setter of the rate."""
        set_rate = functools.partial(set_class_rate, number)
        with self.shaped.held():
            set_rate(rate)
            tc(f"qdisc add dev lo parent 1:{number} bfifo limit {queue}")
            try:
                yield set_rate
            finally:
                tc(f"class del dev lo classid 1:{number}")

    def raftfs(self, *words: object) -> Command:
        """The operator's command reads no clock page, and has the clocks of the soak itself."""
        return Command(self.programs.dir / "raftfs", "-d", self.dir / "cluster", *words)

    def describe(self) -> str:
        status = self.raftfs("status")
        with contextlib.suppress(subprocess.TimeoutExpired):
            status.wait(STATUS_S)
        status.kill()
        return status.output()

    def insist(self, *words: object) -> str:
        """Repeats a command of raftfs(1) until it succeeds."""
        command = self.raftfs(*words)

        def succeeded() -> bool:
            nonlocal command
            if command.poll():
                command = self.raftfs(*words)
            return command.poll() == 0

        self.timeline.wait(f"the success of {command.args!r}", succeeded)
        return command.output()

    def turn_window_on(self) -> None:
        """As `raftfs init` does. The programs of an earlier release have no default window."""
        if "--no-window" in Command(self.programs.dir / "raftfs", "help", "init").must_succeed():
            self.timeline.say(self.insist("snapshot", "window", "default").splitlines()[0])
        else:
            self.timeline.say("these programs have no default window")

    def remove_snapshots(self) -> None:
        """One attempt, which a fault may foil."""
        if names := re.findall(r"soak\d+", self.insist("snapshot", "list")):
            self.timeline.finish(self.raftfs("snapshot", "remove", *names))

    def leader(self) -> Node | None:
        status = self.raftfs("status")
        self.timeline.finish(status)
        return next((node for node in self.nodes if f"leader {node.name}" in status.output()), None)


class Host:
    """Mounts on a node, or as a remote client if node is None. A volume's mount on a node fails over."""

    def __init__(self, lab: Lab, name: str, node: Node | None, options: str, volume: str | None) -> None:
        self.lab = lab
        self.name = name
        self.node = node
        self.options = options
        self.volume = volume
        self.gid = next(lab.gids)
        self.dir = lab.dir / "hosts" / name
        self.path = self.dir / "mnt"
        self.machine = node.machine if node else lab.machines.add(name)
        self.source = str(node.dir / "run/files.sock" if node else self.dir / "raftfs.conf")
        if node and volume:
            self.source = ",".join(other.name for other in lab.nodes) + f":/{volume}"
            self.options += f",config={node.conf}"
        elif volume:
            self.options += f",subdir=/{volume}"
        self.is_fast = "fast" in options.split(",")
        self.is_hard = "hard" in options.split(",")
        self.is_exclusive = "exclusive" in options.split(",")
        self.unsent_dir = self.dir / "unsent"
        self.mount_count = 0
        self.log_read = 0  # characters
        self.in_service = False
        self.next_kill_s = 0.0
        self.cut = Condition(self.switch_cut)
        self.frozen = Condition(lambda on: switch_stopped(self.processes, on))
        self.path.mkdir(parents=True)
        if node is None:
            self.join()

    def program(self) -> list[object]:
        return [*self.machine.entry_with_wall(), self.lab.programs.dir / "raftfs-mount"]

    def join(self) -> None:
        token = self.lab.insist("client", "add", "-q", self.name, "/", "--squash", "none").split()[-1]
        Command(*self.machine.entry_with_wall(), self.lab.programs.dir / "raftfs", "-c", self.source, "join",
                f"127.0.0.1:{self.lab.base_port + 2}", token).must_succeed()
        # The mark of the connection also selects the answers of the nodes.
        Command("nft", f"insert rule ip soak out meta skgid {self.gid} ct mark set {self.gid}").must_succeed()

    def switch_cut(self, on: bool) -> None:
        Command("nft", "add" if on else "delete", f"element ip soak cut {{ {self.gid} }}").must_succeed()

    def processes(self) -> list[Process]:
        return [p for p in all_processes() if p.gid == self.gid]

    def is_running(self) -> bool:
        return any(p.alive for p in self.processes())

    def mount(self) -> None:
        """Repeats the attempt, because it fails without a quorum or while the volume has an owner."""
        def mounted() -> bool:
            if not self.is_running():
                detach(self.path, abort=True)
                Command("setsid", "-f", *self.program(), "-f", "-o", self.options, self.source, self.path,
                        log=self.dir / "log", group=self.gid,
                        env=os.environ | {"RAFTFS_UNSENT_DIR": str(self.unsent_dir)}).must_succeed()
                time.sleep(0.5)
            return self.path in mount_types() and self.lab.timeline.finish(Command("ls", self.path), self.volume)

        self.lab.timeline.wait(f"{self.name} to mount", mounted, self.volume)
        self.mount_count += 1
        self.in_service = True

    def remount(self) -> None:
        """Revives a stopped mount in place. That fails while no node answers, or the volume has another owner."""
        def revived() -> bool:
            command = Command(*self.program(), "-o", "remount", self.path, log=self.dir / "log")
            return self.lab.timeline.finish(command, self.volume)

        self.lab.timeline.wait(f"the remount of {self.name}", revived, self.volume)
        if self.has_stopped():
            raise Failure(f"{self.name} is still stopped after its remount")
        self.mount_count += 1

    @contextlib.contextmanager
    def thin_upload(self, rate: str) -> Iterator[Callable[[str], None]]:
        """As Lab.thin_class(), for one host at a time. Its packets have a later hook than those of a thin node."""
        with self.lab.thin_class(2, rate, "192k") as set_rate:
            Command("nft", "add table ip slow; add chain ip slow out { type filter hook postrouting priority 1; };"
                    f'add rule ip slow out meta skgid {self.gid} meta priority set "1:2"').must_succeed()
            try:
                yield set_rate
            finally:
                Command("nft", "delete table ip slow").must_succeed()

    def sessions(self) -> set[int]:
        """Those of a remote client that the cluster has now."""
        listed = json.loads(self.lab.insist("--json", "sessions"))
        return {each["session"] for each in listed if each.get("client") == self.name}

    def stop_reason(self) -> str:
        return "".join(re.findall("this mount has stopped.*", text_of(self.dir / "log"))[-1:])

    def gives_eio(self, *words: object) -> bool:
        command = Command(*words, env=os.environ | {"LC_ALL": "C"})
        return not self.lab.timeline.finish(command, self.volume) and os.strerror(errno.EIO) in command.output()

    def has_stopped(self) -> bool:
        """A stopped mount fails the calls of each process, also of a new one."""
        if not self.gives_eio("ls", self.path):
            return False
        for words in ("cat", self.path / "absent"), ("mkdir", self.path / "absent"):
            if not self.gives_eio(*words):
                raise Failure(f"ls gives EIO on {self.name}, but {words[0]} does not")
        return True

    def new_losses(self) -> list[str]:
        lines = text_of(self.dir / "log")[self.log_read:].rpartition("\n")[0]
        self.log_read += len(lines)
        return [line for line in lines.splitlines() if re.match(LOSS_LINE, line)]

    def unmount(self) -> bool:
        """Returns whether the helper says that everything is committed."""
        is_committed = False

        def unmounted() -> bool:
            nonlocal is_committed
            command = Command(*self.program(), "-u", self.path, log=self.dir / "log")
            is_committed = self.lab.timeline.finish(command, self.volume)
            return self.path not in mount_types()

        self.in_service = False
        self.lab.timeline.wait(f"{self.name} to unmount", unmounted, self.volume)
        self.lab.timeline.wait(f"the mount of {self.name} to exit", lambda: not self.is_running(), self.volume)
        return is_committed

    def reports_only_files(self, most: int) -> bool:
        """The last unmount reported lost writes to at most so many files, and nothing else."""
        reports = re.findall("not everything is committed: (.*)", text_of(self.dir / "log")[self.log_read:])
        counts = [re.fullmatch(r"the last writes to (\d+) files may be lost", report) for report in reports]
        return bool(counts) and all(count and int(count[1]) <= most for count in counts)

    def kill_server(self) -> bool:
        """Kills the serving process, provided that its watcher can replace it."""
        alive = [p for p in self.processes() if p.alive]
        watched = {p.parent for p in alive if p.name == "raftfs-watcher"}
        servers = [p for p in alive if p.pid in watched]
        if not servers or not self.in_service or self.lab.timeline.now_s() < self.next_kill_s:
            return False
        self.next_kill_s = self.lab.timeline.now_s() + KILL_INTERVAL_S
        send(servers, signal.SIGKILL)
        return True

    def power_off(self) -> None:
        self.in_service = False
        switch_stopped(self.processes, True)
        send(self.processes(), signal.SIGKILL)
        detach(self.path, abort=True)
