"""What a real machine has for itself: an uptime, a wall clock, a host name, a machine id and a boot id.

A sleeping process holds the time, UTS and mount namespaces of each machine. Mounts below the seed's directory
propagate to all machines. Linux has no namespace for the wall clock, so tests/system/shim/wallclock.c shifts it.
"""
import os
import random
import shutil
import time
import uuid
from dataclasses import astuple, dataclass
from pathlib import Path

from processes import Command, Process, text_of
from timeline import Timeline

NS = 10 ** 9
HOUR_S, DAY_S = 3600, 86400
# Three consecutive machines get one range of each list.
FRESH_S = (5, 30)
UPTIMES_S = (FRESH_S, (HOUR_S, 60 * DAY_S), (400 * DAY_S, 900 * DAY_S))
WALL_OFFSETS_S = ((0.05, 2), (10, 600), (HOUR_S, DAY_S))
NAMESPACES = {"mount": "mnt", "uts": "uts", "time": "time_for_children"}
MACHINE_ID, BOOT_ID = "/etc/machine-id", "/proc/sys/kernel/random/boot_id"
SET_UP = f"""set -e
echo "$1" >/proc/sys/kernel/hostname
mount -n --bind "$2/machine-id" {MACHINE_ID}
mount -n --bind "$2/boot_id" {BOOT_ID}
echo ready
exec sleep infinity"""
PROBE = f"uname -n; cat {MACHINE_ID} {BOOT_ID}; cut -d ' ' -f 1 /proc/uptime; date +%s%N"


@dataclass
class Traits:
    name: str
    machine_id: str
    boot_id: str
    boot_ahead_s: int  # of CLOCK_BOOTTIME and the monotonic clocks, against those of the soak
    wall_ahead_ns: int


def share_mounts(directory: Path) -> None:
    """Call it once in the seed's mount namespace, before any mount below the directory."""
    Command("mount", "-n", "--bind", "--make-shared", directory, directory).must_succeed()
    if not os.path.exists(MACHINE_ID):  # in a container
        (directory / "etc").mkdir()
        (directory / "etc/machine-id").touch()
        Command("mount", "-n", "-t", "overlay", "-o", f"lowerdir={directory}/etc:/etc", "none", "/etc").must_succeed()


class Machine:
    def __init__(self, machines: "Machines", name: str, number: int) -> None:
        self.machines = machines
        self.dir = machines.dir / name
        self.chance = random.Random(f"{machines.seed} machine {name}")
        turn = machines.seed + number
        wall_s = self.chance.uniform(*WALL_OFFSETS_S[(turn + machines.seed // 3) % 3]) * self.chance.choice((-1, 1))
        self.traits = Traits(name, self.chance.randbytes(16).hex(), "", 0, round(wall_s * NS))
        self.dir.mkdir()
        (self.dir / "machine-id").write_text(self.traits.machine_id + "\n")
        self.holder = self.boot(UPTIMES_S[turn % 3])
        self.prove()

    def boot(self, uptimes_s: tuple[int, int]) -> Command:
        """The kernel counts the offsets from its own clocks, also if the soak runs in a time namespace."""
        traits, uptime_s = self.traits, self.chance.randrange(*uptimes_s)
        traits.boot_id = str(uuid.UUID(bytes=self.chance.randbytes(16), version=4))
        traits.boot_ahead_s = uptime_s - int(min(time.monotonic(), time.clock_gettime(time.CLOCK_MONOTONIC_RAW)))
        (self.dir / "boot_id").write_text(traits.boot_id + "\n")
        own = map(str.split, Path("/proc/self/timens_offsets").read_text().splitlines())
        offsets = [f"--{clock}={int(seconds) + traits.boot_ahead_s}" for clock, seconds, _ in own]
        holder = Command("unshare", "--mount", "--propagation=unchanged", "--uts", "--time", *offsets,
                         "sh", "-c", SET_UP, "sh", traits.name, self.dir)
        self.machines.timeline.wait(f"{traits.name} to boot", lambda: holder.ended() or holder.output() == "ready")
        if holder.ended():
            raise RuntimeError(f"cannot make the namespaces of {traits.name}: {holder.output()}")
        return holder

    def reboot(self) -> None:
        """The caller has killed the machine's processes."""
        old, self.holder = self.holder, self.boot(FRESH_S)
        old.kill()
        old.wait()
        self.prove()

    def namespace(self, kind: str) -> str:
        return f"/proc/{self.holder.pid}/ns/{NAMESPACES[kind]}"

    def entry(self) -> list[str]:
        """The words before a command that runs here, but keeps the kernel's wall clock."""
        return ["nsenter", *(f"--{kind}={self.namespace(kind)}" for kind in NAMESPACES)]

    def entry_with_wall(self) -> list[str]:
        return [*self.entry(), "env", f"LD_PRELOAD={self.machines.shim}",
                f"WALLCLOCK_AHEAD_NS={self.traits.wall_ahead_ns}"]

    def prove(self) -> None:
        """A program must find all traits. Two readings of the soak's own clocks enclose each of its readings."""
        traits: Traits = self.traits

        def clocks() -> tuple[float, int]:
            return (time.clock_gettime(time.CLOCK_BOOTTIME) + traits.boot_ahead_s,
                    time.time_ns() + traits.wall_ahead_ns)

        before = clocks()
        found = Command(*self.entry_with_wall(), "sh", "-ec", PROBE).must_succeed().split()
        after = clocks()
        if (found[:-2] != [traits.name, traits.machine_id, traits.boot_id] or
                not before[0] - 0.01 <= float(found[-2]) <= after[0] or not before[1] <= int(found[-1]) <= after[1]):
            raise RuntimeError(f"a program on {traits.name} finds {found} instead of {traits}")
        self.machines.timeline.say(f"  machine {traits.name} is up for {found[-2]} s; its wall clock is "
                                   f"{traits.wall_ahead_ns / NS:+.3f} s off")

    def prove_running(self, processes: list[Process]) -> None:
        """The dynamic linker only warns if a sandbox hides the shim. Reading `maps` can block under faults."""
        if not processes:
            raise RuntimeError(f"nothing runs on {self.traits.name}")
        for process in processes:
            if not (os.path.samefile(f"/proc/{process.pid}/ns/time", self.namespace("time")) and
                    str(self.machines.shim) in text_of(Path(f"/proc/{process.pid}/maps"))):
                raise RuntimeError(f"{process.name} does not have the clocks of {self.traits.name}")


class Machines:
    """Those of one cluster and its remote clients."""

    def __init__(self, directory: Path, shim: Path, seed: int, timeline: Timeline) -> None:
        self.dir = directory
        self.seed = seed
        self.timeline = timeline
        self.all: list[Machine] = []
        directory.mkdir(parents=True)
        self.shim = Path(shutil.copy(shim, directory))  # where each user can read it

    def add(self, name: str) -> Machine:
        self.all.append(Machine(self, name, len(self.all)))
        return self.all[-1]

    def prove_different(self) -> None:
        """Two machines may have booted in the same second, but no two of the first three, which are the nodes."""
        names, machine_ids, boot_ids, boots, walls = zip(*(astuple(machine.traits) for machine in self.all))
        for values in names, machine_ids, boot_ids, boots[:3], walls:
            if len(set(values)) != len(values):
                raise RuntimeError(f"two machines are alike: {values}")
        self.timeline.say(f"{len(self.all)} machines differ in their clocks, names and ids")
