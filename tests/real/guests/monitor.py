"""Gives commands to the monitor of a qemu, and prints the answers: SOCKET COMMAND..."""
import json
import socket
import sys
from typing import Any, TextIO


def execute(stream: TextIO, name: str, arguments: dict[str, str]) -> Any:
    print(json.dumps({'execute': name, 'arguments': arguments}), file=stream, flush=True)
    for line in stream:
        message = json.loads(line)
        if 'error' in message:
            sys.exit(line)
        if 'return' in message:
            return message['return']
    sys.exit('qemu has closed its monitor')


with socket.socket(socket.AF_UNIX) as link:
    link.settimeout(300)
    link.connect(sys.argv[1])
    monitor = link.makefile('rw')
    execute(monitor, 'qmp_capabilities', {})
    for command in sys.argv[2:]:
        print(execute(monitor, 'human-monitor-command', {'command-line': command}).replace('\r', ''), end='')
