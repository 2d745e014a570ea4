#!/usr/bin/env python3
"""Compare the tree with what docs/internals/ARCHITECTURE.md and the house style promise.

    python3 tests/lint/tidy.py [ROOT]

Checked: who may include whom (the table in ARCHITECTURE.md is the rule), no
include cycles between folders or between the modules of a folder, every file
says in its first lines what it is for, headers carry contracts, quantities carry
their unit, links, files and tests that the documentation names exist, fault codes
are documented and tested, each log command has a row and no ops are compared
by order.  Prints file:line: reason; exit 1 if any.
"""
import fnmatch
import os
import pathlib
import re
import subprocess
import sys

ROOT = sys.argv[1] if len(sys.argv) > 1 else os.path.join(
    os.path.dirname(os.path.abspath(__file__)), "../..")
os.chdir(ROOT)
findings = []


def finding(path, line, reason):
    findings.append(f"{path}:{line}: {reason}")


def tracked():
    """Files git knows or would add; everything outside a checkout."""
    try:
        out = subprocess.run(
            ["git", "ls-files", "-co", "--exclude-standard"], check=True,
            capture_output=True, text=True).stdout
        return sorted(p for p in out.splitlines() if os.path.isfile(p))
    except (OSError, subprocess.CalledProcessError):
        paths = (os.path.relpath(os.path.join(d, f))
                 for d, _, fs in os.walk(".") for f in fs)
        return sorted(p for p in paths if not p.startswith(("build/", "run/")))


def permissions():
    """Rows of the table: folder -> folders it may include."""
    rows = {}
    inside = False
    with open("docs/internals/ARCHITECTURE.md", encoding="utf-8") as page:
        for line in page:
            if line.startswith("| Folder | may include |"):
                inside = True
                continue
            if inside and not line.startswith("|"):
                break
            if inside and not line.startswith("|---"):
                cells = [c.strip().strip("`") for c in line.split("|")[1:-1]]
                allowed = re.findall(r"`([\w/]+)`", line.split("|")[2])
                rows[cells[0]] = set(allowed)
    if not rows:
        sys.exit("tidy: docs/internals/ARCHITECTURE.md has no include table")
    return rows


def folder_of(path, rows):
    """The longest row that is a prefix of the path."""
    best = ""
    for row in rows:
        if path.startswith(row + "/") and len(row) > len(best):
            best = row
    return best


def check_includes(files, rows):
    edges = {}
    include = re.compile(r'^\s*#\s*include\s+"([^"]+)"')
    for path in files:
        if not path.endswith((".c", ".h")) or path.startswith("tests/"):
            continue
        own = folder_of(path, rows)
        if not own:
            finding(path, 1, "folder is not in ARCHITECTURE.md's table")
            continue
        with open(path, encoding="utf-8") as source:
            for number, line in enumerate(source, 1):
                match = include.match(line)
                if not match:
                    continue
                target = match.group(1)
                other = folder_of(target, rows)
                if not other:
                    if "/" in target and os.path.exists(target):
                        finding(path, number, f"includes unlisted {target}")
                    continue
                edges.setdefault(own, set()).add(other)
                if other != own and other not in rows[own]:
                    finding(path, number,
                            f"{own} may not include {other} ({target})")
    return edges


def check_cycles(edges):
    state = {}

    def visit(node, trail):
        if state.get(node) == "done":
            return
        if node in trail:
            cycle = trail[trail.index(node):] + [node]
            finding("docs/internals/ARCHITECTURE.md", 1,
                    "folders include one another: " + " -> ".join(cycle))
            return
        for other in sorted(edges.get(node, ())):
            if other != node:
                visit(other, trail + [node])
        state[node] = "done"

    for node in sorted(edges):
        visit(node, [])


def module_edges(files, rows):
    """For each row of the table: module -> its modules that this one includes.

    A module is X.c with X.h. A core is left out: its files are the parts of one
    state, and include the header that declares it."""
    include = re.compile(r'^\s*#\s*include\s+"([^"]+)\.h"', re.M)
    folders = {}
    for path in files:
        folder, name = folder_of(path, rows), os.path.splitext(path)[0]
        if not path.endswith((".c", ".h")) or path.startswith("tests/") or \
                folder.endswith("/core"):
            continue
        modules = folders.setdefault(folder, {})
        with open(path, encoding="utf-8") as source:
            included = include.findall(source.read())
        modules.setdefault(name, set()).update(
            other for other in included
            if folder_of(other, rows) == folder and other != name)
    return folders


def cycles_of(edges):
    """The largest groups whose members all reach one another."""
    reach = {}
    for module in edges:
        seen = set()
        waiting = [module]
        while waiting:
            new = edges.get(waiting.pop(), set()) - seen
            seen |= new
            waiting += new
        reach[module] = seen
    groups = {frozenset(b for b in reach[a] if a in reach.get(b, ()))
              for a in edges if a in reach[a]}
    return sorted(groups, key=sorted)


