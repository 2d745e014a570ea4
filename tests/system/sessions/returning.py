"""The scenes of returning_test.sh: --list, or WORK-DIRECTORY RAFTFS-MOUNT.

Each scene is a generator with its own process and mount. It yields four times: for the setup of
the others, for the cut of the link, for the end of the sessions, and for the return of the link.
"""
import contextlib
import errno
import faulthandler
import multiprocessing
import os
import signal
import subprocess
import sys
import threading
import traceback
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor, wait
from fcntl import flock, lockf
from functools import partial
from pathlib import Path
from typing import Any

from lock_programs import EX, NB, PATIENCE_S, SH, UN, Program, end_programs, soon

sys.path.append(str(Path(__file__).parents[1] / 'lib'))
from burst import burst

Steps = Iterator[None]
LARGE = bytes(1 << 20)  # too large for the delegated tree, so its writes use the write cache
DEFAULT, FAST = 'session=6s', 'fast,commit=300,session=6s'  # commit= keeps the delegation until the cut
STEPS = 'cut', 'expiry', 'return'


def error_of(call: Callable[..., Any], *arguments: Any, **named: Any) -> int | None:
    try:
        call(*arguments, **named)
    except OSError as error:
        return error.errno
    return None


class Scene:
    """The directory d, through the scene's mount and through that of another host."""

    def __init__(self, name: str) -> None:
        work = Path(sys.argv[1])
        self.name = name
        self.mount, self.there = work / 'm' / name, work / 'other' / name / 'd'
        self.pid = int((work / f'{name}.pid').read_text())
        self.root = os.open(self.mount, os.O_RDONLY)
        os.chdir(self.mount / 'd')  # a path from above would need the cluster

    def check(self, what: str, holds: bool) -> None:
        os.write(1, f'{"ok" if holds else "not ok"}: {self.name}: {what}\n'.encode())

    def create(self, name: str, data: bytes = b'') -> int:
        fd = os.open(name, os.O_RDWR | os.O_CREAT)
        os.write(fd, data)
        os.fsync(fd)
        return fd

    def delegate(self) -> None:
        with open(Path(sys.argv[1], 'entries'), 'rb', buffering=0) as entries:
            burst('.', entries=entries)
        for number in range(4):
            os.mkdir(f'synced{number}')
        os.fsync(os.open('.', os.O_RDONLY))

    def write_until_cut(self, *fds: int) -> None:
        """A write may ask the cluster for room, so it comes before the cut."""
        for fd in fds:
            os.pwrite(fd, b'cached', 0)
        os.kill(self.pid, signal.SIGSTOP)

    def start_of(self, name: str) -> bytes:
        return (self.there / name).read_bytes()[:16].rstrip(b'\0')

    def is_free(self, name: str, lock: Callable[..., Any] = flock) -> bool:
        with open(self.there / name, 'r+b') as file:
            return error_of(lock, file, EX | NB) is None

    def take(self, name: str, kind: int = EX) -> None:
        with open(self.there / name, 'r+b') as file:
            flock(file, kind)

    def command(self, *arguments: str) -> list[str]:
        return ['nsenter', '-t', str(self.pid), '--net', sys.argv[2], *arguments]

    def upgrade(self) -> None:
        subprocess.run(self.command('--upgrade', str(self.mount)), stdout=sys.stderr, cwd='/', check=True)

    def cut_power(self) -> None:
        os.kill(self.pid, signal.SIGSTOP)
        for watcher in Path(f'/proc/{self.pid}/task/{self.pid}/children').read_text().split():
            os.kill(int(watcher), signal.SIGKILL)
        os.kill(self.pid, signal.SIGKILL)


# --- an outage alone loses nothing

