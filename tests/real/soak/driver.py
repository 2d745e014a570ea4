"""One seed of the soak: places the judges, starts the faults, and gives the results."""
import argparse
import collections
import dataclasses
import functools
import itertools
import json
import random
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from pathlib import Path

import old_tree
from backups import Backups
from judge_main import JUDGES, SHARED
from lab import HARD, KINDS, SOFT, Host, Lab, Layout, Programs
from processes import Command, text_of
from soak_faults import FAULTS, Strike
from timeline import Failure, Hang, Timeline
from volume import Volume

FAULT_GAP_S = (1, 9)
SICKNESS_GAP_S = (5, 20)
SNAPSHOT_GAP_S = 7
SNAPSHOTS_KEPT = 3
LEFTOVERS_S = 180  # a witness keeps the chunks of broken uploads so long (STORAGE.md, "Roles")
RISKIEST_KIND = "remote-lease-commit"  # it accepts changes while its link is down


class Driver:
    def __init__(self, settings: argparse.Namespace, seed: int, directory: Path) -> None:
        self.settings = settings
        self.seed = seed
        self.timeline = Timeline()
        self.lab = Lab(Programs(settings.programs, settings.sickdisk, settings.wall_shim), directory, self.timeline,
                       seed, Layout(settings.witness, settings.chunk_disk, settings.witness_mbit, settings.objects))
        self.threads: list[threading.Thread] = []
        self.strikes: list[Strike] = []
        self.failures: list[str] = []
        self.snapshot_count = 0
        self.over = threading.Event()
        if not self.lab.has_exclusive:
            self.timeline.say("raftfs-mount -h does not list `exclusive`, so volumes move without it")
        # It reads whole volumes, which would take minutes on a witness's slow link.
        reader_node = (self.lab.data_nodes if settings.witness_mbit else self.lab.nodes)[-1]
        self.reader = Host(self.lab, "reader", reader_node, "ro,noatime," + SOFT, None)
        self.volumes = [Volume(self.lab, name, [self.make_host(name, 0), self.make_host(name, 1)], seed)
                        for name in settings.judges]
        self.backups = Backups(self.lab, self.volumes)

    def make_host(self, judge: str, side: int) -> Host:
        """Four consecutive seeds start a judge on each kind of mount, and eight on each as a hard and a soft one."""
        turn, kinds = self.seed + list(JUDGES).index(judge), self.settings.kinds
        kind, is_hard = kinds[(turn + side) % len(kinds)], (turn + turn // len(KINDS) + side) % 2 == 0
        if judge == "saver" and RISKIEST_KIND in kinds:
            kind, is_hard = (kind, False) if side else (RISKIEST_KIND, True)
        if judge == SHARED and RISKIEST_KIND in kinds:
            kind = RISKIEST_KIND
        is_remote, options = KINDS[kind]
        nodes = self.lab.nodes
        node = None if is_remote else nodes[(random.Random(f"{self.seed} {judge}").randrange(6) + side) % len(nodes)]
        owner = "exclusive" if self.lab.has_exclusive and judge != SHARED else ""
        options = ",".join(filter(None, [owner, HARD if is_hard else SOFT, options]))
        host = Host(self.lab, f"{judge}-{'ab'[side]}", node, options, judge)
        self.timeline.say(f"host {host.name}: {node.name if node else 'remote'}, {options}")
        return host

    def spawn(self, function: Callable[[], None]) -> None:
        def guarded() -> None:
            try:
                function()
            except Exception as error:
                text = str(error) if isinstance(error, Failure) else traceback.format_exc()
                self.failures.append(text)
                details = "".join(error.stacks.values()) if isinstance(error, Hang) else ""
                self.timeline.say(f"  the cluster FAILS: {text}{details}")

        self.threads.append(threading.Thread(target=guarded, daemon=True))
        self.threads[-1].start()

    def roll_snapshots(self) -> None:
        """A command that meets a fault may fail. That leaves one snapshot more or less."""
        for number in itertools.count():
            self.snapshot_count += self.timeline.finish(self.lab.raftfs("snapshot", "create", f"soak{number}"))
            if number >= SNAPSHOTS_KEPT:
                self.timeline.finish(self.lab.raftfs("snapshot", "remove", f"soak{number - SNAPSHOTS_KEPT}"))
            if self.over.wait(SNAPSHOT_GAP_S):
                break
        if self.snapshot_count == 0:
            raise Failure("no snapshot was made")

    def schedule(self) -> Iterator[tuple[float, Strike]]:
        """Shuffled rounds of all faults, so that short runs meet each. It depends only on the settings."""
        chance = random.Random(self.seed)
        names = [name for name in self.settings.faults if not FAULTS[name].is_sickness
                 for _ in range(FAULTS[name].per_round)]
        at_s = 0.0
        met = set()
        while names:
            chance.shuffle(names)
            for name in names:
                at_s += chance.uniform(*FAULT_GAP_S)
                if at_s >= self.settings.minutes * 60:
                    return
                fault = FAULTS[name]
                if name in met and at_s + fault.cure_s > self.settings.minutes * 60:
                    continue
                met.add(name)
                struck = chance.sample(self.volumes, max(1, round(fault.share * len(self.volumes))))
                struck += [v for v in self.volumes if v.name == fault.favourite and v not in struck]
                for volume in struck:
                    yield at_s, Strike(name, self.lab, self.reader, volume, chance.uniform(*fault.duration_s),
                                       random.Random(chance.random()))

    def inject_sicknesses(self) -> None:
        """Each ends in time, so they do not make a run longer."""
        chance = random.Random(f"{self.seed} sicknesses")
        names = [name for name in self.settings.faults if FAULTS[name].is_sickness]
        end_s = self.timeline.now_s() + self.settings.minutes * 60
        while names:
            chance.shuffle(names)
            for name in names:
                strike = Strike(name, self.lab, self.reader, self.volumes[0], chance.uniform(*FAULTS[name].duration_s),
                                random.Random(chance.random()))
                if self.over.wait(chance.uniform(*SICKNESS_GAP_S)) or self.timeline.now_s() + strike.duration_s > end_s:
                    return
                self.strikes.append(strike)
                FAULTS[name].function(strike)

    def verify_copies(self) -> None:
        self.lab.insist("scrub")

    def verify_roles(self) -> None:
        """The witness must have no file data. Each data node then reads all files while the other one is down."""
        lab, sums = self.lab, []
        self.timeline.wait("the witness to drop all file data", lab.nodes[-1].has_no_data, limit_s=LEFTOVERS_S)
        for node, other in itertools.permutations(lab.data_nodes):
            with other.dead.held():
                host = Host(lab, f"alone-{node.name}", node, "ro,noatime", None)
                host.mount()
                command = Command("env", "-C", host.path, "find", "-type", "f", "-exec", "cksum", "{}", "+")
                if not self.timeline.finish(command):
                    raise Failure(f"{node.name} cannot read all files without {other.name}: {command.output()[-500:]}")
                sums.append(set(command.output().splitlines()))
                host.unmount()
            self.timeline.wait(f"{other.name} to serve", other.is_whole_voter)
        if different := sorted(sums[0] ^ sums[1]):
            raise Failure(f"the data nodes have different files: {different[:4]}")
        self.timeline.say(f"the witness has no file data, and each data node has all {len(sums[0])} files")

    def verify_store(self) -> None:
        """The seed has tested the store only if data has left the disks and come back."""
        self.timeline.say(self.lab.insist("objects", "on", "--wait").splitlines()[-1])
        nodes = json.loads(self.lab.insist("objects", "status", "--json"))["nodes"]
        for word in "evicted", "downloaded":
            if not (count := sum(node["objects"][f"{word}_bytes"] for node in nodes)):
                raise Failure(f"no node has {word} any data since its last start")
            self.timeline.say(f"  the nodes have {word} {count >> 20} MiB since their last start")

    def restore(self) -> None:
        """The new cluster has no store, so the backup itself must have all data."""
        self.timeline.say("the last backup is restored onto new disks")
        layout = dataclasses.replace(self.lab.layout, has_store=False)
        lab = Lab(self.lab.programs, self.lab.dir / "restored", self.timeline, self.seed, layout, 1)
        self.backups.restore_into(lab)
        self.failures += [crash for node in lab.nodes for crash in node.crashes()]

    def sleep_until(self, until_s: float) -> bool:
        """Returns False at once if all judges have failed."""
        for volume in self.volumes:
            volume.join(max(0, until_s - self.timeline.now_s()))
        return any(volume.is_alive() for volume in self.volumes)

    def inject_faults(self) -> None:
        start_s = self.timeline.now_s()
        for at_s, strike in self.schedule():
            if not self.sleep_until(start_s + at_s):
                return
            fault = FAULTS[strike.name]
            self.strikes.append(strike)
            action = functools.partial(fault.function, strike)
            if fault.by_operator:
                strike.volume.orders.append(action)
            elif fault.share == 0 or not strike.volume.failure:
                self.spawn(action)
        self.sleep_until(start_s + self.settings.minutes * 60)

    def play(self) -> list[bool]:
        """Returns a result for each judge, and one for the cluster."""
        if self.settings.no_window:
            self.lab.insist("snapshot", "window", "off")
        else:
            self.lab.turn_window_on()
        old_tree.plant(self.lab)
        for volume in self.volumes:
            volume.start()
        self.reader.mount()
        while any(volume.is_alive() and not volume.progress for volume in self.volumes):
            time.sleep(0.2)
        for host in self.reader, *(volume.host for volume in self.volumes if volume.is_alive()):
            host.machine.prove_running([p for p in host.processes() if p.alive])
        self.lab.machines.prove_different()
        before = {volume: volume.acknowledged_count() for volume in self.volumes}
        self.timeline.say("the faults begin")
        self.spawn(self.roll_snapshots)
        self.spawn(functools.partial(self.backups.roll, self.over))
        self.spawn(self.inject_sicknesses)
        self.inject_faults()
        self.over.set()
        for thread in self.threads:
            thread.join()
        self.timeline.say("the last checks begin")
        idle = [volume for volume in self.volumes if volume.acknowledged_count() == before[volume]]
        for volume in self.volumes:
            volume.finishing = True
        self.spawn(functools.partial(old_tree.verify, self.lab, self.lab.newest_node, self.lab.dir))
        self.spawn(self.verify_copies)
        for thread in *self.volumes, *self.threads:
            thread.join()
        for volume in idle:
            volume.failure = volume.failure or "no commit between the first fault and the last"
        if self.lab.layout.has_witness:
            self.spawn(self.verify_roles)
            self.threads[-1].join()
        if self.lab.store:
            self.spawn(self.verify_store)
            self.threads[-1].join()
            self.lab.store.terminate()
        self.spawn(self.restore)
        self.threads[-1].join()
        return self.report()

    def report(self) -> list[bool]:
        self.failures += text_of(self.lab.dir / "crashes").splitlines()
        for node in self.lab.nodes:
            self.failures += node.crashes() if node.processes() else [f"{node.name} has ended"]
        faults = collections.Counter(strike.name for strike in self.strikes if strike.happened)
        rows = [(f"{v.name}: {v.acknowledged_count()} acknowledged; restarts: {listed(v.restarts)}", v.failure)
                for v in self.volumes]
        made = f"{self.snapshot_count} snapshots, {self.backups.count} backups"
        if deaths := self.lab.sick_node.excused_bus_errors():
            made += f", {len(deaths)} restarts of storaged by a bad base"
        rows.append((f"cluster: {made}; faults: {listed(faults)}", "; ".join(self.failures)))
        for report in self.timeline.hang_reports[:1]:
            print("the first hang was", report)
        for text, failure in rows:
            print(f"FAIL seed {self.seed} {text}\n     {failure}" if failure else f"ok   seed {self.seed} {text}")
        return [not failure for _, failure in rows]


def listed(counts: collections.Counter[str]) -> str:
    return ", ".join(f"{count} {name}" for name, count in sorted(counts.items())) or "none"
