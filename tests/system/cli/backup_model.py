"""Changes, scheduled backups, passing days, damage and restores in a seeded order, for backup_model_test.sh.

The model keeps the tree of each backup, and the bytes that its files had. It checks that:

* each restored name equals the model's, or is absent, named and hit by damage, with exit status 1;
* a restore changes nothing that exists, and takes the backup that was asked for while that has its indexes;
* a run removes no backup that the retention promises, and does remove old ones.

Arguments: seed, steps, first port, the library that shifts the wall clock. It works in the current directory.
"""
import io
import os
import random
import re
import shutil
import subprocess
import sys
import tarfile
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path

from backup_model_tree import BLOCK, DIR, Tree, Workspace, children, compare, copy_of, is_below, parent_of, read_tree

HOUR, DAY = 3600, 86400
PERIODS = {"daily": "%F", "weekly": "%G-%V", "monthly": "%Y-%m"}
DISK, COPY, MOUNT = Path("disk"), Path("copy"), Path("m")
Done = subprocess.CompletedProcess[str]


def bytes_of(path: Path) -> bytes | None:
    return path.read_bytes() if path.exists() else None


@dataclass(eq=False)
class Backup:
    """Its methods look at its files in one directory: the schedule's, or a copy."""
    name: str
    index_name: str
    made_sec: float
    tree: Tree
    base: "Backup | None"
    archive: bytes
    index: bytes

    def chain(self) -> list["Backup"]:
        return [*(self.base.chain() if self.base else []), self]

    def period(self, kind: str) -> str:
        return datetime.strptime(self.name.split("-")[1], "%Y%m%dT%H%M%SZ").strftime(PERIODS[kind])

    def has_archive(self, where: Path) -> bool:
        return (where / self.name).exists()

    def has_trace(self, where: Path) -> bool:
        return self.has_archive(where) or (where / self.index_name).exists()

    def has_sound_archives(self, where: Path) -> bool:
        return all(bytes_of(where / each.name) == each.archive for each in self.chain())

    def is_sound(self, where: Path) -> bool:
        return self.has_sound_archives(where) and all(
            bytes_of(where / each.index_name) == each.index for each in self.chain())

    def members(self) -> list[tarfile.TarInfo]:
        with tarfile.open(fileobj=io.BytesIO(self.archive)) as tar:
            return tar.getmembers()

    def has_index(self, where: Path) -> bool:
        """Its third copy is sound, or the two in the archive are."""
        start = next(member.offset for member in self.members() if member.name == "raftfs-spare")
        return (bytes_of(where / self.index_name) == self.index or
                (bytes_of(where / self.name) or b"")[start:] == self.archive[start:])

    def hit_data(self, where: Path) -> list[bytes]:
        """The members of file data that have changed, as they were."""
        present = bytes_of(where / self.name) or b""
        places = (slice(member.offset_data, member.offset_data + member.size) for member in self.members()
                  if member.name.startswith(("tree/", "raftfs-data/")))
        return [self.archive[place] for place in places if present[place] != self.archive[place]]


@dataclass
class Forecast:
    """What a restore of some paths makes of a tree, as raftfs-restore(1) describes it."""
    saved: Tree
    present: Tree
    only: list[str]
    adds_missing: bool
    made: list[str] = field(default_factory=list)
    refused: list[str] = field(default_factory=list)
    renewed: list[str] = field(default_factory=list)  # empty directories that were made again

    def is_planted(self, path: str) -> bool:
        uid, above = self.present[path].uid, parent_of(path)
        if not path or uid in (0, self.saved[path].uid):
            return False
        if self.present[above].uid == uid:
            return self.saved[above].uid != self.saved[path].uid
        return bool(self.present[above].mode & 0o022)

    def visit(self, path: str = "", is_wanted: bool = False) -> None:
        is_wanted |= path in self.only
        leads_on = any(is_below(named, path) for named in self.only if named in self.saved)
        if not is_wanted and not leads_on:
            return
        is_dir, there = self.saved[path].kind == DIR, self.present.get(path)
        must_be_free = is_wanted and not self.adds_missing
        if there is None or (must_be_free and is_dir and there.kind == DIR and not children(self.present, path)):
            self.made.append(path)
        elif is_dir != (there.kind == DIR) or (is_dir and self.is_planted(path)):
            self.refused.append(path)
            return
        elif must_be_free:
            self.refused.append(path)
            is_wanted = False
        elif is_dir and path and not children(self.present, path) and there.identity[0] != self.saved[path].identity[0]:
            self.renewed.append(path)
        for child in children(self.saved, path):
            self.visit(child, is_wanted)


def is_named(path: str, done: Done) -> bool:
    return bool(re.search(f": '?(/trial)?/?{re.escape(path)}'?: ", done.stderr))


