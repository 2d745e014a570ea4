"""Three standalone nodes, and one chronyd, on the same simulated servers and oscillator.

Started by utc.sh. Both steer their simulated host clocks, and clknetsim logs the true
error of those each second. SCENARIOS selects rows, and SEEDS (1) repeats them.

Names: utc.SCENARIO.{raftfs,chronyd}.{requests_per_h,error_rms_us,error_max_us};
utc.SCENARIO.{requests,error}_ratio, raftfs over chronyd;
utc.SCENARIO.raftfs.{bound_mean_us,seconds_outside,seconds_without}.
Requests are those of all nodes to the busiest server, the start included. The error is
that of the worst node.
"""

import collections
import dataclasses
import math
import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

BUILD = Path(os.environ['B'])
CLKNETSIM = Path(os.environ['CLKNETSIM'])
START_S = 1796947200  # 2026-12-11
LAN = '(+ 100e-6 (* 10e-6 (exponential)))'
POOL = 'pool.test'


@dataclasses.dataclass
class Scenario:
    wander: float  # of an oscillator's rate, each second
    seconds: int
    warm_s: int
    path: str = ''  # one way to a server; without one the reference is a PHC

    @property
    def servers(self) -> int:
        return 4 if self.path else 0


SCENARIOS = {
    'wan': Scenario(1e-9, 16000, 4000, '(+ 10e-3 (* 1e-3 (exponential)))'),
    'wander': Scenario(1e-8, 16000, 4000, '(+ 10e-3 (* 1e-3 (exponential)))'),
    'near': Scenario(1e-8, 16000, 4000, '(+ 5e-3 (* 100e-6 (exponential)))'),
    'phc': Scenario(1e-9, 2000, 500),
}


@dataclasses.dataclass
class Result:
    requests_per_h: list[float] = dataclasses.field(default_factory=list)
    errors: dict[int, list[float]] = dataclasses.field(default_factory=dict)
    bounds: list[float] = dataclasses.field(default_factory=list)
    outside: int = 0

    def requests(self) -> float:
        return sum(self.requests_per_h) / len(self.requests_per_h)

    def rms(self) -> float:
        return max(math.sqrt(sum(e * e for e in errors) / len(errors))
                   for errors in self.errors.values())


def address(host: int) -> str:
    return f'192.168.123.{host}'


def write_world(work: Path, scenario: Scenario, clients: range, seed: int) -> None:
    lines = []
    for host in clients:
        dice = random.Random(1000 * seed + host)
        rate = dice.uniform(-20e-6, 20e-6)
        with open(work / f'rate.{host}', 'w') as rates:
            for _ in range(scenario.seconds + 10):
                rate += dice.gauss(0, scenario.wander)
                print(f'{rate:.15f}', file=rates)
        lines.append(f'node{host}_freq = (file "{work}/rate.{host}")')
        lines += [f'node{host}_delay{other} = {LAN}' for other in clients if other != host]
        for server in range(1, scenario.servers + 1):
            lines.append(f'node{host}_delay{server} = {scenario.path}')
            lines.append(f'node{server}_delay{host} = {scenario.path}')
        if not scenario.path:
            lines.append(f'node{host}_refclock = (* 50e-9 (normal))')
    (work / 'world').write_text('\n'.join(lines) + '\n')


def chronyd(work: Path, host: int, lines: list[str]) -> list[str]:
    conf = work / f'chrony.{host}'
    conf.write_text('\n'.join([f'pidfile {work}/pid.{host}', 'cmdport 0',
                               'bindcmdaddress /', *lines, '']))
    return ['chronyd', '-4', '-d', '-f', str(conf)]


def chrony_client(work: Path, scenario: Scenario, host: int) -> list[str]:
    servers = [f'server {address(s)} iburst' for s in range(1, scenario.servers + 1)]
    return chronyd(work, host, servers or ['refclock PHC /dev/ptp0 poll 2 dpoll -2'])


def raftfs_nodes(work: Path, scenario: Scenario, hosts: range) -> list[list[str]]:
    shared = 'cluster { id = "bench" }\n'
    for host in hosts:
        for name in 'data', 'run':
            (work / f'{name}.{host}').mkdir()
        made = subprocess.check_output([BUILD / 'raftfs', 'keygen', work / f'key.{host}'],
                                       text=True)
        key = next(line for line in made.splitlines() if line.split()[:2] == ['key', '='])
        shared += f'node "n{host}" {{\nid = {host}\naddress = "{address(host)}"\n{key}\n}}\n'
    source = (f'servers = "pool://{POOL}"' if scenario.path
              else 'refclocks = "phc:/dev/ptp0,error=1us"')
    shared += f'time_sync {{\nreference = "ntp"\n{source}\ndiscipline_system_clock = true\n}}\n'
    for host in hosts:
        (work / f'raftfs.{host}').write_text(
            f'self = "n{host}"\ndata_dir = "{work}/data.{host}"\nrun_dir = "{work}/run.{host}"\n'
            f'key_file = "{work}/key.{host}"\n{shared}')
    return [[f'{BUILD}/raftfs-timesyncd', '--foreground', '--config', f'{work}/raftfs.{host}',
             '--bound-log', f'{work}/bound.{host}'] for host in hosts]


