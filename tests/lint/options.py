#!/usr/bin/env python3
"""Name each documented option that no test uses.

    python3 tests/lint/options.py [ROOT]

The manual pages give the verbs and long options of each command, the options of
the mount, and those of raftfs.conf. A use is a command line of a test script that
has the option after its own command, or a setting in its own section. Shell
variables and functions are expanded. Comments, results' titles and
unit tests of parsers are no use. Prints the findings; exit 1 if any.
"""
import ast
import os
import pathlib
import re
import sys
from collections.abc import Iterator

Words = tuple[str, ...]
Functions = dict[str, list[Words]]
Variables = dict[str, list[str]]

FOLDERS = ("tests/system", "tests/real/hosts", "tests/real/objects", "tests/real/containers")
PASSED_ON = re.compile(r'\$@|\$\{@(?::(\d))?\}')
ARGUMENT = re.compile(r"\$([1-9*])|\$\{([1-9*])(?::(\d))?[^}]*\}")
VARIABLE = re.compile(r"\$([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)(?:\[[@*]\]|:-)?\}")
CONDITIONAL = re.compile(r"\$\{\w+:\+([^{}]*)\}")
MOUNT = re.compile(r"(?:.*/)?(?:raftfs-mount|mount\.raftfs|\$\{?MOUNT\}?|mount)")


def read(path: str | pathlib.Path) -> str:
    return pathlib.Path(path).read_text("utf-8")


# --- what the manual pages document

def long_options(line: str) -> list[str]:
    return ["--" + name for name in re.findall(r"\bFl \\?-([a-z][a-z0-9-]*)", line)]


def heads(line: str) -> list[Words]:
    """The commands of an item, each with its verb: "Cm probes Op Cm on | off"."""
    found: list[Words] = []
    for form in line.split(" , "):
        names = re.match(r"(?:\.It )?Cm ([a-z]+(?: \| [a-z]+)*)", form)
        if names is None:
            continue
        verbs = re.match(r" (?:Op Cm )?([a-z]+(?: \| [a-z]+)*)(?: |$)", form[names.end():])
        for name in names[1].split(" | "):
            found += [(name, verb) for verb in verbs[1].split(" | ")] if verbs else [(name,)]
    return found


def documented_commands(page: str) -> Iterator[Words]:
    """Each (command, verb, option) of a page. Verb and option may be missing, and an
    option of all commands stands alone."""
    owners: list[list[Words]] = []  # for each open list, the commands of its item
    shared: list[Words] = []  # the commands of this subsection that take "node-option ..."
    known = set(re.findall(r'\{"([a-z]+)", command_', read("client/cli/commands.c")))
    commands: set[Words] = set()  # of this subsection, without their verbs
    cited: list[Words] = []
    for line in page.splitlines():
        if line.startswith((".Ss", ".Sh")):
            shared, commands = [], set()
        elif line.startswith(".Bl"):
            owners.append([])
        elif line.startswith(".El"):
            owners.pop()
        elif line.startswith(".It"):
            own = [head for head in heads(line) if head[0] in known and len(owners) == 1]
            owners[-1] = own or (owners[0] if len(owners) > 1 else shared)
            shared = shared + own if re.search(r"Ar \w+-option", line) else shared
            commands |= {head[:1] for head in own}
            yield from own
            for option in long_options(line):
                yield from (head + (option,) for head in owners[-1] or [()])
        else:  # running text: an option belongs to the command before it, to the item,
            # or to the only command of the subsection
            here = [head for head in heads(line[1:]) if head[0] in known]
            for option in long_options(line):
                outer = owners[-1] if owners else list(commands) * (len(commands) == 1)
                for head in here or cited or outer:
                    yield head + (option,)
            cited = [] if line.endswith((" .", " ,", " ;")) else here


def command_pages() -> list[pathlib.Path]:
    """raftfs(1), and the page of each group of its commands."""
    return [path for path in sorted(pathlib.Path("man").glob("*.1")) if "\n.Sh COMMANDS\n" in read(path)]


def documented_programs() -> Iterator[Words]:
    """The long options of the other programs."""
    for path in sorted(set(pathlib.Path("man").glob("raftfs-*.[18]")) - set(command_pages())):
        for line in re.findall(r"^\.It .*", read(path), re.M):
            yield from ((path.stem, option) for option in long_options(line))


def documented_mount_options() -> Iterator[str]:
    for names in re.findall(r"^\.It Fl o Cm (\w+(?: \| \w+)*)", read("man/raftfs-mount.8"), re.M):
        yield from names.split(" | ")


def documented_settings() -> Iterator[tuple[str, str]]:
    for title, text in re.findall(r"^\.Ss (This node|Sections? \w+).*\n((?:(?!\.S[sh]).*\n)*)",
                                  read("man/raftfs.conf.5"), re.M):
        for names in re.findall(r"^\.It Cm (\w+(?: , \w+)*)", text, re.M):
            for name in names.split(" , "):
                yield "" if title == "This node" else title.split()[1], name


# --- what the tests run

