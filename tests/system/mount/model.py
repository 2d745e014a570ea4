#!/usr/bin/env python3
"""Programs on several mounts must get the results that a local disk gives.

    model.py SEED STEPS LOG LOCAL MOUNT...

LOCAL and each MOUNT are empty directories; the mounts show the same one. Two programs run
on each mount, each in its own thread, and keep their descriptors open.

The seed gives rounds of random steps. Each step first runs on the local disk. The steps of
a round commute, so they must give the same results when they run on the mounts at once.
Two races follow, whose steps do not commute: appends beside readers, and creation beside
removal. Any order of these is accepted.

Three rules of raftfs-mount(8) weaken the model. Other mounts need not see written data before
fsync or close, so they leave such a file alone. sendfile, splice and copy_file_range may be
late, so they are repeated until they agree. One lseek may give the size from before a
truncation, so a size that is too large gets a second try.

LOG gets every step before it runs on a mount.
"""

import concurrent.futures
import dataclasses
import errno
import os
import random
import stat
import sys
import threading
import time
from typing import Any, Callable, Optional, TextIO

PROGRAMS_PER_MOUNT = 2
SLOTS = 4  # descriptors of a program
LATE_LIMIT_S = 20  # the promise is a second at most; the rest is for a busy host
FILES = ('f', 'g', 'h')
DIRECTORIES = ('a', 'b')
PIPE_BYTES = 32768  # fits into an empty pipe at any alignment
FLAGS = {name: getattr(os, f'O_{name}')
         for name in 'RDONLY RDWR APPEND CREAT EXCL TRUNC DIRECTORY'.split()}
OPEN_MODES = ('RDONLY', 'RDONLY', 'RDWR', 'RDWR|CREAT', 'RDWR|CREAT', 'RDWR|CREAT|EXCL',
              'RDWR|CREAT|TRUNC', 'RDWR|CREAT|APPEND', 'RDWR|CREAT|APPEND')


class Mismatch(Exception):
    """A mount gave a result that a local disk cannot give."""


@dataclasses.dataclass(frozen=True)
class Attributes:
    mode: str
    size: int
    links: int
    ino: int = dataclasses.field(compare=False)


def attributes(status: os.stat_result) -> Attributes:
    """File systems differ in the size and link count of a directory."""
    mode = stat.filemode(status.st_mode)
    if stat.S_ISDIR(status.st_mode):
        return Attributes(mode[0], 0, 0, status.st_ino)
    return Attributes(mode, status.st_size, status.st_nlink, status.st_ino)


def content(tag: int, size: int) -> bytes:
    """Data without zero bytes, so that it differs from a hole."""
    return random.Random(tag).randbytes(size).replace(b'\0', b'.')


