#!/usr/bin/env python3
"""Run jobs of the tier "campaign" for a given time, and keep their results in tests/campaign.txt.

    python3 tests/runner/campaign.py MINUTES [--only PATTERNS]
    python3 tests/runner/campaign.py --check        fails if a line says "failed"

Half of the time goes to new seeds, and half to the other jobs. Each half takes the job that has
passed least recently, among those that fit its remaining time. A failed job comes first, and
repeats its seeds. Commit the file, and a campaign in another clone continues from there.
"""
import argparse
import dataclasses
import datetime
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import time
import zlib
from collections.abc import Callable

import changes
import plan
from catalog import CAMPAIGN, Job, all_jobs

RECORD = "tests/campaign.txt"
HEAD = """\
# The latest result of each job of `make campaign`, which overwrites these lines. A "+" behind the commit
# means uncommitted changes. A failed line fails `make check-release` until its job has passed again.
# job                              result  commit     time (UTC)          seconds  first seed
"""
PASSED, FAILED, NEVER = "passed", "failed", "never"
# These outcomes of a run leave the job's result as it was.
SKIPPED, CUT_OFF = "skipped", "cut off"
VERDICT = re.compile(r"^(\S+) +(\d+) passed +\d+ failed", re.M)


@dataclasses.dataclass(frozen=True)
class Line:
    result: str = NEVER
    commit: str = "-"
    when: str = "-"  # UTC in ISO 8601, so that older lines sort first
    seconds: int = 0  # the time that the job needs; 0 before it has run
    seed: int = 0  # the first of the new seeds that it ran; 0 if it has none


def parse(text: str) -> dict[str, Line]:
    """A merge keeps the lines of both sides. Then a failure counts, or else the later line."""
    lines: dict[str, Line] = {}
    for number, row in enumerate(text.splitlines(), 1):
        if not row.strip() or row.startswith("#"):
            continue
        fields = re.fullmatch(rf"(\S+) +({PASSED}|{FAILED}|{NEVER}) +(\S+) +(\S+) +(\d+) +(\d+)", row)
        if not fields:
            sys.exit(f"{RECORD}:{number}: this line is damaged; restore it from git")
        line = Line(fields[2], fields[3], fields[4], int(fields[5]), int(fields[6]))
        lines[fields[1]] = max(line, lines.get(fields[1], line), key=lambda one: (one.result == FAILED, one.when))
    return lines


def render(jobs: list[Job], lines: dict[str, Line]) -> str:
    """A failure stays when its job is renamed."""
    names = {job.name for job in jobs} | {name for name, line in lines.items() if line.result == FAILED}
    return HEAD + "".join(
        f"{name:34} {line.result:7} {line.commit:10} {line.when:19} {line.seconds:7} {line.seed:11}\n"
        for name in sorted(names) for line in [lines.get(name, Line())])


class Campaign:
    """Decides which job runs next. It does no I/O and reads no clock."""

    def __init__(self, jobs: list[Job], lines: dict[str, Line], given_s: float) -> None:
        self.waiting = list(jobs)
        self.lines = lines
        self.left_s = {False: given_s / 2, True: given_s / 2}  # of each half; True is that of the new seeds

    def line(self, job: Job) -> Line:
        return self.lines.get(job.name, Line())

    def needs_s(self, job: Job) -> int:
        return self.line(job).seconds or job.seconds

    def next_job(self) -> Job | None:
        """A half that has no fitting job leaves its time to the other one."""
        def age(job: Job) -> tuple[str, int]:
            # The checksum mixes the kinds of jobs that have never run.
            return self.line(job).when, zlib.crc32(job.name.encode())

        halves = sorted(self.left_s, key=lambda half: -self.left_s[half])
        all_s = sum(self.left_s.values())
        if failed := [job for job in self.waiting if self.line(job).result == FAILED and self.needs_s(job) <= all_s]:
            return min(failed, key=age)
        for half, room_s in [(half, min(self.left_s[half], all_s)) for half in halves] + [(False, all_s), (True, all_s)]:
            fitting = [job for job in self.waiting if bool(job.new_seeds) == half and self.needs_s(job) <= room_s]
            if fitting:
                return min(fitting, key=age)
        return None

    def first_seed(self, job: Job) -> int:
        line = self.line(job)
        if not job.new_seeds or line.result == FAILED:
            return line.seed
        if line.result == NEVER:
            return (zlib.crc32(job.name.encode()) % 900 + 100) * 1000000
        return line.seed + job.new_seeds

    def note(self, job: Job, outcome: str, took_s: float, commit: str, when: str) -> None:
        """Only new seeds that have passed run again in this campaign."""
        self.left_s[bool(job.new_seeds)] -= took_s
        if outcome != PASSED or not job.new_seeds:
            self.waiting.remove(job)
        if outcome == PASSED:
            self.lines[job.name] = Line(outcome, commit, when, round(took_s) + 1, self.first_seed(job))
        elif outcome == FAILED:
            # A failure may come early, and the repaired job then needs its whole time.
            self.lines[job.name] = Line(outcome, commit, when, max(round(took_s), self.needs_s(job)),
                                        self.first_seed(job))
        elif outcome == CUT_OFF:
            self.lines[job.name] = dataclasses.replace(self.line(job), seconds=round(1.5 * took_s))


