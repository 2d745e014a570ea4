"""Every check as a job, with its tier. docs/internals/HACKING.md says when each tier runs.

A job may move to a later tier, but none is deleted. catalog_test.py fails if a test of the
tree belongs to no job. Use this module at the top of the tree.
"""
import dataclasses
import glob
import os
import pathlib
import re
import subprocess
import sys
import zlib
from collections.abc import Iterable, Iterator

CI, RELEASE, CAMPAIGN = TIERS = ("ci", "release", "campaign")


@dataclasses.dataclass(frozen=True)
class Job:
    name: str
    tier: str
    lane: str  # check.sh says when each lane runs, and how many of its jobs run at once
    command: str  # for the shell of check.sh
    # The smaller target that also runs the job: "quick" is `make check`, "long" is `make check-long`.
    part: str = ""
    # "tally" if the command prints "N passed, N failed"; "step" if only its exit status counts.
    # With "build", the command is a build directory and the arguments of make.
    kind: str = "tally"
    # The programs that the job needs besides those of `make all`, as paths below $B.
    programs: tuple[str, ...] = ()
    # The jobs of an earlier stage whose products this job uses.
    needs: tuple[str, ...] = ()
    # The target of make that installs its Debian packages.
    packages: str = "deps-system"
    # CI also runs the job while a file differs from the baseline whose path begins so.
    returns_with: tuple[str, ...] = ()
    # A rough duration. A campaign uses it until it has measured the job.
    seconds: int = 60
    # If not 0, the job runs so many new seeds each time, from $FIRST_SEED on.
    new_seeds: int = 0


def read(path: str) -> str:
    return pathlib.Path(path).read_text("utf-8")


def scripts(folder: str) -> dict[str, str]:
    """The shell tests of a folder, by name."""
    return {os.path.basename(path).removesuffix("_test.sh"): path
            for path in sorted(glob.glob(f"{folder}/*_test.sh"))}


def own_files(script: str) -> tuple[str, ...]:
    """A test's script, and the files that it names in its folder and in contrib/.
    The lib.sh of a folder is not among them, because one test is enough to try it."""
    names = set(re.findall(r"[\w.@-]+", read(script))) - {"lib.sh"}
    beside = (path for path in glob.glob(f"{os.path.dirname(script)}/*") if os.path.basename(path) in names)
    return (script, *sorted(beside), *filter(os.path.isfile, re.findall(r"contrib/[\w./@-]+", read(script))))


def shards(names: Iterable[str], count: int) -> Iterator[tuple[int, list[str]]]:
    """Numbered groups. A name stays in its group when other names come or go."""
    groups: dict[int, list[str]] = {}
    for name in names:
        groups.setdefault(zlib.crc32(name.encode()) % count + 1, []).append(name)
    yield from sorted(groups.items())


def make(arguments: str) -> str:
    return f'make --no-print-directory WERROR=-Werror B="$B" {arguments}'


# --- linters

def linters() -> Iterator[Job]:
    for name in ("format", "docs", "man", "js", "py", "tools", "sh", "c"):
        yield Job(f"lint-{name}", CI, "lint", make(f"lint-{name}"), "lint", "step", packages="")
    yield Job("lint-objects", CI, "objects", '"$B" lint-objects', "lint", "build", packages="")
    yield Job("campaign-record", RELEASE, "lint", "python3 tests/runner/campaign.py --check", kind="step")
    yield Job("lint-tree", RELEASE, "simulations", make("LINT_FILES=% lint-sh lint-c"), kind="step",
              seconds=1200)
    yield Job("lint-deep-sample", RELEASE, "simulations", make("LINT_DEPTH=deep LINT_FILES=shm/% lint-c"),
              kind="step")
    for folder in deep_folders():
        yield Job(f"lint-deep-{folder.replace('/', '-')}", CAMPAIGN, "simulations",
                  make(f"LINT_DEPTH=deep LINT_FILES={folder}/% lint-c"), "deep", "step",
                  seconds=4 * len(glob.glob(f"{folder}/**/*.c", recursive=True)))