class Calls:
    """The system calls of one program, on a mount or on the local disk."""

    def __init__(self, top: str) -> None:
        self.top = top
        self.fds: dict[int, int] = {}
        self.pipe_out, self.pipe_in = os.pipe()

    def run(self, call: str, arguments: tuple[Any, ...]) -> Any:
        try:
            return getattr(self, call)(*arguments)
        except OSError as error:
            return errno.errorcode[error.errno or 0]

    def open(self, slot: int, path: str, mode: str) -> None:
        flags = sum(FLAGS[name] for name in mode.split('|'))
        self.fds[slot] = os.open(f'{self.top}/{path}', flags, 0o644)

    def close(self, slot: int) -> None:
        os.close(self.fds.pop(slot))

    def fsync(self, slot: int) -> None:
        os.fsync(self.fds[slot])

    def read(self, slot: int, size: int) -> bytes:
        return os.read(self.fds[slot], size)

    def pread(self, slot: int, size: int, offset: int) -> bytes:
        return os.pread(self.fds[slot], size, offset)

    def pwrite(self, slot: int, size: int, offset: int, tag: int) -> int:
        """Linux appends and ignores the offset if the descriptor has O_APPEND."""
        return os.pwrite(self.fds[slot], content(tag, size), offset)

    def ftruncate(self, slot: int, size: int) -> None:
        os.ftruncate(self.fds[slot], size)

    def fchmod(self, slot: int, mode: int) -> None:
        os.fchmod(self.fds[slot], mode)

    def fstat(self, slot: int) -> Attributes:
        return attributes(os.fstat(self.fds[slot]))

    def seek_end(self, slot: int) -> int:
        return os.lseek(self.fds[slot], 0, os.SEEK_END)

    def sendfile(self, slot: int, size: int, offset: int) -> bytes:
        return os.read(self.pipe_out, os.sendfile(self.pipe_in, self.fds[slot], offset, size))

    def splice(self, slot: int, size: int, offset: int) -> bytes:
        splice = getattr(os, 'splice')  # the mypy of Debian 12 does not know it
        return os.read(self.pipe_out, splice(self.fds[slot], self.pipe_in, size, offset))

    def copy_file_range(self, slot: int, target: int, size: int, offset: int) -> int:
        done = 0
        while done < size and (count := os.copy_file_range(
                self.fds[slot], self.fds[target], size - done, offset + done, offset + done)):
            done += count
        return done

    def list_open(self, slot: int) -> list[str]:
        return sorted(os.listdir(self.fds[slot]))

    def listdir(self, path: str) -> list[str]:
        return sorted(os.listdir(f'{self.top}/{path}'))

    def stat(self, path: str) -> Attributes:
        return attributes(os.stat(f'{self.top}/{path}'))

    def cat(self, path: str) -> bytes:
        with open(f'{self.top}/{path}', 'rb') as file:
            return file.read()

    def truncate(self, path: str, size: int) -> None:
        os.truncate(f'{self.top}/{path}', size)

    def mkdir(self, path: str) -> None:
        os.mkdir(f'{self.top}/{path}')

    def rmdir(self, path: str) -> None:
        os.rmdir(f'{self.top}/{path}')

    def unlink(self, path: str) -> None:
        os.unlink(f'{self.top}/{path}')

    def rename(self, path: str, target: str) -> None:
        os.rename(f'{self.top}/{path}', f'{self.top}/{target}')

    def link(self, path: str, target: str) -> None:
        os.link(f'{self.top}/{path}', f'{self.top}/{target}')


class Program:
    def __init__(self, name: str, mount: str, local: str) -> None:
        self.name = name
        self.mount = mount
        self.real = Calls(mount)
        self.local = Calls(local)
        self.thread = concurrent.futures.ThreadPoolExecutor(1)
        self.modes: dict[int, str] = {}  # of each open slot
        self.unsynced: set[int] = set()  # slots

    def inode(self, slot: int) -> int:
        return os.fstat(self.local.fds[slot]).st_ino


@dataclasses.dataclass
class Step:
    """A call, and how it uses each inode and name: it may "read" or "write" it, or change
    one "entry" of a directory. Only reads commute with reads, and entries with entries."""
    program: Program
    call: str = ''
    arguments: tuple[Any, ...] = ()
    uses: set[tuple[Any, str]] = dataclasses.field(default_factory=set)
    data_of: set[int] = dataclasses.field(default_factory=set)  # inodes
    expected: Any = None

    def __str__(self) -> str:
        return f'{self.program.name} {self.call}({", ".join(map(str, self.arguments))})'

    def commutes_with(self, other: 'Step') -> bool:
        return not any(key == other_key and (use != other_use or use == 'write')
                       for key, use in self.uses for other_key, other_use in other.uses)

    def use_data(self, ino: int, use: str) -> None:
        self.uses.add((ino, use))
        self.data_of.add(ino)

    def run(self) -> Any:
        may_be_late = self.call in ('sendfile', 'splice', 'copy_file_range')
        end = time.monotonic() + LATE_LIMIT_S
        while True:
            result = self.program.real.run(self.call, self.arguments)
            if self.call == 'seek_end' and isinstance(result, int) and result > self.expected:
                return self.program.real.run(self.call, self.arguments)
            if result == self.expected or not may_be_late or time.monotonic() > end:
                return result
            time.sleep(0.02)


def show(result: Any) -> str:
    return f'{len(result)} bytes' if isinstance(result, bytes) else str(result or 0)


def difference(got: Any, expected: Any) -> str:
    text = f'{show(got)}, not {show(expected)}'
    if isinstance(got, bytes) and isinstance(expected, bytes):
        at = next((i for i, (a, b) in enumerate(zip(got, expected)) if a != b), None)
        if at is not None:
            text += f'; from byte {at} on {got[at:at + 16]!r}, not {expected[at:at + 16]!r}'
    return text


