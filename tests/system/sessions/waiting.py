"""The scenes of waiting_test.sh: WORK-DIRECTORY RAFTFS-MOUNT RAFTFS, and the pids of holder, near, far and gone."""
import ctypes
import errno
import os
import re
import signal
import subprocess
import sys
import threading
import time
import traceback
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / 'lib'))
from burst import burst

WORK, MOUNT, RAFTFS = Path(sys.argv[1]), sys.argv[2], sys.argv[3]
PIDS = dict(zip(('holder', 'near', 'far', 'gone'), map(int, sys.argv[4:]), strict=True))
HELD = WORK / 'holder/d'
MOUNTS = 'near', 'far'
TIMEOUT_S = 5  # of those mounts
PATIENCE_S = 30
CROWD = 60  # more than the workers of a mount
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


def freeze_with_data(name):
    """A write would wait if the holder had the file already. So the data waits in a frozen mount until then."""
    fds = [os.open(WORK / name / f'd/{name}-{file}', os.O_WRONLY) for file in ('sync', 'mode')]
    for fd in fds:
        os.write(fd, b'new')
    os.kill(PIDS[name], signal.SIGSTOP)
    return fds


def start_writer_of_gone():
    """Its mount is frozen with the data, as in freeze_with_data()."""
    script = ('import os, signal, sys; os.write(os.open(sys.argv[1], os.O_WRONLY), b"new"); '
              f'os.kill({PIDS["gone"]}, signal.SIGSTOP); print(flush=True); signal.pause()')
    writer = subprocess.Popen([sys.executable, '-c', script, WORK / 'gone/d/unmounted'], stdout=subprocess.PIPE)
    writer.stdout.readline()
    return writer


def raftfs(*words):
    return subprocess.run([RAFTFS, '-c', WORK / 'n1/raftfs.conf', *words], capture_output=True, text=True)


def copy_of(fd, path):
    target = os.open(path, os.O_WRONLY)
    os.copy_file_range(fd, target, 3, 0, 0)
    os.close(target)
    return path.read_bytes()


def prepare_readers(name):
    """Fills the caches, and opens files, before the holder has them."""
    d = WORK / name / 'd'
    for _ in range(5):
        assert 'unsent' not in os.listdir(d) and not (d / 'unsent').exists() and (d / 'grown').stat().st_size == 3
        time.sleep(0.1)
    (WORK / name / f'free/{name}-copy').touch()
    return os.open(d / 'grown', os.O_RDONLY), os.open(d, os.O_RDONLY), os.open(d, os.O_RDONLY)


def start_readers(name, file, directory):
    """Each job returns True if it has seen the holder's changes."""
    d = WORK / name / 'd'
    mapper = f'import mmap; exit(mmap.mmap({file}, 3, prot=mmap.PROT_READ)[:] != b"new")'
    return [Job(lambda: (d / 'unsent').read_bytes() == b'unsent'),
            Job(lambda: 'unsent' in os.listdir(d)),
            Job(lambda: 'unsent' in os.listdir(directory)),
            Job(lambda: (d / 'grown').stat().st_size == 5),
            Job(lambda: os.fstat(file).st_size == 5),
            Job(lambda: os.pread(file, 100, 0) == b'newer'),
            Job(lambda: os.getxattr(file, 'user.unsent') == b'x'),
            Job(lambda: copy_of(file, WORK / name / f'free/{name}-copy') == b'new'),
            Job(lambda: subprocess.call([sys.executable, '-c', mapper], pass_fds=[file]) == 0),
            Job(lambda: (WORK / name / f'above/{name}-unseen').stat().st_mode & 0o777 == 0o700)]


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
    """The new names need the kernel's locks of the directories in which others look up held ones."""
    for directory in 'free', 'above', '.':
        (WORK / name / directory / f'{name}-beside').write_bytes(b'x')
    return 'd' in os.listdir(WORK / name) and f'{name}-deep' in os.listdir(WORK / name / 'above')


def send_signals(name, to_sync, to_chmod):
    """Each job is a single system call, because an earlier call would use up the job's signal."""
    d = WORK / name / 'd'
    jobs = [Job(errno_of, 'mkdir', d / 'never', 0o755), Job(errno_of, 'truncate', d / 'synced', ctypes.c_long(0)),
            Job(errno_of, 'fsync', to_sync), Job(errno_of, 'fchmod', to_chmod, 0o600),
            Job(errno_of, 'open', d / 'synced', os.O_RDONLY), Job(errno_of, 'access', d / 'absent', os.F_OK)]
    killed = subprocess.Popen(['touch', d / 'never2'])
    time.sleep(3)
    for job in jobs[::2]:
        job.send(signal.SIGUSR1)  # takes the kernel's only INTERRUPT
    killed.send_signal(signal.SIGSTOP)
    time.sleep(1)
    check(f'{name}: harmless signals end no wait', killed.poll() is None and all(job.is_alive() for job in jobs))
    killed.send_signal(signal.SIGCONT)
    killed.send_signal(signal.SIGUSR2)
    check(f'{name}: SIGHUP for a handler ends the wait of mkdir, truncate, fsync, fchmod, open and access',
          [job.interrupt() for job in jobs] == [errno.EINTR] * len(jobs))
    check(f'{name}: a killed program ends', Job(killed.wait).result() == -signal.SIGUSR2)


