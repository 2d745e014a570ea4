#!/usr/bin/env python3
"""Compare the lists in the documentation with the code that they describe.

    python3 tests/lint/docs.py [ROOT]

Each check is a function that yields its findings. Prints them; exit 1 if any.
"""
import collections
import email.utils
import fnmatch
import os
import pathlib
import re
import sys
from collections.abc import Iterator

os.chdir(sys.argv[1] if len(sys.argv) > 1 else pathlib.Path(__file__).parents[2])
TOPS = ("bpf client common contrib docs health man proto raftd shm storaged supervisor "
        "services tests timesyncd").split()
FILES = sorted(str(path) for top in TOPS for path in pathlib.Path(top).rglob("*")
               if path.is_file())


def read(pattern):
    """The text of all files that match. A check must not pass for lack of them."""
    paths = fnmatch.filter(FILES, pattern)
    if not paths:
        sys.exit(f"docs.py: there is no {pattern}")
    return "".join(pathlib.Path(path).read_text("utf-8") for path in paths)


def find(regex, text):
    """All matches. A check must not pass because a table has changed its form."""
    found = re.findall(regex, text, re.M)
    if not found:
        sys.exit(f"docs.py: nothing matches {regex}")
    return found


def differences(page, listed, actual):
    listed, actual = set(listed), set(actual)
    for item in sorted(actual - listed):
        yield f"{page}: lacks {item}"
    for item in sorted(listed - actual):
        yield f"{page}: has {item}, but the code does not"


def table(page, head):
    """The rows of the Markdown table whose first line begins with head."""
    return find(rf"^{re.escape(head)}.*\n\|-.*\n((?:\|.*\n)+)", read(page))[0]


def check_library():
    """libraftfs(3) has each prototype, the errors of each, and their errno."""
    page = "man/libraftfs.3"
    text = read(page)
    headers = read("client/lib/raftfs.h") + read("common/err.h")
    code = re.sub(r"/\*.*?\*/|RFS_MUST_USE", "", headers, flags=re.S)
    declared = find(r"^ ?([a-z][\w \n*]*?)\b((?:raftfs|rfs_err)_\w+)\(([^;{]*)\);", code)
    items = find(r'^\.It (?:Ft (.*?) (?:Ns )?)?Fn (\w+) "(.*)"\n((?:(?!\.It|\.El).*\n)*)', text)

    def prototype(kind, name, arguments):
        return " ".join(f"{kind} {name}({arguments})".split())

    yield from differences(
        page, [prototype(kind or "enum rfs_err", name, arguments.replace('" "', ", "))
               for kind, name, arguments, _ in items],
        [prototype(*function) for function in declared])
    yield from differences(page + ": NAME", find(r"^\.Nm (\w+_\w+)", text),
                           [name for _, name, _ in declared])
    for kind, name, _, body in items:
        if not kind and "Errors:" not in body and name != "rfs_err_from_errno":
            yield f"{page}: {name} has no list of errors"
    errnos = dict(find(r"X\(([A-Z_]+), \d+, (\w+),", headers))
    named = re.findall(r"\w+", " ".join(find(r"^\.Er (.*)", text)))
    yield from differences(page + ": ERRORS", find(r"^\.It Er (\w+) Ta Er (\w+)", text),
                           [(name, errnos.get(name, "?")) for name in named])


def check_commands() -> Iterator[str]:
    """raftfs(1) lists each command under a page that has the name "raftfs-COMMAND".

    The help of a command sends the reader to that name, which is installed as a link.
    """
    listed = []
    for page, lines in find(r"^\.It Xr (raftfs-\w+) 1\n((?:\.Cm .*\n)+)", read("man/raftfs.1")):
        commands = find(r" ([a-z]+)", lines)
        listed += commands
        # A link in section 1 would hide raftfs-metrics(7).
        yield from differences(f"man/{page}.1: NAME",
                               find(r"^\.Nm (raftfs-\w+)", read(f"man/{page}.1")),
                               {page} | {f"raftfs-{name}" for name in commands if name != "metrics"})
    yield from differences("man/raftfs.1", listed,
                           find(r'\{"([a-z]+)", command_', read("client/cli/commands.c")))


def check_metrics():
    page = "man/raftfs-metrics.7"
    code = read("health/metrics*.c") + read("client/cli/*metrics*.c") + read("services/monitor/*.c")
    rows = find(r'^\t(?:[A-Z_]+\(|\{METRICS_\w+,\s+)"\w+",\s+"(\w+)"', code)
    others = find(r'metrics_text_head\(\s*[\w>-]+,\s+"(\w+)"', code)
    yield from differences(page, find(r"^\.It Li raftfs_(\w+)", read(page)), rows + others)