def simulate(work: Path, scenario: Scenario, commands: list[list[str]], seed: int) -> None:
    env = {**os.environ, 'CLKNETSIM_RANDOM_SEED': str(seed)}
    daemons = []
    for host, command in enumerate(commands, 1):
        shim = '' if command[0] == 'chronyd' else f'{BUILD}/nourandom.so '
        with open(work / f'log.{host}', 'w') as log:
            daemons.append(subprocess.Popen(command, stdout=log, stderr=log, env={
                **env, 'LD_PRELOAD': f'{shim}{CLKNETSIM}/clknetsim.so', 'LIBEV_FLAGS': '2',
                'CLKNETSIM_NODE': str(host), 'CLKNETSIM_SOCKET': f'{work}/socket',
                'CLKNETSIM_START_DATE': str(START_S), 'CLKNETSIM_CONNECT_TIMEOUT': '60'}))
    world = subprocess.Popen(
        [f'{CLKNETSIM}/clknetsim', '-l', str(scenario.seconds), '-s', f'{work}/socket',
         '-o', f'{work}/errors', '-p', f'{work}/packets', f'{work}/world', str(len(commands))],
        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env=env)
    # The simulator would wait for ever for a daemon that has not started.
    first = os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT)
    try:
        failed = first is None or world.wait(10) != 0
    except subprocess.TimeoutExpired:
        failed = True
    statuses = [process.poll() for process in daemons]
    for process in [*daemons, world]:
        process.kill()
        process.wait()
    if failed:
        logs = ''.join(log.read_text()[-1000:] for log in sorted(work.glob('log.*')))
        sys.exit(f'{logs}bench-utc: the simulation has ended early; statuses: {statuses}')


def check_bounds(result: Result, log: Path, errors: list[float], warm_s: int) -> None:
    """Holds the error of each second against the last claim before it."""
    claims = collections.deque(tuple(map(float, line.split()))
                               for line in log.read_text().splitlines())
    at, bound, growth = float(START_S), math.inf, 0.0
    for second, error in enumerate(errors):
        now = START_S + second + error
        while claims and claims[0][0] <= now:
            at, bound, growth = claims.popleft()
        claimed = bound + growth * (now - at)
        result.outside += abs(error) > claimed
        if second >= warm_s:
            result.bounds.append(claimed)


def run(result: Result, scenario: Scenario, ours: bool, seed: int) -> None:
    first = scenario.servers + 1
    clients = range(first, first + (3 if ours else 1))
    with tempfile.TemporaryDirectory() as name:
        work = Path(name)
        write_world(work, scenario, clients, seed)
        commands = [chronyd(work, host, ['local stratum 1', 'allow']) for host in range(1, first)]
        commands += (raftfs_nodes(work, scenario, clients) if ours
                     else [chrony_client(work, scenario, first)])
        simulate(work, scenario, commands, seed)
        rows = [line.split() for line in (work / 'errors').read_text().splitlines()]
        for host in clients:
            errors = [float(row[host - 1]) for row in rows]
            result.errors.setdefault(host, []).extend(errors[scenario.warm_s:])
            if ours:
                check_bounds(result, work / f'bound.{host}', errors, scenario.warm_s)
        with open(work / 'packets') as packets:
            received = collections.Counter(int(line.split()[2]) for line in packets)
        result.requests_per_h.append(
            max((received[host] for host in range(1, first)), default=0) * 3600 / scenario.seconds)


def figure(name: str, value: float, unit: str) -> None:
    print(f'figure utc.{name} {value:.4g} {unit}')


def compare(name: str, scenario: Scenario, seeds: int) -> int:
    """Returns the seconds outside the bound."""
    ours, theirs = Result(), Result()
    for who, result in ('chronyd', theirs), ('raftfs', ours):
        for seed in range(1, seeds + 1):
            run(result, scenario, result is ours, seed)
        if scenario.path:
            figure(f'{name}.{who}.requests_per_h', result.requests(), '1/h')
        figure(f'{name}.{who}.error_rms_us', result.rms() * 1e6, 'us')
        figure(f'{name}.{who}.error_max_us',
               max(abs(e) for errors in result.errors.values() for e in errors) * 1e6, 'us')
    bounds = [bound for bound in ours.bounds if math.isfinite(bound)]
    figure(f'{name}.raftfs.bound_mean_us', sum(bounds) / max(len(bounds), 1) * 1e6, 'us')
    figure(f'{name}.raftfs.seconds_without', len(ours.bounds) - len(bounds), 's')
    figure(f'{name}.raftfs.seconds_outside', ours.outside, 's')
    if scenario.path:
        figure(f'{name}.requests_ratio', ours.requests() / theirs.requests(), 'x')
    figure(f'{name}.error_ratio', ours.rms() / theirs.rms(), 'x')
    return ours.outside


def main() -> int:
    names = os.environ.get('SCENARIOS', '').split() or list(SCENARIOS)
    if not set(names) <= set(SCENARIOS):
        sys.exit(f'bench-utc: SCENARIOS must be some of: {" ".join(SCENARIOS)}')
    with tempfile.NamedTemporaryFile('w') as hosts:
        hosts.writelines(f'{address(host)} {POOL}\n' for host in range(1, 5))
        hosts.flush()
        subprocess.run(['mount', '--bind', hosts.name, '/etc/hosts'], check=True)
        seeds = int(os.environ.get('SEEDS', '1'))
        return int(sum(compare(name, SCENARIOS[name], seeds) for name in names) > 0)


if __name__ == '__main__':
    sys.exit(main())
