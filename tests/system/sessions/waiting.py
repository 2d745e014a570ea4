"""The scenes of waiting_test.sh: WORK-DIRECTORY RAFTFS-MOUNT HOLDER-PID NEAR-PID RAFTFS."""
import ctypes
import errno
import os
import signal
import subprocess
import sys
import threading
import time
import traceback
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / 'lib'))
from burst import burst

WORK, MOUNT, HOLDER_PID, NEAR_PID, RAFTFS = Path(sys.argv[1]), sys.argv[2], *map(int, sys.argv[3:5]), sys.argv[5]
HELD = WORK / 'holder/d'
MOUNTS = 'near', 'far'
TIMEOUT_S = 5  # of those mounts
PATIENCE_S = 30
CROWD = 60  # more than the workers of a mount, and than the files that it tries to send in 10 s
QUEUE = 20  # if each change of a directory kept its lock for 2 s, so many would outlast our patience
LARGE = os.urandom(6 << 20)
LIBC = ctypes.CDLL(None, use_errno=True)


def check(what, holds):
    print(f'{"ok" if holds else "not ok"}: {what}', flush=True)


class Job(threading.Thread):
    def __init__(self, function, *arguments):
        super().__init__(daemon=True)
        self.call, self.value = lambda: function(*arguments), None
        self.start()

    def run(self):
        try:
            self.value = self.call()
        except OSError as error:
            print(error, file=sys.stderr)
            self.value = error

    def result(self):
        self.join(PATIENCE_S)
        if not self.is_alive():
            return self.value
        traceback.print_stack(sys._current_frames().get(self.ident))
        return TimeoutError()

    def succeeds(self):
        return not isinstance(self.result(), OSError)

    def send(self, number):
        if self.is_alive():
            signal.pthread_kill(self.ident, number)

    def interrupt(self):
        self.send(signal.SIGHUP)
        return self.result()


def errno_of(name, *arguments):
    """Python would repeat the call after EINTR."""
    words = [bytes(word) if isinstance(word, Path) else word for word in arguments]
    return ctypes.get_errno() if getattr(LIBC, name)(*words) < 0 else 0


def write(path, data, flags=0):
    fd = os.open(path, os.O_WRONLY | flags)
    try:
        os.write(fd, data)
    finally:
        os.close(fd)


def open_written(path):
    fd = os.open(path, os.O_WRONLY)
    os.write(fd, b'new')
    return fd


def raftfs(*words):
    return subprocess.run([RAFTFS, '-c', WORK / 'n1/raftfs.conf', *words], capture_output=True, text=True)


def start_waiters(name):
    d = WORK / name / 'd'
    return [Job((d / f'{name}-made').write_bytes, b'made'),
            Job(os.rename, d / f'{name}-old', d / f'{name}-new'),
            Job(write, d / f'{name}-log', b'new', os.O_APPEND),
            Job(write, d / f'{name}-large', LARGE),
            *(Job(write, d / f'{name}-{number}', b'new') for number in range(CROWD))]


def start_bystanders(name):
    """These changes get harmless signals, and must not keep the kernel's lock of d or of its parent."""
    d = WORK / name / 'd'
    return [Job(errno_of, 'mkdir', d / f'{name}-sub', 0o755), Job(errno_of, 'chmod', d, 0o750),
            Job(errno_of, 'chown', d, os.getuid(), os.getgid()), Job(errno_of, 'utimes', d, None),
            Job(errno_of, 'setxattr', d, f'user.{name}'.encode(), b'x', ctypes.c_size_t(1), 0),
            Job(subprocess.call, ['sh', '-c', 'mkdir "$0" & while kill -STOP $!; do kill -CONT $!; '
                                  'test -e "$0" && break; sleep 1; done 2>/dev/null; wait $!', d / f'{name}-stopped']),
            *(Job(errno_of, 'mkdir', d / f'{name}-sub{number}', 0o755) for number in range(QUEUE)),
            Job(errno_of, 'rename', WORK / name / f'{name}-dir', WORK / name / f'{name}-moved')]


def has_arrived(name):
    return ((HELD / f'{name}-made').read_bytes() == b'made' and (HELD / f'{name}-new').exists() and
            (HELD / f'{name}-log').read_bytes() == b'oldnew' and (HELD / f'{name}-large').read_bytes() == LARGE and
            all((HELD / f'{name}-{number}').read_bytes() == b'new' for number in range(CROWD)))


def start_deep_change(name):
    """With a lease, the lookup of the parent could renew its cached attributes, so that no GETATTR follows."""
    for _ in range(10):
        (WORK / name / 'above').stat()
        time.sleep(0.1)
    return Job(errno_of, 'chmod', WORK / name / f'above/{name}-deep', 0o750)


def use_the_rest(name):
    d = WORK / name / 'd'
    (WORK / name / 'free' / name).write_bytes(b'x')
    return ('d' in os.listdir(WORK / name) and os.listdir(WORK / name / f'{name}-dir') == [] and
            f'{name}-log' in os.listdir(d) and not (d / 'absent').exists() and
            (d / f'{name}-log').stat().st_size == 6 and (d / 'synced').read_bytes() == b'old' and
            all((d / f'{name}-{number}').read_bytes() == b'new' for number in range(CROWD)))


