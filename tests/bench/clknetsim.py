"""Three standalone nodes, and one chronyd, on the same simulated servers and oscillator.

Started by utc.sh. Both steer their simulated host clocks, and clknetsim logs the true
error of those each second. The environment selects a part:

    SCENARIOS   names of rows (all)
    SEEDS       how many seeds (5), from SEED (1) on
    NODES       of the cluster (3)
    KEEP        a new directory that gets the logs of each run

Names: utc.SCENARIO.{raftfs,chronyd}.{requests_per_h,error_rms_us,error_max_us,
rate_rms_ppb,bound_mean_us,bound_max_us}; utc.SCENARIO.{requests,error,rate,bound}_ratio,
raftfs over chronyd; utc.SCENARIO.raftfs.{seconds_outside,seconds_without}.
Requests are those of all nodes to the busiest server, the start included. Error and rate
are those of the worst node. The rate is the change of the error in a second. The bound of
chronyd is the root distance of its last update.

The rows of RECOVERIES give utc.SCENARIO.{raftfs,chronyd}.{right_after_s,right_after_request_s}:
the time until the host's clock stays within 0.1 s, for the worst seed. It counts from the end of
the pause or from the boot, and from the host's first request after that.
"""

import calendar
import collections
import dataclasses
import itertools
import math
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

BUILD = Path(os.environ['B'])
CLKNETSIM = Path(os.environ['CLKNETSIM'])
START_S = 1796947200  # 2026-12-11
LAN = '(+ 100e-6 (* 10e-6 (exponential)))'
WAN = '(+ 10e-3 (* 1e-3 (exponential)))'
NEAR = '(+ 5e-3 (* 100e-6 (exponential)))'
POOL = 'pool.test'
NODES = int(os.environ.get('NODES', '3'))
PAUSE_S = 20
RIGHT_S = 0.1


@dataclasses.dataclass
class Scenario:
    wander: float = 1e-9  # of an oscillator's rate, each second
    swing: float = 0  # of that rate, as by a temperature with a period of an hour
    seconds: int = 16000
    warm_s: int = 4000
    path: str = WAN  # one way to a server
    servers: int = 4  # without any, the reference is a PHC
    private: bool = False  # the servers are named by their addresses, and not as a pool
    rate: float = 0  # of all oscillators at first
    spread: float = 20e-6  # each differs from that rate by up to this
    outage: bool = False  # no server answers after warm_s
    pause: bool = False  # at warm_s all clocks lose 3 s within PAUSE_S
    restless: bool = False  # the servers' clocks swing by 0.2 to 0.8 ms
    detour: tuple[float, float] = (0, 0)  # added to the ways there and back
    detour_s: int = 8000  # from then on
    detoured: int = 4  # servers that it applies to
    poll: int = 0  # both daemons ask every 2 ** poll seconds; 0: as they choose
    option: str = ''  # of time_sync; RUN stands for the node's run_dir


SCENARIOS = {
    'wan': Scenario(),
    'wander': Scenario(wander=1e-8),
    'near': Scenario(wander=1e-8, path=NEAR),
    'phc': Scenario(seconds=2000, warm_s=500, servers=0),
    'single': Scenario(servers=1),
    'bell': Scenario(path='(+ 10e-3 (* 1e-3 (normal)))'),
    'restless': Scenario(path=NEAR, restless=True),
    'rate_250ppm': Scenario(rate=250e-6),
    'rate_500ppm': Scenario(rate=-500e-6),
    'rate_5percent': Scenario(rate=0.05),
    'jitter': Scenario(path='(+ 10e-3 (* 100e-3 (exponential)))'),
    'unstable': Scenario(wander=1e-7),
    'outage': Scenario(warm_s=8800, outage=True, option='void_after = 1d'),
    'growth': Scenario(option='bound_growth_ppm = 15'),
    'growth_far': Scenario(path='(+ 20e-3 (* 1e-3 (exponential)))',
                           option='bound_growth_ppm = 15'),
    'read': Scenario(option='clockbound = "RUN/clockbound"'),
    'pause': Scenario(seconds=7000, pause=True),
    'route': Scenario(detour=(10e-3, 0)),
    'route_small': Scenario(detour=(0, 5e-3)),
    'route_one': Scenario(detour=(10e-3, 0), detoured=1),
    'route_single': Scenario(servers=1, detour=(10e-3, 0)),
    'route_wander': Scenario(wander=1e-8, detour=(10e-3, 0)),
    'route_both': Scenario(detour=(10e-3, 10e-3)),
    'route_shorter': Scenario(detour=(-5e-3, 0)),
    'swing': Scenario(swing=1e-6),
    'lan_wander': Scenario(wander=1e-8, seconds=5000, warm_s=1000, path=LAN, servers=1, poll=2),
    'rare': Scenario(poll=9),
    'lone_unstable': Scenario(servers=1, path='(+ 100e-6 (* 100e-6 (exponential)))', rate=100e-6,
                              spread=0, wander=1e-7, seconds=10000, warm_s=1000),
    'route_private': Scenario(private=True, path='(+ 15e-3 (* 2e-3 (exponential)))',
                              detour=(10e-3, 0), detour_s=3000, seconds=5000, warm_s=1000),
}


