"""The faults of the soak. To add one, write its function and give it a row in FAULTS.

Each function runs in its own thread, and undoes its fault before it returns. Programs may get
errors only from a fault that it enters in the timeline, by during() or mark(), and only those of its effect.
"""
import contextlib
import itertools
import json
import os
import random
import re
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from backups import finish_backup
from judge_main import JUDGES, SHARED
from lab import MIB, RESERVE_BYTES, SESSION_END_S, BadBase, Host, Lab, Node, SickDisk
from old_tree import METADATA_BYTES
from processes import Command, text_of
from timeline import HANG_S, Effect, Failure, Hang
from volume import QUOTA, Run, Volume

CHUNK_FILES = "*.chunk"
SPOILED_FILES = ("snapshots/*.snap", "snapshots/*", CHUNK_FILES, "packs/*.pack", "packs/*.index")
SECTORS_PER_KIND = 3
THAW_S = 3  # of the duration of a freeze: the disk works off its queue
RESTART_S = 15  # after its outage, a node may not take data yet
BURST = Path(__file__).parents[2] / "system/lib/burst.py"  # the copy then runs ahead of the link
SLOW_RATES = "200kbit", "1500kbit", "3mbit"
PHOTO_BYTES, PHOTO_COUNT = 3 * MIB, 12
FILLER_BYTES = 8 * MIB
FILLER_COUNT = 12  # before the disks shrink, so that the judges cannot take their room
FILLER_CHUNKS = FILLER_COUNT * FILLER_BYTES // MIB
FREED_CHUNKS = FILLER_CHUNKS * 3 // 4  # a node may lack some
SMALL_DISK_FREE_BYTES = RESERVE_BYTES + METADATA_BYTES + 4 * FILLER_BYTES  # a node also keeps room for a base


@dataclass
class Strike:
    """One occurrence of a fault."""
    name: str
    lab: Lab
    reader: Host
    volume: Volume  # faults of nodes ignore it
    duration_s: float
    random: random.Random
    happened: bool = False

    def announce(self, target: str) -> None:
        self.happened = True
        duration = f" for {self.duration_s:.0f} s" if self.duration_s else ""
        self.lab.timeline.say(f"{self.name} {target}{duration}")

    def last(self, target: str, volume: str | None = None) -> None:
        self.announce(target)
        with self.during(volume):
            time.sleep(self.duration_s)

    def during(self, volume: str | None = None) -> contextlib.AbstractContextManager[None]:
        return self.lab.timeline.during(self.name, FAULTS[self.name].effect, volume)

    def mark(self, volume: str | None) -> None:
        self.lab.timeline.mark(self.name, FAULTS[self.name].effect, volume)

    def await_cure(self, what: str, done: Callable[[], object], limit_s: int = HANG_S) -> None:
        """The fault explains errors of all programs until then, but it does not excuse a hang."""
        def marked() -> object:
            self.mark(None)
            return done()

        self.lab.timeline.wait(what, marked, limit_s=limit_s)


def mark_beside_outage(strike: Strike) -> None:
    """While one node takes no data, the outage of another one leaves too few that do."""
    timeline = strike.lab.timeline
    if any(p.effect & Effect.OUTAGE for p in timeline.periods_since(timeline.now_s() - RESTART_S, None)):
        strike.mark(None)


def await_lock(strike: Strike) -> None:
    """After an outage, the cluster must know the program's lock. Nobody has asked for it."""
    lab, volume = strike.lab, strike.volume
    if name := JUDGES[volume.name].lock_file:
        lab.timeline.wait(f"`raftfs locks` to list /{volume.name}/{name}",
                          lambda: volume.failure or name in lab.insist("locks", f"/{volume.name}"), volume.name)


def cut_link(strike: Strike) -> None:
    host = strike.volume.host
    if host.node is None:
        with host.cut.held():
            strike.last(host.name, host.volume)
        await_lock(strike)


def freeze_mount(strike: Strike) -> None:
    host = strike.volume.host
    with host.frozen.held():
        strike.last(host.name, host.volume)
    await_lock(strike)


def kill_mount(strike: Strike) -> None:
    host = strike.volume.host
    if not strike.volume.may_hang() and host.kill_server():
        strike.mark(host.volume)
        strike.announce(host.name)