def deep_folders() -> list[str]:
    folders = {re.sub(r"((?:tests/unit/|tests/|client/)?[^/]+)/.*", r"\1", path)
               for top in ("common", "shm", "proto", "health", "supervisor", "timesyncd", "raftd", "storaged",
                           "client", "services", "tests")
               for path in glob.glob(f"{top}/**/*.c", recursive=True)}
    return sorted(folders)


# --- unit tests

# CI runs these programs plain and all others under AddressSanitizer. The release check does the opposite.
PLAIN_IN_CI = (
    # These models take several times as long under the sanitizer.
    "tests/unit/storaged/core/record/",
    "tests/unit/timesyncd/core/",
    "tests/sim/clock/policy_test",
    "tests/sim/clock/recovery_test",
    # These programs leave something out under the sanitizer.
    "tests/unit/storaged/core/halts_test",
    "tests/unit/proto/block_test",
    "tests/unit/common/confine_test",
    "tests/unit/timesyncd/calls_test",
)
LONGEST_UNITS = ("tests/unit/storaged/core/record/", "tests/unit/timesyncd/core/", "tests/unit/client/lib/")


def unit_programs() -> list[str]:
    """The longest come first."""
    sources = glob.glob("tests/unit/**/*_test.c", recursive=True) + glob.glob("tests/sim/**/*_test.c", recursive=True)
    if subprocess.run("pkg-config --exists libnghttp2", shell=True, check=False, capture_output=True).returncode:
        sources = [path for path in sources if not path.startswith("tests/unit/services/grpc/")]
    programs = sorted((path.removesuffix(".c") for path in sources), reverse=True)
    return sorted(programs, key=lambda program: not program.startswith(LONGEST_UNITS))


def unit_job(name: str, tier: str, lane: str, part: str, programs: list[str], variables: str = "") -> Job:
    paths = " ".join(f'"$B"/{program}' for program in programs)
    return Job(name, tier, lane, f"env {variables} bash tests/runner/unit.sh {paths}", part,
               programs=tuple(programs), packages="")


def units() -> Iterator[Job]:
    groups: dict[tuple[str, bool], list[str]] = {}
    for program in unit_programs():
        folder = re.sub(r"^tests/(unit/)?", "", os.path.dirname(program)).replace("/", "-")
        groups.setdefault((folder, program.startswith(PLAIN_IN_CI)), []).append(program)
    for (folder, is_plain_in_ci), programs in groups.items():
        name, plain, sanitized = ("models", CI, RELEASE) if is_plain_in_ci else ("unit", RELEASE, CI)
        yield unit_job(f"{name}-{folder}", plain, "unit", "quick", programs)
        yield unit_job(f"{name}-asan-{folder}", sanitized, "builds", "builds", [f"asan/{path}" for path in programs])
    # Tests of crashes start threads in a forked child.
    threaded = unit_job("unit-tsan", RELEASE, "builds", "deep", [f"tsan/{path}" for path in unit_programs()],
                        'ONLY_THREADED=1 TSAN_OPTIONS="suppressions=$PWD/tests/runner/tsan.txt die_after_fork=0"')
    yield dataclasses.replace(threaded, seconds=600)


# --- simulations

# The arguments of raftfs-sim; the number of seeds in CI; the number in each job of a campaign.
SIMULATIONS = {
    "objects": ("--scenario objects --decay-objects", 12, 48),
    "copies": ("--scenario copies", 16, 32),
    "images": ("--scenario images", 6, 24),
    "roles": ("--roles --minutes 2", 7, 56),
    "diverge": ("--scenario diverge", 4, 16),
    "sectors": ("--scenario sectors", 4, 16),
    "cache": ("--scenario cache", 6, 24),
    "owners": ("--scenario owners", 6, 24),
    "past": ("--scenario past --minutes 2", 4, 24),
    "thin": ("--scenario thin", 2, 8),
    "standby": ("--scenario standby", 10, 60),
    "failover": ("--scenario failover", 4, 16),
}
SIM = '"$B"/raftfs-sim'
MUTANT_PARTS = 60


