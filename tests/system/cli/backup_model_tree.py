"""A model of a tree for backup_model.py, and random changes that go to both the model and a mount.

Each block of 16 bytes in a file is random or a hole, so a search of an archive tells which files have data there.
"""
import os
import random
import shutil
import stat
import struct
import subprocess
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from pathlib import Path

BLOCK = 16
MIB = 1 << 20
NAMES = "a", "a.b", "a b", "ab", "b", "c", "d", "e"  # some sort between a directory and its files
USERS = 0, 1000, 1001
DIR, FILE, LINK, FIFO = stat.S_IFDIR, stat.S_IFREG, stat.S_IFLNK, stat.S_IFIFO
ACCESS_ACL, DEFAULT_ACL = "system.posix_acl_access", "system.posix_acl_default"


@dataclass(eq=False)
class Inode:
    kind: int
    mode: int = 0o777
    uid: int = 0
    gid: int = 0
    xattrs: dict[str, bytes] = field(default_factory=dict)
    data: bytes = b""  # or the target of a link
    # The model does not predict these. It notes them from the mount.
    mtime_ns: int = 0
    blocks: int = 0
    identity: tuple[int, int] = (0, 0)  # inode number and ctime


# The root is "". Hard links have one Inode.
Tree = dict[str, Inode]


def parent_of(path: str) -> str:
    return path.rpartition("/")[0]


def is_below(path: str, top: str) -> bool:
    return path != top and (top == "" or path.startswith(top + "/"))


def children(tree: Tree, top: str) -> list[str]:
    return sorted(path for path in tree if path and parent_of(path) == top)


def copy_of(tree: Tree) -> Tree:
    copies = {inode: replace(inode, xattrs=dict(inode.xattrs)) for inode in tree.values()}
    return {path: copies[inode] for path, inode in tree.items()}


def read_xattrs(path: Path) -> dict[str, bytes]:
    return {name: os.getxattr(path, name, follow_symlinks=False) for name in os.listxattr(path, follow_symlinks=False)}


def read_tree(root: Path) -> Tree:
    tree: Tree = {}
    inodes: dict[int, Inode] = {}

    def visit(path: str) -> None:
        file = root / path
        found = file.lstat()
        kind = stat.S_IFMT(found.st_mode)
        data = file.read_bytes() if kind == FILE else os.readlink(file).encode() if kind == LINK else b""
        tree[path] = inodes.setdefault(found.st_ino, Inode(
            kind, stat.S_IMODE(found.st_mode), found.st_uid, found.st_gid, read_xattrs(file), data,
            found.st_mtime_ns, found.st_blocks if kind == FILE else 0, (found.st_ino, found.st_ctime_ns)))
        for name in os.listdir(file) if kind == DIR else ():
            visit(f"{path}/{name}".lstrip("/"))

    visit("")
    return tree


def compare(wanted: Tree, found: Tree) -> None:
    """Compares all that the model predicts."""
    assert wanted.keys() == found.keys(), ("absent", wanted.keys() - found.keys(), "extra", found.keys() - wanted.keys())
    for path, inode in wanted.items():
        other = found[path]
        for name in "kind", "mode", "uid", "gid", "xattrs":
            assert getattr(inode, name) == getattr(other, name), (path, name, getattr(inode, name), getattr(other, name))
        assert inode.data == other.data, (path, "wrong bytes", len(inode.data), len(other.data))
        links = [{name for name in tree if tree[name] is tree[path]} for tree in (wanted, found)]
        assert links[0] == links[1], ("hard links", links)


def acl_for(mode: int) -> bytes:
    """An ACL that gives user 7 the rights of the group, in the format of the kernel."""
    nobody = 0xFFFFFFFF
    entries = ((1, mode >> 6, nobody), (2, 7, 7), (4, 5, nobody), (16, mode >> 3, nobody), (32, mode, nobody))
    return struct.pack("<I", 2) + b"".join(struct.pack("<HHI", tag, bits & 7, who) for tag, bits, who in entries)