def unmount_while_waiting(writer):
    writer.kill()
    writer.wait()
    ended = subprocess.run([MOUNT, '-u', WORK / 'gone'], capture_output=True, text=True)
    check('umount gives up, and names the saved copy', ended.returncode != 0 and str(WORK / 'unsent') in ended.stderr)


def shows_readers():
    """Only readers want these directories."""
    while not all(re.search(rf'waits .* /above/{name}-unseen$', raftfs('locks').stdout, re.M) for name in MOUNTS):
        time.sleep(0.5)
    return True


def main():
    for number in signal.SIGUSR1, signal.SIGHUP:
        signal.signal(number, lambda *_: None)
    (WORK / 'holder/free').mkdir()
    HELD.mkdir()
    (HELD / 'synced').write_bytes(b'old')
    (HELD / 'unmounted').write_bytes(b'old')
    (HELD / 'grown').write_bytes(b'old')
    for name in MOUNTS:
        (WORK / f'holder/{name}-dir').mkdir()
        (WORK / f'holder/above/{name}-deep').mkdir(parents=True)
        (WORK / f'holder/above/{name}-unseen').mkdir()
        for file in 'old', 'log', 'large', 'sync', 'mode', *range(CROWD):
            (HELD / f'{name}-{file}').write_bytes(b'old')
    os.listdir(WORK / 'near/free')  # ends the first delegation
    opened = {name: prepare_readers(name) for name in MOUNTS}
    writer = start_writer_of_gone()
    written = {name: freeze_with_data(name) for name in MOUNTS}
    unseen = [WORK / f'holder/above/{name}-unseen' for name in MOUNTS]
    burst(HELD, *unseen,
          *(WORK / 'holder' / path for name in MOUNTS for path in (f'{name}-dir', f'above/{name}-deep')))
    (HELD / 'unsent').write_bytes(b'unsent')
    (HELD / 'grown').write_bytes(b'newer')
    os.setxattr(HELD / 'grown', 'user.unsent', b'x')
    for directory in unseen:
        directory.chmod(0o700)
    os.kill(PIDS['holder'], signal.SIGSTOP)
    for name in *MOUNTS, 'gone':
        os.kill(PIDS[name], signal.SIGCONT)
    readers = {name: start_readers(name, *opened[name][:2]) for name in MOUNTS}
    command = Job(raftfs, 'cat', '/d/grown')
    check('a snapshot goes on without the holder', 'may lack' in raftfs('-t', '60s', 'snapshot', 'create', 's').stderr)

    # The delegation has lapsed now.
    for name in MOUNTS:
        readers[name] += start_readers(name, opened[name][0], opened[name][2])
    waiters = {name: start_waiters(name) for name in MOUNTS}
    bystanders = {name: start_bystanders(name) for name in MOUNTS}
    for job in bystanders['near'][::2] + bystanders['far'][1::2]:
        time.sleep(0.1)
        job.send(signal.SIGUSR1)
    unmount = Job(unmount_while_waiting, writer)
    refused = [Job(raftfs, '-t', f'{TIMEOUT_S + 1}s', *words) for words in (('mkdir', '/d/never'), ('ls', '/d'))]
    check('the command keeps a chosen time limit, and names the cause',
          all(job.result().returncode != 0 and 'raftfs locks' in job.result().stderr for job in refused))
    for job in [Job(send_signals, name, *written[name]) for name in MOUNTS]:
        job.result()
    for name in MOUNTS:
        check(f'{name}: readers of the parent, and changes elsewhere go on',
              Job(use_the_rest, name).result() is True)
        bystanders[name].append(start_deep_change(name))
    time.sleep(3)  # a change has the kernel's lock for its first 2 s
    for name in MOUNTS:
        check(f'{name}: so do readers of a deeper parent', Job(os.listdir, WORK / name / 'above').succeeds())
    unmount.result()
    check('raftfs locks shows who reads', Job(shows_readers).result() is True)
    upgrade = subprocess.run([MOUNT, '--upgrade', WORK / 'near'], capture_output=True, text=True)
    check('an upgrade is refused while written data waits', 'raftfs locks' in upgrade.stderr)
    os.kill(PIDS['near'], signal.SIGKILL)
    check('near: a crash of the mount ends no wait', Job(os.listdir, WORK / 'near/free').succeeds())
    for name in MOUNTS:
        check(f'{name}: changes wait beyond the time limit',
              all(job.is_alive() for job in waiters[name] + bystanders[name]))
        check(f'{name}: so do reads', all(job.is_alive() for job in readers[name]))

    os.kill(PIDS['holder'], signal.SIGCONT)
    check('the command has said for whom it waits, and reads the new content',
          command.result().stdout == 'newer' and command.result().stderr.count('has unsent changes') == 1)
    for name in MOUNTS:
        seen = [job.result() for job in readers[name]]
        check(f'{name}: each reader sees the changes of the holder', all(one is True for one in seen))
        print(f'# what the readers of {name} have seen: {seen}', file=sys.stderr)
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