def check_formats():
    """FORMATS.md has each op with its number, each command version and each key."""
    page = "docs/internals/FORMATS.md"
    header = read("storaged/core/*command.h")
    numbers = dict(find(r"^\t(COMMAND_\w+) = (\d+),", header))
    rows = read("storaged/core/op_table.c")
    ops = [(numbers[op], name)
           for op, name in find(r'\[(COMMAND_\w+)\] = \{\s*\.name = "([a-z-]+)"', rows)]
    hold_forms = find(r'^\t\{(\d+), "([a-z-]+)"', rows)
    yield from differences(page, find(r"(?:^\||,) (\d+ [a-z-]+)(?=,| \|)", table(page, "| op |")),
                           [f"{number} {name}" for number, name in ops + hold_forms])
    newest = int(find(r"^#define COMMAND_VERSION\s+(\d+)", header)[0])
    yield from differences(page + ": command versions",
                           find(r"^\| (\d+) \|", table(page, "| version | commands")),
                           [str(version + 1) for version in range(newest)])
    newest = int(find(r"^#define META_VERSION\s+(\d+)", read("storaged/core/*meta.c"))[0])
    yield from differences(page + ": meta versions",
                           find(r"^\| (\d+) \|", table(page, "| meta version |")),
                           [str(version + 1) for version in range(newest)])
    keys = table(page, "| key |")
    yield from differences(page + ": keys",
                           find(r"`(\w)`", " ".join(find(r"^\|([^|]*)", keys))),
                           find(r"^\tKEY_\w+ = '(\w)'", read("storaged/core/*keys.h")))


def schema():
    """Each option as (section, name, marks), with the marks of raftfs.conf(5)."""
    rows = find(r"config_options\[\] = \{\n((?:.*\n)*?)\};", read("common/config/config_schema.c"))[0]
    for macro, row in find(r"^\t(\w*)[({]((?:.|\n\t[\t ])*)[)}],$", rows):
        words = re.findall(r"\w+", row)
        section = {"TOP": "", "NODE": "node", "CLIENT": "client"}.get(macro)
        section, name = words[:2] if section is None else (section, words[0])
        marks = [mark for mark in ("required", "agreed", "fixed")
                 if f"OPTION_{mark.upper()}" in words]
        default = re.search(r'"([^"]*)"$', row)
        if default:
            marks.append(default[1] or "none")
        yield section, name, " ".join(marks or ["required"])


def check_options():
    """raftfs.conf(5) has each option with its marks and default; the sample names it."""
    page = "man/raftfs.conf.5"
    listed = []
    for title, text in find(r"^\.Ss (This node|Sections? \w+).*\n((?:(?!\.S[sh]).*\n)*)",
                            read(page)):
        section = "" if title == "This node" else title.split()[1]
        for names, label in re.findall(r"^\.It Cm (.*?)(?: Pq (.*))?$", text, re.M):
            marks, _, defaults = label.replace("defaults:", "default:").partition("default: ")
            values = defaults.split(", ")
            for at, name in enumerate(names.split(" , ")):
                value = values[at] if at < len(values) else "?"
                listed.append((section, name,
                               " ".join(re.findall(r"\w+", marks) + value.split())))
    yield from differences(page, listed, schema())
    sample = find(r"(\w+)\s*=", read("contrib/raftfs.conf"))
    for section, name, _ in schema():
        if name not in sample:
            yield f"contrib/raftfs.conf: lacks {section} {name}"


RULE = r"(?:[RU]-|[BCDEFGHIJKLMOPQRVWX])\d{1,2}[a-c]?"


def comments():
    """Each source file with its comments."""
    for path in FILES:
        if path.endswith((".c", ".h", ".proto")):
            regex = r"(?s:/\*.*?\*/)|(?<!\S)// .*"
        elif path.endswith((".py", ".sh", ".mk")) or path.startswith("tests/stories/"):
            regex = r'(?m:^\s*""")(?s:.*?)"""|(?<!\S)# .*'
        else:
            continue
        yield path, "\n".join(re.findall(regex, pathlib.Path(path).read_text("utf-8")))


def check_rules():
    """A number names one rule, and each cited rule exists."""
    rules = find(rf"\*\*({RULE})\*\*", read("docs/internals/*.md"))
    counts = collections.Counter(rule.replace("-", "") for rule in rules)
    for rule in rules:
        if counts[rule.replace("-", "")] > 1:
            yield f"docs/internals: {rule} is the number of two rules, or nearly so"
    pages = [(path, read(path)) for path in fnmatch.filter(FILES, "docs/*.md")]
    for path, text in pages + list(comments()):
        for rule in sorted(set(re.findall(rf"(?<![\w%-])({RULE})\b", text)) - set(rules)):
            yield f"{path}: the design pages have no rule {rule}"


# Files of the kernel and of libraries, and placeholders.
FOREIGN = ("fs/*", "lib/*", "linux/*", "netinet/*", "sys/*", "sched.h", "mdb.c",
           "NAME_*", "X_*", "*/X_*")


def check_cited_files():
    """A file that a comment names exists; its first folders may be left out."""
    known = {path[at:] for path in FILES
             for at in [0] + [slash.end() for slash in re.finditer("/", path)]}
    known |= {"README.md"}
    for path, text in comments():
        cited = re.findall(r"(?<![\w/.*$<-])((?:[a-z_]+/)*[A-Za-z_][\w-]+(?:\.bpf)?"
                           r"\.(?:[ch]|sh|py|proto|md))(?![\w/*-]|\.\w)", text)
        for name in sorted(set(cited) - known):
            if not any(fnmatch.fnmatchcase(name, pattern) for pattern in FOREIGN):
                yield f"{path}: there is no {name}"


