"""Compares figures with their true values, for hosts_test.sh.

    host_figures.py identity                  this host's name, machine id, and raw, monotonic and boot time
    host_figures.py uptimes FILE SECONDS...   the identities in FILE began with these uptimes
    host_figures.py offsets VIEW PEER=S...    the input, from `raftfs VIEW`, has these offsets; "-": none
    host_figures.py durations                 the input, JSON or metrics, has no duration beyond TEST_S
"""
import json
import math
import os
import re
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

TEST_S = 3600  # more than the runner allows a test
YEAR_S = 365 * 86400
# The host's raw clock, cluster time minus that clock, and a setting.
LONG_BY_DEFINITION = (".raw_ns", ".clock.offset_ns", ".timesync.offset_ns", ".scrub.interval_ns")
TOLERANCE_S = 0.25
UNITS_S = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "s": 1.0}


def identity() -> None:
    machine_id = Path("/etc/machine-id")
    clocks = (time.CLOCK_MONOTONIC_RAW, time.CLOCK_MONOTONIC, time.CLOCK_BOOTTIME)
    print(os.uname().nodename, machine_id.read_text("ascii").strip() if machine_id.exists() else "-",
          *(int(time.clock_gettime(clock)) for clock in clocks))


def check_uptimes(path: str, wanted_s: list[int]) -> None:
    lines = Path(path).read_text("ascii").splitlines()
    if len(set(wanted_s)) != len(lines) or min(wanted_s) > 100 or max(wanted_s) < YEAR_S:
        sys.exit(f"the uptimes {wanted_s} are too much alike")
    # This machine's own clocks may be apart, by a suspend or by the steering of a time daemon.
    for line, uptime_s in zip(lines, wanted_s):
        raw_s, monotonic_s, boot_s = map(int, line.split()[2:])
        if not uptime_s <= min(raw_s, monotonic_s) < uptime_s + TEST_S or boot_s < monotonic_s:
            sys.exit(f"{line}: the uptime should be {uptime_s} s")


def shown_offsets(view: str, text: str) -> dict[str, float]:
    if view == "metrics":
        found = re.findall(r'^raftfs_clock_peer_offset_seconds\{.*peer="([^"]+)".*\} (\S+)', text, re.MULTILINE)
        return {peer: float(value) for peer, value in found}
    if view == "clock --json":
        peers = json.loads(text)["nodes"][0]["clock"]["peers"]
        return {peer["name"]: peer["offset_ns"] / 1e9 for peer in peers if peer["claims"]}
    if view == "clock history --json":
        peers = json.loads(text)["nodes"][0]["history"]["points"][-1]["peers"]
        return {f"n{peer['node']}": peer["offset_ns"] / 1e9 for peer in peers if peer["offset_ns"]}
    age = r"\S+ \S+ +" if view == "clock sources" else ""
    found = re.findall(rf"(\S+) +[0-7]{{3}} +{age}([-+]?[0-9.]+) ([num]?s) ", text)
    return {peer: float(value) * UNITS_S[unit] for peer, value, unit in found}


def check_offsets(view: str, pairs: list[str]) -> None:
    text = sys.stdin.read()
    shown = shown_offsets(view, text)
    wanted = {peer: float(value) for peer, value in (pair.split("=") for pair in pairs) if value != "-"}
    if shown.keys() != wanted.keys() or any(abs(shown[peer] - wanted[peer]) > TOLERANCE_S for peer in wanted):
        sys.exit(f"{shown} instead of {wanted}")


def durations_in(value: Any, name: str = "") -> Iterator[tuple[str, float]]:
    if isinstance(value, dict):
        for key, member in value.items():
            yield from durations_in(member, f"{name}.{key}")
    elif isinstance(value, list):
        for member in value:
            yield from durations_in(member, name)
    elif name.endswith("_ns") and isinstance(value, int):
        yield name, value / 1e9


def check_durations() -> None:
    text = sys.stdin.read()
    if text.startswith("{"):
        figures = list(durations_in(json.loads(text)))
    else:
        figures = [(name, float(value)) for name, value in re.findall(r"^(\w+_seconds)\{.*\} (\S+)", text, re.MULTILINE)]
    wrong = [(name, seconds) for name, seconds in figures if abs(seconds) > TEST_S and not may_be_long(name, seconds)]
    if wrong or not figures:
        sys.exit(f"of {len(figures)} figures, these are too long: {wrong}")


def may_be_long(name: str, seconds: float) -> bool:
    if name.endswith("_bound_seconds") and seconds == math.inf:  # no bound
        return True
    return abs(seconds - time.time()) < TEST_S or name.endswith(LONG_BY_DEFINITION)


def main(command: str, *arguments: str) -> None:
    if command == "identity":
        identity()
    elif command == "uptimes":
        check_uptimes(arguments[0], [int(word) for word in arguments[1:]])
    elif command == "offsets":
        check_offsets(arguments[0], list(arguments[1:]))
    elif command == "durations":
        check_durations()
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main(*sys.argv[1:])