class Model:
    """Draws steps from the state of the local disk, and compares their results."""

    def __init__(self, seed: int, programs: list[Program], local: str, log: TextIO) -> None:
        self.random = random.Random(seed)
        self.programs = programs
        self.local = local
        self.log = log
        self.step_count = 0
        self.tree: dict[str, os.stat_result] = {}
        self.pinned: dict[int, int] = {}  # descriptors, so that no local number is used twice
        self.real_inos: dict[int, int] = {}  # by local number

    def scan(self, path: str = '.') -> None:
        if path == '.':
            self.tree = {}
        status = self.tree[path] = os.stat(f'{self.local}/{path}')
        if status.st_ino not in self.pinned:
            self.pinned[status.st_ino] = os.open(f'{self.local}/{path}', os.O_PATH)
        if stat.S_ISDIR(status.st_mode):
            for name in sorted(os.listdir(f'{self.local}/{path}')):
                self.scan(f'{path}/{name}')

    def draw_path(self, names: tuple[str, ...], existing: float) -> str:
        """A path that ends in one of the names; it exists with at least that probability."""
        found = [path for path in self.tree if os.path.basename(path) in names]
        if found and self.random.random() < existing:
            return self.random.choice(found)
        parents = [path for path, status in self.tree.items()
                   if stat.S_ISDIR(status.st_mode) and path.count('/') < 3]
        return f'{self.random.choice(["."] * 2 + parents)}/{self.random.choice(names)}'

    def draw_size(self) -> int:
        return self.random.randrange(self.random.choice((100, 100, 5000, 5000, 20000, 300000)))

    def use_path(self, step: Step, path: str, name_use: str, data_use: str = '') -> None:
        parent = os.path.dirname(path)
        step.uses.add((path, name_use))
        if name_use == 'write':
            step.uses.add((self.tree[parent].st_ino, 'entry'))
        if path in self.tree and data_use:
            step.use_data(self.tree[path].st_ino, data_use)
        elif path in self.tree and name_use == 'write':
            step.uses.add((self.tree[path].st_ino, 'write'))
        while parent:
            step.uses.add((parent, 'read'))
            parent = os.path.dirname(parent)

    def draw_open(self, step: Step, slot: int) -> None:
        if self.random.random() < 0.1:
            path, mode = self.draw_path(DIRECTORIES, 0.9), 'RDONLY|DIRECTORY'
        else:
            path, mode = self.draw_path(FILES, 0.8), self.random.choice(OPEN_MODES)
        creates = 'CREAT' in mode and path not in self.tree
        self.use_path(step, path, 'write' if creates else 'read',
                      'write' if 'TRUNC' in mode else '')
        step.call, step.arguments = 'open', (slot, path, mode)

    def draw_on_path(self, step: Step) -> None:
        call = self.random.choice(
            'stat stat parent listdir cat truncate mkdir mkdir rmdir unlink link '
            'rename move move'.split())
        on_directory = call in ('parent', 'listdir', 'mkdir', 'rmdir', 'move')
        names = DIRECTORIES if on_directory else FILES
        path = self.draw_path(names, 0 if call == 'mkdir' else 0.9)
        step.call, step.arguments = call, (path,)
        if call == 'parent':
            step.call, step.arguments = 'stat', (f'{path}/..',)
            self.use_path(step, path, 'read')
        elif call in ('stat', 'listdir', 'cat'):
            self.use_path(step, path, 'read', 'read')
        elif call == 'truncate':
            step.arguments += (self.draw_size(),)
            self.use_path(step, path, 'read', 'write')
        else:
            self.use_path(step, path, 'write')
        if call in ('link', 'rename', 'move'):
            step.call = call.replace('move', 'rename')
            target = self.draw_path(names, 0)
            step.arguments += (target,)
            self.use_path(step, target, 'write')

    def draw_on_descriptor(self, step: Step, slot: int) -> None:
        program = step.program
        calls = 'close fstat'.split()
        if 'DIRECTORY' in program.modes[slot]:
            calls += ['list_open']
        else:
            calls += 'read read pread pread seek_end sendfile splice copy_file_range'.split()
        if 'RDWR' in program.modes[slot]:
            calls += ['pwrite'] * 6 + ['ftruncate', 'fchmod']
        call = step.call = self.random.choice(calls)
        size = self.draw_size() + 1
        end = os.fstat(program.local.fds[slot]).st_size
        offset = self.random.choice((0, end, self.random.randint(0, end), self.draw_size()))
        target = self.random.choice(sorted(program.modes))
        step.arguments = (slot, *{
            'read': (size,),
            'pread': (size, offset),
            'sendfile': (min(size, PIPE_BYTES), offset),
            'splice': (min(size, PIPE_BYTES), offset),
            'copy_file_range': (target, size, offset),
            'pwrite': (size, offset, self.step_count),
            'ftruncate': (offset,),
            'fchmod': (self.random.choice((0o600, 0o644, 0o755)),),
        }.get(call, ()))
        if call == 'copy_file_range':
            step.use_data(program.inode(target), 'write')
            if program.inode(target) == program.inode(slot):
                step.call, step.arguments = 'fstat', (slot,)  # the ranges would overlap
        if call == 'close':
            step.uses.add((program.inode(slot), 'write'))
        else:
            changes = call in ('pwrite', 'ftruncate', 'fchmod')
            step.use_data(program.inode(slot), 'write' if changes else 'read')

    def draw(self, program: Program) -> Step:
        step = Step(program)
        slot = self.random.randrange(SLOTS)
        if program.unsynced and self.random.random() < 0.4:
            slot = self.random.choice(sorted(program.unsynced))
            step.call, step.arguments = 'fsync', (slot,)
            step.uses.add((program.inode(slot), 'write'))
        elif self.random.random() < 0.3:
            self.draw_on_path(step)
        elif slot in program.modes:
            self.draw_on_descriptor(step, slot)
        else:
            self.draw_open(step, slot)
        return step

    def is_promised(self, step: Step) -> bool:
        return not any(other.inode(slot) in step.data_of for other in self.programs
                       if other.mount != step.program.mount for slot in other.unsynced)

    def run_locally(self, step: Step) -> None:
        program, slot = step.program, step.arguments[0]
        if step.call != 'fsync':  # it changes nothing there, and is slow
            step.expected = program.local.run(step.call, step.arguments)
        if step.call == 'open' and step.expected is None:
            program.modes[slot] = step.arguments[2]
        elif step.call in ('pwrite', 'fchmod'):
            program.unsynced.add(slot)
        elif step.call in ('fsync', 'close'):
            program.unsynced.discard(slot)
        if step.call == 'close':
            del program.modes[slot]
        if step.call in ('open', 'mkdir', 'rmdir', 'unlink', 'rename', 'link'):
            self.scan()
        self.step_count += 1
        print(f'{self.step_count}: {step} = {show(step.expected)}', file=self.log)

    def compare(self, step: Step, result: Any) -> None:
        if result != step.expected:
            raise Mismatch(f'{step} gives {difference(result, step.expected)}')
        if isinstance(result, Attributes):
            known = self.real_inos.setdefault(step.expected.ino, result.ino)
            if known != result.ino or list(self.real_inos.values()).count(known) > 1:
                raise Mismatch(f'{step} gives inode {result.ino}, which is another file')

    def run_round(self, steps: list[Step]) -> None:
        print(file=self.log, flush=True)
        running = [step.program.thread.submit(step.run) for step in steps]
        for step, result in zip(steps, [future.result() for future in running]):
            self.compare(step, result)

    def run_alone(self, program: Program, call: str, *arguments: Any) -> None:
        step = Step(program, call, arguments)
        self.run_locally(step)
        self.run_round([step])

    def run(self, step_count: int) -> None:
        self.scan()
        while self.step_count < step_count:
            steps: list[Step] = []
            for program in self.random.sample(self.programs, len(self.programs)):
                step = self.draw(program)
                if self.is_promised(step) and all(map(step.commutes_with, steps)):
                    self.run_locally(step)
                    steps.append(step)
            self.run_round(steps)
        for program in self.programs:
            for slot in sorted(program.modes):
                self.run_alone(program, 'close', slot)
        for program in self.programs[::PROGRAMS_PER_MOUNT]:
            for path, status in self.tree.items():
                self.run_alone(program, 'stat', path)
                self.run_alone(program, 'listdir' if stat.S_ISDIR(status.st_mode) else 'cat', path)