def keeps_locks(scene: Scene, event: str = '') -> Steps:
    whole, ranged, data = scene.create('whole'), scene.create('ranged', LARGE), scene.create('data', LARGE)
    flock(whole, EX)
    lockf(ranged, EX, 100)
    if event == 'upgrade':
        scene.upgrade()
    for fd in ranged, data:
        os.pwrite(fd, b'synced', 0)
        os.fsync(fd)
    yield
    scene.write_until_cut(ranged, data)
    yield
    if event == 'crash':
        os.kill(scene.pid, signal.SIGKILL)
    yield
    blocked = ThreadPoolExecutor().submit(os.pwrite, ranged, b' blocked', 6)
    scene.check('the cached writes are unsent, and a further one waits',
                scene.start_of('data') == b'synced' and not wait([blocked], 0.5).done)
    yield
    scene.check('that write succeeds', blocked.exception(PATIENCE_S) is None)
    if event == 'upgrade':
        scene.upgrade()
    scene.check('all writes arrive', [error_of(os.fsync, fd) for fd in (ranged, data)] == [None, None] and
                [scene.start_of('ranged'), scene.start_of('data')] == [b'cached blocked', b'cached'])
    scene.check('the locks keep others out', not scene.is_free('whole') and not scene.is_free('ranged', lockf))
    flock(whole, UN)
    lockf(ranged, UN)
    scene.check('the holder can release them and go on writing', error_of(os.write, data, b'x') is None and
                soon(lambda: scene.is_free('whole') and scene.is_free('ranged', lockf)))


def loses_one_lock(scene: Scene, has_unsent: bool) -> Steps:
    taken, kept = Program('taken'), Program('kept')
    for program in taken, kept:
        assert [program(flock, EX), program(os.write, b'synced'), program(os.fsync)] == [0, 6, 0]
    yield
    for program in (taken, kept) if has_unsent else ():
        assert program(os.write, b' cached') == 7
    scene.write_until_cut()
    yield
    yield
    scene.take('taken')
    yield
    scene.check('the holder of the taken lock changes nothing',
                taken(os.write, b' late') == errno.EIO and scene.start_of('taken') == b'synced')
    scene.check('the holder of the other lock goes on',
                [kept(os.write, b'!'), kept(os.fsync)] == [1, 0] and not scene.is_free('kept') and
                scene.start_of('kept') == (b'synced cached!' if has_unsent else b'synced!'))


def shares_lock(scene: Scene) -> Steps:
    fd = scene.create('shared', b'data')
    flock(fd, SH)
    yield
    yield
    yield
    scene.take('shared', SH)
    yield
    scene.check('a shared lock outlasts that of another host',
                error_of(flock, fd, SH) is None and os.pread(fd, 9, 0) == b'data' and not scene.is_free('shared'))


def writes_images(scene: Scene) -> Steps:
    def lock_like_qemu(fd: int) -> None:
        for byte in 100, 101, 201:
            lockf(fd, SH, 1, byte)

    taken, kept = scene.create('taken', b'synced'), scene.create('kept')
    lock_like_qemu(taken)
    lock_like_qemu(kept)
    yield
    yield
    yield
    lock_like_qemu(os.open(scene.there / 'taken', os.O_RDWR))
    yield
    scene.check('an image that another qemu has opened does not change',
                (error_of(os.write, taken, b' late') or error_of(os.fsync, taken)) == errno.EIO and
                scene.start_of('taken') == b'synced')
    scene.check('the other image stays writable and locked',
                [error_of(os.write, kept, b'late'), error_of(os.fsync, kept)] == [None, None] and
                not scene.is_free('kept', lockf))


def reads_in_outage(scene: Scene) -> Steps:
    def read(fd: int) -> bytes:
        """Unlike read(2), this does not wait for the file's attributes first."""
        output, entry = os.pipe()
        return os.read(output, os.sendfile(entry, fd, 0, 9))

    for name in 'taken', 'kept':
        (scene.there / name).write_bytes(b'ours')
    taken, kept = (os.open(name, os.O_RDWR) for name in ('taken', 'kept'))
    for fd in taken, kept:
        flock(fd, SH)
    copy = scene.create('copy', LARGE)
    yield
    yield
    # These calls begin while the locks are still valid.
    pool = ThreadPoolExecutor()
    reads: list[Future[Any]] = [pool.submit(error_of, read, taken), pool.submit(read, kept)]
    yield
    scene.check('the reads wait', not any(call.done() for call in reads))
    scene.take('taken')
    (scene.there / 'taken').write_bytes(b'theirs')
    yield
    results = [call.result(PATIENCE_S) for call in reads]
    scene.check(f'only the read under the taken lock fails: {results}', results == [errno.EIO, b'ours'])
    errors = [error_of(os.lseek, taken, 0, os.SEEK_HOLE), error_of(os.copy_file_range, taken, copy, 4, 0, 0)]
    scene.check(f'so do a search for holes and a copy from that file: {errors}', errors == [errno.EIO] * 2)


def replace_input() -> None:
    Path('new').write_bytes(b'output')
    os.rename('new', 'output')
    os.unlink('input')