def check_module_cycles(files, rows):
    for folder, edges in sorted(module_edges(files, rows).items()):
        for cycle in cycles_of(edges):
            finding(folder, 1, "modules include one another: " +
                    " ".join(sorted(os.path.relpath(m, folder) for m in cycle)))


def subfolder_orders() -> dict[str, list[str]]:
    """The folders that ARCHITECTURE.md lists "in order", with their subfolders."""
    orders: dict[str, list[str]] = {}
    order = None
    for line in pathlib.Path("docs/internals/ARCHITECTURE.md").read_text("utf-8").splitlines():
        if first := re.match(r"\| `([\w/]+)`, in order \| `(\w+)` \|", line):
            order = orders[first[1]] = [first[2]]
        elif order and (more := re.match(r"\| \| `(\w+)` \|", line)):
            order.append(more[1])
        else:
            order = None
    return orders


def check_subfolder_order(files: list[str], rows: dict[str, set[str]]) -> None:
    for top, order in subfolder_orders().items():
        inside = re.compile(re.escape(top) + r"/(\w+)/")
        for path in files:
            own = inside.match(path)
            if not own or folder_of(path, rows) != top:
                continue
            if own[1] not in order:
                finding(path, 1, "its folder has no place in ARCHITECTURE.md's order")
                continue
            lines = pathlib.Path(path).read_text("utf-8").splitlines()
            for number, line in enumerate(lines, 1):
                other = inside.match(line.removeprefix('#include "'))
                if other and other[1] in order[order.index(own[1]) + 1:]:
                    finding(path, number, f"{own[1]} lies below {other[1]}")


PURPOSE = {
    ".c": re.compile(r"\A(// SPDX[^\n]*\n)?/\* \S"),
    ".h": re.compile(r"\A(// SPDX[^\n]*\n)?/\* \S"),
    ".proto": re.compile(r"\A// \S"),
    ".sh": re.compile(r"\A(#![^\n]*\n)?# \S"),
    ".py": re.compile(r'\A(#![^\n]*\n)?""" ?\S'),
}


def check_first_lines(files):
    for path in files:
        rule = PURPOSE.get(os.path.splitext(path)[1])
        if rule is None:
            continue
        with open(path, encoding="utf-8") as source:
            if not rule.match(source.read(400)):
                finding(path, 1, "does not say in its first lines what it is")


def check_contracts(files):
    """A header with prototypes explains them: prose is a tenth at the least."""
    prototype = re.compile(r"^(?!static|#|typedef)[a-zA-Z][^{};#]*\);", re.M)
    for path in files:
        if not path.endswith(".h") or path.startswith(("tests/", "bpf/vm")):
            continue
        with open(path, encoding="utf-8") as source:
            text = source.read()
        comments = "".join(re.findall(r"/\*.*?\*/", text, re.S))
        if prototype.search(text) and \
                comments.count("\n") + text.count("/*") < \
                0.10 * text.count("\n"):
            finding(path, 1, "prototypes without contracts (prose < 10 %)")


QUANTITY = re.compile(
    r"\b(?:u?int(?:32|64)_t|double|size_t|long)\s+\*?"
    r"(\w*(?:timeout|delay|interval|duration|latency|deadline|_age|_time))"
    r"\s*[;,)=]")


def check_units(files):
    for path in files:
        if not path.endswith((".c", ".h")) or path.startswith("tests/"):
            continue
        with open(path, encoding="utf-8") as source:
            for number, line in enumerate(source, 1):
                match = QUANTITY.search(line)
                if match:
                    finding(path, number,
                            f"{match.group(1)} has no unit in its name")


STATUS_LOST = re.compile(r'\$\([^(].* "?\$\?"?\s*$')


def check_statuses(files):
    """In `ok "$(cat x)" $?` the status is that of cat: it cannot fail."""
    for path in files:
        if not path.endswith(".sh"):
            continue
        with open(path, encoding="utf-8") as source:
            for number, line in enumerate(source, 1):
                if STATUS_LOST.search(line):
                    finding(path, number,
                            "$? is the status of $(...) on this line")


LINK = re.compile(r"\]\(([^)#:]*)(?:#([^)]*))?\)")
NAMED = re.compile(r"(?<![\w/.-])((?:[a-z_]+/)+\w+\.(?:[ch]|sh|py|proto)|"
                   r"(?:[a-z]+/)*[a-z_]+_test(?:\.sh)?)(?![\w/*])")


def anchors_of(path):
    """As GitHub makes them of headings."""
    with open(path, encoding="utf-8") as page:
        return {re.sub(r"[^\w -]", "", line.strip("# \n").lower())
                .replace(" ", "-") for line in page if line.startswith("#")}