@dataclasses.dataclass
class Recovery:
    """What happens to the first host at RECOVERING.warm_s."""
    pause_s: float = 0  # all its clocks have stood still for so long
    noticed: bool = False  # timesyncd learns of that; chronyd has no such input
    boot_off_s: float = 0  # it boots, with a clock that is so far ahead
    peers: int = 0  # right hosts in its LAN: nodes for timesyncd, servers for chronyd


RECOVERING = Scenario(warm_s=9000, seconds=13000)
RECOVERIES = {
    'paused': Recovery(pause_s=60, noticed=True),
    'paused_briefly': Recovery(pause_s=0.9, noticed=True),
    'paused_peers': Recovery(pause_s=60, noticed=True, peers=2),
    'paused_unnoticed': Recovery(pause_s=60),
    'boot': Recovery(boot_off_s=0.9),
    'boot_peers': Recovery(boot_off_s=0.9, peers=2),
}


@dataclasses.dataclass
class Result:
    requests_per_h: list[float] = dataclasses.field(default_factory=list)
    errors: dict[int, list[float]] = dataclasses.field(default_factory=dict)
    rates: dict[int, list[float]] = dataclasses.field(default_factory=dict)
    bounds: list[float] = dataclasses.field(default_factory=list)
    outside: int = 0

    def requests(self) -> float:
        return sum(self.requests_per_h) / len(self.requests_per_h)

    def rms(self) -> float:
        return max(map(rms, self.errors.values()))

    def rate(self) -> float:
        return max(map(rms, self.rates.values()))

    def bound(self) -> float:
        known = [bound for bound in self.bounds if math.isfinite(bound)]
        return sum(known) / max(len(known), 1)


def rms(values: list[float]) -> float:
    return math.sqrt(sum(value * value for value in values) / len(values))


def address(host: int) -> str:
    return f'192.168.123.{host}'


def write_world(work: Path, scenario: Scenario, clients: range, seed: int) -> None:
    lines = [f'node{server}_freq = (* 0.7e-6 (cosine {1700 * server + 100 * seed}))'
             for server in range(1, scenario.servers + 1) if scenario.restless]
    path = scenario.path
    if scenario.outage:  # a negative delay drops the packet
        path = f'(min {path} (+ {scenario.warm_s} (* -1 time)))'
    on_detour = f'(equal 0.1 (max time {scenario.detour_s}) time)'
    for host in clients:
        dice = random.Random(1000 * seed + host)
        rate = scenario.rate + dice.uniform(-scenario.spread, scenario.spread)
        with open(work / f'rate.{host}', 'w') as rates:
            for second in range(scenario.seconds + 10):
                rate += dice.gauss(0, scenario.wander)
                paused = scenario.pause and 0 <= second - scenario.warm_s < PAUSE_S
                swing = scenario.swing * math.sin(math.tau * second / 3600 + seed)
                print(f'{rate + swing - paused * 3 / PAUSE_S:.15f}', file=rates)
        lines.append(f'node{host}_freq = (file "{work}/rate.{host}")')
        lines += [f'node{host}_delay{other} = {LAN}' for other in clients if other != host]
        for server in range(1, scenario.servers + 1):
            there, back = (f'(+ {path} (* {more} {on_detour}))'
                           if more and server <= scenario.detoured else path
                           for more in scenario.detour)
            lines.append(f'node{host}_delay{server} = {there}')
            lines.append(f'node{server}_delay{host} = {back}')
        if not scenario.servers:
            lines.append(f'node{host}_refclock = (* 50e-9 (normal))')
    (work / 'world').write_text('\n'.join(lines) + '\n')


