"""Plays the owner of a cluster after a disaster: she reads `raftfs status`, and runs what it says.

disasters.sh starts this program. She knows what has happened to her three hosts, and so which
conditions of an advice are true. She knows no command of her own, but opens the manual where an
advice says so. The exit status is 0 once each host calls the whole cluster healthy. It is 1 if an
advice is refused, comes again after she has followed it, has no step that fits, or has too many.
"""
import argparse
import dataclasses
import json
import os
import re
import shlex
import subprocess
import sys
import time
from typing import NoReturn

HOSTS = (1, 2, 3)
PATIENCE_S = int(os.environ.get("PATIENCE_S", "240"))  # for a fault that should end by itself
STEADY_S = 2  # she acts only on an advice that has stood so long
# These commands only show something. An advice with no other command means "wait".
LOOKS = re.compile(r"raftfs (status nodes|clock|members$|objects$|backup (list|status)|scrub$)")
# Steps that an advice gives in words. She does them with her hands, or with her own tools.
BY_HAND = r"mount a new disk at [^;,]*|stop raftfs-supervisor \(process \d+\)|free space on host\d|bring host\d back"
STEP = re.compile(r"(?:on (?P<where>[^:,]+): )?"
                  rf"(?P<command>{BY_HAND}|(?:raftfs|raftfs-supervisor|touch|systemctl) [^;,]*)")
CONDITION = re.compile(r"(if|for|to) .*?(?=, on |, first run|, see |: |$)")
CHOICES_MAX = 3  # the usual case, its alternative, and the way to the manual
SEE_MANUAL = "see RECOVERY in raftfs(7)"


@dataclasses.dataclass(frozen=True)
class Advice:
    host: int  # where she has read it
    code: str
    text: str


def fail(reason: str) -> NoReturn:
    print(f"FAILED: {reason}")
    sys.exit(1)


