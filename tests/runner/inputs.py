#!/usr/bin/env python3
"""Print a hash of all that a job may read, so that jobs.sh knows when to run it again.

    python3 tests/runner/inputs.py [--list] COMMAND...

Run it at the top of the tree; B names the build directory. No job declares its inputs.
They are what its command names, what the named scripts name, and so on:

* a file or a built program, by any end of its path, or a folder. The scripts of a whole
  top-level folder are only data;
* for a built test, its source, whose strings name its data;
* for one program of the product, all of them, because they start each other;
* for a Python file, the other Python files in its folder;
* for the command make, the whole tree and the product;
* a variable of the environment.

A word that only looks like such a name costs a needless run, never a missed one.
"""
import collections
import functools
import glob
import hashlib
import os
import pathlib
import re
import sys
import zlib
from collections.abc import Iterator

B = os.path.relpath(os.environ.get("B", "build"))
PROGRAMS = ("raftfs*", "*.so", "?san/raftfs-mount", "tests/bench/*", "tests/system/programs/*")
PRODUCT = re.compile(r"(lib)?raftfs(?!-(clock)?sim)")
BLOCK_BYTES = 65536  # a larger buffer costs page faults
CAMPAIGN_RECORD = "tests/campaign.txt"  # results, from which make builds nothing
NO_SOURCES = (".git", ".mypy_cache", "__pycache__")
# These differ between two runs in one place, and change no result.
VOLATILE = {"JOBS", "MAKEFLAGS", "MAKELEVEL", "OLDPWD", "PATH", "PWD", "RESUME", "TERM", "_"}
# Comments, and the descriptions of results.
PROSE = re.compile(r'^[ \t]*(#.*|(?s:""".*?""")$|ok "[^"$]*)', re.M)
C_STRING = re.compile(r'".*"')
# Python and C also have functions of that name.
MAKE_IN_STRING = re.compile(r"""["']make\b""")
WORD = re.compile(r"[\w.@+-]+(?:/[\w.@+-]+)*")


def sources(folder: str = "") -> Iterator[str]:
    for entry in os.scandir(folder or "."):
        path = folder + entry.name
        if entry.name in NO_SOURCES or path in (B, "build", "run"):
            continue
        if entry.is_file():
            yield path
        elif entry.is_dir(follow_symlinks=False) and not os.path.ismount(path):
            yield from sources(path + "/")


class Tree:
    """The sources and the built programs, by the names that scripts use."""

    def __init__(self) -> None:
        self.sources = set(sources())
        programs = {path for pattern in PROGRAMS for path in glob.glob(f"{B}/{pattern}")
                    if os.path.isfile(path) and os.access(path, os.X_OK)}
        self.product = {path for path in programs if PRODUCT.match(path, len(B) + 1)}
        self.by_end: dict[str, set[str]] = collections.defaultdict(set)
        self.by_folder: dict[str, set[str]] = collections.defaultdict(set)
        for path in self.sources | programs:
            parts = path.removeprefix(B + "/").split("/")
            for at in range(len(parts)):
                # "run" is a common word, and .ci/run would name everything.
                if at == 0 or parts[0] != ".ci":
                    self.by_end["/".join(parts[at:])].add(path)
                self.by_folder["/".join(parts[:at])].add(path)

    def named_by(self, word: str, folder: str) -> set[str]:
        """Files, or a top-level folder with a slash at its end."""
        parts = word.rstrip(".").split("/")
        ends = ["/".join(parts[at:]) for at in range(len(parts))]
        for end in ends:
            if (beside := os.path.normpath(f"{folder}/{end}")) in self.sources:
                return {beside}
            if end in self.by_end:
                return self.by_end[end]
        for end in ends:
            while end and end not in self.by_folder:
                end = end.rpartition("/")[0]
            if end and word != "tests":
                return self.by_folder[end] if "/" in end else {end + "/"}
        return set()

    def companions(self, path: str) -> set[str]:
        if path in self.product:
            return self.product
        if path.endswith(".py"):
            return set(glob.glob(os.path.join(os.path.dirname(path), "*.py")))
        return {path[path.find("tests/"):] + ".c"} & self.sources


def words_in(path: str) -> set[str]:
    """Only scripts and the sources of tests name other files."""
    with open(path, "rb") as file:
        is_script = file.read(2) == b"#!" or path.endswith((".sh", ".py", "_test.c"))
    if not is_script:
        return set()
    text = PROSE.sub("", pathlib.Path(path).read_text("utf-8", "replace"))
    if path.endswith(".c"):
        text = " ".join(C_STRING.findall(text))
    words = set(WORD.findall(text))
    if path.endswith((".c", ".py")) and not MAKE_IN_STRING.search(text):
        words.discard("make")
    return words


def inputs_of(command: list[str]) -> tuple[set[str], set[str]]:
    """The files, and the names of the variables."""
    tree = Tree()
    named_by = functools.cache(tree.named_by)
    words = set(WORD.findall(" ".join(word for word in command if not os.path.isfile(word))))
    waiting = {os.path.relpath(word) for word in command if os.path.isfile(word)}
    waiting.update(*(named_by(word, ".") for word in words))
    files: set[str] = set()
    folders: set[str] = set()
    while waiting:
        path = waiting.pop()
        if path.endswith("/"):
            folders.add(path[:-1])
            continue
        files.add(path)
        found, folder = words_in(path), os.path.dirname(path) or "."
        words |= found
        waiting |= tree.companions(path).union(*(named_by(word, folder) for word in found)) - files
    files.update(*(tree.by_folder[folder] for folder in folders))
    if "make" in words:
        files |= tree.sources - {CAMPAIGN_RECORD} | tree.product
        words.update(*map(words_in, tree.sources))
    return files, (words & os.environ.keys()) - VOLATILE


def checksum(path: str) -> int:
    """It notices edits, not forgeries. Each job reads all programs, so SHA-256 is too slow."""
    crc = 0
    with open(path, "rb", buffering=0) as file:
        while block := file.read(BLOCK_BYTES):
            crc = zlib.crc32(block, crc)
    return crc


def main() -> None:
    wants_list = sys.argv[1] == "--list"
    command = sys.argv[1 + wants_list:]
    files, variables = inputs_of(command)
    lines = [repr(command), os.uname().release, f"user {os.getuid()}"]
    lines += [f"{name}={os.environ[name]}" for name in sorted(variables)]
    lines += [f"{path} {os.stat(path).st_mode:o} {checksum(path):08x}" for path in sorted(files)]
    text = "\n".join(lines)
    print(text if wants_list else hashlib.sha256(os.fsencode(text)).hexdigest())


if __name__ == "__main__":
    main()