def chronyd(work: Path, host: int, lines: list[str]) -> list[str]:
    conf = work / f'chrony.{host}'
    conf.write_text('\n'.join([f'pidfile {work}/pid.{host}', 'cmdport 0',
                               'bindcmdaddress /', *lines, '']))
    return ['chronyd', '-4', '-d', '-f', str(conf)]


def chrony_server(work: Path, host: int) -> list[str]:
    return chronyd(work, host, ['local stratum 1', 'allow'])


def chrony_client(work: Path, scenario: Scenario, host: int, near: range = range(0)) -> list[str]:
    poll = f' minpoll {scenario.poll} maxpoll {scenario.poll}' if scenario.poll else ''
    servers = [f'server {address(s)} iburst{poll}' for s in [*range(1, scenario.servers + 1), *near]]
    return chronyd(work, host, [*(servers or ['refclock PHC /dev/ptp0 poll 2 dpoll -2']),
                                'makestep 1 3', f'logdir {work}', 'log tracking', 'logbanner 0'])


def raftfs_nodes(work: Path, scenario: Scenario, hosts: range) -> list[list[str]]:
    shared = 'cluster { id = "bench" }\n'
    for host in hosts:
        for name in 'data', 'run':
            (work / f'{name}.{host}').mkdir()
        made = subprocess.check_output([BUILD / 'raftfs', 'keygen', work / f'key.{host}'],
                                       text=True)
        key = next(line for line in made.splitlines() if line.split()[:2] == ['key', '='])
        shared += f'node "n{host}" {{\nid = {host}\naddress = "{address(host)}"\n{key}\n}}\n'
    poll = f',poll={2 ** scenario.poll}s' if scenario.poll else ''
    servers = (' '.join(address(s + 1) + poll for s in range(scenario.servers))
               if scenario.poll or scenario.private else f'pool://{POOL}')
    source = (f'servers = "{servers}"' if scenario.servers
              else 'refclocks = "phc:/dev/ptp0,error=1us"')
    shared += (f'time_sync {{\nreference = "ntp"\n{source}\n{scenario.option}\n'
               'discipline_system_clock = true\n}\n')
    for host in hosts:
        (work / f'raftfs.{host}').write_text(
            f'self = "n{host}"\ndata_dir = "{work}/data.{host}"\nrun_dir = "{work}/run.{host}"\n'
            f'key_file = "{work}/key.{host}"\n' + shared.replace('RUN/', f'{work}/run.{host}/'))
    return [[f'{BUILD}/raftfs-timesyncd', '--foreground', '--config', f'{work}/raftfs.{host}',
             '--bound-log', f'{work}/bound.{host}'] for host in hosts]