def upgrade_mount(strike: Strike) -> None:
    host, timeline = strike.volume.host, strike.lab.timeline
    if strike.volume.may_hang() or not host.in_service:
        return
    strike.announce(host.name)
    run_count = len(strike.volume.runs)
    command = Command(*host.program(), "--upgrade", host.path)
    if not timeline.finish(command, host.volume):
        timeline.say(f"  {host.name} is not upgraded: {command.output()}")
        undisturbed = host.in_service and len(strike.volume.runs) == run_count
        if undisturbed and not timeline.likely_cause(strike.volume.name, ~Effect(0), timeline.now_s()):
            raise Failure(f"the upgrade of {host.name} failed without a fault")


def crash_host(strike: Strike) -> None:
    """A remote client reboots. On a node, only the mount and its program die."""
    volume = strike.volume
    strike.announce(volume.host.name)
    strike.mark(volume.name)
    with volume.host.frozen.held():
        volume.runs[-1].kill()
        volume.host.power_off()
    volume.end_program()
    volume.note_power_cut()
    if volume.host.node is None:
        volume.host.machine.reboot()
    volume.boot()
    strike.mark(volume.name)


def move(strike: Strike) -> None:
    strike.announce(f"{strike.volume.host.name} to {strike.volume.spare.name}")
    strike.volume.move()


def take_over(strike: Strike) -> None:
    """The old host returns with its program, after the program has started on the new one.

    The old mount must stop. What its program syncs or reads until then still counts.
    """
    volume = strike.volume
    old_host, old_run = volume.host, volume.runs[-1]
    if volume.name == SHARED:
        return
    strike.announce(f"{old_host.name} to {volume.spare.name}")
    with (old_host.frozen if old_host.node else old_host.cut).held():
        volume.note_power_cut()
        if not strike.lab.has_exclusive:
            time.sleep(SESSION_END_S)
        volume.boot_spare()
        strike.mark(volume.name)
        volume.await_commit()
    strike.lab.timeline.say(f"  {old_host.name} returns")
    until_s = time.monotonic() + strike.random.uniform(4, 10)
    while time.monotonic() < until_s:
        volume.supervise()
    if strike.lab.has_exclusive:
        volume.wait(f"the mount of {old_host.name} to stop", old_host.has_stopped)
        old_run.check_answers()
    old_run.end()
    old_host.unmount()


def listed_in_cluster(strike: Strike) -> set[int]:
    path = f"/{strike.volume.name}/{JUDGES[strike.volume.name].list_file}"
    return {int(word) for word in strike.lab.insist("cat", path).split() if word.isdigit()}


def await_stop(strike: Strike, run: Run, unsent: set[int]) -> None:
    def has_ended() -> bool:
        is_over = not run.has_its_mount()
        if merged := sorted(unsent & listed_in_cluster(strike)):
            raise Failure(f"{len(merged)} late transactions of {run.host.name}, such as {merged[0]}, were merged "
                          "after another client had changed their directory")
        return is_over

    stop_count = strike.volume.stop_count
    strike.lab.timeline.wait(f"the mount of {run.host.name} to stop", has_ended, run.host.volume)
    if strike.volume.stop_count > stop_count and run.host.in_service and run.host.mount_count == run.mount_count + 1:
        saved = [path for path in run.host.unsent_dir.rglob("*") if path.is_file()]
        if not any(str(max(unsent)) in text_of(path).split() for path in saved):
            raise Failure(f"{run.host.name} has stopped, and has not saved the list with transaction {max(unsent)}")


def intrude(strike: Strike) -> None:
    """Another client adds a file to the top directory of a silent host. Unsent changes must then never arrive."""
    lab, volume, run = strike.lab, strike.volume, strike.volume.runs[-1]
    host, unsent = run.host, set[int]()
    strike.announce(host.name)
    with (host.frozen if host.node else host.cut).held(), strike.during(volume.name):
        lab.insist("put", "/dev/null", f"/{volume.name}/intruder{strike.random.getrandbits(32)}")
        if JUDGES[volume.name].list_file:
            unsent = run.record.numbers("acknowledged")
            unsent -= listed_in_cluster(strike)
    if unsent:
        lab.timeline.say(f"  {host.name} returns with {len(unsent)} unsent transactions")
        await_stop(strike, run, unsent)


def add_note(strike: Strike, path: str, sessions: set[int]) -> None:
    """The mount may stop only if another fault has ended its session before the note was added."""
    lab, volume, since_s = strike.lab, strike.volume, strike.lab.timeline.now_s()
    lab.insist("put", "/dev/null", path)
    if sessions & volume.host.sessions():
        return
    if not lab.timeline.likely_cause(volume.name, Effect.OUTAGE | Effect.FULL_DISKS, since_s):
        raise Failure(f"the session of {volume.host.name} has ended although its link delivered")
    strike.mark(volume.name)


