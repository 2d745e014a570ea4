"""The programs of stops_test.sh: HERE THERE PID UPGRADE...

PID is the process of the mount that has HERE, and the command UPGRADE replaces it.
"""
import ctypes
import errno
import fcntl
import mmap
import os
import signal
import subprocess
import sys
import threading
from typing import Any, Callable

here, there, mounter = sys.argv[1], sys.argv[2], int(sys.argv[3])
AT_FDCWD, RENAME_EXCHANGE = -100, 2
# It opens its file now, and writes when its input ends.
WRITER = 'exec 3<>"$0"; echo; read x; printf new >&3'
# It begins no change before its input ends, and succeeds if each one fails with EIO.
REFUSED = """echo; read x
for change in "tee $0" "touch $0.new" "mkdir $0.new" "ln -s $0 $0.new" "ln $0 $0.new" "mv $0 $0.new" \\
    "rm $0" "chmod 600 $0" "truncate -s 0 $0" "setfattr -n user.a $0" "dd of=$0 conv=notrunc if=/proc/version"; do
    $change 2>&1 | grep -q Input/output || exit 1
done"""
# It waits for a line, and renames while the mount stands still.
RENAMER = 'echo; read x; mv "$0" "$0.new"'
# It holds a lock for its users, and changes another file when its input ends.
SERVER = """
import ctypes, fcntl, os, sys
ctypes.CDLL(None).prctl(15, b'smbd[192.0.2.1]')
fcntl.lockf(os.open('server.lock', os.O_RDWR | os.O_CREAT), fcntl.LOCK_EX)
print(flush=True)
sys.stdin.read()
with open('served', 'w') as file:
    file.write('new')
"""


def check(what: str, holds: bool) -> None:
    print('ok:' if holds else 'not ok:', what, flush=True)


def error_of(call: Callable[..., Any], *arguments: Any) -> int | None:
    try:
        call(*arguments)
    except OSError as error:
        return error.errno
    return None


def content(path: str) -> bytes:
    with open(path, 'rb') as file:
        return file.read()


def start(*command: str) -> 'subprocess.Popen[bytes]':
    child = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    assert child.stdout and child.stdout.readline()
    return child


class Stranger:
    """A program that is no child of this process, and so has no part in its locks."""

    def __init__(self, *command: str) -> None:
        self.child = start('setsid', '-f', 'sh', '-c', '"$@"; echo $?', 'sh', *command)
        self.child.wait()

    def go_on(self) -> None:
        assert self.child.stdin
        self.child.stdin.close()

    def succeeds(self) -> bool:
        self.go_on()
        assert self.child.stdout
        return self.child.stdout.read().split()[-1:] == [b'0']


def succeeds(child: 'subprocess.Popen[bytes]') -> bool:
    child.communicate()
    return child.returncode == 0


def other_can_read(name: str) -> bool:
    return subprocess.run(['cat', name], capture_output=True).returncode == 0


DIRTY = 'data', 'reopened', 'emptied', 'unheard'
for name in *DIRTY, 'lock', 'clean', 'mapped', 'job', 'script', 'bystander', 'spared', 'sound', \
        'named', 'in-dir', 'late', 'early':
    with open(f'{there}/{name}', 'wb') as new:
        new.write(b'old')
os.mkdir(f'{there}/dir.lock')
os.listdir(here)
os.chdir(here)
fds = {name: os.open(name, os.O_RDWR) for name in (*DIRTY, 'lock', 'clean', 'mapped')}
data, clean, reader = fds['data'], fds['clean'], os.open('data', os.O_RDONLY)
mapping = mmap.mmap(fds['mapped'], 3)
os.read(reader, 3)
fcntl.flock(fds['lock'], fcntl.LOCK_EX)
child = start('sh', '-c', REFUSED, 'named')
job = Stranger('flock', 'job.lock', 'sh', '-c', WRITER, 'job')
script = Stranger('sh', '-c', 'exec 9>script.lock; flock 9; ' + WRITER, 'script')
under_dir = Stranger('flock', 'dir.lock', 'sh', '-c', 'cat in-dir >&2;' + REFUSED, 'in-dir')
late = Stranger('flock', 'late.lock', 'sh', '-c', RENAMER, 'late')
server = Stranger(sys.executable, '-c', SERVER)
spared = Stranger('flock', 'spared.lock', 'sh', '-c', WRITER, 'spared')
bystander = Stranger('sh', '-c', WRITER, 'bystander')
early = Stranger('sh', '-c', RENAMER, 'early')

