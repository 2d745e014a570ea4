"""Damages a week of backups at seeded places, for backup_week_test.sh.

Every file that is not hit must come back, and verify must name the others. The files hold random bytes, so a search of
the archives tells where their data is; no index is asked. Arguments: seed, draws, the library that fails reads.
The working directory has the cluster a, whose schedule writes to the directory scheduled.
"""
import io
import json
import os
import random
import shutil
import subprocess
import sys
import tarfile
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

MIB = 1 << 20
BLOCK = 4096
KINDS = "bit", "zeros", "garbage", "unreadable", "cut", "missing"
AIMS = "anywhere", "data", "index", "head", "tail", "data", "beside"
COPY = Path("copy")
Tree = dict[str, bytes]


@dataclass
class Backup:
    name: str
    tree: Tree
    places: list[tuple[str, str, int, bytes]]  # file, archive, offset, data


def raftfs(*words: object, data: bytes = b"", check: bool = True) -> subprocess.CompletedProcess[bytes]:
    done = subprocess.run(["raftfs", "-d", "a", *map(str, words)], input=data, capture_output=True, check=False)
    assert done.returncode in ((0,) if check else (0, 1)), (words, done.returncode, done.stderr)
    return done


def work(tree: Tree, day: int) -> None:
    sizes = {f"dir/day{day}-{i}": random.choice((40, 512, 3000, 20000, 70000)) for i in range(2 if day else 8)}
    sizes |= {"diary": 100} if day else {"large": MIB + 30000, "empty": 0, "Deleted.txt": 50}
    for name, size in sizes.items():
        tree[name] = random.randbytes(size)
        raftfs("put", "-", f"/{name}", data=tree[name])
    if day == 1:
        raftfs("ln", "/dir/day1-0", "/link")
        tree["link"] = tree["dir/day1-0"]
    if day == 2:
        raftfs("rm", "/Deleted.txt")
        del tree["Deleted.txt"]
    if day == 4:
        raftfs("mv", "/dir/day0-0", "/moved")
        tree["moved"] = tree.pop("dir/day0-0")


def locate(directory: str, tree: Tree) -> Backup:
    """The newest backup uses the newest copy of some data."""
    archives = {path.name: path.read_bytes() for path in sorted(Path(directory).glob("*.tar"), reverse=True)}
    places = []
    for name, content in tree.items():
        for data in (content[at:at + MIB] for at in range(0, len(content), MIB)):
            archive = next(key for key, stored in archives.items() if data in stored)
            places.append((name, archive, archives[archive].index(data), data))
    return Backup(max(archives), dict(tree), places)


def make_weeks() -> dict[str, list[Backup]]:
    weeks: dict[str, list[Backup]] = {"scheduled": [], "plain": []}
    tree: Tree = {}
    raftfs("mkdir", "/dir")
    for day in range(7):
        work(tree, day)
        raftfs("backup", "schedule", "run")
        raftfs("backup", *(["--since", f"plain/{day - 1}.tar"] if day else []), f"plain/{day}.tar")
        for directory, week in weeks.items():
            week.append(locate(directory, tree))
    return weeks


def choose_place(backup: Backup, aim: str) -> tuple[Path, int]:
    if aim == "data":
        _, archive, at, data = random.choice(backup.places)
        return COPY / archive, at + random.choice((-1, 0, random.randrange(len(data)), len(data)))
    path = COPY / (f"index-{backup.name}.idx" if aim == "beside" else backup.name)
    size = path.stat().st_size
    if aim == "index":
        with tarfile.open(path) as tar:
            member = tar.getmember("raftfs-" + random.choice(("spare", "inventory", "manifest")))
        return path, random.randrange(member.offset, member.offset_data + member.size)
    return path, random.randrange(*{"head": (0, 1024), "tail": (size - 1600, size - 1400)}.get(aim, (0, size)))


def damage(path: Path, at: int, kind: str) -> bytes:
    """Returns the file as a reader gets it; unreadable bytes are inverted."""
    content = bytearray(path.read_bytes())
    start = at - at % BLOCK
    end = min(start + BLOCK, len(content))
    if kind == "missing":
        path.unlink()
        return b""
    if kind == "unreadable":
        os.environ["BAD_BLOCK"] = f"{path.stat().st_ino} {start} {end}"
        content[start:end] = bytes(byte ^ 255 for byte in content[start:end])
        return bytes(content)
    if kind == "bit":
        content[at] ^= 1 << random.randrange(8)
    elif kind == "cut":
        del content[at:]
    else:
        content[start:end] = bytes(end - start) if kind == "zeros" else random.randbytes(end - start)
    path.write_bytes(content)
    return bytes(content)