def read_closed(strike: Strike, path: str, content: bytes, sessions: set[int]) -> None:
    """Another client gets the whole of a closed file, unless the session of its writer has ended (H25)."""
    lab, host, copy = strike.lab, strike.volume.host, strike.volume.host.dir / "early"
    copy.unlink(missing_ok=True)
    reader = lab.raftfs("get", path, copy)
    if lab.timeline.finish(reader, strike.volume.name):
        is_old = copy.read_bytes() != content
    else:
        is_old = "no such file" in reader.output().lower()
    if is_old and sessions & host.sessions() and not strike.volume.cause_of_loss():
        raise Failure(f"{path} was closed on {host.name}, and a reader did not wait for all of it")


def slow_link(strike: Strike) -> None:
    """The link slows down during a copy. Other clients read a file, and add one beside it. That excuses nothing."""
    lab, volume, host = strike.lab, strike.volume, strike.volume.host
    if host.is_exclusive or host.node or not host.is_fast or volume.is_stopped:
        return
    photo, copy, name = host.dir / "photo", host.dir / "copy", f"photos{strike.random.getrandbits(32)}"
    photo.write_bytes(strike.random.randbytes(PHOTO_BYTES))
    rate, sessions = strike.random.choice(SLOW_RATES), host.sessions()
    lab.insist("mkdir", "-p", f"/{volume.name}/{name}")
    with ThreadPoolExecutor(2) as pool, host.thin_upload("100mbit") as set_rate:
        copier = Command("sh", "-c", f'"$2" -B "$3" "$1"; for i in $(seq {PHOTO_COUNT}); do '
                         'cp "$0" "$1/$i" && echo closed $i; done', photo, host.path / name, sys.executable, BURST)
        volume.wait("the first photos", lambda: copier.ended() or f"closed {PHOTO_COUNT // 2}" in copier.output())
        set_rate(rate)
        strike.announce(f"{host.name} at {rate}")
        intruder = pool.submit(add_note, strike, f"/{volume.name}/{name}/note", sessions)
        readers = [pool.submit(read_closed, strike, f"/{volume.name}/{name}/{number}", photo.read_bytes(), sessions)
                   for number in re.findall(r"closed (\d+)", copier.output())[-1:]]
        time.sleep(strike.duration_s)
        set_rate("1gbit")
        lab.timeline.finish(copier, volume.name)
        is_synced = lab.timeline.finish(Command("sync", host.path), volume.name)
        for other in intruder, *readers:
            other.result()
    if volume.cause_of_loss():
        return
    if host.has_stopped():
        raise Failure(f"a slow link has stopped {host.name}: {host.stop_reason()}")
    for number in re.findall(r"closed (\d+)", copier.output()) if is_synced else ():
        lab.insist("get", f"/{volume.name}/{name}/{number}", copy)
        if copy.read_bytes() != photo.read_bytes():
            raise Failure(f"{name}/{number} was closed on {host.name}, and differs in the cluster")
    lab.timeline.finish(Command("rm", "-r", host.path / name), volume.name)


def fill_quota(strike: Strike) -> None:
    lab, path = strike.lab, f"/{strike.volume.name}"
    used_bytes = json.loads(lab.insist("--json", "quota", "list", path))[0]["bytes"]
    with strike.during(strike.volume.name):
        lab.insist("quota", "set", path, f"bytes={used_bytes + strike.random.randrange(1, 200_000)}")
        strike.last(path, strike.volume.name)
        lab.insist("quota", "set", path, QUOTA)


def read_elsewhere(strike: Strike) -> None:
    """Recalls the writer's delegations. Files change and vanish meanwhile, so only a hang fails.

    It reads the files of the last 3 s, by their own times, because those need not match the soak's wall clock.
    """
    def find(*words: str) -> str:
        command = Command("find", strike.reader.path / strike.volume.name, "-type", "f", *words)
        strike.lab.timeline.finish(command, strike.volume.name)
        return command.output()

    strike.announce(f"/{strike.volume.name}")
    until_s = time.monotonic() + strike.duration_s
    while time.monotonic() < until_s:
        newest_s = max(map(int, re.findall(r"(?m)^\d+$", find("-printf", "%Ts\n"))), default=0)
        find("-newermt", f"@{newest_s - 3}", "-exec", "cksum", "{}", "+")
        time.sleep(1.5)