def simulations() -> Iterator[Job]:
    yield Job("sim", CI, "simulations", f"{SIM} --seeds 12", "quick", packages="")
    yield Job("pure", CI, "simulations", make("pure"), "quick", "step", packages="")
    yield Job("symbols", CI, "simulations", make("check-symbols"), "quick", "step", packages="")
    # From 50 seeds on, the simulator also demands that each rule was exercised.
    yield Job("sim-seeds", CI, "simulations", f'{SIM} --seeds "$SEEDS"', "long")
    yield Job("new-sim", CAMPAIGN, "simulations", f'{SIM} --seed "$FIRST_SEED" --seeds 200', seconds=200,
              new_seeds=200)
    for name, (arguments, ci_seeds, new_seeds) in SIMULATIONS.items():
        yield Job(f"sim-{name}", CI, "simulations", f"{SIM} {arguments} --seeds {ci_seeds}", "long")
        yield Job(f"new-sim-{name}", CAMPAIGN, "simulations",
                  f'{SIM} {arguments} --seed "$FIRST_SEED" --seeds {new_seeds}', seconds=120, new_seeds=new_seeds)
    # Only so many seeds must meet the rare cases of keep-all nodes.
    keepers = f"{SIM} --roles --scenario objects --minutes 2 --seeds 128"
    yield Job("sim-keepers", CAMPAIGN, "simulations", keepers, seconds=120)
    yield Job("new-sim-keepers", CAMPAIGN, "simulations", f'{keepers} --seed "$FIRST_SEED"', seconds=120, new_seeds=128)
    clocksim = '"$B"/raftfs-clocksim --check'
    yield Job("clocksim", CI, "simulations", f'{clocksim} --seeds 1 --storm-seed "$VERSION_SEED"', "long")
    yield Job("new-storms", CAMPAIGN, "simulations", f'{clocksim} --scenario "storm_*" --seed "$FIRST_SEED" --seeds 40',
              seconds=120, new_seeds=40)
    policy = "tests/sim/clock/policy_test"
    yield Job("policy-seeds", RELEASE, "simulations", f'"$B"/{policy} 1000 1001', "deep", "step", (policy,),
              seconds=90)
    yield Job("new-policy", CAMPAIGN, "simulations", f'"$B"/{policy} 1000 "$FIRST_SEED"', kind="step",
              programs=(policy,), seconds=90, new_seeds=1000)
    yield Job("replay", CI, "simulations", make("replay"), "long")
    for name, arguments in (("sim-asan", "--seeds 12"), ("sim-roles-asan", "--roles --seeds 14 --minutes 2")):
        yield Job(name, CI, "builds", f'nice -n 10 "$B"/asan/raftfs-sim {arguments}', "builds",
                  programs=("asan/raftfs-sim",), seconds=900)
    for first in range(100000, 102000, 200):
        yield Job(f"sim-{first}", CAMPAIGN, "simulations", f"{SIM} --seed {first} --seeds 200", "deep", seconds=200)
    yield Job("fuzz-sample", RELEASE, "simulations", make("SECONDS=4 fuzz"), seconds=400)
    yield Job("fuzz", CAMPAIGN, "simulations", make("SECONDS=20 fuzz"), "deep", seconds=600)
    yield Job("mutants-sample", RELEASE, "alone", make("check-mutants"), seconds=600)
    for part in range(1, MUTANT_PARTS + 1):
        yield Job(f"mutants-{part}", CAMPAIGN, "alone", f"python3 tests/sim/mutants.py --part {part} {MUTANT_PARTS}",
                  seconds=240)


# --- system tests

# The tier and the part of each mark in times.txt.
MARKS = {"quick": (CI, "quick"), "ci": (CI, "long"), "release": (RELEASE, "long"), "older": (RELEASE, "")}


def system_table() -> dict[str, list[str]]:
    """For each name of a test: its seconds, its mark, and the paths that bring it back."""
    rows = (line.split() for line in read("tests/system/times.txt").splitlines())
    return {row[0]: row[1:] for row in rows if row and row[0] != "#"}