def judge(done: subprocess.CompletedProcess[bytes], found: Tree, backup: Backup, hit: set[str]) -> None:
    """Another chain may have the data of a file that is hit."""
    lost = backup.tree.keys() - found.keys()
    assert lost <= hit, ("lost, but not hit", lost - hit, done.stderr)
    assert found.items() <= backup.tree.items(), "wrong bytes"
    assert done.returncode == bool(lost), done.stderr
    assert all(f" {name}: ".encode() in done.stderr for name in lost), ("not named", lost, done.stderr)


def check_restore(operands: list[object], backup: Backup, hit: set[str]) -> None:
    done = raftfs("restore", "--into", "/back", *operands, check=False)
    assert raftfs("get", "-r", "/back", "back", check=False).returncode == 0, done.stderr
    files = (path for path in Path("back").rglob("*") if path.is_file())
    judge(done, {str(path.relative_to("back")): path.read_bytes() for path in files}, backup, hit)
    raftfs("rm", "-r", "/back")
    shutil.rmtree("back")


def check_export(backup: Backup, hit: set[str]) -> None:
    done = raftfs("backup", "export", COPY / backup.name, "-", check=False)
    with tarfile.open(fileobj=io.BytesIO(done.stdout)) as tar:
        members = {each.name[5:]: each for each in tar if each.name.startswith("tree/")}
        files = {name: tar.extractfile(each) for name, each in members.items() if not each.issym()}
        judge(done, {name: file.read() for name, file in files.items() if file}, backup, hit)


def draw(directory: str, week: list[Backup], kind: str, aim: str) -> bool:
    """Returns whether a file was hit."""
    os.environ.pop("BAD_BLOCK", None)
    shutil.rmtree(COPY, ignore_errors=True)
    only_tars = kind not in ("cut", "missing") and aim != "beside" and random.random() < 0.5
    shutil.copytree(directory, COPY, ignore=shutil.ignore_patterns(".*") if only_tars else None)
    path, at = choose_place(random.choice(week), aim)
    print(directory, kind, aim, path, at, "only *.tar" * only_tars, flush=True)
    before, after = path.read_bytes(), damage(path, at, kind)
    hits = {backup.name: {name for name, archive, offset, data in backup.places
                          if archive == path.name and after[offset:offset + len(data)] != data} for backup in week}

    # The last of one's own backups may have been removed on purpose, so it must be asked for.
    is_last_gone = not (COPY / week[-1].name).exists()
    ways: list[list[object]] = [[COPY / backup.name for backup in week]]
    if directory == "scheduled" or not is_last_gone:
        ways += [[COPY]] * 2
    if not is_last_gone:
        ways.append([*sorted(COPY.glob("*.tar"))])
    done = raftfs("backup", "verify", "--json", *random.choice(ways[:3]), check=False)
    rows = [json.loads(line) for line in done.stdout.splitlines()]
    named = {(Path(row["backup"]).name, row["file"]) for row in rows if row["result"] == "lost"}
    wanted = {(backup, name) for backup, names in hits.items() for name in names}
    assert named == wanted, ("verify", named ^ wanted, done.stderr)
    assert done.returncode == (before != after and (kind, aim) != ("missing", "beside")), done.stderr

    check_restore(random.choice(ways), week[-1], hits[week[-1].name])
    older = random.choice(week[:-1])
    if random.random() < 0.3:
        check_restore(["--at", older.name, COPY], older, hits[older.name])
    check_export(older, hits[older.name])
    return bool(wanted)


def main(seed: str, draws: str, library: str) -> None:
    random.seed(int(seed))
    weeks = make_weeks()
    os.environ["LD_PRELOAD"] = library
    costly: Counter[str] = Counter()
    for number in range(int(draws)):
        directory = "plain" if number // len(KINDS) % 3 == 1 else "scheduled"
        kind = KINDS[number % len(KINDS)]
        costly[kind] += draw(directory, weeks[directory], kind, AIMS[number % len(AIMS)])
    print(f"{draws} draws; those that hit files: {dict(costly)}")


if __name__ == "__main__":
    main(*sys.argv[1:])