def check_faults():
    """raftfs(7) lists each fault under its severity."""
    text = find(r"^\.Sh FAULTS\n((?:(?!\.Sh).*\n)*)", read("man/raftfs.7"))[0]
    listed = [(code, part.split()[0].upper()) for part in text.split("\n.Ss ")[1:]
              for code in find(r"^\.It Dv (\w+)", part)]
    yield from differences("man/raftfs.7", listed,
                           find(r"^\tKIND\((\w+), (\w+),", read("health/faults.c")))


PAGES = fnmatch.filter(FILES, "docs/*.md")
MANUAL = [path for path in PAGES if path.count("/") == 1]
BLOCK = re.compile(r"^```(.*)\n(?:.*\n)*?```$", re.M)
# These pages alone may say what another release does.
RELEASE_PAGES = ("docs/internals/COMPATIBILITY.md", "man/raftfs.7")
RELEASE = r"\b(?:[Rr]eleases?|before)\s+(0\.\d+(?:\.\d)?)\b(?!\s+m?s)"


def check_lines() -> Iterator[str]:
    """The lines of all pages are short enough to read."""
    for path in PAGES:
        for line in BLOCK.sub("", read(path)).splitlines():
            limit = 400 if line.startswith("|") else 120
            if len(line) > limit:
                yield f"{path}: more than {limit} characters: {line[:40]}"


def check_present():
    """Pages state the present, so they name no release by its number."""
    for path in PAGES + fnmatch.filter(FILES, "man/*"):
        if path not in RELEASE_PAGES:
            for number in re.findall(RELEASE, read(path)):
                yield f"{path}: release {number} belongs in {' or '.join(RELEASE_PAGES)}"


def check_users_pages() -> Iterator[str]:
    """Users get each fact in place, not as a numbered rule."""
    for path in ["README.md"] + MANUAL + fnmatch.filter(FILES, "man/*"):
        text = pathlib.Path(path).read_text("utf-8")
        for cited in re.findall(r"\b[Rr]ules?\s+[A-Z]-?\d+", text):
            yield f"{path}: {cited} is for developers; state the fact"


def manual_blocks():
    """Each block that needs a line in tests/lint/manual.txt, as (page, heading, number)."""
    for path in MANUAL:
        heading, number = "", 0
        for title, kind in re.findall(rf"^#+ (.*)|{BLOCK.pattern}", read(path), re.M):
            heading, number = (title, 0) if title else (heading, number + 1)
            if not title and kind not in ("sh", "text"):
                yield os.path.basename(path), heading, str(number)


def check_blocks():
    """A test runs each block of the manual, or tests/lint/manual.txt says why none can."""
    path = "tests/lint/manual.txt"
    listed = []
    for page, heading, numbers, test in find(r"^(\w.*?) \| (.*?) \| (.*?) \| (.*)", read(path)):
        listed += [(page, heading, number) for number in numbers.split()]
        if not re.match(r"not run: \w", test) and not (test in FILES and heading in read(test)):
            yield f'{path}: {test} does not use "{heading}" of {page}'
    yield from differences(path, listed, manual_blocks())


def check_chrony() -> Iterator[str]:
    """Each directive that CHRONY.md translates has a test."""
    path = "tests/lint/chrony.txt"
    lines = find(r"^(\w.*?) \| (.*?) \| (.*)", read(path))
    for directive, test, title in lines:
        if title not in read(f"tests/*/{test}"):
            yield f'{path}: {directive}: {test} lacks "{title}"'
    cells = find(r"^\| (.*?) \|", read("docs/CHRONY.md"))[1:]
    directives = [name for cell in cells for name in re.findall(r"`(.*?)`", cell) or [cell]]
    yield from differences(path, sorted({line[0] for line in lines}), directives)


def check_release_date() -> Iterator[str]:
    """The daemons believe no date that is a year before that of the changelog."""
    signed = find(r"^ -- .*>  (.*)", pathlib.Path("debian/changelog").read_text("utf-8"))[0]
    day_s = int(email.utils.parsedate_to_datetime(signed).timestamp()) // 86400 * 86400
    if find(r"RAFTFS_RELEASE_S INT64_C\((\d+)\)", read("common/version.h")) != [str(day_s)]:
        yield f"common/version.h: RAFTFS_RELEASE_S must be {day_s}, the day of debian/changelog"


def main():
    checks = (check_library, check_commands, check_metrics, check_formats, check_options,
              check_rules, check_cited_files, check_faults, check_lines, check_present,
              check_users_pages, check_blocks, check_chrony, check_release_date)
    findings = [finding for check in checks for finding in check()]
    for finding in findings:
        print(finding)
    return 1 if findings else 0


sys.exit(main())