def system_job(name: str, tier: str, part: str, mode: str = "") -> Job:
    found = glob.glob(f"tests/system/*/{name}_test.sh")
    script = found[0] if found else sys.exit(f"{__file__} names {name}_test.sh, which does not exist")
    sanitizers = [word for word in mode.split("-") if word in ("asan", "tsan")]
    return Job(f"{name}-{mode}" if mode else f"{name}_test", tier, "sanitized" if sanitizers else "real-time",
               f'{f"env MOUNT_MODE={mode} " if mode else ""}"${{apart[@]}}" bash {script}', part,
               programs=tuple(f"{sanitizer}/raftfs-mount" for sanitizer in sanitizers),
               packages="" if part == "quick" else "deps-system")


def older_commits(script: str) -> list[str]:
    """The releases before the previous one whose programs a test runs by default."""
    text = read(script)
    too_old = re.findall(r"^TOO_OLD=(\w+)", read("tests/system/lib/releases.sh"), re.M) if "$TOO_OLD" in text else []
    return re.findall(r"^EARLIER=(\w+)$", text, re.M) + too_old


def earlier_builds(script: str) -> tuple[str, ...]:
    """A test must not compile while others run in real time."""
    if "build_earlier" not in read(script):
        return ()
    return ("build-earlier", *(f"build-{commit}" for commit in older_commits(script)))


def system_tests() -> Iterator[Job]:
    """The longest come first, so that no long test runs alone at the end."""
    table = system_table()
    tests = scripts("tests/system/*")
    for name in sorted(tests, key=lambda name: -int(table.get(name, ["0"])[0])):
        mark, *paths = table.get(name, [])[1:] or ["ci"]
        if mark not in MARKS:
            sys.exit(f"tests/system/times.txt: {name} has the unknown mark {mark}")
        tier, part = MARKS[mark]
        yield dataclasses.replace(system_job(name, tier, part),
                                  returns_with=(*own_files(tests[name]), f"tests/system/programs/{name}.", *paths),
                                  needs=earlier_builds(tests[name]))


def advice() -> Iterator[Job]:
    """Each disaster of each layout; CI has a sample among the system tests."""
    sample = system_job("advice", RELEASE, "")
    for layout in ("three", "witness", "hdd"):
        for victim in (1, 2, 3):
            yield dataclasses.replace(sample, name=f"advice-{layout}-{victim}", seconds=400,
                                      command=f"env LAYOUT={layout} VICTIMS={victim} {sample.command}")
    yield dataclasses.replace(counterpart("advice-bucket", "objects/advice", (), part=""), returns_with=(), seconds=500)


def mount_tests() -> list[str]:
    table = system_table()
    return [name for name, path in scripts("tests/system/*").items()
            if re.search(r"mount_tree|\$MOUNT\b", read(path)) and "older" not in table.get(name, [])]


def mount_modes() -> list[str]:
    lines = re.findall(r"^MOUNT_MODES := ((?:.*\\\n)*.*)", read("tests/runner/targets.mk"), re.M)[0]
    return re.findall(r"[\w-]+", lines)


def modes() -> Iterator[Job]:
    for tier, part, mode, names in (
            (RELEASE, "long", "lease-commit", "outlive outage write_cache"),
            (RELEASE, "long", "commit", "mount mount_data"),
            (RELEASE, "long", "attr_timeout", "mount mount_data"),
            (RELEASE, "long", "remote", "mount mount_data model"),
            (RELEASE, "long", "subdir", "quota"),
            (RELEASE, "long", "remote-lease-commit-subdir", "mount_inodes"),
            (CI, "builds", "tsan", "commit lock_owners mount_data"),
            (RELEASE, "builds", "asan", "commit lock_owners mount_data"),
            (RELEASE, "builds", "asan-lease-commit", "mount_cache mount mount_data mount_inodes whole model")):
        for name in names.split():
            yield dataclasses.replace(system_job(name, tier, part, mode),
                                      returns_with=("client/mount/lease/", "client/mount/delegation/")
                                      if "lease" in mode else ())
    for mode in mount_modes():
        for number, tests in shards(mount_tests(), 3):
            yield Job(f"modes-{mode}-{number}", CAMPAIGN, "alone",
                      make(f"check-mount MODES={mode} TESTS='{' '.join(tests)}'"), seconds=360)