class Model:
    def __init__(self, port: int, library: str) -> None:
        self.port = port
        self.env = os.environ | {"LD_PRELOAD": library}
        # A seed has the same calendar whenever it runs.
        self.ahead_sec = int(datetime(2035, 1, 1, tzinfo=UTC).timestamp() - time.time()) + random.randrange(365 * DAY)
        self.backups: list[Backup] = []
        self.pauses: list[float] = []  # times that are far from any backup
        self.rules: dict[str, int] = {}
        self.counts: Counter[str] = Counter()
        self.start("a")
        self.work = Workspace(MOUNT)

    # --- the node ---

    def run(self, *words: object, may_fail: bool = False) -> Done:
        self.env["WALLCLOCK_AHEAD_NS"] = f"{self.ahead_sec}000000000"
        done = subprocess.run(list(map(str, words)), env=self.env, capture_output=True, text=True, check=False)
        print("$", *words, "->", done.returncode, *["\n" + done.stderr.rstrip()] * bool(done.stderr), flush=True)
        lacks_name = done.returncode == 2 and "no backup has this name" in done.stderr
        assert done.returncode == 0 or (may_fail and (done.returncode == 1 or lacks_name)), "exit status"
        return done

    def raftfs(self, *words: object, may_fail: bool = False) -> Done:
        return self.run("raftfs", "-d", self.cluster, *words, may_fail=may_fail)

    def start(self, cluster: str) -> None:
        self.cluster = cluster
        self.run("raftfs", "cluster", "up", "--nodes", 1, "--dir", cluster, "--base-port", self.port)
        self.mount = subprocess.Popen(["raftfs-mount", "-f", "-o", "noatime", Path(cluster).resolve(), MOUNT],
                                      env=self.env)
        while not MOUNT.is_mount():
            assert self.mount.poll() is None, "no mount"
            time.sleep(0.01)

    def stop(self) -> None:
        self.run("umount", MOUNT)
        self.mount.wait()  # it needs the node to end its session
        self.run("raftfs", "cluster", "down", "--dir", self.cluster)

    def now_sec(self) -> float:
        return time.time() + self.ahead_sec

    def pass_time(self) -> None:
        """A cold start takes the time of the host's clock."""
        self.stop()
        self.pauses.append(self.now_sec() + HOUR)
        self.ahead_sec += random.choice((5 * HOUR, DAY, DAY, DAY, 3 * DAY, 9 * DAY, 25 * DAY))
        self.start(self.cluster)

    def change(self) -> None:
        for _ in range(random.randint(1, 16)):
            self.work.change()

    # --- the schedule ---

    def set_rules(self) -> None:
        self.rules = {"keep": random.choice((1, 2, 3, 5))} | {kind: random.choice((0, 1, 2, 3)) for kind in PERIODS}
        self.raftfs("backup", "schedule", "--keep", self.rules["keep"], DISK.resolve(),
                    *(f"{kind}={self.rules[kind]}" for kind in PERIODS))

    def promises(self) -> list[list[Backup]]:
        """Of each list, one backup must stay whole. The schedule may not know of damage that it need not read."""
        whole = [backup for backup in self.backups if backup.has_sound_archives(DISK)]
        groups = [[backup] for backup in whole[-self.rules["keep"]:]]
        fulls = [backup for backup in whole if not backup.base][-min(self.rules["keep"], 2):]
        groups += [[backup for backup in whole if backup.chain()[0] is full] for full in fulls]
        for kind in PERIODS:
            periods = sorted({backup.period(kind) for backup in self.backups}, reverse=True)[:self.rules[kind]]
            groups += [[backup for backup in whole if backup.period(kind) == period] for period in periods]
        return [group for group in groups if any(backup.is_sound(DISK) for backup in group)]

    def note_backup(self, name: str, tree: Tree) -> None:
        index, = DISK.glob(f"*{name}.i*")
        base = self.backups[-1] if name.endswith("-incr.tar") else None
        new = Backup(name, index.name, self.now_sec(), tree, base, (DISK / name).read_bytes(), index.read_bytes())
        self.backups = [*(backup for backup in self.backups if backup.name != name), new]
        self.counts["backups"] += 1

    def check_expiry(self) -> None:
        """Links from before the run show the directory as the schedule found it."""
        gone = [path for path in Path("before").iterdir() if not (DISK / path.name).exists()]
        for path in gone:
            os.link(path, DISK / path.name)
        promises, has_damage = self.promises(), not all(backup.is_sound(DISK) for backup in self.backups)
        for path in gone:
            (DISK / path.name).unlink()
        for group in promises:
            assert any(backup.has_sound_archives(DISK) for backup in group), ("expired", [each.name for each in group])
        self.counts["expired"] += sum(not backup.has_trace(DISK) for backup in self.backups)
        self.backups = [backup for backup in self.backups if backup.has_trace(DISK)]
        chain_count = sum(not backup.base for backup in self.backups)
        # One more may stay because the tree has shrunk.
        assert has_damage or chain_count <= sum(self.rules.values()) + 1, "too many backups stay"

    def run_schedule(self) -> None:
        shutil.rmtree("before", ignore_errors=True)
        shutil.copytree(DISK, "before", copy_function=os.link)
        tree = self.work.check()
        said = self.raftfs("backup", "schedule", "run").stdout
        print(said, end="")
        # A run that finds damage in its chain adds a full backup.
        names = re.findall("^made .*/(.*)", said, re.M)
        assert names and (DISK / names[-1]).exists(), "no backup"
        for name in names:
            if (DISK / name).exists():
                self.note_backup(name, tree)
        self.check_expiry()

    def live_a_day(self) -> None:
        self.pass_time()
        self.change()
        self.run_schedule()

    # --- damage ---

    def damage(self, where: Path = DISK) -> None:
        if not self.backups:
            return
        backup = random.choice(self.backups[-random.choice((2, 100)):])
        path = where / (backup.index_name if random.random() < 0.2 else backup.name)
        if not path.exists() or path.stat().st_size == 0:
            return
        content, before = bytearray(path.read_bytes()), path.stat()
        kind, place = random.choice(("bit", "bit", "bit", "cut", "cut", "missing")), random.random()
        if kind == "bit":
            content[int(place * len(content))] ^= 1 << random.randrange(8)
        elif kind == "cut":
            del content[max(0, random.choice((int(place * len(content)), len(content) - 65536, len(content) - 2000))):]
        path.write_bytes(content)
        if random.random() < 0.7:
            os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))
        if kind == "missing":
            path.unlink()
        print("damage:", kind, path, f"at {place:.3f} of {before.st_size}; now {len(content)}")
        self.backups = [backup for backup in self.backups if backup.has_trace(DISK)]
        self.counts["damages"] += 1

    def repair(self) -> None:
        print("repair")
        for backup in self.backups:
            for path, content in (DISK / backup.name, backup.archive), (DISK / backup.index_name, backup.index):
                if bytes_of(path) != content:
                    path.write_bytes(content)

    def verify(self) -> None:
        if not self.backups:
            return
        done = self.raftfs("backup", "verify", DISK, may_fail=True)
        if all(backup.is_sound(DISK) for backup in self.backups):
            assert done.returncode == 0, "verify finds damage that is not there"
        elif any(backup.has_archive(DISK) and not backup.has_sound_archives(DISK) for backup in self.backups):
            assert done.returncode == 1, "verify misses damage"

    # --- restores ---

    def choose_source(self) -> tuple[Path, list[Path]]:
        if random.random() < 0.7:
            return DISK, [DISK] * random.choice((0, 1))
        shutil.rmtree(COPY, ignore_errors=True)
        self.run("sh", "-c", f"mkdir {COPY} && cp {DISK}/* {COPY}")
        for backup in self.backups:
            assert bytes_of(COPY / backup.index_name) == bytes_of(DISK / backup.index_name), "the copy lacks an index"
        self.damage(COPY)
        return COPY, [COPY]

    def choose_backup(self, where: Path) -> tuple[Backup | None, list[str]]:
        backups = [backup for backup in self.backups if backup.has_trace(where)]
        way, options = random.choice(("newest", "name", "time")), []
        if way == "name" and backups:
            backups = [random.choice(backups)]
            options = ["--at", backups[0].name]
        elif way == "time" and self.pauses:
            later = [pause for pause in self.pauses if backups and pause > backups[0].made_sec]
            until_sec = random.choice(self.pauses[-len(later) - (random.random() < 0.2 or not later):])
            backups = [backup for backup in backups if backup.made_sec < until_sec]
            options = ["--at", datetime.fromtimestamp(until_sec, UTC).strftime("%FT%TZ")]
        return backups[-1] if backups else None, options

    def find_taken(self, done: Done, asked: Backup | None, where: Path) -> Backup | None:
        """The backup that the restore has read. Only lost indexes excuse any other than the one that was asked for."""
        names = re.findall("^restore: from .*/(.*)", done.stderr, re.M)
        taken = next((backup for backup in self.backups if [backup.name] == names), None)
        is_due = asked and all(backup.has_index(where) for backup in asked.chain())
        has_begun = re.search("^restore: index ", done.stderr, re.M)
        if asked and not asked.has_archive(where) and not any(
                backup.has_archive(where) for backup in self.backups[:self.backups.index(asked)]):
            is_due = False  # an index file before all archives counts as a leftover
        if is_due:
            assert taken is asked, "the wrong backup"
            return taken
        assert done.returncode != 0 or (has_begun and taken is asked), "another backup, and no failure"
        self.counts.update(["restores without an index"] * bool(asked))
        return taken if has_begun else None

    def judge(self, done: Done, taken: Backup, where: Path, forecast: Forecast, found: Tree) -> bool:
        """Returns whether all went well."""
        lost = [path for path in forecast.made if path not in found]
        hit = [data for backup in taken.chain() for data in backup.hit_data(where)] if lost else []
        for path in lost:
            data = forecast.saved[path].data
            blocks = (data[at:at + BLOCK // 2] for at in range(0, len(data), BLOCK))
            assert any(block in member for block in blocks if any(block) for member in hit), (path, "lost, but not hit")
        unknown = [path for path in forecast.only if path not in forecast.saved]
        for path in lost + forecast.refused + unknown:
            assert is_named(path, done), (path, "is not named")
        made = copy_of({path: forecast.saved[path] for path in forecast.made if path in found})
        # Such a directory gets its saved permissions, or keeps its own if those would open it wider.
        for path in forecast.renewed:
            now, choices = found[path], (forecast.saved[path], forecast.present[path])
            assert any((now.mode, now.uid, now.gid) == (one.mode, one.uid, one.gid) for one in choices), (path, "rights")
            assert all(any(one.xattrs.get(name) == value for one in choices) for name, value in now.xattrs.items()), path
        compare(forecast.present | made | {path: found[path] for path in forecast.renewed}, found)
        for path, inode in found.items():
            if path in made:
                assert (inode.mtime_ns, inode.blocks) == (made[path].mtime_ns, made[path].blocks), (path, "time or holes")
            else:
                old = forecast.present[path].identity
                assert inode.identity == old or (inode.kind == DIR and inode.identity[0] == old[0]), (path, "is changed")
        self.counts.update({"names restored": len(made), "names lost": len(lost), "names refused": len(forecast.refused)})
        return not (lost or forecast.refused or unknown)

    def choose_paths(self, saved: Tree) -> list[str]:
        paths = sorted(saved.keys() - {""})
        only = random.choices(paths, k=random.randint(2, 5)) if paths else []
        return only + ["no/such"] * (random.random() < 0.15)

    def restore(self) -> None:
        where, operands = self.choose_source()
        asked, options = self.choose_backup(where)
        kind = random.choice(("whole", "paths", "paths", "paths aside", "missing", "missing paths"))
        only = self.choose_paths(asked.tree) if asked and "paths" in kind else []
        is_aside, adds_missing = kind in ("whole", "paths aside") or (kind == "paths" and not only), "missing" in kind
        for path in () if is_aside else only or [self.work.pick() or ""]:
            victim = random.choice((path, path, parent_of(path), ""))
            if victim and victim in self.work.tree:
                self.work.remove(victim)
        before = self.work.check()
        options += [word for path in only for word in ("--only", f"/{path}")]
        options += ["--missing"] * adds_missing + ["--into", "/trial"] * is_aside
        done = self.raftfs("restore", *options, *operands, may_fail=True)
        root = MOUNT / "trial" if is_aside else MOUNT
        present, found = {} if is_aside else before, read_tree(root) if root.exists() else {}
        if taken := self.find_taken(done, asked, where):
            forecast = Forecast(taken.tree, present, only or [""], adds_missing)
            forecast.visit()
            is_complete = self.judge(done, taken, where, forecast, found) and taken is asked
            assert done.returncode == (not is_complete), "exit status"
        else:
            compare(present, found)
        if not is_aside:
            self.work.tree = found
        elif root.exists():
            self.raftfs("rm", "-r", "/trial")
        self.counts["restores"] += 1

    def lose_cluster(self) -> None:
        """In the end, the last backup fills a new cluster."""
        self.repair()
        self.run_schedule()
        self.stop()
        self.start("b")
        done = self.raftfs("restore", DISK, may_fail=True)
        forecast = Forecast(self.backups[-1].tree, {}, [""], False)
        forecast.visit()
        assert self.judge(done, self.backups[-1], DISK, forecast, read_tree(MOUNT)) and done.returncode == 0
        self.stop()


def main(seed: str, steps: str, port: str, library: str) -> None:
    random.seed(int(seed))
    model = Model(int(port), library)
    model.set_rules()
    for _ in range(14):
        model.change()
    model.run_schedule()
    damage_weight = (4, 2, 0)[int(seed) % 3]  # without damage, the checks of expiry are strictest
    weights: dict[Callable[[], None], float] = {
        model.change: 5, model.run_schedule: 3, model.live_a_day: 5, model.restore: 8, model.verify: 1,
        model.damage: damage_weight, model.repair: 0.3, model.set_rules: 0.3}
    for step in random.choices(list(weights), list(weights.values()), k=int(steps)):
        step()
    model.lose_cluster()
    print(f"seed {seed}:", ", ".join(f"{count} {what}" for what, count in sorted(model.counts.items())))


if __name__ == "__main__":
    main(*sys.argv[1:])