def race(programs: list[Program], leaders: int, lead: Callable[[int], None],
         accompany: Callable[[int, threading.Event], None]) -> None:
    """The first program of so many mounts leads. The others accompany them until they end."""
    ended = threading.Event()
    leading = range(0, leaders * PROGRAMS_PER_MOUNT, PROGRAMS_PER_MOUNT)
    running = [program.thread.submit(lead, i) if i in leading else
               program.thread.submit(accompany, i, ended) for i, program in enumerate(programs)]
    concurrent.futures.wait([running[i] for i in leading])
    ended.set()
    concurrent.futures.wait(running)
    for future in running:
        future.result()


def race_appends(seed: int, count: int, programs: list[Program]) -> None:
    """Two mounts append lines to a log, which programs on all mounts follow."""
    fds = [os.open(f'{program.mount}/log', os.O_RDONLY | os.O_CREAT) for program in programs]
    written: dict[int, list[bytes]] = {}
    followed: dict[int, bytes] = {}

    def append(i: int) -> None:
        draw = random.Random(f'{seed} {i}')
        written[i] = [b'%d %d %s\n' % (i, n, b'x' * draw.randrange(draw.choice((80, 6000))))
                      for n in range(count)]
        with open(f'{programs[i].mount}/log', 'ab', buffering=0) as log:
            for line in written[i]:
                log.write(line)
                if draw.random() < 0.5:
                    os.fsync(log.fileno())

    def follow(i: int, ended: threading.Event) -> None:
        followed[i] = b''
        while not ended.wait(0.001):
            followed[i] += os.read(fds[i], 65536)
        while rest := os.read(fds[i], 65536):
            followed[i] += rest

    race(programs, 2, append, follow)
    for fd in fds:
        os.close(fd)
    final = programs[-1].real.cat('log')
    lines = final.splitlines(keepends=True)
    if len(lines) != 2 * count or any(
            [line for line in lines if line.startswith(b'%d ' % i)] != own
            for i, own in written.items()):
        raise Mismatch('the log does not consist of the lines of each writer, in their order')
    for i, got in followed.items():
        if got != final:
            raise Mismatch(f'{programs[i].name} has read {difference(got, final)}')


