"""Three chronyd clients with default settings, behind servers that lose their uplink.

Started by utc.sh with PART=site_outage; SEEDS, SEED and NODES are as in clknetsim.py. The
servers are raftfs nodes, or one chronyd. The clients run with -x, so the host of the uplink,
whose clock is true, asks each for its time.

Names: utc.site.HOURSh.{raftfs,chronyd}.{apart_us,error_us,distance_s,clients_lost}, of the
worst seed in the hour before that age of the outage. A client is lost if it has not
updated its clock in that hour. The run fails if raftfs loses one.
"""

import calendar
import collections
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from clknetsim import (LAN, NODES, POOL, START_S, Scenario, address, chronyd, figure, raftfs_nodes,
                       simulate, write_world)

HOURS = 5, 12, 48
CLIENTS = 3
CUT_S = 8800
SCENARIO = Scenario(servers=1, warm_s=CUT_S, seconds=CUT_S + max(HOURS) * 3600, outage=True,
                    option='serve_ntp = 123')


def rows_before(log: Path, hours: int) -> list[list[str]]:
    """Returns the lines of a log of chronyd from the last hour before that age."""
    end = START_S + CUT_S + hours * 3600
    return [line.split() for line in log.read_text().splitlines()
            if 0 <= end - calendar.timegm(time.strptime(line[:19], '%Y-%m-%d %H:%M:%S')) < 3600]


def logs(work: Path, host: int, kind: str) -> list[str]:
    (work / str(host)).mkdir(mode=0o777)
    return [f'logdir {work}/{host}', f'log {kind}', 'logbanner 0', 'allow']


def play(work: Path, ours: bool, seed: int) -> range:
    """Returns the hosts of the clients."""
    servers = range(2, 2 + (NODES if ours else 1))
    clients = range(servers.stop, servers.stop + CLIENTS)
    write_world(work, SCENARIO, range(2, clients.stop), seed)
    with open(work / 'world', 'a') as world:
        for host in clients:
            print(f'node1_delay{host} = (+ 1e-4)\nnode{host}_delay1 = (+ 1e-4)', file=world)
            print(*(f'node{host}_delay{server} = {LAN}' for server in servers), sep='\n', file=world)
    watch = [f'server {address(host)} noselect minpoll 6 maxpoll 6' for host in clients]
    follow = [f'server {address(host)} iburst' for host in servers]
    commands = [[*chronyd(work, 1, ['local stratum 1', *watch, *logs(work, 1, 'rawmeasurements')]), '-x']]
    commands += (raftfs_nodes(work, SCENARIO, servers) if ours
                 else [[*chronyd(work, 2, [f'server {address(1)} iburst', 'allow']), '-x']])
    commands += [[*chronyd(work, host, [*follow, *logs(work, host, 'tracking')]), '-x']
                 for host in clients]
    simulate(work, SCENARIO, commands, seed)
    return clients


def judge(work: Path, clients: range, hours: int) -> dict[str, float]:
    seen = rows_before(work / '1' / 'measurements.log', hours)
    errors = list({row[2]: float(row[11]) for row in seen}.values())
    updates = [rows_before(work / str(host) / 'tracking.log', hours) for host in clients]
    return {'apart_us': (max(errors) - min(errors)) * 1e6,
            'error_us': max(abs(error) for error in errors) * 1e6,
            'distance_s': max(float(row[14]) / 2 + float(row[15]) for row in seen),
            'clients_lost': sum(not rows or rows[-1][2] == '0.0.0.0' for rows in updates)}


def main() -> int:
    first = int(os.environ.get('SEED', '1'))
    worst: dict[str, float] = collections.defaultdict(float)
    with tempfile.NamedTemporaryFile('w') as hosts:
        Path(hosts.name).write_text(f'{address(1)} {POOL}\n')
        subprocess.run(['mount', '--bind', hosts.name, '/etc/hosts'], check=True)
        for who in 'chronyd', 'raftfs':
            for seed in range(first, first + int(os.environ.get('SEEDS', '5'))):
                with tempfile.TemporaryDirectory() as name:
                    clients = play(Path(name), who == 'raftfs', seed)
                    for hours in HOURS:
                        for what, value in judge(Path(name), clients, hours).items():
                            key = f'site.{hours}h.{who}.{what}'
                            worst[key] = max(worst[key], value)
    for key, value in worst.items():
        figure(key, value, key.rpartition('_')[2])
    return int(any(worst[f'site.{hours}h.raftfs.clients_lost'] for hours in HOURS))


if __name__ == '__main__':
    sys.exit(main())