def is_only_read(scene: Scene) -> Steps:
    os.close(scene.create('input', b'input'))
    large = scene.create('large', LARGE)
    yield
    scene.write_until_cut(large)
    yield
    replace_input()
    yield
    scene.check('another host reads the older state', 'output' not in os.listdir(scene.there) and
                [scene.start_of('input'), scene.start_of('large')] == [b'input', b''])
    yield
    scene.check('all changes arrive', error_of(os.fsync, scene.root) is None and
                [scene.start_of('output'), scene.start_of('large')] == [b'output', b'cached'] and
                not (scene.there / 'input').exists())


def has_temporary_file(scene: Scene) -> Steps:
    small, large = scene.create('small'), scene.create('large', LARGE)
    for name, fd in ('small', small), ('large', large):
        flock(fd, EX)
        os.unlink(name)
    yield
    scene.write_until_cut(large, small)
    yield
    os.mkdir('unsent')
    yield
    yield
    error_of(os.fsync, large)
    error_of(os.fsync, scene.root)  # it may report the loss of those files
    scene.check('a removed file with a lock and data does not stop the mount',
                error_of(os.mkdir, 'later') is None and {'unsent', 'later'} <= set(os.listdir(scene.there)))


# --- unsent changes arrive whole, or the mount stops

def add_name(scene: Scene) -> None:
    (scene.there / 'theirs').touch()


def move_directory(scene: Scene) -> None:
    scene.there = scene.there.rename(scene.there.with_name('moved'))


def move_ancestor(scene: Scene) -> None:
    above = scene.there.parent
    scene.there = above.rename(above.with_suffix('.moved')) / 'd'


def take_lock(scene: Scene) -> None:
    scene.take('lock')


def take_removed_lock(scene: Scene) -> None:
    scene.take('input')


def stops(scene: Scene, interfere: Callable[[Scene], None], only_cached: bool = False) -> Steps:
    os.close(scene.create('input', b'input'))
    bystander = Program('bystander')
    assert [bystander(os.write, b'data'), bystander(os.fsync), bystander(os.pread, 9, 0)] == [4, 0, b'data']
    if interfere in (take_lock, take_removed_lock):
        assert Program('lock' if interfere is take_lock else 'input')(flock, EX) == 0
    large = scene.create('large', LARGE)
    yield
    if only_cached:
        scene.write_until_cut(large)
    yield
    if not only_cached:
        replace_input()
    yield
    interfere(scene)
    yield
    first = error_of(os.fsync, large) if only_cached else error_of(os.stat, 'input')
    errors = [first, error_of(os.listdir, scene.mount), error_of(os.mkdir, 'later'), error_of(os.fsync, scene.root),
              error_of(os.pread, large, 9, 0), bystander(os.write, b'x'), bystander(os.fsync)]
    scene.check(f'each call fails, in each process: {errors}', set(errors) == {errno.EIO})
    names = set(os.listdir(scene.there))
    scene.check('the cluster has the synced changes, and no others',
                {'input', 'synced3'} <= names and not names & {'new', 'output', 'later'} and
                [scene.start_of(name) for name in ('input', 'large', 'bystander')] == [b'input', b'', b'data'])


def loses_linked_file(scene: Scene) -> Steps:
    fd = os.open('..', os.O_TMPFILE | os.O_RDWR)
    os.link(f'/proc/self/fd/{fd}', 'linked', dst_dir_fd=scene.root)
    os.write(fd, LARGE)
    os.fsync(fd)
    yield
    scene.write_until_cut(fd)
    yield
    yield
    scene.there.with_name('linked').write_bytes(b'theirs')
    yield
    scene.check('lost data of a file that began without a name stops the mount',
                [error_of(os.fsync, fd), error_of(os.mkdir, 'later')] == [errno.EIO] * 2)


# --- calls that send everything

def sends_all(scene: Scene, call: str) -> Steps:
    # A new process would close the large file, which sends its data.
    hook = subprocess.Popen(['sh', '-c', 'read -r _ && exec "$@"', 'sh', *scene.command('--sleep', 'pre')],
                            stdin=subprocess.PIPE, cwd='/') if call == 'sleep' else None
    lock, large = scene.create('lock'), scene.create('large', LARGE)
    lockf(lock, EX)
    yield
    os.pwrite(large, b'cached', 0)
    os.mkdir('unsent')
    if hook:
        hook.communicate(b'\n')
    elif call == 'unlock':
        lockf(lock, UN)
    elif call == 'close':
        os.close(lock)
    else:
        os.fsync(scene.root)
    scene.cut_power()
    yield
    yield
    scene.check('names and the data of open files outlast a power cut',
                (scene.there / 'unsent').exists() and scene.start_of('large') == b'cached')
    yield