def upgrades() -> Iterator[Job]:
    """upgrade_test.sh has the previous release, and the tests with the mark "older" earlier ones."""
    yield Job("build-earlier", CI, "builds", "nice -n 10 bash tests/runner/earlier.sh", "long", "step", seconds=900)
    for commit in sorted({commit for script in scripts("tests/system/*").values() for commit in older_commits(script)}):
        yield Job(f"build-{commit}", RELEASE, "builds", f"nice -n 10 bash tests/runner/earlier.sh {commit}", kind="step",
                  seconds=900)
    # Clients of the first commit name no release, and those of the second no cluster.
    for commit in ("6dcb9b6", "83b299d"):
        yield Job(f"upgrade-{commit}", CAMPAIGN, "alone",
                  f"env EARLIER={commit} bash tests/system/install/old_nodes_test.sh", seconds=200)


# --- real counterparts

INSTALLED = ("debian/", "contrib/", "Makefile", "tests/real/hosts/roots.sh")
VOLUMES = ("services/volume/", "tests/real/containers/lib.sh")
BUCKET = ("services/objectd/", "storaged/bucket/", "storaged/objects/", "tests/real/objects/lib.sh",
          "tests/real/objects/server.sh", "tests/real/objects/seaweedfs.sh")


def counterpart(name: str, script: str, returns_with: tuple[str, ...], needs: tuple[str, ...] = (),
                variables: str = "", part: str = "real") -> Job:
    script = f"tests/real/{script}_test.sh"
    return Job(name, RELEASE, "counterparts", f"env {variables} bash {script}", part, needs=needs,
               packages="deps-real", returns_with=(*own_files(script), *returns_with))


def counterparts() -> Iterator[Job]:
    """One test with each counterpart that we ship something for, and the builds that they need."""
    native = 'RELEASE="$DEBIAN_RELEASE"'
    yield Job("build-clang", RELEASE, "builds", '"$B"/clang CC=clang CFLAGS=-O0 all', "long", "build")
    for job in (counterpart("package", "hosts/package", (), variables=native),
                counterpart("portable-build", "portable/build", (), variables="RELEASE=trixie")):
        yield dataclasses.replace(job, lane="packages")
    yield Job("build-image", RELEASE, "packages", make("image"), "real", "step", packages="deps-real")
    yield counterpart("containers-image", "containers/image", ("contrib/docker/",), ("build-image",))
    yield counterpart("containers-docker", "containers/docker", ("services/docker/", *VOLUMES))
    yield counterpart("objects-on_off", "objects/on_off", BUCKET)
    yield counterpart("postgres", "postgres", ())
    yield counterpart("containers-csi", "containers/csi", ("services/csi/", "services/grpc/", *VOLUMES))
    yield counterpart("boot", "hosts/boot", ("tests/real/hosts/lib.sh", *INSTALLED), ("package",), native)
    yield counterpart("boot-late", "hosts/late", ("contrib/systemd/retry-mount", "contrib/systemd/raftfs-retry@.service"),
                      ("package",), native, part="")
    yield counterpart("boot-sick", "hosts/sick", ("contrib/systemd/",), ("package",), native, part="")
    yield counterpart("portable-tar", "portable/tar", ("tests/real/portable/lib.sh", *INSTALLED), ("portable-build",),
                      'RELEASE=trixie PACKAGES="$B"/hosts/trixie/portable')
    yield counterpart("portable-oldest", "portable/oldest", ("contrib/portable/", "contrib/systemd/"), ("portable-build",),
                      'PACKAGES="$B"/hosts/trixie/portable', part="")
    yield counterpart("deploy", "hosts/deploy", (), ("package",), native, part="")
    yield counterpart("journal", "hosts/journal", ("common/os/journal.c", "supervisor/streams.c"), ("package",), native,
                      part="")
    yield counterpart("office", "hosts/office", (), ("package",), native, part="")
    yield counterpart("boot-alarms", "hosts/alarms", ("client/cli/alarm/", "contrib/alarm/"), ("package",), native,
                      part="")
    yield counterpart("sysv", "hosts/sysv", ("contrib/sysv/",), ("package",), native, part="")


