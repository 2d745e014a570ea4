"""Scheduled backups under the faults, and the restore of the last one into a second cluster.

A backup shows one instant, as a power cut does. So each program must recover from it, with all that was durable
before the backup began.
"""
import json
import re
import threading
from concurrent.futures import ThreadPoolExecutor

import old_tree
from judge import Record
from lab import HARD, Disk, Host, Lab
from processes import Command, text_of
from timeline import Failure
from volume import QUOTA, Run, Volume

GAP_S = 20
# Gives the volume, and the path in it.
MARKED_FILE = r"^raftfs: backup: ([^/\s]+)/(\S+): not saved: data that a program wrote through a mapping"


def lost_view_count(lab: Lab) -> int:
    """The views that ended with their storaged."""
    events = (re.findall(r"view at \d+ (?:opened|closed)|storaged started", text_of(node.dir / "log"))
              for node in lab.data_nodes)
    return sum(" ".join(own).count("opened storaged started") for own in events)


def finish_backup(lab: Lab, command: Command) -> bool:
    """Returns whether it succeeded. A fault may foil a backup, but the backup must say so.

    A backup begins anew when its node is killed, and so does its time limit.
    """
    while not command.ended():
        lost = lost_view_count(lab)
        lab.timeline.wait(repr(command.args), lambda: command.ended() or lost_view_count(lab) > lost)
    if command.returncode == 0:
        return True
    if command.returncode < 0 or not command.output():
        raise Failure(f"a backup crashes or fails silently, with status {command.returncode}: "
                      f"{command.output()[-500:]}")
    lab.timeline.say(f"  a backup fails: {command.output().splitlines()[:1]}")
    return False


class Backups:
    def __init__(self, lab: Lab, volumes: list[Volume]) -> None:
        self.lab = lab
        self.volumes = volumes
        self.disk = Disk(lab.dir / "backups.ext4", lab.dir / "backups")
        self.count = 0
        self.durable: dict[Run, set[int]] = {}  # before the last good backup
        lab.insist("backup", "schedule", self.disk.path)
        maker = json.loads(lab.insist("--json", "backup", "schedule", "show"))["node"]
        lab.backup_node = next(node for node in lab.nodes if node.name == maker)

    def attempt(self) -> bool:
        durable = {run: run.record.numbers("durable") for volume in self.volumes for run in volume.runs}
        command = self.lab.raftfs("backup", "schedule", "run")
        if not finish_backup(self.lab, command):
            for name, path in re.findall(MARKED_FILE, command.output(), re.MULTILINE):
                next(volume for volume in self.volumes if volume.name == name).marked_files.add(path)
            return False
        self.durable = durable
        self.count += 1
        return True

    def roll(self, over: threading.Event) -> None:
        """A fault may foil a backup. If it was the last one, the schedule has to recover."""
        is_good = self.attempt()
        while not over.wait(GAP_S):
            is_good = self.attempt()
        if not is_good:
            self.lab.timeline.wait("a scheduled backup", self.attempt)

    def check_volume(self, lab: Lab, old: Volume) -> None:
        node = lab.nodes[self.volumes.index(old) % len(lab.nodes)]
        host = Host(lab, f"{old.name}-restored", node, HARD, old.name)
        volume = Volume(lab, old.name, [host, host], old.seed)
        volume.runs = [*old.runs]  # only the first run creates the files
        volume.is_interrupted = True
        for run in old.runs:
            record = Record(volume.dir / run.dir.name)
            record.dir.mkdir(parents=True)
            for state in "attempted", "acknowledged", "seen":
                record.add(state, *run.record.numbers(state))
            record.add("durable", *self.durable.get(run, ()))
            record.flag("cut")
        if f"/{old.name}" not in lab.insist("quota", "list").split():
            raise Failure(f"the restored /{old.name} has no quota")
        lab.insist("quota", "set", f"/{old.name}", QUOTA)  # a fault may have lowered the saved one
        volume.boot()
        if not volume.stop_program():
            raise Failure(f"{old.name} fails on its restored files: {volume.last_error}")
        volume.unmount()

    def restore_into(self, lab: Lab) -> None:
        command = lab.raftfs("-t", "60s", "restore", self.disk.path)
        if not lab.timeline.finish(command):
            raise Failure(f"the restore fails: {command.output()[-1000:]}")
        lab.timeline.say(f"  {command.output().splitlines()[0]}")
        with ThreadPoolExecutor(len(self.volumes)) as pool:
            checks = [pool.submit(self.check_volume, lab, volume) for volume in self.volumes if not volume.failure]
            old_tree.verify(lab, lab.newest_node, self.lab.dir)
            for check in checks:
                check.result()
        lab.timeline.say("  the programs have checked their restored data")
