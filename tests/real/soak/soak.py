"""Real programs judge raftfs under overlapping faults; see "Soak" in docs/internals/HACKING.md.

Each seed runs in namespaces of its own. Their first process only reaps and cleans up, so it cannot hang.
"""
import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Collection, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import sanitizers
from driver import Driver
from judge_main import JUDGES
from lab import KINDS
from machines import share_mounts
from processes import all_processes, descendants, detach, mount_types, send, stacks, text_of
from soak_faults import FAULTS

OVERTIME_S = 600  # for the set-up and the last checks
UNSHARE = ["unshare", "--net", "--mount", "--pid", "--ipc", "--fork", "--mount-proc", "--kill-child=TERM"]


def names_of(known: Collection[str]) -> Callable[[str], list[str]]:
    def names(text: str) -> list[str]:
        chosen = text.replace(",", " ").split()
        if unknown := [name for name in chosen if name not in known]:
            raise argparse.ArgumentTypeError(f"{unknown[0]} is unknown; choose from {', '.join(known)}")
        return [name for name in known if name != "none" and (name in chosen or not chosen)]
    return names


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--programs", type=lambda text: Path(text).resolve(), default="build")
    parser.add_argument("--sickdisk", type=lambda text: Path(text).resolve(),
                        default="build/tests/system/programs/sickdisk")
    parser.add_argument("--wall-shim", type=lambda text: Path(text).resolve(), default="build/wallclock.so")
    parser.add_argument("--seeds", type=int, nargs="+", default=[1])
    parser.add_argument("--jobs", type=int, default=1, help="how many seeds run side by side")
    parser.add_argument("--minutes", type=float, default=10)
    for option, known in ("--judges", [*JUDGES]), ("--kinds", [*KINDS]), ("--faults", [*FAULTS, "none"]):
        parser.add_argument(option, type=names_of(known), default="", help=", ".join(known))
    parser.add_argument("--witness", action="store_true", help="n3 is a witness")
    parser.add_argument("--witness-mbit", type=int, default=0, help="the same, behind a link of this rate")
    parser.add_argument("--chunk-disk", action="store_true", help="each node has a second disk, for chunk_dir")
    parser.add_argument("--objects", action="store_true", help="file data moves to a real S3 server")
    parser.add_argument("--no-window", action="store_true", help="turn the default window off")
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)
    settings = parser.parse_args()
    if not (settings.programs / "raftfs-mount").exists():
        parser.error(f"{settings.programs} has no raftfs-mount; name a build directory")
    if settings.witness_mbit < 0:
        parser.error("--witness-mbit must be 0 or more")
    settings.witness |= settings.witness_mbit > 0
    if not settings.chunk_disk:
        settings.faults = [name for name in settings.faults if name != "chunk-disk-death"]
    if settings.objects:
        # This fault writes until the disks refuse data. With a store, they evict data instead.
        settings.faults = [name for name in settings.faults if name != "disks-full"]
    if settings.jobs < 1:
        parser.error("--jobs must be 1 or more")
    if settings.inside and os.getpid() != 1:
        parser.error("--inside is only for the first process of a namespace")
    return settings


def reap_until(driver: int, directory: Path) -> None:
    """Mounts are orphans, so their crashes show here, although their watchers hide them from programs."""
    while (child := os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT)) and child.si_pid != driver:
        name = text_of(Path(f"/proc/{child.si_pid}/comm")).strip()
        os.waitpid(child.si_pid, 0)
        if child.si_code != os.CLD_EXITED and child.si_status not in (signal.SIGKILL, signal.SIGTERM):
            with open(directory / "crashes", "a") as file:
                print(f"{name} crashed at {time.strftime('%T', time.gmtime())}:",
                      signal.strsignal(child.si_status), file=file)
    if child and child.si_code != os.CLD_EXITED:
        print("the driver has ended by a signal:", signal.strsignal(child.si_status), flush=True)


def run_inside(settings: argparse.Namespace, directory: Path) -> None:
    # These private copies would keep the mounts of other tests alive.
    for path, kind in mount_types().items():
        if kind in ("fuse.raftfs", "fuseblk.raftfs"):
            detach(path, abort=False)
    share_mounts(directory)
    driver = os.fork()
    if driver == 0:
        os.setsid()
        results = Driver(settings, settings.seeds[0], directory).play()
        (directory / "results").write_text(json.dumps(results))
        return
    planned_s = int(settings.minutes * 60)
    # Faults of disks take turns, and each new witness needs two minutes on a slow link. So they queue up.
    overtime_s = OVERTIME_S + (planned_s if settings.witness_mbit else 0)
    endings = (signal.SIGALRM, signal.SIGTERM, signal.SIGINT, signal.SIGHUP)

    def interrupt(number: int, _frame: object) -> None:
        if number == signal.SIGALRM:
            print(f"hang: the seed is {overtime_s} s late\n{stacks(all_processes())}", flush=True)
        os.kill(driver, signal.SIGKILL)

    for number in endings:
        signal.signal(number, interrupt)
    signal.alarm(planned_s + overtime_s)
    try:
        reap_until(driver, directory)
    finally:
        # The end of the namespace then unmounts the images, which frees their loop devices.
        send(descendants(os.getpid()), signal.SIGKILL)
        for path, kind in mount_types().items():
            if kind.startswith("fuse") and directory in path.parents:
                detach(path, abort=True)


def run_seed(programs: Path, seed: int, prefix: str) -> list[bool]:
    directory = Path(tempfile.mkdtemp(prefix="raftfs-soak.")).resolve()
    directory.chmod(0o755)
    print(f"seed {seed} in {directory}", flush=True)
    command = ["setpriv", "--pdeathsig", "KILL", *UNSHARE, sys.executable, "-B", *sys.argv,
               "--seeds", str(seed), "--inside", str(directory)]
    with open(directory / "timeline", "w", buffering=1) as copy:
        def say(lines: Iterable[str]) -> None:
            for line in lines:
                copy.write(line)
                print(prefix + line, end="", flush=True)

        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              env=os.environ | sanitizers.prepare(directory)) as child:
            say(child.stdout or ())
        results = json.loads(text_of(directory / "results") or "[false]")
        if reports := sanitizers.reports(directory):
            say("\n".join([*reports, f"FAIL seed {seed} sanitizers: see the reports above\n"]).splitlines(True))
            results.append(False)
        elif sanitizers.is_sanitized(programs / "raftfs-mount"):
            say([f"ok   seed {seed} sanitizers: no report\n"])
            results.append(True)
    if all(results):
        shutil.rmtree(directory)
    else:
        print(f"seed {seed} failed; its data and logs are in {directory}")
    return results


def main() -> int:
    settings = parse_arguments()
    os.umask(0o022)
    if settings.inside:
        run_inside(settings, settings.inside)
        return 0
    if os.geteuid() != 0 or not os.path.exists("/dev/fuse"):
        print("off: the soak needs root and /dev/fuse\n0 passed, 0 failed, 1 skipped")
        return 0
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    with ThreadPoolExecutor(settings.jobs) as pool:
        seeds = [pool.submit(run_seed, settings.programs, seed, f"[{seed}] " if settings.jobs > 1 else "")
                 for seed in settings.seeds]
        results = [result for seed in seeds for result in seed.result()]
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