def check(only: str, limit_s: float, seed: int = 0) -> tuple[int | None, str]:
    """Run check.sh. Returns its exit status, or None if the time has ended, and its output."""
    variables = {**os.environ, "ONLY": only, "FIRST_SEED": str(seed)}
    with subprocess.Popen(["bash", "tests/runner/check.sh", CAMPAIGN], env=variables, start_new_session=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace") as process:
        try:
            output = process.communicate(timeout=limit_s)[0]
            return process.returncode, output
        except subprocess.TimeoutExpired:
            return None, ""
        finally:
            if process.returncode is None:
                os.killpg(process.pid, signal.SIGTERM)
                process.communicate()


def run_job(job: Job, seed: int, limit_s: float) -> str:
    status, output = check(job.name, limit_s, seed)
    if status is None:
        return CUT_OFF
    counts = dict(VERDICT.findall(output))
    if job.name not in counts:
        sys.exit(f"{output}campaign: {job.name} could not start, so its line stays as it was")
    if status == 0:
        print("".join(re.findall(r"^(?:off(?: here)?:|REPEATED) .*\n", output, re.M)), end="")
        return PASSED if int(counts[job.name]) else SKIPPED
    # The next campaign overwrites the job's log.
    log = f"{os.environ.get('B', 'build')}/check/{job.name}"
    shutil.copy(f"{log}.log", f"{log}.failed.log")
    print(output, end="")
    return FAILED


def this_commit() -> str:
    commit = changes.git("rev-parse", "--short=8", "HEAD")
    if commit is None:
        sys.exit("make campaign records the commit of each result: run it in a clone")
    return commit.decode().strip() + ("+" if changes.git("status", "--porcelain", "--", ".", f":!{RECORD}") else "")


def run(campaign: Campaign, save: Callable[[], None]) -> list[str]:
    """The outcome of each job that has run."""
    outcomes = []
    while job := campaign.next_job():
        commit, seed, began = this_commit(), campaign.first_seed(job), time.monotonic()
        print(f"== {job.name}{f', from seed {seed}' if seed else ''}: about {campaign.needs_s(job)} s", flush=True)
        outcome = run_job(job, seed, sum(campaign.left_s.values()))
        took_s = time.monotonic() - began
        now = datetime.datetime.now(datetime.timezone.utc)
        campaign.note(job, outcome, took_s, commit, now.strftime("%Y-%m-%dT%H:%M:%S"))
        save()
        print(f"{job.name}: {outcome} after {took_s:.0f} s", flush=True)
        outcomes.append(outcome)
    return outcomes


def report_failures(jobs: list[Job], lines: dict[str, Line]) -> bool:
    """Returns whether there is one."""
    failed = [name for name, line in lines.items() if line.result == FAILED]
    for name in failed:
        advice = f"repair it, and run: make campaign ONLY={name} MINUTES={lines[name].seconds // 30 + 10}"
        if all(job.name != name for job in jobs):
            advice = "no job has this name now, so give the line the name of the job that has taken over its checks"
        print(f"not ok: {RECORD}: {name} failed at {lines[name].commit}; {advice}")
    return bool(failed)


def build() -> None:
    """Build by way of the smallest job, so that the first line of a fresh clone has only its job's time."""
    if subprocess.run(["bash", "tests/runner/check.sh", CAMPAIGN, "quick"], env={**os.environ, "ONLY": "pure"},
                      check=False).returncode != 0:
        sys.exit("campaign: the build failed, so no job has run")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("minutes", nargs="?", type=float, default=0)
    parser.add_argument("--only", default="")
    parser.add_argument("--check", action="store_true")
    options = parser.parse_args()
    record = pathlib.Path(RECORD)
    if not record.exists():
        sys.exit(f"{RECORD} is missing; restore it from git")
    lines = parse(record.read_text("utf-8", "replace"))
    jobs = [job for job in all_jobs() if job.tier == CAMPAIGN]
    if options.check:
        return report_failures(jobs, lines)
    if not 0 < options.minutes < 1e6:
        parser.error("MINUTES must be above 0 and below a million")
    for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(number, lambda *_: sys.exit(130))

    chosen = plan.choose(jobs, [CAMPAIGN], set(), options.only.split())
    end = time.monotonic() + 60 * options.minutes
    this_commit()
    build()
    campaign = Campaign(chosen, lines, end - time.monotonic())

    def save() -> None:
        record.with_suffix(".new").write_text(render(jobs, lines), "utf-8")
        record.with_suffix(".new").replace(record)

    save()
    outcomes = run(campaign, save)
    never = sum(campaign.line(job).result == NEVER for job in jobs)
    print(f"{never} of {len(jobs)} jobs have never run. Commit {RECORD}, so that other clones continue from here.")
    if too_long := [job for job in chosen if campaign.needs_s(job) > 30 * options.minutes and job in campaign.waiting]:
        minutes = max(map(campaign.needs_s, too_long)) // 30 + 1
        print(f"Jobs that need a longer campaign: {len(too_long)}. MINUTES={minutes} is enough for the longest.")
    report_failures(jobs, lines)
    # An earlier failure counts too, if its job has not passed now.
    failed = sum(campaign.line(job).result == FAILED for job in chosen)
    if set(outcomes) <= {CUT_OFF}:
        print(f"not ok: no job has ended within MINUTES={options.minutes:g}")
        failed = max(failed, 1)
    print(f"{outcomes.count(PASSED)} passed, {failed} failed, {outcomes.count(SKIPPED) + outcomes.count(CUT_OFF)} skipped")
    return failed > 0


if __name__ == "__main__":
    sys.exit(main())