def kill_node(strike: Strike, node: Node | None = None) -> None:
    node = node or strike.random.choice(strike.lab.nodes)
    with strike.during(), node.dead.held():
        strike.last(node.name)


def kill_leader(strike: Strike) -> None:
    kill_node(strike, strike.lab.leader())


def pause_node(strike: Strike) -> None:
    node = strike.random.choice(strike.lab.nodes)
    with node.paused.held():
        strike.last(node.name)


def pause_majority(strike: Strike) -> None:
    first, second = strike.random.sample(strike.lab.nodes, 2)
    with first.paused.held(), second.paused.held():
        strike.last(f"{first.name} and {second.name}")


def fill_disks(strike: Strike) -> None:
    """The disks stay small until each data node has deleted the removed data, and a write works again.

    Only the disks for chunks shrink, because the filler frees no space on the others.
    """
    lab, numbers, filler = strike.lab, itertools.count(), strike.lab.dir / "filler"

    def is_refused() -> bool:
        put = lab.raftfs("put", filler, f"/filler/{next(numbers)}")
        return not lab.timeline.finish(put) and "no space" in put.output().lower()

    def all_have_filler() -> bool:
        """A node knows what it lacks only after it has applied the writes, and a read waits for that.

        The nodes' disks cannot be compared: uploads that broke off leave chunks on some of them.
        """
        return all(lab.timeline.finish(node.raftfs("-s", node.dir / "run/files.sock", "ls", "/filler")) and
                   len(node.chunk_files() - old_chunks) >= FREED_CHUNKS for node in lab.data_nodes)

    def have_room() -> bool:
        """A snapshot just after the rm still keeps the files, because mounts may have them open.

        The default window keeps them too, and must give them up by itself.
        """
        lab.remove_snapshots()
        gone_counts = [sum(not path.exists() for path in paths) for paths in new_chunks]
        return min(gone_counts) >= FREED_CHUNKS and lab.timeline.finish(lab.raftfs("put", filler, "/refill"))

    with lab.disk_work, contextlib.ExitStack() as small_disks:
        filler.write_bytes(strike.random.randbytes(FILLER_BYTES))
        old_chunks = {path for node in lab.nodes for path in node.chunk_files()}
        lab.insist("mkdir", "-p", "/filler")
        for _ in range(FILLER_COUNT):
            lab.insist("put", filler, f"/filler/{next(numbers)}")
        lab.timeline.wait("all data nodes to have the filler", all_have_filler)
        for node in lab.nodes:
            lab.timeline.wait(f"{node.name} to have all data", node.is_whole_voter)
        for node in lab.nodes:
            small_disks.enter_context(node.chunk_disk.shrunk(SMALL_DISK_FREE_BYTES))
        # A witness takes the data that a full data node refuses, so its link may have to carry the filler.
        strike.await_cure("the disks to fill", is_refused, HANG_S + transfer_s(lab, lab.nodes[-1]))
        strike.last("on all nodes")
        new_chunks = [node.chunk_files() - old_chunks for node in lab.data_nodes]
        strike.await_cure("rm on full disks", lambda: lab.timeline.finish(lab.raftfs("rm", "-rf", "/filler")))
        strike.await_cure("the space of removed files", have_room)
    lab.timeline.say("  the disks have room again")


def fill_disk(strike: Strike, of_leader: bool = False) -> None:
    """Another program takes all blocks of one disk. That explains errors only beside an outage of nodes."""
    lab, timeline = strike.lab, strike.lab.timeline
    with lab.disk_work:
        node = (lab.leader() if of_leader else None) or strike.random.choice(lab.nodes)
        disk = strike.random.choice(node.disks)
        strike.announce(f"{node.name}/{disk.path.name}")
        with ThreadPoolExecutor(1) as pool:  # a slow disk must not delay the marks
            filling = pool.submit(disk.keep_full, strike.duration_s)
            while not filling.done():
                mark_beside_outage(strike)
                time.sleep(0.1)
            filling.result()
        timeline.wait(f"{node.name} to have all data again", node.is_whole_voter)


def fill_leader_disk(strike: Strike) -> None:
    fill_disk(strike, of_leader=True)