class Owner:
    def __init__(self, world: argparse.Namespace) -> None:
        self.world = world
        self.lost: set[int] = set(world.lost)  # hosts without the log of the present cluster
        self.members = set(world.members)  # of the present cluster, running or not
        self.invitation = ""  # the command that `raftfs invite` has printed last
        self.followed: set[tuple[Advice, str]] = set()

    # --- the hosts

    def config(self, host: int) -> str:
        return f"{self.world.dir}/n{host}/raftfs.conf"

    def call(self, host: int, words: list[str]) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.world.on, str(host), "timeout", "300", *words], check=False, text=True,
                              stdin=subprocess.DEVNULL, capture_output=True,
                              env={**os.environ, "RAFTFS_SOCKET": self.config(host), "PATH": self.world.path})

    def raftfs(self, host: int, words: list[str]) -> subprocess.CompletedProcess[str]:
        return self.call(host, [f"{self.world.programs}/raftfs", "-c", self.config(host), *words])

    def read_status(self, host: int) -> Advice | None:
        """The first fault that is no notice. None: the host is healthy."""
        said = self.call(host, [f"{self.world.programs}/raftfs", "status", "--json"])
        status = json.loads(said.stdout)
        for fault in status["faults"]:
            if fault["consequence"] == bool(fault["next"]):
                fail(f"only a cause has an advice: {fault}")
            conditions = [choice for choice in fault["next"].split("; ") if CONDITION.match(choice)]
            if len(conditions) > CHOICES_MAX or re.search(r"\bkill\b", fault["next"]):
                fail(f"this is not the command for one case: {fault}")
        for fault in status["faults"]:
            if fault["severity"] != "notice":
                return Advice(host, fault["code"], fault["next"])
        if said.returncode != 0:
            fail(f"host{host} gives no advice: {said.stderr or status['line']}")
        return None

    def find_host(self, words: str | None, here: int) -> int:
        sound = [host for host in sorted(self.members - self.lost) if host != self.world.witness]
        if words is None or words in ("this host", "there"):
            return here
        if words == "one data node":
            return here if here != self.world.witness else 1
        if words in ("another node", "a remaining node", "a node", "a member"):
            return here if here in sound else sound[0] if sound else fail(f'no host is "{words}"')
        named = re.fullmatch(r"host(\d)", words)
        return int(named[1]) if named else fail(f'which host is "{words}"?')

    # --- the advice

    def is_true(self, condition: str, here: int) -> bool:
        has_cluster = bool(self.members - self.lost)
        has_majority = 2 * len(self.members - self.lost) > len(self.members)
        if lost := re.fullmatch(r"if host(\d) has lost its disk or was reinstalled", condition):
            return int(lost[1]) in self.lost
        if rekeyed := re.match(r"if host(\d) has a new key", condition):
            return "still has its data" not in condition or int(rekeyed[1]) not in self.lost
        if rescued := re.fullmatch(r"if host(\d) was rescued", condition):
            return int(rescued[1]) in self.members and here not in self.members
        if condition.startswith("if the old cluster is lost"):
            return True
        known = {
            "if its disk is gone": bool(self.lost),
            "if this host was a node": here in self.members,
            "to join one": has_cluster and here not in self.members,
            "if they are lost for good": not has_majority,
            "if a majority is lost": not has_majority,
            "if all disks are gone": not has_cluster,
            "for a new, mounted disk": True,
        }
        return known.get(condition, False)

    def choose(self, advice: Advice) -> str:
        """The last choice whose condition is true, or else the first one without a condition."""
        choices = re.split(r"; (?!then )", advice.text)
        conditions = [CONDITION.match(choice) for choice in choices]
        true = [choice for choice, condition in zip(choices, conditions)
                if condition and self.is_true(condition[0], advice.host)]
        plain = [choice for choice, condition in zip(choices, conditions) if not condition and STEP.search(choice)]
        chosen = true[-1] if true else plain[0] if plain else ""
        return self.read_manual(advice.host) if chosen.endswith(SEE_MANUAL) else chosen

    def read_manual(self, here: int) -> str:
        """The commands of RECOVERY for her case, in the form of an advice."""
        with open("man/raftfs.7", encoding="utf-8") as page:
            section = page.read().split(".Sh RECOVERY\n")[1].split("\n.Sh ")[0]
        if self.members - self.lost:
            return "on a remaining node: " + re.findall(r"^\.Dl (.*)", section, re.M)[0]
        entry = section.split(".It Sy All nodes are lost\n")[1].split("\n.It ")[0]
        from_backup, from_bucket = entry.split("If only the bucket")
        commands = re.findall(r"^\.Dl (.*)", from_bucket if self.world.bucket else from_backup, re.M)
        if not os.path.exists(self.config(self.find_host("one data node", here))):
            instead = re.findall(r"^\.Ql (--endpoint .*) \.$", entry, re.M)[0] if self.world.bucket else ""
            commands = [command.replace("--replace", instead) for command in commands]
        return "on one data node: " + "; then there: ".join(commands)

    def steps_of(self, advice: Advice) -> list[tuple[int, str]]:
        subject = re.match(r"on (host\d)[,:]", advice.text)
        steps: list[tuple[int, str]] = []
        host = self.find_host(subject[1] if subject else None, advice.host)
        for step in STEP.finditer(self.choose(advice)):
            host = self.find_host(step["where"], host)
            steps.append((host, step["command"].strip()))
        if steps and steps[0][1].startswith("touch") and "restart raftfs" in advice.text:
            steps.append((host, "systemctl restart raftfs"))
        if [command for _, command in steps] == ["raftfs invite"]:
            steps.append((advice.host, "INVITATION"))
        return [(host, command) for host, command in steps if not LOOKS.match(command)]

    # --- the commands

    def fill_in(self, host: int, command: str) -> list[str]:
        """Replace the capital words. To a host without a configuration she also describes its disks."""
        command = command.replace("INVITATION", self.invitation)
        command = command.replace("HOST TOKEN", self.invitation.removeprefix("raftfs join "))
        command = re.sub(r"\bDIR\b", self.world.backups, command)
        command = command.replace("--endpoint URL --bucket NAME", self.world.bucket or "")
        words = shlex.split(command, comments=True)
        if re.match(r"raftfs (init|join|objects recover)", command) and not os.path.exists(self.config(host)):
            words += shlex.split(self.world.disks[host - 1])
            if host not in self.members or "join" not in words:
                words += shlex.split(self.world.roles[host - 1])
        return words

    def systemctl(self, host: int, verb: str) -> subprocess.CompletedProcess[str]:
        """What systemd does."""
        find = 'pid=$(cat "${2%/*}/run/supervisor.pid") && '
        stop = find + 'kill "$pid" && while grep -qsa raftfs "/proc/$pid/cmdline"; do sleep 0.1; done'
        start = 'exec "$1/raftfs-supervisor" -d -c "$2" >>"${2%/*}/log" 2>&1'
        scripts = {"stop": stop, "start": start, "restart": f"{stop}; {start}",
                   "reload": find + '"$1/raftfs-supervisor" --reload "$pid"'}
        return self.call(host, ["sh", "-c", scripts[verb], "-", self.world.programs, self.config(host)])

    def do_by_hand(self, host: int, step: str) -> None:
        print(f"host{host}: {step}", flush=True)
        if step.startswith("mount"):
            place = shlex.split(step)[-1]
            subprocess.run(["umount", place], check=True)
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=500M,mode=755", "disk", place], check=True)
        elif step.startswith("stop"):
            with open(f"{self.world.dir}/n{host}/run/supervisor.pid", encoding="ascii") as file:
                if f"(process {int(file.read())})" not in step:
                    fail(f"this is not the supervisor of host{host}: {step}")
            self.systemctl(host, "stop").check_returncode()
        elif step.startswith("free"):
            os.remove(f"{self.world.dir}/n{step[-1]}/data/ballast")
        else:
            away = int(step.split()[1][-1])
            subprocess.run([self.world.on, str(away), "ip", "link", "set", "eth0", "up"], check=True)
            self.systemctl(away, "start").check_returncode()

    def run(self, host: int, command: str) -> None:
        if re.fullmatch(BY_HAND, command):
            self.do_by_hand(host, command)
            return
        words = self.fill_in(host, command)
        print(f"host{host}# {shlex.join(words)}", flush=True)
        if words[0] == "systemctl":
            said = self.systemctl(host, words[1])
        elif words[0] == "raftfs":
            said = self.raftfs(host, words[1:])
        elif words[0] == "raftfs-supervisor":
            said = self.call(host, [f"{self.world.programs}/{words[0]}", *words[1:]])
        else:
            said = self.call(host, words)
        print(said.stdout + said.stderr, end="", flush=True)
        if more := re.search(r"^Nothing was changed\..* add: (.*)", said.stdout, re.M):
            self.run(host, f"{command} {more[1]}")
        elif said.returncode != 0 and words[1] != "status":
            fail(f"host{host} has refused the advice: {command}")
        elif words[1] == "invite":
            self.invitation = re.findall(r"raftfs join .*", said.stdout)[-1]
        elif words[1] == "join":
            self.members.add(host)
            self.lost.discard(host)
        elif words[1] == "init" or {"rescue", "recover"} & set(words):
            self.members = {host}
            self.lost = set(HOSTS) - self.members

    # --- the repair

    def read_steady_status(self, host: int) -> Advice | None:
        while (advice := self.read_status(host)) is not None:
            acts = any(not LOOKS.match(step["command"].strip()) for step in STEP.finditer(self.choose(advice)))
            time.sleep(STEADY_S if acts else 0.3)
            if self.read_status(host) == advice:
                break
        return advice

    def repair(self, here: int) -> None:
        healthy: set[int] = set()
        deadline = time.monotonic() + PATIENCE_S
        while len(healthy) < len(HOSTS):
            advice = self.read_steady_status(here)
            if advice is None:
                healthy.add(here)
                here = here % len(HOSTS) + 1
                continue
            healthy.clear()
            steps = self.steps_of(advice)
            if time.monotonic() > deadline:
                fail(f"the advice leads nowhere: {advice}")
            if steps and steps[0][1] == "raftfs status":
                here = steps[0][0]
            elif steps:
                self.follow(advice, steps)
                self.await_effect(advice, steps)
                here = steps[-1][0]
                deadline = time.monotonic() + PATIENCE_S

    def await_effect(self, advice: Advice, steps: list[tuple[int, str]]) -> None:
        """A node finds new room, or its peers, only at its next attempt."""
        deadline = time.monotonic() + PATIENCE_S
        while (re.match("free|bring", steps[0][1]) and time.monotonic() < deadline
               and self.read_status(advice.host) == advice):
            time.sleep(0.3)

    def follow(self, advice: Advice, steps: list[tuple[int, str]]) -> None:
        if (advice, steps[0][1]) in self.followed:
            fail(f"the advice is circular: {advice}")
        self.followed.add((advice, steps[0][1]))
        print(f"host{advice.host}# raftfs status\n{advice.code}: {advice.text}")
        for host, command in steps:
            self.run(host, command)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--on", required=True, help="runs a command on a host")
    parser.add_argument("--programs", required=True)
    parser.add_argument("--path", required=True, help="PATH on the hosts")
    parser.add_argument("--dir", required=True, help="has the folders n1 to n3")
    parser.add_argument("--backups", required=True)
    parser.add_argument("--bucket", help="the options that name it")
    parser.add_argument("--witness", type=int)
    parser.add_argument("--disks", action="append", help="for each host, the options that name its disks")
    parser.add_argument("--roles", action="append", help="for each host, the option of its role")
    parser.add_argument("--lost", type=int, nargs="*", default=[])
    parser.add_argument("--members", type=int, nargs="+", default=HOSTS)
    parser.add_argument("--begin", type=int, required=True, help="the host at which she looks first")
    world = parser.parse_args()
    Owner(world).repair(world.begin)


if __name__ == "__main__":
    main()