# The writer is another thread than the one that is told later.
thread = threading.Thread(target=lambda: [os.write(fds[name], b'new') for name in DIRTY])
thread.start()
thread.join()
os.kill(mounter, signal.SIGSTOP)
try:
    for name in 'lock', 'job.lock', 'script.lock', 'late.lock':
        fcntl.flock(os.open(f'{there}/{name}', os.O_RDWR), fcntl.LOCK_EX)
    fcntl.lockf(os.open(f'{there}/server.lock', os.O_RDWR), fcntl.LOCK_EX)
    directory = os.open(f'{there}/dir.lock', os.O_RDONLY)
    fcntl.flock(directory, fcntl.LOCK_EX)
    os.listdir(directory)
    late.go_on()
    early.go_on()
finally:
    os.kill(mounter, signal.SIGCONT)

check('a rename under a lock that was taken meanwhile fails', not late.succeeds() and os.path.exists('late'))
check('that of another program succeeds', early.succeeds() and os.path.exists('early.new'))
check('a child of the holder changes nothing', succeeds(child) and content(f'{there}/named') == b'old')
check('nor does a job that has lost the lock of a directory', under_dir.succeeds())
check('a file server goes on with other files', server.succeeds() and content(f'{there}/served') == b'new')
check('the holder changes nothing', error_of(os.mkdir, 'new') == errno.EIO and error_of(os.fchmod, clean, 0) == errno.EIO)
fcntl.flock(fds['lock'], fcntl.LOCK_UN)

check('a file with lost writes replaces no other', error_of(os.rename, 'unheard', 'sound') == errno.EIO)
check('nor by an exchange or a link',
      ctypes.CDLL(None).renameat2(AT_FDCWD, b'sound', AT_FDCWD, b'unheard', RENAME_EXCHANGE) != 0
      and error_of(os.link, 'unheard', 'linked') == errno.EIO)

check('an upgrade keeps all that follows', subprocess.run(sys.argv[4:], stdout=sys.stderr, cwd='/').returncode == 0)
fresh = os.open('sound', os.O_RDWR)
calls: list[tuple[Any, ...]] = [
    (os.fsync, data), (os.pread, data, 3, 0), (os.pwrite, data, b'x', 0), (os.lseek, data, 0, os.SEEK_END),
    (os.lseek, data, 0, os.SEEK_DATA), (os.ftruncate, data, 1), (os.posix_fallocate, data, 0, 9),
    (os.copy_file_range, data, fresh, 1, 0, 0), (os.pread, reader, 3, 0), (os.fsync, reader)]
check('each call through an open description fails', all(error_of(*call) == errno.EIO for call in calls))
check('a writer that was told can open the file again', all(content('data') == b'old' for _ in range(5)))
check('the old descriptions stay stopped', all(error_of(*call) == errno.EIO for call in calls))

error_of(os.link, 'reopened', 'linked')
check('a writer that was not told cannot read the old data', error_of(content, 'reopened') == errno.EIO)
check('after that error it can, and so can others', content('reopened') == b'old' and other_can_read('reopened'))
again = os.open('reopened', os.O_RDONLY)
check('the first fsync still fails', [error_of(os.fsync, again) for _ in range(2)] == [errno.EIO, None])
emptied = os.open('emptied', os.O_WRONLY | os.O_TRUNC)
check('an emptied file is sound', os.write(emptied, b'x') == 1 and not error_of(os.fsync, emptied))

calls = [(os.write, clean, b'new'), (os.ftruncate, clean, 0), (os.posix_fallocate, clean, 0, 9),
         (os.copy_file_range, fresh, clean, 1, 0, 1)]
check('a former holder changes no other open file', all(error_of(*call) == errno.ESTALE for call in calls))
mapping[:] = b'new'
check('nor through a mapping', bool(error_of(mapping.flush)) and content(f'{there}/mapped') == b'old')
check('it can read, and write to files that it opens later',
      os.read(clean, 9) == b'old' and os.write(fresh, b'new') == 3 and not error_of(os.fsync, fresh))
check('the program of flock(1) is stopped', not job.succeeds() and content(f'{there}/job') == b'old')
check('so is a script that has locked a descriptor', not script.succeeds() and content(f'{there}/script') == b'old')
check('a program whose lock nobody took goes on', spared.succeeds() and content(f'{there}/spared') == b'new')
check('a process without a lock goes on', bystander.succeeds() and content(f'{there}/bystander') == b'new')
check('the refused page of the mapping is a loss, which a sync reports',
      subprocess.run(['sync', 'mapped'], capture_output=True).returncode != 0)