def transfer_s(lab: Lab, node: Node) -> int:
    """Twice the time that a witness's slow link needs for the state, because the log shares that link."""
    mbit = lab.layout.witness_mbit
    return 2 * METADATA_BYTES * 8 // (mbit * 10**6) if mbit and node.is_witness else 0


def replace_node(strike: Strike) -> None:
    """Follows "Replace a disk" in BACKUPS.md. Other faults may interrupt the join, and the operator repeats it."""
    lab = strike.lab
    node = lab.sick_node
    helper = strike.random.choice([other for other in lab.nodes if other is not node])
    with lab.disk_work:
        token = lab.insist("invite", "-q").split()[-1]
        new_disk = ("--chunk-dir", node.chunk_disk.path) if lab.layout.has_chunk_disks else ()
        words = ("join", "--replace", *new_disk, f"127.0.0.1:{helper.storage_port}", token)
        strike.announce(node.name)
        strike.mark(None)
        with contextlib.ExitStack() as without_init:
            without_init.enter_context(node.dead.held())
            for disk in node.disks:
                disk.replace()
            join = node.raftfs(*words)

            def has_joined() -> bool:
                nonlocal join
                if node.processes():  # the join has started it; from now on it restarts after a kill
                    without_init.close()
                if join.poll():
                    lab.timeline.say(f"  {node.name} repeats its join after: {join.output().splitlines()[-1:]}")
                    time.sleep(1)
                    join = node.raftfs(*words)
                return join.poll() == 0

            try:
                strike.await_cure(f"{node.name} to join", has_joined, HANG_S + transfer_s(lab, node))
            except Hang as error:
                error.args = (f"{error}, which last said: {join.output().splitlines()[-1:]}",)
                raise
        lab.newest_node = node
        strike.await_cure(f"{node.name} to vote and to have all data", node.is_whole_voter)
    lab.timeline.say(f"  the new {node.name} has all data")


def kill_chunk_disk(strike: Strike) -> None:
    """Follows "A dead disk" in raftfs(7). The node must run on until the operator stops it."""
    lab, node, disk = strike.lab, strike.lab.sick_node, strike.lab.sick_disks[-1]
    with lab.disk_work:
        disk.order("die").must_succeed()
        strike.announce(node.name)
        until_s = time.monotonic() + strike.duration_s
        while time.monotonic() < until_s:
            mark_beside_outage(strike)
            time.sleep(0.1)
        with lab.timeline.during(strike.name, Effect.OUTAGE), node.dead.held():
            disk.replace()
            node.accept_chunk_disk()
        lab.timeline.wait(f"{node.name} to fill its new disk", node.is_whole_voter)
    lab.timeline.say(f"  the new disk of {node.name} has all data")


def data_near(path: Path, offset: int) -> int:
    """Most of a bundle may be holes."""
    for start in (offset, 0):
        with contextlib.suppress(OSError), path.open("rb", buffering=0) as file:
            return file.seek(start, os.SEEK_DATA)
    return offset


def begin_full_backup(node: Node) -> Command:
    """Returns when storaged has mapped the base for it. Other faults may foil the backup before that."""
    start, command = len(text_of(node.dir / "log")), node.raftfs("backup", "/dev/null")
    node.lab.timeline.wait("a backup to open its view", lambda: command.ended() or
                           re.search(r"view at \d+ opened", text_of(node.dir / "log")[start:]))
    return command


def spoil_sector(lab: Lab, disk: SickDisk, path: Path, offset: int) -> bool:
    is_base = path.parent.name == "snapshots" and path.suffix != ".changes"  # also one that is being made
    base = BadBase(lab.sick_node, disk, path) if is_base else None
    is_spoiled = disk.order("spoil", path, offset).wait() == 0
    if base and is_spoiled:
        lab.sick_node.bad_bases.append(base)
        base.start()
    return is_spoiled


def spoil_sectors(strike: Strike) -> None:
    """The sectors stay bad until they are written. Files may vanish meanwhile, or have holes.

    An increment reads little of its base. So the node that makes the backups gets its bad sectors during a full one.
    """
    lab, count = strike.lab, 0
    backup = begin_full_backup(lab.sick_node) if lab.sick_node is lab.backup_node else None
    for pattern in SPOILED_FILES * SECTORS_PER_KIND:
        disk = lab.sick_disks[-1 if pattern == CHUNK_FILES else 0]
        with disk.busy, contextlib.suppress(FileNotFoundError):
            if paths := sorted(disk.path.glob(f"**/{pattern}")):
                path = strike.random.choice(paths)
                offset = data_near(path, int(strike.random.random() * path.stat().st_size))
                count += spoil_sector(lab, disk, path, offset)
    if count:
        strike.announce(f"{lab.sick_node.name}: {count}")
        lab.timeline.finish(lab.raftfs("scrub", "--no-wait"))
    if backup:
        finish_backup(lab, backup)