Play = Callable[[Scene], Steps]
# name: host, options, generator
SCENES: dict[str, tuple[str, str, Play]] = {
    **{f'{mode}-{event or "outage"}': ('far', options, partial(keeps_locks, event=event))
       for mode, options in (('default', DEFAULT), ('fast', FAST)) for event in ('', 'crash', 'upgrade')},
    'default-two-locks': ('far', DEFAULT, partial(loses_one_lock, has_unsent=True)),
    'fast-two-locks': ('far', FAST, partial(loses_one_lock, has_unsent=False)),
    'shared': ('far', DEFAULT, shares_lock),
    'images': ('far', DEFAULT, writes_images),
    'reads-in-outage': ('far', DEFAULT, reads_in_outage),
    'read': ('far', FAST, is_only_read),
    'temporary': ('far', FAST, has_temporary_file),
    **{f'{name}{"-cached" if cached else ""}': ('far', FAST, partial(stops, interfere=how, only_cached=cached))
       for name, how in (('changed', add_name), ('moved', move_directory), ('locked', take_lock))
       for cached in (False, True)},
    'moved-above': ('far', FAST, partial(stops, interfere=move_ancestor)),
    'locked-removed': ('far', FAST, partial(stops, interfere=take_removed_lock)),
    'linked': ('far', FAST, loses_linked_file),
    # Without exclusive, the other host's change would wait for the session (H20).
    'changed-cached-in-session': ('far', 'fast,commit=300,session=60s,exclusive',
                                  partial(stops, interfere=add_name, only_cached=True)),
    **{call: ('alone' if call == 'sleep' else 'node', FAST, partial(sends_all, call=call))
       for call in ('unlock', 'close', 'sleep', 'fsync')},
}


def perform(name: str, barrier: threading.Barrier) -> None:
    """A scene that has failed still meets the others."""
    scene = Scene(name)

    def report_hang() -> None:
        scene.check('no step hangs', False)
        faulthandler.dump_traceback()

    def advance(call: Callable[..., Any], *arguments: Any) -> None:
        alarm = threading.Timer(PATIENCE_S / 2, report_hang)
        alarm.start()
        try:
            call(*arguments)
        except Exception as failure:
            line = traceback.extract_tb(failure.__traceback__)[1].lineno
            scene.check(f'line {line}: {failure!r}', False)
        alarm.cancel()

    steps = SCENES[name][2](scene)
    with contextlib.suppress(threading.BrokenBarrierError):
        advance(next, steps, None)
        barrier.wait()
        # The other mounts commit each change of their burst. A delegation would grow old while it waits for them.
        for is_fast in False, True:
            if is_fast == SCENES[name][1].startswith('fast'):
                advance(scene.delegate)
            barrier.wait()
        advance(next, steps, None)
        for step in STEPS:
            barrier.wait()
            barrier.wait()
            if step == 'cut':
                with contextlib.suppress(ProcessLookupError):
                    os.kill(scene.pid, signal.SIGCONT)
            advance(next, steps, None)
        barrier.wait()
    end_programs()
    os._exit(0)


def direct() -> None:
    os.setpgid(0, 0)  # after a failure, it ends the scenes and their programs
    context = multiprocessing.get_context('fork')
    barrier = context.Barrier(len(SCENES) + 1, timeout=PATIENCE_S)
    for name in SCENES:
        context.Process(target=perform, args=(name, barrier)).start()
    try:
        for _ in range(3):
            barrier.wait()
        for step in STEPS:
            barrier.wait()
            Path(sys.argv[1], f'wants.{step}').touch()
            assert soon(Path(sys.argv[1], f'done.{step}').exists)
            barrier.wait()
        barrier.wait()
    except (AssertionError, threading.BrokenBarrierError):
        os.killpg(0, signal.SIGKILL)


if sys.argv[1] == '--list':
    for scene_name, (host, mount_options, _) in SCENES.items():
        print(scene_name, host, mount_options)
else:
    direct()