def send_signals(name, to_sync, to_chmod):
    """Each job is a single system call, because an earlier call would use up the job's signal."""
    d = WORK / name / 'd'
    jobs = [Job(errno_of, 'mkdir', d / 'never', 0o755), Job(errno_of, 'truncate', d / 'synced', ctypes.c_long(0)),
            Job(errno_of, 'fsync', to_sync), Job(errno_of, 'fchmod', to_chmod, 0o600)]
    killed = subprocess.Popen(['touch', d / 'never2'])
    time.sleep(3)
    for job in jobs[::2]:
        job.send(signal.SIGUSR1)  # takes the kernel's only INTERRUPT
    killed.send_signal(signal.SIGSTOP)
    time.sleep(1)
    check(f'{name}: harmless signals end no wait', killed.poll() is None and all(job.is_alive() for job in jobs))
    killed.send_signal(signal.SIGCONT)
    killed.send_signal(signal.SIGUSR2)
    check(f'{name}: SIGHUP for a handler ends the wait of mkdir, truncate, fsync and fchmod',
          [job.interrupt() for job in jobs] == [errno.EINTR] * 4)
    check(f'{name}: a killed program ends', Job(killed.wait).result() == -signal.SIGUSR2)


def unmount_while_waiting():
    subprocess.run(['timeout', '4', 'sh', '-c', 'echo new >>"$0"', WORK / 'gone/d/unmounted'])
    ended = subprocess.run([MOUNT, '-u', WORK / 'gone'], capture_output=True, text=True)
    check('umount gives up, and names the saved copy', ended.returncode != 0 and str(WORK / 'unsent') in ended.stderr)


def main():
    for number in signal.SIGUSR1, signal.SIGHUP:
        signal.signal(number, lambda *_: None)
    (WORK / 'holder/free').mkdir()
    HELD.mkdir()
    (HELD / 'synced').write_bytes(b'old')
    (HELD / 'unmounted').write_bytes(b'old')
    for name in MOUNTS:
        (WORK / f'holder/{name}-dir').mkdir()
        (WORK / f'holder/above/{name}-deep').mkdir(parents=True)
        for file in 'old', 'log', 'large', 'sync', 'mode', *range(CROWD):
            (HELD / f'{name}-{file}').write_bytes(b'old')
    os.listdir(WORK / 'near/free')  # ends the first delegation
    burst(HELD, *(WORK / 'holder' / path for name in MOUNTS for path in (f'{name}-dir', f'above/{name}-deep')))
    (HELD / 'unsent').write_bytes(b'unsent')
    os.kill(HOLDER_PID, signal.SIGSTOP)
    check('a reader goes on without the holder', raftfs('-t', '60s', 'cat', '/d/synced').stdout == 'old')

    written = {name: [open_written(WORK / name / f'd/{name}-{file}') for file in ('sync', 'mode')] for name in MOUNTS}
    waiters = {name: start_waiters(name) for name in MOUNTS}
    bystanders = {name: start_bystanders(name) for name in MOUNTS}
    for job in bystanders['near'][::2] + bystanders['far'][1::2]:
        time.sleep(0.1)
        job.send(signal.SIGUSR1)
    unmount = Job(unmount_while_waiting)
    refused = raftfs('-t', f'{TIMEOUT_S + 1}s', 'mkdir', '/d/never')
    check('the command keeps its time limit, and names the cause',
          refused.returncode != 0 and 'raftfs locks' in refused.stderr)
    for job in [Job(send_signals, name, *written[name]) for name in MOUNTS]:
        job.result()
    for name in MOUNTS:
        check(f'{name}: readers of the directory, and changes elsewhere go on',
              Job(use_the_rest, name).result() is True)
        bystanders[name].append(start_deep_change(name))
    time.sleep(3)  # a change has the kernel's lock for its first 2 s
    for name in MOUNTS:
        check(f'{name}: so do readers of a deeper directory',
              Job(os.listdir, WORK / name / f'above/{name}-deep').result() == [])
    unmount.result()
    upgrade = subprocess.run([MOUNT, '--upgrade', WORK / 'near'], capture_output=True, text=True)
    check('an upgrade is refused while written data waits', 'raftfs locks' in upgrade.stderr)
    os.kill(NEAR_PID, signal.SIGKILL)
    check('near: a crash of the mount ends no wait', Job(os.listdir, WORK / 'near/free').succeeds())
    for name in MOUNTS:
        check(f'{name}: changes wait beyond the time limit',
              all(job.is_alive() for job in waiters[name] + bystanders[name]))

    os.kill(HOLDER_PID, signal.SIGCONT)
    for name in MOUNTS:
        check(f'{name}: each change happens once when the holder is back',
              all(job.succeeds() for job in waiters[name]) and has_arrived(name))
        check(f'{name}: changes outlast harmless signals', all(job.result() == 0 for job in bystanders[name]))
    check('the holder has lost nothing', (WORK / 'near/d/unsent').read_bytes() == b'unsent')
    check('no interrupted change is made',
          not list(HELD.glob('never*')) and (HELD / 'synced').read_bytes() == b'old' and
          all((HELD / f'{name}-mode').stat().st_mode & 0o44 for name in MOUNTS))
    check('written data stays after a signal',
          all((WORK / name / 'd' / f'{name}-sync').read_bytes() == b'new' for name in MOUNTS))


main()
