#!/usr/bin/env python3
"""`completion.py SCRIPT` types lines with tabs into an interactive bash, and compares the operands
that a command then gets. It needs raftfs in $PATH, $RAFTFS_SOCKET and an empty working directory."""
import os
import pty
import subprocess
import sys
from pathlib import Path

ENDINGS = [" files", "'s", "'", '"', '"q" x', "$HOME", "$(touch ran)", "`touch ran`", "\\", "\\n",
           "*", "[a]", "{a,b}", ";&|<>", "!!", "#~", ":=@", "\nline", "\t\033[1m", "é ü", "\udcff", " "]
NAMES = [f"{number:02}x{ending}" for number, ending in enumerate(ENDINGS)]
DIRS = ["/a b/c d", "/k:l=m@n o", "/two/x y", "/two/x&z", "/n\nl/in it", "/bytes/\udce4a", "/bytes/\udce5b",
        "/latin/caf\udce9", "/latin/data"]

# What is typed after "raftfs", and the operands that follow the command.
CASES = [(f"rm {quote}/odd/{name[:2]}\t", [f"/odd/{name}"])
         for name in NAMES for quote in ("", "'", '"')] + [
    ("rm /a\t/\t", ["/a b/c d"]),
    ("rm /a\\ \t", ["/a b"]),
    ("rm '/a b'/\t", ["/a b/c d"]),
    ('rm /"a b/c\t', ["/a b/c d"]),
    ("rm /k:\t", ["/k:l=m@n o"]),
    ("rm k:l=m@\t", ["k:l=m@n o"]),
    ("rm /two/\t&\t", ["/two/x&z"]),
    ("rm /n\t/\t", ["/n\nl/in it"]),
    ("rm /bytes/\t5\t", ["/bytes/\udce5b"]),
    ("rm /latin/d\t", ["/latin/data"]),
    ("rm /a last" + "\002" * len(" last") + "\t", ["/a b", "last"]),
    ("du -s /a\t", ["-s", "/a b"]),
    ("cat --at la\t", ["--at", "last week"]),
    ("put my\t\t /", ["my dir/$a b", "/"]),
    ("keygen ~/my\t", [f"{Path.cwd()}/my dir/"]),
    ("snapshot sch\tmon\t3", ["schedule", "monthly=3"]),
    ("rm --recu\t", ["--recursive"]),
]

# The script's own calls reach the program. A typed command only records its operands.
RC = r"""PS1='<ready>' PS2='<ready>' HISTFILE=
raftfs() {
    case $1 in
    -t) command raftfs "${@:3}" ;;
    help) command raftfs "$@" ;;
    *) printf '%s\0' "${@:2}" >words ;;
    esac
}
"""


def await_prompt(terminal: int, after: bytes) -> None:
    seen = b""
    while b"<ready>" not in seen[max(seen.find(after), 0):] or after not in seen:
        seen += os.read(terminal, 4096)


def main() -> int:
    subprocess.run(["raftfs", "mkdir", "-p", *DIRS, *(f"/odd/{name}" for name in NAMES)], check=True)
    subprocess.run(["raftfs", "snapshot", "create", "last week"], check=True, stdout=subprocess.DEVNULL)
    Path("my dir").mkdir()
    Path("my dir/$a b").touch()
    Path("rc").write_text(f"{RC}. '{sys.argv[1]}'\n")
    pid, terminal = pty.fork()
    if pid == 0:
        os.environ.update(HOME=os.getcwd(), TERM="xterm", LC_ALL="C.UTF-8", INPUTRC="/dev/null",
                          COLUMNS="500")
        os.execvp("bash", ["bash", "--rcfile", "rc", "-i"])
    await_prompt(terminal, b"")
    for keys, wanted in CASES:
        Path("words").write_bytes(b"")
        os.write(terminal, f"raftfs {keys}\n".encode())
        await_prompt(terminal, b"\n")
        got = os.fsdecode(Path("words").read_bytes()).split("\0")[:-1]
        if got != wanted or Path("ran").exists():
            print(f"{keys!a} gives {got!a}, not {wanted!a}")
            return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
