"""syslog_sink.py SOCKET: print each message as a line, until the input ends."""

import os
import select
import socket
import sys


def main(path: str) -> None:
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sink:
        sink.bind(path)
        os.chmod(path, 0o666)
        while sink in select.select([sink, sys.stdin], [], [])[0]:
            print(sink.recv(4096).decode(errors="replace"), flush=True)


if __name__ == "__main__":
    main(sys.argv[1])