def check_documentation(files):
    """What a page names may be given without its first folders."""
    known = {path[at:] for path in files for path in
             (path, os.path.splitext(path)[0])
             for at in [0] + [m.end() for m in re.finditer("/", path)]}
    for path in (p for p in files if p.endswith(".md")):
        with open(path, encoding="utf-8") as page:
            for number, line in enumerate(page, 1):
                for target, anchor in LINK.findall(line):
                    other = os.path.normpath(os.path.join(
                        os.path.dirname(path), target)) if target else path
                    if not os.path.exists(other) or \
                            anchor and anchor not in anchors_of(other):
                        finding(path, number, f"no {target}#{anchor}")
                for name in NAMED.findall(line):
                    if name.removeprefix("build/") not in known:
                        finding(path, number, f"there is no {name}")


FAULTS = "health/faults.c"


def check_fault_codes(files):
    """Each code is documented and injected; the shell completes it for mute."""
    def text_of(pattern):
        return "".join(pathlib.Path(path).read_text(encoding="utf-8")
                       for path in fnmatch.filter(files, pattern))

    manual = re.findall(r"^\.It Dv (\w+)$", text_of("man/raftfs.7"), re.M)
    injected = re.findall(r"^\s*expect_fault (\w+)",
                          text_of("tests/system/*_test.sh")
                          + text_of("tests/real/objects/*_test.sh"), re.M)
    completed = re.findall(r"\w+", text_of("contrib/completion/raftfs.bash"))
    for code, severity in re.findall(r"\bKIND\(([A-Z_]+),\s+(\w+)",
                                     text_of(FAULTS)):
        if code not in manual:
            finding(FAULTS, 1, f"{code} is not in raftfs(7)")
        if code not in injected:
            finding(FAULTS, 1, f"{code} is injected by no system test")
        if code not in completed and severity != "CRITICAL":
            finding(FAULTS, 1, f"{code} is not in the bash completion")


def check_wiring(files):
    """Only the files that wire storaged together know all its modules."""
    wiring = {"storaged/" + name for name in
              ("storaged", "main", "loop", "parts", "wiring", "handouts")}
    for path in files:
        if path.startswith("storaged/") and path.endswith((".c", ".h")) and \
                path[:-2] not in wiring and \
                re.search(r"\bstruct storaged\b",
                          pathlib.Path(path).read_text(encoding="utf-8")):
            finding(path, 1, "a module receives its dependencies, not struct "
                    "storaged: see storaged/runtime.h")


COMMANDS = "storaged/core/command.h"
COMMAND_ROWS = "storaged/core/op_table.c"
NOT_CODE = re.compile(r"""/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])'""", re.S)
ORDERED = r"(?:(?<![-<>])[<>]=?(?![<>])|\.\.\.)"


def code_of(path: str) -> str:
    """The text of a C file without comments and literals, on the same lines."""
    return NOT_CODE.sub(lambda match: " " + "\n" * match[0].count("\n"),
                        pathlib.Path(path).read_text("utf-8"))


def check_ops(files: list[str]) -> None:
    """Each log command has a row, and no code depends on the order of ops."""
    if COMMANDS not in files:
        return
    commands = re.findall(r"^\t(COMMAND_\w+)\s*[=,]", code_of(COMMANDS), re.M)
    rows = re.findall(r"\[(COMMAND_\w+)\] =", code_of(COMMAND_ROWS))
    for command in commands:
        if command not in rows:
            finding(COMMAND_ROWS, 1, f"{command} has no row")
    name = rf"\b(?:OP\(\w+\)|(?:DISTRIBUTED_FS__FILE_OP__\w+|{'|'.join(commands)})\b)"
    by_name = rf"{ORDERED}\s*(?:\([\w ]+\)\s*)?{name}|{name}\s*{ORDERED}"
    # Tests have other things that they call an op, and count through all numbers.
    by_variable = rf"{by_name}|\bop\s*{ORDERED}"
    for path in files:
        if not path.endswith((".c", ".h")):
            continue
        code = code_of(path)
        if not re.search(r"COMMAND_|OP\(|FILE_OP_|FileOp|command_op|[>.]op\b", code):
            continue
        for match in re.finditer(by_name if path.startswith("tests/") else by_variable, code):
            finding(path, code.count("\n", 0, match.start()) + 1,
                    "ops have no order: ask storaged/core/op_table.h or proto/file_op.h")


def main():
    files = tracked()
    rows = permissions()
    check_cycles(check_includes(files, rows))
    check_module_cycles(files, rows)
    check_subfolder_order(files, rows)
    check_wiring(files)
    check_ops(files)
    check_first_lines(files)
    check_contracts(files)
    check_statuses(files)
    check_units(files)
    check_documentation(files)
    check_fault_codes(files)
    for text in findings:
        print(text)
    return 1 if findings else 0


sys.exit(main())