TOKEN = re.compile(r"""\\\n|[ \t]+|\#.*|(?P<end>[\n;|&()`])"""
                   r"""|(?P<word>(?:\\.|'[^']*'|"(?:\\.|\$\((?:[^()]|\([^()]*\))*\)|[^"\\])*"|"""
                   r"""\$\{[^}]*\}|\$\((?:[^()]|\([^()]*\))*\)|[^\s;|&()`'"\\])+)""", re.S)
HERE_DOCUMENT = re.compile(r"(?<!<)(<<-?\s*['\"]?(\w+)['\"]?[^\n]*\n).*?^\s*\2$", re.S | re.M)


def without_comments(text: str) -> str:
    return re.sub(r"(?m)(?:^|(?<=[ \t]))# .*|^#!.*|^#$", "", text)


def shell_commands(text: str) -> Iterator[Words]:
    """The simple commands of a script, also those in $(...) and after eval or sh -c."""
    words: list[str] = []
    text = CONDITIONAL.sub(r"\1", text)
    for token in TOKEN.finditer(text.replace("#", "_") + "\n"):
        word = token["word"]
        if word:
            for inner in re.findall(r"\$\(((?:[^()]|\([^()]*\))*)\)", word):
                yield from shell_commands(inner)
            if word[0] in "'\"" and words and words[-1] in ("eval", "-c") and " " in word:
                yield from shell_commands(word[1:-1])
            words.append(re.sub(r"""['"]""", "", word))
        elif token["end"] and words:
            yield tuple(words)
            words = []


def shell_functions(text: str) -> Functions:
    """For each function, its commands that take its arguments."""
    functions: Functions = {}
    for name, body in re.findall(
            r"^(\w+)\(\) \{(.*\}[ \t]*$|.*\n(?:(?!\}|\w+\(\) \{|\n\S).*\n)*)", text, re.M):
        for array, passed in re.findall(r'(\w+)=\("(\$@|\$\{@:\d\})"\)', body):
            body = body.replace(f"${{{array}[@]}}", passed)
        for local, number in re.findall(r"\b(\w+)=\$(\d)(?=\s)", body):
            body = re.sub(rf"\${local}\b", f"${number}", body)
        functions[name] = [words for words in shell_commands(body) if any(
            PASSED_ON.fullmatch(word) or ARGUMENT.search(word) for word in words)]
    return functions


def libraries_of(path: pathlib.Path) -> list[pathlib.Path]:
    """The scripts that this one reads, by the directives for shellcheck."""
    direct = map(pathlib.Path, re.findall(r"# shellcheck source=(tests/\S+)", read(path)))
    return [library for other in direct for library in libraries_of(other) + [other]]


def shell_variables(text: str) -> Variables:
    """All values that each variable gets: by assignment, as an array, or in a loop."""
    variables: Variables = {}
    for name, items in re.findall(r"\b(\w+)\+?=\(([^()]*)\)", text):
        variables.setdefault(name, []).extend(sum(shell_commands(items), ()))
    for words in shell_commands(text):
        if words[0] == "for" and words[2:3] == ("in",):
            variables.setdefault(words[1], []).extend(words[3:])
        for word in words:
            assigned = re.match(r"([A-Za-z_]\w*)\+?=(.*)", word, re.S)
            if assigned:
                variables.setdefault(assigned[1], []).append(assigned[2])
    return variables


def with_variables(words: Words, variables: Variables) -> Words:
    """Each word that is a variable, followed by the options among its values."""
    result: list[str] = []
    for word in words:
        found = VARIABLE.fullmatch(word)
        values = variables.get(found[1] or found[2], []) if found else []
        if result[-1:] == ["-o"] and values:
            word = ",".join(values)
        result += [word] + [part for part in " ".join(values).split() if part.startswith("--")]
    return tuple(result)


def with_arguments(word: str, arguments: Words) -> str:
    def value(found: re.Match[str]) -> str:
        name = found[1] or found[2]
        if name == "*":
            return " ".join(arguments[int(found[3] or 1) - 1:])
        return "".join(arguments[int(name) - 1:][:1])
    return ARGUMENT.sub(value, word)


def called_with(body: Words, arguments: Words) -> Words:
    call: list[str] = []
    for word in body:
        rest = PASSED_ON.fullmatch(word)
        if rest:
            call += arguments[int(rest[1] or 1) - 1:]
        else:  # a script for another shell has its own arguments
            call.append(word if is_shell(tuple(call)) else with_arguments(word, arguments))
    return tuple(call)


def is_shell(words: Words) -> bool:
    """Whether the next word is a script."""
    return re.fullmatch(r"(ba)?sh -\w*c", " ".join(words[-2:])) is not None


def expand(words: Words, functions: Functions, active: Words = ()) -> Iterator[Words]:
    """The command, and what its functions make of it. A function may follow a prefix."""
    yield words
    for at, name in enumerate(words):
        if name in active or len(active) > 3:
            continue
        if name in functions:
            calls = [called_with(body, words[at + 1:]) for body in functions[name]]
        elif " " in name and is_shell(words[:at]):
            calls = [called_with(body, words[at + 2:]) for body in shell_commands(name)]
        else:
            continue
        for call in calls:
            yield from expand(call, functions, active + (name,))