def targets() -> Iterator[Job]:
    """The targets of make that install, build and run a kind of check: a sample, and then the whole.
    A job must not have the name of a job inside it, because the two would share a log."""
    def target(name: str, tier: str, arguments: str, seconds: int, *returns_with: str) -> Job:
        return Job(name, tier, "alone", make(arguments), seconds=seconds, returns_with=returns_with)

    yield target("kernels-sample", RELEASE, "check-kernels KERNELS=bullseye MODES=lease-commit TESTS=model_test.sh", 300)
    yield target("arm64-sample", RELEASE, "check-arm64 RELEASES= FORMS=tar UNITS=tests/unit/shm/", 500)
    yield target("kubernetes-sample", RELEASE, "check-containers PARTS=kubernetes", 400, "contrib/kubernetes/")
    yield target("guests", RELEASE, "check-guests", 500)
    yield target("filesystems-sample", RELEASE,
                 "check-filesystems TESTS='power_test.sh sync_fails_test.sh disk_full_test.sh'", 120)
    yield target("conform-sample", RELEASE, "conform SUITES='fio git'", 120)

    yield target("three-machines", CAMPAIGN, "check-machines", 1500)
    yield target("pools", CAMPAIGN, "check-pools", 1200)
    yield target("portable", CAMPAIGN, "check-portable", 750)
    yield target("conform", CAMPAIGN, "conform", 800)
    for mode in ("default", "lease-commit", "remote"):
        yield target(f"kernels-{mode}", CAMPAIGN, f"check-kernels MODES={mode}", 1300)
    for release in ("bookworm", "trixie"):
        yield target(f"arm64-{release}", CAMPAIGN, f"check-arm64 RELEASES={release}", 1400)
        yield target(f"hosts-{release}", CAMPAIGN, f"check-hosts RELEASES={release}", 3000)
    for kind in ("xfs", "btrfs"):
        yield target(f"disks-on-{kind}", CAMPAIGN, f"check-filesystems TYPES={kind}", 600)
    for name in scripts("tests/real/containers"):
        yield target(f"engines-{name}", CAMPAIGN, f"check-containers PARTS={name}", 500,
                     *(["contrib/nomad/"] if name == "nomad" else []))
    for number, names in shards(scripts("tests/real/objects"), 3):
        tests = " ".join(f"{name}_test.sh" for name in names)
        yield target(f"objects-{number}", CAMPAIGN, f"check-objects TESTS='{tests}'", 400)


def soaks() -> Iterator[Job]:
    """Consecutive seeds start each judge on each kind of mount, and give each node the bad disk."""
    yield Job("soak", CI, "alone", 'bash tests/real/soak/run.sh --seeds "$VERSION_SEED" --minutes 3', "soak",
              packages="deps-soak", seconds=300)
    yield Job("soak-witness", RELEASE, "alone", make("soak SEED=$((VERSION_SEED + 1)) MINUTES=3 WITNESS=1"),
              seconds=300)
    for name, arguments, seconds in (("soak", "soak", 750), ("soak-witness", "soak WITNESS=1", 750),
                                     ("soak-thin-witness", "soak WITNESS_MBIT=10", 1500),
                                     ("soak-objects", "soak OBJECTS=1", 800),
                                     ("soak-chunk-disk", "soak CHUNK_DISK=1", 750), ("soak-asan", "soak-asan", 1100)):
        yield Job(f"new-{name}", CAMPAIGN, "alone", make(f'{arguments} SEED="$FIRST_SEED" MINUTES=10'),
                  seconds=seconds, new_seeds=1)
    model = system_job("backup_model", CAMPAIGN, "")
    yield dataclasses.replace(model, name="new-backup-model", seconds=240, new_seeds=12,
                              command=f'env RAFTFS_SEED="$FIRST_SEED" RAFTFS_SEEDS=12 {model.command}')


def all_jobs() -> list[Job]:
    """The jobs of a lane start in this order."""
    return [job for group in (soaks, linters, units, simulations, counterparts, advice, system_tests, modes, upgrades,
                              targets)
            for job in group()]