def simulate(work: Path, scenario: Scenario, commands: list[list[str]], seed: int,
             outside: dict[int, dict[str, str]] | None = None) -> None:
    """outside: the environment of outside.so, for each timesyncd that gets this shim."""
    env = {**os.environ, 'CLKNETSIM_RANDOM_SEED': str(seed)}
    daemons = []
    for host, command in enumerate(commands, 1):
        shim = '' if command[0] == 'chronyd' else f'{BUILD}/nourandom.so '
        own = (outside or {}).get(host, {}) if shim else {}
        shim += f'{BUILD}/outside.so ' if own else ''
        with open(work / f'log.{host}', 'w') as log:
            daemons.append(subprocess.Popen(command, stdout=log, stderr=log, env={
                **env, **own, 'LD_PRELOAD': f'{shim}{CLKNETSIM}/clknetsim.so', 'LIBEV_FLAGS': '2',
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


def root_distances(log: Path, scenario: Scenario) -> list[float]:
    """Returns one value for each second after the warm-up."""
    distances = [math.inf] * scenario.seconds
    for line in log.read_text().splitlines():
        at = max(calendar.timegm(time.strptime(line[:19], '%Y-%m-%d %H:%M:%S')) - START_S, 0)
        delay, dispersion = map(float, line.split()[11:13])
        distances[at:] = [delay / 2 + dispersion] * (scenario.seconds - at)
    return distances[scenario.warm_s:]


def unnoticed(scenario: Scenario, packets: list[list[str]]) -> range:
    """Returns the seconds from a pause to the next answer of a server."""
    if not scenario.pause:
        return range(0)
    answers = (float(packet[0]) for packet in packets if int(packet[1]) <= scenario.servers)
    first = min((at for at in answers if at > scenario.warm_s + PAUSE_S), default=0)
    return range(scenario.warm_s, math.ceil(first))


def check_bounds(result: Result, log: Path, errors: list[float], warm_s: int,
                 excused: range) -> None:
    """Holds the error of each second against the last claim before it."""
    claims = collections.deque(tuple(map(float, line.split()))
                               for line in log.read_text().splitlines())
    at, bound, growth = float(START_S), math.inf, 0.0
    for second, error in enumerate(errors):
        now = START_S + second + error
        while claims and claims[0][0] <= now:
            at, bound, growth = claims.popleft()
        claimed = bound + growth * (now - at)
        result.outside += abs(error) > claimed and second not in excused
        if second >= warm_s:
            result.bounds.append(claimed)


def keep(work: Path, name: str) -> None:
    if 'KEEP' in os.environ:
        shutil.copytree(work, Path(os.environ['KEEP'], name),
                        ignore=shutil.ignore_patterns('socket', 'run.*'))


def run(result: Result, scenario: Scenario, ours: bool, seed: int, label: str) -> None:
    first = scenario.servers + 1
    clients = range(first, first + (NODES if ours else 1))
    with tempfile.TemporaryDirectory() as name:
        work = Path(name)
        write_world(work, scenario, clients, seed)
        commands = [chrony_server(work, host) for host in range(1, first)]
        commands += (raftfs_nodes(work, scenario, clients) if ours
                     else [chrony_client(work, scenario, first)])
        simulate(work, scenario, commands, seed)
        keep(work, f'{label}.{seed}')
        packets = [line.split() for line in (work / 'packets').read_text().splitlines()]
        rows = [line.split() for line in (work / 'errors').read_text().splitlines()]
        for host in clients:
            errors = [float(row[host - 1]) for row in rows]
            result.errors.setdefault(host, []).extend(errors[scenario.warm_s:])
            result.rates.setdefault(host, []).extend(
                b - a for a, b in itertools.pairwise(errors[scenario.warm_s:]))
            if ours:
                check_bounds(result, work / f'bound.{host}', errors, scenario.warm_s,
                             unnoticed(scenario, packets))
            else:
                result.bounds += root_distances(work / 'tracking.log', scenario)
        received = collections.Counter(int(packet[2]) for packet in packets)
        result.requests_per_h.append(
            max((received[host] for host in range(1, first)), default=0) * 3600 / scenario.seconds)


def figure(name: str, value: float, unit: str) -> None:
    print(f'figure utc.{name} {value:.4g} {unit}')


def compare(name: str, scenario: Scenario, seeds: range) -> int:
    """Returns the seconds outside the bound."""
    ours, theirs = Result(), Result()
    for who, result in ('chronyd', theirs), ('raftfs', ours):
        for seed in seeds:
            run(result, scenario, result is ours, seed, f'{name}.{who}')
        if scenario.servers:
            figure(f'{name}.{who}.requests_per_h', result.requests(), '1/h')
        figure(f'{name}.{who}.error_rms_us', result.rms() * 1e6, 'us')
        figure(f'{name}.{who}.error_max_us',
               max(abs(e) for errors in result.errors.values() for e in errors) * 1e6, 'us')
        figure(f'{name}.{who}.rate_rms_ppb', result.rate() * 1e9, 'ppb')
        figure(f'{name}.{who}.bound_mean_us', result.bound() * 1e6, 'us')
        figure(f'{name}.{who}.bound_max_us', max(filter(math.isfinite, result.bounds), default=0) * 1e6, 'us')
    figure(f'{name}.raftfs.seconds_without', ours.bounds.count(math.inf), 's')
    figure(f'{name}.raftfs.seconds_outside', ours.outside, 's')
    if scenario.servers:
        figure(f'{name}.requests_ratio', ours.requests() / theirs.requests(), 'x')
    figure(f'{name}.error_ratio', ours.rms() / theirs.rms(), 'x')
    figure(f'{name}.rate_ratio', ours.rate() / theirs.rate(), 'x')
    figure(f'{name}.bound_ratio', ours.bound() / theirs.bound(), 'x')
    return ours.outside


def write_event(work: Path, recovery: Recovery, host: int, host_count: int) -> None:
    """No host can be stopped, so for a pause all other clocks jump ahead; see outside.c."""
    at = RECOVERING.warm_s
    if recovery.pause_s:
        (work / 'steps').write_text('0\n' * at + f'{recovery.pause_s}\n' + '0\n' * RECOVERING.seconds)
        lines = [f'node{other}_step = (file "{work}/steps")' for other in range(1, host_count + 1) if other != host]
    else:  # the oscillator adds no error before the boot
        lines = [f'node{host}_start = {at}', f'node{host}_offset = {recovery.boot_off_s}']
        rates = work / f'rate.{host}'
        rates.write_text('0\n' * at + rates.read_text())
    with open(work / 'world', 'a') as world:
        print(*lines, sep='\n', file=world)


def recover(recovery: Recovery, ours: bool, seed: int, label: str) -> tuple[float, float]:
    """Returns the seconds until the clock is right, from the event and from the next request."""
    at, host = RECOVERING.warm_s, RECOVERING.servers + 1
    clients = range(host, host + 1 + recovery.peers)
    with tempfile.TemporaryDirectory() as name:
        work = Path(name)
        write_world(work, RECOVERING, clients, seed)
        commands = [chrony_server(work, server) for server in range(1, host)]
        if ours:
            commands += raftfs_nodes(work, RECOVERING, clients)
        else:
            commands += [chrony_client(work, RECOVERING, host, clients[1:]),
                         *(chrony_server(work, peer) for peer in clients[1:])]
            for peer in clients[1:]:
                (work / f'rate.{peer}').write_text('0\n' * (RECOVERING.seconds + 10))
        write_event(work, recovery, host, len(commands))
        outside = {peer: {'OUTSIDE_JUMP_S': str(recovery.pause_s)} for peer in clients[1:]}
        if recovery.noticed:  # the margin covers the error of the host's monotonic clock
            outside[host] = {'OUTSIDE_SEEN_S': str(at + 0.05)}
        simulate(work, RECOVERING, commands, seed, outside)
        keep(work, f'{label}.{seed}')
        rows = [line.split() for line in (work / 'errors').read_text().splitlines()]
        packets = [line.split() for line in (work / 'packets').read_text().splitlines()]
    wrong = [second for second, row in enumerate(rows)
             if second >= at and abs(float(row[host - 1]) - float(row[0])) > RIGHT_S]
    right = math.inf if len(rows) - 1 in wrong else max(wrong, default=at - 1) + 1
    asked = min(float(packet[0]) for packet in packets if int(packet[1]) == host and float(packet[0]) >= at)
    return right - at, right - asked


def compare_recovery(name: str, recovery: Recovery, seeds: range) -> None:
    for who in 'chronyd', 'raftfs':
        spans = [recover(recovery, who == 'raftfs', seed, f'{name}.{who}') for seed in seeds]
        figure(f'{name}.{who}.right_after_s', max(span[0] for span in spans), 's')
        figure(f'{name}.{who}.right_after_request_s', max(span[1] for span in spans), 's')


def main() -> int:
    known = [*SCENARIOS, *RECOVERIES]
    names = os.environ.get('SCENARIOS', '').split() or known
    if not set(names) <= set(known):
        sys.exit(f'bench-utc: SCENARIOS must be some of: {" ".join(known)}')
    first = int(os.environ.get('SEED', '1'))
    seeds = range(first, first + int(os.environ.get('SEEDS', '5')))
    outside = 0
    with tempfile.NamedTemporaryFile('w') as hosts:
        subprocess.run(['mount', '--bind', hosts.name, '/etc/hosts'], check=True)
        for name in names:
            scenario = SCENARIOS.get(name, RECOVERING)
            Path(hosts.name).write_text(''.join(
                f'{address(host + 1)} {POOL}\n' for host in range(scenario.servers)))
            if name in RECOVERIES:
                compare_recovery(name, RECOVERIES[name], seeds)
            else:
                outside += compare(name, scenario, seeds)
    return int(outside > 0)


if __name__ == '__main__':
    sys.exit(main())
