"""Runs gpsd on a terminal of gpsfake's library, and plays a receiver there.

    gpsd.py SHIM

The command gpsfake replays old logs, and adds the terminal after gpsd has given
up root. So this drives its classes instead.
"""
import functools
import operator
import os
import sys
import time

import gps.fake  # type: ignore

AHEAD_S = 100


def sentence(text: str) -> bytes:
    return b'$%s*%02X\r\n' % (text.encode(), functools.reduce(operator.xor, text.encode()))


def report(second: int) -> bytes:
    moment = time.gmtime(second)
    clock, date = time.strftime('%H%M%S.00', moment), time.strftime('%d%m%y', moment)
    place = '5000.0000,N,01000.0000,E'
    return (sentence(f'GPGGA,{clock},{place},1,08,1.0,100.0,M,40.0,M,,') +
            sentence(f'GPRMC,{clock},A,{place},0.0,0.0,{date},,,A'))


def main(shim: str) -> None:
    with open('/run/first.log', 'wb') as log:
        log.write(report(int(time.time())))
    terminal = gps.fake.FakePTY(gps.fake.TestLoad('/run/first.log'))
    os.symlink(terminal.byname, '/run/ttyS0')
    gps.fake.DaemonInstance().spawn(
        options='-n -r -D 4 /run/ttyS0', port=2947, background=True,
        prefix=f'/usr/bin/env LD_PRELOAD={shim}')
    while True:
        # A receiver names the second shortly after its pulse.
        time.sleep(1 - (time.time() - 0.4) % 1)
        os.write(terminal.fd, report(int(time.time() - 0.25) + AHEAD_S))


if __name__ == '__main__':
    main(sys.argv[1])
