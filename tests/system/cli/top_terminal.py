"""Uses raftfs top on a pseudo-terminal. The arguments are its command line."""
import fcntl
import os
import re
import signal
import struct
import subprocess
import sys
import termios

ENTER, LEAVE = rb"\[\?1049h", rb"\[\?25h.\[\?1049l"


def main() -> None:
    master, terminal = os.openpty()
    found = termios.tcgetattr(terminal)

    def expect(pattern: bytes) -> None:
        """The caller limits the time."""
        seen = b""
        while not re.search(pattern, seen):
            seen += os.read(master, 65536)

    def start() -> subprocess.Popen:
        top = subprocess.Popen(sys.argv[1:], stdin=terminal, stdout=terminal,
                               env={**os.environ, "TERM": "xterm"})
        expect(ENTER)
        assert termios.tcgetattr(terminal) != found
        return top

    top = start()
    os.write(master, b"g")
    expect(rb"USER *\x1b[^ ]* +OPS/s")
    os.write(master, b"gg")
    expect(rb"\[K\x1b[^ ]*mOPS/s[^K]* PATH")
    os.write(master, b"\t\t>rz")
    expect(rb"\[3H.{7}> daemons [^,]*, by MEM, reversed")
    fcntl.ioctl(master, termios.TIOCSWINSZ, struct.pack("4H", 6, 14, 0, 0))
    top.send_signal(signal.SIGWINCH)
    expect(rb"> daemons 1-2 \x1b")
    os.write(master, b"\x1b[B")
    expect(rb"> daemons 2-3")

    top.send_signal(signal.SIGTSTP)
    expect(LEAVE)
    os.waitpid(top.pid, os.WUNTRACED)
    assert termios.tcgetattr(terminal) == found
    top.send_signal(signal.SIGCONT)
    expect(ENTER)
    os.write(master, b"q")
    expect(LEAVE)
    assert top.wait() >= 0 and termios.tcgetattr(terminal) == found

    top = start()
    top.terminate()
    expect(LEAVE)
    assert top.wait() >= 0 and termios.tcgetattr(terminal) == found


main()
