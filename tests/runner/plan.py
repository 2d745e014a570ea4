#!/usr/bin/env python3
"""Choose jobs of catalog.py, and print the commands by which check.sh starts them.

    python3 tests/runner/plan.py [--only PATTERNS] TIER|PART...

Each line is a lane, a tab and a command. PATTERNS are those of the shell, for names of jobs.
"""
import argparse
import fnmatch
import sys
from collections.abc import Iterator

import changes
from catalog import CI, TIERS, Job, all_jobs

PARTS = ("lint", "quick", "long", "builds", "real", "soak", "deep")
SANITIZERS = {"asan": "address,undefined", "tsan": "thread"}
LIMIT_S = 1200  # a job that takes so long will not end, unless its estimate is long too
IDLE_LIMIT_S = 3600  # a busy host has little idle time
IDLE_LANES = ("packages", "simulations")


def reason_to_return(job: Job, changed: set[str]) -> str | None:
    """A changed file that brings a job of a later tier back into CI."""
    return min((path for path in changed if path.startswith(job.returns_with)), default=None)


def choose(jobs: list[Job], wanted: list[str], changed: set[str], patterns: list[str]) -> list[Job]:
    """The jobs of these tiers and parts, and those that they need."""
    chosen = [job for job in jobs
              if job.tier in wanted or job.part in wanted or (CI in wanted and reason_to_return(job, changed))]
    for pattern in patterns:
        if not fnmatch.filter((job.name for job in chosen), pattern):
            sys.exit(f"plan.py: no job of {' or '.join(wanted)} is named {pattern}; tests/runner/catalog.py has the names")
    if patterns:
        chosen = [job for job in chosen if any(fnmatch.fnmatchcase(job.name, pattern) for pattern in patterns)]
    names = {name for job in chosen for name in (job.name, *job.needs)}
    return [job for job in jobs if job.name in names]


def sanitizer_of(job: Job) -> str:
    """The key in SANITIZERS of the build that has the job's programs; empty for the plain build."""
    return next((name for name in SANITIZERS if job.programs and job.programs[0].startswith(f"{name}/")), "")


def goals(jobs: list[Job], sanitizer: str) -> str:
    programs = {program for job in jobs if sanitizer_of(job) == sanitizer for program in job.programs}
    return " ".join(f'"$B"/{program}' for program in sorted(programs))


def start(job: Job) -> str:
    if job.kind == "build":
        return f"build {job.name} {job.command}"
    is_idle = job.lane in IDLE_LANES
    limit_s = max(IDLE_LIMIT_S if is_idle or job.lane == "lint" else LIMIT_S, 4 * job.seconds)
    guard = f"has_failed build-{sanitizer_of(job)} || " if sanitizer_of(job) else ""
    return f"{guard}LIMIT_S={limit_s} {job.kind} {job.name} {'nice -n 10 ' if is_idle else ''}{job.command}"


def commands(jobs: list[Job]) -> Iterator[tuple[str, str]]:
    """A build ends before the next job of its lane starts."""
    for target in sorted({job.packages for job in jobs} - {""}, reverse=True):
        yield "install", f"install_packages {target}"
    if any(job.lane not in ("lint", "objects") for job in jobs):
        yield "build", f'build build "$B" all {goals(jobs, "")}'
    for name, flags in SANITIZERS.items():
        if programs := goals(jobs, name):
            yield "builds", f"build build-{name} \"$B\"/{name} SAN={flags} CFLAGS='-O1 -g1' {programs}"
        yield from ((job.lane, start(job)) for job in jobs if sanitizer_of(job) == name and job.lane == "builds")
    yield from ((job.lane, start(job)) for job in jobs if not sanitizer_of(job) or job.lane != "builds")


def changed_files() -> set[str]:
    changed = changes.changed_files()
    if changed is None:
        print(f"== this tree lacks the baseline {changes.baseline()}: all files are linted, "
              "and no job returns from a later tier", file=sys.stderr)
    return changes.without_new_version(changed or set())


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("--only", default="")
    parser.add_argument("wanted", nargs="+", choices=TIERS + PARTS)
    options = parser.parse_args()
    changed = changed_files() if CI in options.wanted else set()
    jobs = choose(all_jobs(), options.wanted, changed, options.only.split())
    for job in jobs:
        if job.tier != CI and (path := reason_to_return(job, changed)):
            print(f"== {job.name} runs too, because {path} has changed", file=sys.stderr)
    for lane, command in commands(jobs):
        print(f"{lane}\t{command}")


if __name__ == "__main__":
    main()