def python_commands(text: str) -> Iterator[Words]:
    """The strings of each list and call. A function's name stands for its program."""
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, (ast.List, ast.Call)):
            parts = node.elts if isinstance(node, ast.List) else [node.func, *node.args]
            yield tuple(re.sub(r"""['"]""", "", ast.unparse(part)) for part in parts)


def settings_in(text: str, variables: Variables) -> Iterator[tuple[str, str]]:
    """Each (section, option) that is set. Outside of all sections it is of this node."""
    def values(found: re.Match[str]) -> str:
        known = variables.get(found[1] or found[2], [])
        return " ".join(value for value in known if " = " in value and "{" not in value) or "x"

    text = VARIABLE.sub(values, CONDITIONAL.sub(r"\1", text))
    text = re.sub(r"\$\{[^{}]*\}", "x", text.replace("\\n", " ").replace("\\t", " "))
    section = re.compile(r"""\b([a-z_]+)(?: +[^\s{}]+)?? *\{([^{}]*)\}""")
    for found in re.finditer(r"(?<![\w$-])(?=" + section.pattern + ")", text):
        yield from ((found[1], name) for name in re.findall(r"(\w+) *=", found[2]))
    yield from (("", name) for name in re.findall(r"(\w+) = ", section.sub("", text)))


def test_commands() -> tuple[list[Words], set[tuple[str, str]]]:
    paths = sorted(path for top in FOLDERS for path in pathlib.Path(top).rglob("*"))
    texts = {path: without_comments(read(path)) for path in paths if path.suffix == ".sh"}
    scripts = {path: HERE_DOCUMENT.sub(r"\1", text) for path, text in texts.items()}
    defined = {path: shell_functions(text) for path, text in scripts.items()}
    assigned = {path: shell_variables(text) for path, text in scripts.items()}
    commands: list[Words] = []
    settings: set[tuple[str, str]] = set()
    for path, text in scripts.items():
        libraries = [other for other in libraries_of(path) if other in scripts]
        functions: Functions = {}
        variables: Variables = {}
        for other in libraries + [path]:
            functions |= defined[other]
            variables |= assigned[other]
        own = {with_variables(expanded, variables) for words in set(shell_commands(text))
               if words[0] not in ("ok", "skip", "echo") for expanded in expand(words, functions)}
        commands += own
        for source in ({texts[other] for other in libraries + [path]}
                       | {word for words in own for word in words if " {" in word}):
            settings.update(settings_in(source, variables))
    for path in paths:
        if path.suffix == ".py":
            commands += python_commands(read(path))
            settings.update(settings_in(without_comments(read(path)), {}))
    return commands, settings


def uses_of(words: Words, names: set[str]) -> Iterator[Words]:
    """What one command line uses, in the form of documented_commands()."""
    for at, word in enumerate(words):
        program = word.rpartition("/")[2]
        rest = [word.partition("=")[0] if word[:2] == "--" else word for word in words[at + 1:]]
        options = [word for word in rest if word.startswith("--")]
        if MOUNT.fullmatch(word):
            for flag, value in zip(rest, rest[1:]):
                if flag == "-o":
                    yield from (("-o", name) for name in re.findall(r"(?:^|,)(\w+)", value))
            program = "raftfs-mount"
        if program.startswith("raftfs-"):
            yield from ((program, option) for option in options)
        command = next((word for word in rest if word in names), None)
        if program != "raftfs" or command is None:
            continue
        verbs = [word for word in rest[rest.index(command) + 1:] if re.fullmatch("[a-z]+", word)]
        for head in ((), (command,), (command, *verbs[:1])):
            yield head
            yield from (head + (option,) for option in options)


def findings() -> Iterator[str]:
    wanted = {use for path in command_pages() for use in documented_commands(read(path))}
    names = {use[0] for use in wanted if not use[0].startswith("--")}
    programs, mount = set(documented_programs()), set(documented_mount_options())
    settings = set(documented_settings())
    if not (names and programs and mount and settings):
        sys.exit("options.py: a manual page has changed its form")
    commands, used_settings = test_commands()
    used = {use for words in set(commands) for use in uses_of(words, names)}
    for use in sorted(wanted - used):
        yield "raftfs " + " ".join(use)
    for use in sorted(programs - used):
        yield " ".join(use)
    for name in sorted(mount):
        if ("-o", name) not in used:
            yield f"raftfs-mount -o {name}"
    for section, name in sorted(settings - used_settings):
        yield f"raftfs.conf: {section} {{ {name} }}" if section else f"raftfs.conf: {name}"


def main() -> int:
    os.chdir(sys.argv[1] if len(sys.argv) > 1 else pathlib.Path(__file__).parents[2])
    unused = list(findings())
    for finding in unused:
        print(f"no test uses {finding}")
    return 1 if unused else 0


if __name__ == "__main__":
    sys.exit(main())