def freeze_disk(strike: Strike) -> None:
    disk = strike.random.choice(strike.lab.sick_disks)
    with disk.busy, strike.lab.sick_node.watchdog_excused():
        disk.order("freeze", round(strike.duration_s) - THAW_S).must_succeed()
        strike.announce(f"{strike.lab.sick_node.name}/{disk.path.name}")
        time.sleep(strike.duration_s)


def thin_link(strike: Strike) -> None:
    """Both directions share the rate."""
    node, rate = strike.random.choice(strike.lab.nodes), f"{strike.random.randrange(10, 40)}mbit"
    with strike.lab.thin_class(1, rate, "256k"), node.link_rule("postrouting", 'meta priority set "1:1"'):
        strike.announce(f"{node.name} at {rate}")
        time.sleep(strike.duration_s)


def lose_packets(strike: Strike) -> None:
    """They are dropped on arrival, because a sender would notice its own drops."""
    node, percent = strike.random.choice(strike.lab.nodes), strike.random.randrange(2, 10)
    with node.link_rule("input", f"numgen random mod 100 < {percent} drop"):
        strike.announce(f"{node.name} with {percent} %")
        time.sleep(strike.duration_s)


@dataclass
class Fault:
    function: Callable[[Strike], None]
    duration_s: tuple[float, float] = (0, 0)
    share: float = 0  # of the volumes that it strikes at once; it always strikes at least once
    favourite: str = ""  # a judge that it always strikes, besides that share
    effect: Effect = Effect.OUTAGE
    per_round: int = 1
    by_operator: bool = False  # runs in the volume's thread, because it starts programs or mounts
    cure_s: float = 0  # after the first round, it strikes only while so much time is left
    is_sickness: bool = False  # of one disk or link; these strike one at a time, beside the rounds of the others


FAULTS = {
    "link-short": Fault(cut_link, (1, 6), share=1),
    "link-long": Fault(cut_link, (SESSION_END_S, 25), share=1),
    "mount-freeze": Fault(freeze_mount, (2, 20), share=0.3),
    "mount-kill": Fault(kill_mount, share=0.7, per_round=3),
    "mount-upgrade": Fault(upgrade_mount, share=0.7, per_round=2),
    "host-crash": Fault(crash_host, share=0.3, by_operator=True),
    "move": Fault(move, share=0.3, by_operator=True),
    "takeover": Fault(take_over, share=0.3, by_operator=True),
    "intruder": Fault(intrude, share=0.15, favourite="saver", effect=Effect.OUTAGE | Effect.CONFLICT, cure_s=45),
    "link-slow": Fault(slow_link, (30, 40), favourite=SHARED, effect=Effect.CONFLICT, by_operator=True, cure_s=45),
    "quota-full": Fault(fill_quota, (3, 8), share=0.3, effect=Effect.QUOTA),
    "reader": Fault(read_elsewhere, (5, 15), share=0.5),
    "node-kill": Fault(kill_node, (1, 5)),
    "leader-kill": Fault(kill_leader, (1, 5)),
    "node-pause": Fault(pause_node, (2, 20)),
    "majority-pause": Fault(pause_majority, (2, 12)),
    "disks-full": Fault(fill_disks, (3, 8), effect=Effect.FULL_DISKS, cure_s=90),
    "node-replace": Fault(replace_node, cure_s=90),
    "bad-sectors": Fault(spoil_sectors, is_sickness=True),
    "disk-freeze": Fault(freeze_disk, (13, 19), is_sickness=True),
    "disk-full": Fault(fill_disk, (10, 20), effect=Effect.FULL_DISKS, is_sickness=True),
    "leader-full": Fault(fill_leader_disk, (10, 20), effect=Effect.FULL_DISKS, is_sickness=True),
    "chunk-disk-death": Fault(kill_chunk_disk, (10, 20), effect=Effect.FULL_DISKS, is_sickness=True),
    "link-thin": Fault(thin_link, (8, 15), is_sickness=True),
    "link-lossy": Fault(lose_packets, (8, 15), is_sickness=True),
}