def race_names(count: int, programs: list[Program]) -> None:
    """Two mounts append to a file by its name, which programs on all mounts remove."""
    def create(i: int) -> None:
        for _ in range(count):
            with open(f'{programs[i].mount}/spool', 'ab', buffering=0) as file:
                file.write(b'line\n')

    def remove(i: int, ended: threading.Event) -> None:
        while not ended.wait(0.001):
            result = programs[i].real.run('unlink', ('spool',))
            if result not in (None, 'ENOENT'):
                raise Mismatch(f'{programs[i].name} unlink(spool) gives {result}')

    race(programs, 2, create, remove)


def judge(what: str, check: Callable[[], None]) -> Optional[Exception]:
    try:
        check()
    except (Mismatch, OSError) as error:
        print(f'not ok: {what}: {error}', flush=True)
        return error
    print(f'ok: {what}', flush=True)
    return None


def main() -> int:
    seed, step_count = int(sys.argv[1]), int(sys.argv[2])
    log_path, local, *mounts = sys.argv[3:]
    programs = [Program(f'm{m + 1}.{p + 1}', mount, local)
                for m, mount in enumerate(mounts) for p in range(PROGRAMS_PER_MOUNT)]
    race_count = step_count // 25 + 1
    with open(log_path, 'w', encoding='utf-8') as log:
        errors = [
            judge('random steps give the results of a local disk',
                  lambda: Model(seed, programs, local, log).run(step_count)),
            judge('followers of a log read what two mounts append',
                  lambda: race_appends(seed, race_count, programs)),
            judge('O_CREAT succeeds while others remove the name',
                  lambda: race_names(race_count, programs)),
        ]
    return 1 if any(errors) else 0


if __name__ == '__main__':
    sys.exit(main())
