"""Fills a directory with links to the programs that any host with our Debian packages has.

Those are the programs of the Essential packages, of the packages in our Depends, and of all that
these depend on. As a PATH, the directory shows whether raftfs or its advice needs another program.

usage: declared_programs.py CONTROL DIRECTORY
"""
import os
import re
import subprocess
import sys

FIELDS = "${Package}\t${Essential}\t${db:Status-Status}\t${Provides}\t${Pre-Depends}, ${Depends}\n"


def ask_dpkg(*words: str) -> list[str]:
    return subprocess.run(["dpkg-query", *words], check=True, text=True, capture_output=True).stdout.splitlines()


def relations(field: str) -> list[list[str]]:
    """For each relation, the names of its alternatives."""
    return [re.findall(r"(?:^|\|)\s*([a-z0-9][a-z0-9.+-]+)", relation) for relation in field.split(",")]


def find_packages(control: str) -> set[str]:
    wanted = [relation for field in re.findall(r"^Depends:(.*(?:\n .*)*)", control, re.M)
              for relation in relations(field)]
    depends: dict[str, str] = {}
    providers: dict[str, str] = {}
    for line in ask_dpkg("--show", "--showformat", FIELDS):
        name, essential, status, provides, needs = line.split("\t")
        if status != "installed":
            continue
        depends[name] = needs
        providers.update({other: name for relation in relations(provides) for other in relation})
        if essential == "yes":
            wanted.append([name])
    providers.update({name: name for name in depends})
    found: set[str] = set()
    while wanted:
        installed = [providers[name] for name in wanted.pop() if name in providers]
        if installed and installed[0] not in found:
            found.add(installed[0])
            wanted += relations(depends[installed[0]])
    return found


def main() -> None:
    control, directory = sys.argv[1:]
    with open(control, encoding="utf-8") as file:
        packages = find_packages(file.read())
    paths = [path for path in ask_dpkg("--listfiles", *packages) if re.fullmatch(r"(/usr)?/s?bin/[^/]+", path)]
    os.makedirs(directory)
    for name, path in {os.path.basename(path): path for path in paths}.items():
        os.symlink(path, f"{directory}/{name}")


if __name__ == "__main__":
    main()