def random_data() -> bytes:
    blocks = random.choices((1, 3, 20, 256, 1500, 9000, MIB // BLOCK + 700), (5, 5, 5, 5, 5, 3, 1))[0]
    return random.randbytes(blocks * BLOCK)


class Workspace:
    """The mounted tree, and what it must hold."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.tree = read_tree(root)

    def check(self) -> Tree:
        """Returns a copy of the tree, with its times."""
        found = read_tree(self.root)
        compare(self.tree, found)
        self.tree = found
        return copy_of(found)

    def pick(self, *kinds: int) -> str | None:
        paths = sorted(path for path, inode in self.tree.items() if path and (not kinds or inode.kind in kinds))
        return random.choice(paths) if paths else None

    def pick_free(self) -> str | None:
        dirs = sorted(path for path, inode in self.tree.items() if inode.kind == DIR and path.count("/") < 4)
        path = f"{random.choice(dirs)}/{random.choice(NAMES)}".lstrip("/")
        return None if path in self.tree else path

    def set_attributes(self, path: str) -> None:
        """Also undoes what a file has inherited, or has lost by a change."""
        inode, file = self.tree[path], self.root / path
        if ACCESS_ACL in inode.xattrs:
            inode.xattrs[ACCESS_ACL] = acl_for(inode.mode)
        if (file.lstat().st_uid, file.lstat().st_gid) != (inode.uid, inode.gid):
            os.lchown(file, inode.uid, inode.gid)
        present = read_xattrs(file)
        for name in sorted(present.keys() - inode.xattrs.keys()):
            os.removexattr(file, name)
        for name, value in sorted(inode.xattrs.items() - present.items()):
            os.setxattr(file, name, value)
        if stat.S_IMODE(file.lstat().st_mode) != inode.mode:
            file.chmod(inode.mode)

    def add(self, path: str, kind: int, data: bytes = b"") -> None:
        modes = (0o755, 0o700, 0o2770, 0o1777) if kind == DIR else (0o777,) if kind == LINK else (0o644, 0o600, 0o6755)
        self.tree[path] = Inode(kind, random.choice(modes), random.choice(USERS), random.choice(USERS), data=data)
        self.set_attributes(path)

    def put(self, path: str, offset: int, data: bytes) -> None:
        """Only in the model."""
        old = self.tree[path].data.ljust(offset, b"\0")
        self.tree[path].data = old[:offset] + data + old[offset + len(data):]

    def pick_offset(self, path: str) -> int:
        return random.randint(0, len(self.tree[path].data) // BLOCK) * BLOCK

    # --- changes; each does nothing if the tree has no file for it ---

    def create(self) -> None:
        if path := self.pick_free():
            data = b"" if random.random() < 0.1 else random_data() + random.randbytes(random.choice((0, 9, 15)))
            (self.root / path).write_bytes(data)
            self.add(path, FILE, data)

    def mkdir(self) -> None:
        if path := self.pick_free():
            (self.root / path).mkdir()
            self.add(path, DIR)

    def special(self) -> None:
        if (path := self.pick_free()) and random.random() < 0.7:
            (self.root / path).symlink_to("no/where")
            self.add(path, LINK, b"no/where")
        elif path:
            os.mkfifo(self.root / path)
            self.add(path, FIFO)

    def write(self) -> None:
        """Overwrites, appends or leaves a hole. The old mtime must not hide that from the next backup."""
        if path := self.pick(FILE):
            file, data = self.root / path, random_data()
            offset = self.pick_offset(path) + random.choice((0, 0, 0, 4096, MIB // 2))
            before = file.stat()
            if random.random() < 0.4 and before.st_size >= BLOCK:
                offset, data = 0, data[:before.st_size // BLOCK * BLOCK]
            with file.open("r+b") as opened:
                opened.seek(offset)
                opened.write(data)
            if random.random() < 0.5:
                os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
            self.put(path, offset, data)
            self.set_attributes(path)

    def resize(self) -> None:
        if path := self.pick(FILE):
            size = self.pick_offset(path) + random.choice((0, 0, 70000))
            os.truncate(self.root / path, size)
            self.tree[path].data = self.tree[path].data[:size].ljust(size, b"\0")
            self.set_attributes(path)

    def punch(self) -> None:
        if path := self.pick(FILE):
            start, end = sorted((self.pick_offset(path), self.pick_offset(path)))
            if start < end:
                subprocess.run(["fallocate", "-p", "-o", str(start), "-l", str(end - start), self.root / path], check=True)
                self.put(path, start, bytes(end - start))
                self.set_attributes(path)

    def clone(self) -> None:
        """Shares a whole file with a new one, or its end with another."""
        source, target = self.pick(FILE), random.choice((self.pick_free(), self.pick(FILE)))
        if not source or not target or self.tree.get(target) is self.tree[source]:
            return
        start, offset = (self.pick_offset(source), self.pick_offset(target)) if target in self.tree else (0, 0)
        if target not in self.tree:
            (self.root / target).touch()
            self.add(target, FILE)
        data, done = self.tree[source].data[start:], 0
        with (self.root / source).open("rb") as old, (self.root / target).open("r+b") as new:
            while done < len(data):
                done += os.copy_file_range(old.fileno(), new.fileno(), len(data) - done, start + done, offset + done)
        self.put(target, offset, data)
        self.set_attributes(target)

    def rename(self) -> None:
        old, new = self.pick(), self.pick_free()
        if old and self.tree[old].kind != DIR and random.random() < 0.3:
            new = self.pick(FILE)
        if old and new and not is_below(new, old) and self.tree.get(new) is not self.tree[old]:
            (self.root / old).rename(self.root / new)
            for path in [path for path in self.tree if path == old or is_below(path, old)]:
                self.tree[new + path[len(old):]] = self.tree.pop(path)

    def link(self) -> None:
        if (old := self.pick(FILE, LINK, FIFO)) and (new := self.pick_free()):
            os.link(self.root / old, self.root / new, follow_symlinks=False)
            self.tree[new] = self.tree[old]

    def chmod(self) -> None:
        if path := self.pick(FILE, DIR, FIFO):
            self.tree[path].mode = random.randrange(0o10000)
            self.set_attributes(path)

    def chown(self) -> None:
        if path := self.pick():
            self.tree[path].uid, self.tree[path].gid = random.choice(USERS), random.choice(USERS)
            self.set_attributes(path)

    def xattr(self) -> None:
        if path := self.pick(FILE, DIR):
            inode = self.tree[path]
            name = random.choice(("user.a", "user.b c", "trusted.t", ACCESS_ACL, *[DEFAULT_ACL] * 3 * (inode.kind == DIR)))
            if name in inode.xattrs and random.random() < 0.5:
                del inode.xattrs[name]
            else:
                is_acl = name in (ACCESS_ACL, DEFAULT_ACL)
                inode.xattrs[name] = acl_for(0o770) if is_acl else random.randbytes(random.choice((0, 5, 3000)))
            self.set_attributes(path)

    def remove(self, top: str | None = None) -> None:
        if top := top or self.pick():
            if self.tree[top].kind == DIR:
                shutil.rmtree(self.root / top)
            else:
                (self.root / top).unlink()
            self.tree = {path: inode for path, inode in self.tree.items() if path != top and not is_below(path, top)}

    def change(self) -> None:
        growth = 4 if len(self.tree) < 30 else 1 if len(self.tree) < 60 else 0
        weights: dict[Callable[[], None], float] = {
            self.create: 3 * growth, self.mkdir: 1.5 * growth, self.special: growth / 2, self.link: growth,
            self.clone: 3, self.write: 5, self.resize: 1, self.punch: 1, self.rename: 3, self.chmod: 1,
            self.chown: 1, self.xattr: 4, self.remove: 1}
        random.choices(list(weights), list(weights.values()))[0]()
