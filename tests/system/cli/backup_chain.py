"""Drives random changes through a plain and a compact chain of backups, for backup_chain_test.sh.

Each chain must restore and export the tree that the mount showed. Arguments: directory, seed, rounds.
The directory has the clusters a and b, which are mounted at m and n.
"""
import hashlib
import os
import random
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

MIB = 1 << 20
CHANGES_PER_ROUND = 25


def describe(top: Path) -> dict[str, object]:
    tree: dict[str, object] = {}
    for path in top.rglob("*"):
        status = path.lstat()
        content = hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() else None
        xattrs = {name: os.getxattr(path, name) for name in os.listxattr(path)}
        tree[str(path.relative_to(top))] = status.st_mode, status.st_nlink, status.st_mtime_ns, content, xattrs
    return tree


def amount() -> int:
    return random.choice((0, 1, 512, 4096, MIB, random.randrange(5000), random.randrange(3 * MIB // 2)))


def write(path: Path, offset: int) -> None:
    """Zeros at the edges meet the padding of tar. Equal blocks give equal chunks."""
    data = random.choice((random.randbytes(amount()), b"x" * amount(), bytes(300) + b"y" + bytes(300)))
    path.touch()
    with open(path, "r+b", 0) as file:
        os.pwrite(file.fileno(), data, offset)


def share(source: Path, target: Path, count: int, start: int, offset: int) -> None:
    target.touch()
    if source.samefile(target):
        offset += start + count
    with open(source, "rb", 0) as old, open(target, "r+b", 0) as new:
        os.copy_file_range(old.fileno(), new.fileno(), count, start, offset)


def change(top: Path) -> None:
    paths = sorted(top.rglob("*"))
    files = [path for path in paths if path.is_file()]
    new = random.choice([top, *(path for path in paths if path.is_dir())]) / f"{random.getrandbits(40):x} \\="
    if len(files) < 3:
        write(new, 0)
        return
    file, path = random.choice(files), random.choice(paths)
    changes: tuple[Callable[[], object], ...] = (
        lambda: write(new, 0),
        lambda: write(file, amount()),
        lambda: write(file, amount()),
        lambda: share(file, new, 8 * MIB, 0, 0),
        lambda: share(file, random.choice(files), amount(), amount(), amount()),
        lambda: share(file, file, amount(), 0, amount()),
        lambda: os.truncate(file, amount()),
        lambda: execute("fallocate", "-p", "-o", amount(), "-l", amount() + 1, file),
        lambda: os.link(file, new),
        lambda: path in new.parents or path.rename(new),
        lambda: file.rename(random.choice(files)),
        lambda: shutil.rmtree(path) if path.is_dir() else path.unlink(),
        lambda: os.setxattr(path, "user.note", random.randbytes(9)),
        lambda: path.chmod(random.randrange(0o1000)),
        new.mkdir,
    )
    random.choice(changes)()


def execute(*words: object) -> None:
    subprocess.run([str(word) for word in words], check=True)


def check(chain: list[str], wanted: dict[str, object]) -> None:
    name = chain[-1]
    execute("raftfs", "backup", "export", name, f"{name}.tar")
    execute("raftfs", "backup", "verify", name, f"{name}.tar")
    execute("raftfs", "-d", "b", "restore", "--into", f"/{name}", *chain)
    execute("raftfs", "-d", "b", "restore", "--into", f"/{name}.export", f"{name}.tar")
    execute("tar", "--xattrs", "-C", "n", "-xpf", f"{name}.tar", "tree")
    for top in Path("n", name), Path("n", f"{name}.export"), Path("n/tree"):
        found = describe(top)
        if found != wanted:
            sys.exit(f"{name}: {top} differs: {[key for key in found | wanted if found.get(key) != wanted.get(key)]}")
        shutil.rmtree(top)


def main(directory: str, seed: str, rounds: str) -> None:
    os.chdir(directory)
    random.seed(int(seed))
    for number in range(int(rounds)):
        for _ in range(CHANGES_PER_ROUND):
            change(Path("m"))
        wanted = describe(Path("m"))
        for form in "plain", "compact":
            options = ["--compact"] if form == "compact" else []
            chain = [f"{form}{each}" for each in range(number + 1)]
            execute("raftfs", "-d", "a", "backup", *(["--since", chain[-2]] if number else options), chain[-1])
            if number % 2 == 1:
                check(chain, wanted)


if __name__ == "__main__":
    main(*sys.argv[1:])
