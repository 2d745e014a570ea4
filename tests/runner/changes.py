#!/usr/bin/env python3
"""The files that differ from the baseline, the commit that tests/baseline.txt names.

    python3 tests/runner/changes.py FILE...

Prints each FILE that a linter must read again. That is a C source or shell script that differs,
that includes a file that differs, or whose linter has other settings. Without the baseline's
commit, it is every FILE. Run it at the top of the tree.
"""
import functools
import os
import pathlib
import re
import subprocess
import sys

C_SETTINGS = {".clang-tidy", "tests/lint/lint-c.sh", "tests/lint/cppcheck.sh",
              "tests/lint/cppcheck.cfg", "tests/lint/cppcheck.txt"}
SHELL_SETTINGS = {".shellcheckrc"}
C_INCLUDE = re.compile(r'^\s*(?:#\s*include|import)\s*["<]([^">]+)', re.M)
SHELL_INCLUDE = re.compile(r"(?:source=|(?:^|[;&|])\s*(?:\.|source) )([\w/.-]+)", re.M)
GENERATED = ((".pb-c.h", ".proto"), (".skel.h", ".bpf.c"))  # a header, and its source
VERSION_FILE = "contrib/install.mk"
VERSION = re.compile(rb"^VERSION\s*:= (\S+)", re.M)


def releases() -> list[str]:
    """The released commits, oldest first."""
    return re.findall(r"^\w+", pathlib.Path("tests/releases.txt").read_text("utf-8"), re.M)


def baseline() -> str:
    return str(re.findall(r"^\w+", pathlib.Path("tests/baseline.txt").read_text("utf-8"), re.M)[-1])


def git(*arguments: str) -> bytes | None:
    """The output, or None if git fails or is missing."""
    try:
        return subprocess.run(["git", *arguments], check=True, capture_output=True).stdout
    except (OSError, subprocess.CalledProcessError):
        return None


def changed_files() -> set[str] | None:
    """Uncommitted, new and removed files count too. None if git does not know the baseline."""
    tracked = git("diff", "-z", "--name-only", "--no-renames", "--relative", baseline(), "--")
    untracked = git("ls-files", "-z", "--others", "--exclude-standard")
    if tracked is None or untracked is None:
        return None
    return set(os.fsdecode(tracked + untracked).split("\0")) - {""}


def without_new_version(changed: set[str]) -> set[str]:
    """Leave out the files that only announce a new version, because each release changes them."""
    def released(path: str) -> bytes:
        return git("show", f"{baseline()}:./{path}") or b""

    if VERSION_FILE not in changed:
        return changed
    old = VERSION.findall(released(VERSION_FILE))[0]
    new = VERSION.findall(pathlib.Path(VERSION_FILE).read_bytes())[0]

    def only_announces(path: str) -> bool:
        text = pathlib.Path(path).read_bytes() if os.path.isfile(path) else b""
        return new in text and text == released(path).replace(old, new)

    return {path for path in changed - {"debian/changelog"} if not only_announces(path)}


def is_c(path: str) -> bool:
    return path.endswith((".c", ".h", ".proto"))


@functools.cache
def named_by(path: str) -> set[str]:
    """Each path that an include of this file may mean. The paths need not exist."""
    if not os.path.isfile(path):
        return set()
    text = pathlib.Path(path).read_text("utf-8", "replace")
    if not is_c(path):
        return set(SHELL_INCLUDE.findall(text))
    paths = set()
    for name in C_INCLUDE.findall(text):
        for header, source in GENERATED:
            name = name.replace(header, source)
        paths |= {os.path.normpath(os.path.join(folder, name))
                  for folder in (".", os.path.dirname(path), "proto")}
    return paths


def is_affected(path: str, changed: set[str]) -> bool:
    seen = {path}
    waiting = [path]
    while waiting:
        found = named_by(waiting.pop()) - seen
        seen |= found
        waiting += found
    return not changed.isdisjoint(seen | (C_SETTINGS if is_c(path) else SHELL_SETTINGS))


def main(paths: list[str]) -> None:
    changed = changed_files()
    for path in paths:
        if changed is None or is_affected(path, changed):
            print(path)


if __name__ == "__main__":
    main(sys.argv[1:])
