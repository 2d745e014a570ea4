#!/usr/bin/env python3
"""Check the built objects for link cycles and for symbols that are defined twice.

    python3 tests/lint/linkcheck.py [FOLDER...]

Run it at the top of the tree; B names the build directory, as for make. The rules:

* The references between the product's objects form no cycle. The address of a function
  in a table is a reference too.
* No two objects of the product define the same external symbol, except main().
* No two objects on one program's link line do so, archive members included. Otherwise the
  order of that line would choose between them. A test replaces a function of the product
  with the linker's --wrap.

A dry run of make says which objects exist and what each program links. The objects are
brought up to date first. With FOLDERs, only the objects below them are, and only findings
that involve one of those are printed. Exit status: 1 if there is a finding.
"""
import collections
import os
import subprocess
import sys

B = os.path.normpath(os.environ.get("B", "build"))
GOALS = ["all", "unit", "fuzz-build"]
MAKE = ["make", "--no-print-directory", f"B={B}"]
SHOWN_SYMBOLS_MAX = 6

# object -> object that it refers to -> the symbols
Graph = dict[str, dict[str, list[str]]]


def output_of(command: list[str]) -> str:
    # make finds its jobserver by inherited descriptors.
    run = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False, close_fds=False)
    if run.returncode != 0:
        sys.exit(f"linkcheck: {command[0]} failed with status {run.returncode}")
    return run.stdout


def read_programs() -> dict[str, set[str]]:
    """For each program and shared library: all objects that the linker may take."""
    commands = output_of([*MAKE, "--dry-run", "--always-make", "V=1", *GOALS])
    archives: dict[str, list[str]] = {}
    programs = {}
    for command in commands.replace("\\\n", " ").splitlines():
        words = command.split()
        files = [os.path.relpath(word, B) for word in words if word.startswith(B + "/")]
        if "rcs" in words:
            archives[files[0]] = files[1:]
        elif "-o" in words and "-c" not in words and files:
            programs[files[0]] = {
                member for file in files[1:] for member in archives.get(file, [file])
                if member.endswith(".o")}
    return programs


def read_symbols(objects: list[str]) -> tuple[dict[str, list[str]], dict[str, list[str]]]:
    """For each external symbol: the objects that define it, and those that refer to it."""
    definers = collections.defaultdict(list)
    users = collections.defaultdict(list)
    paths = {f"{B}/{name}:": name for name in objects}
    for line in output_of(["nm", "-APg", *(path[:-1] for path in paths)]).splitlines():
        path, symbol, kind = line.split()[:3]
        if kind in "Uwv":
            users[symbol].append(paths[path])
        elif kind not in "WV":  # the linker merges weak definitions, as those of probes
            definers[symbol].append(paths[path])
    return definers, users


def in_product(name: str) -> bool:
    return not name.startswith("tests/")


def find_duplicates(programs: dict[str, set[str]], definers: dict[str, list[str]]
                    ) -> list[tuple[set[str], str]]:
    findings = []
    for symbol, objects in sorted(definers.items()):
        if len(objects) < 2:
            continue
        places = {"the product": set(filter(in_product, objects))} if symbol != "main" else {}
        places.update((name, linked.intersection(objects)) for name, linked in programs.items())
        reported: set[str] = set()
        for place, rivals in places.items():
            if len(rivals) > 1 and not rivals <= reported:
                reported |= rivals
                findings.append((rivals, f"{symbol} is defined more than once in {place}: "
                                 + " ".join(sorted(rivals))))
    return findings


def references(definers: dict[str, list[str]], users: dict[str, list[str]]) -> Graph:
    """A symbol with several definitions is a finding already, and makes no edge."""
    graph: Graph = collections.defaultdict(dict)
    for symbol in sorted(users):
        targets = list(filter(in_product, definers.get(symbol, [])))
        if len(targets) == 1:
            for user in filter(in_product, users[symbol]):
                graph[user].setdefault(targets[0], []).append(symbol)
    return graph


def paths_from(graph: Graph, start: str) -> dict[str, list[str]]:
    """A shortest path to each object that can be reached; to start itself, if on a cycle."""
    paths: dict[str, list[str]] = {}
    waiting = collections.deque([[start]])
    while waiting:
        path = waiting.popleft()
        for other in sorted(graph.get(path[-1], {}).keys() - paths.keys()):
            paths[other] = path + [other]
            waiting.append(paths[other])
    return paths


def back_edges(graph: Graph, group: list[str]) -> list[tuple[str, str]]:
    """Edges without which the group has no cycle. The fewest are NP-hard to find, so this
    moves one object at a time to the place in an order where fewest symbols point back."""
    def weight(user: str, target: str) -> int:
        return len(graph[user].get(target, []))

    order = sorted(group, key=lambda a: sum(weight(b, a) - weight(a, b) for b in group))
    moved = True
    while moved:
        moved = False
        for name in group:
            place = order.index(name)
            order.remove(name)
            costs = [0]
            for other in order:
                costs.append(costs[-1] + weight(name, other) - weight(other, name))
            if min(costs) < costs[place]:
                place, moved = costs.index(min(costs)), True
            order.insert(place, name)
    return [(user, target) for at, user in enumerate(order) for target in order[:at]
            if weight(user, target)]


def find_cycles(graph: Graph) -> list[tuple[set[str], str]]:
    """One finding for each largest group whose members all reach one another."""
    paths = {name: paths_from(graph, name) for name in graph}
    groups = {tuple(sorted(b for b in paths[a] if a in paths.get(b, {})))
              for a in paths if a in paths[a]}
    findings = []
    for group in sorted(groups):
        shortest = min((paths[name][name] for name in group), key=len)
        lines = [f"{len(group)} objects refer to one another, as in " + " -> ".join(shortest)]
        for user, target in back_edges(graph, list(group)):
            symbols = graph[user][target]
            more = " ..." if len(symbols) > SHOWN_SYMBOLS_MAX else ""
            lines.append(f"    back edge {user} -> {target}: "
                         + " ".join(symbols[:SHOWN_SYMBOLS_MAX]) + more)
        findings.append((set(group), "\n".join(lines)))
    return findings


def main() -> int:
    folders = tuple(os.path.normpath(folder) + "/" for folder in sys.argv[1:])
    programs = read_programs()
    objects = sorted(set().union(*programs.values()))
    for folder in folders:
        if not any(name.startswith(folder) for name in objects):
            sys.exit(f"linkcheck: no program links an object of {folder}")
    chosen = {name for name in objects if not folders or name.startswith(folders)}
    output_of([*MAKE, *(f"{B}/{name}" for name in sorted(chosen))])
    definers, users = read_symbols([name for name in objects if os.path.exists(f"{B}/{name}")])
    findings = [text for involved, text in
                find_duplicates(programs, definers) + find_cycles(references(definers, users))
                if involved & chosen]
    for text in findings:
        print(text)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
