"""The probes of suspend.sh. The first one suspends the machine.

    sleep FILE PID bare|systemd running|stopped
        Suspend while the kernel has the attributes of FILE. Prints who answers
        the next look: "kernel" or "mount". PID is the mount's process.
    die MOUNTPOINT PID SIGNAL OTHER_MOUNTPOINT OTHER_PID
        Kill the mount while it waits for the lock of a directory. Prints whether
        the lock's holder "returns" or "hangs".
"""
import glob
import os
import pathlib
import resource
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable


def slept() -> float:
    return time.clock_gettime(time.CLOCK_BOOTTIME) - time.monotonic()


def look_waits(path: str) -> bool:
    """A request to the mount puts the caller to sleep."""
    before = resource.getrusage(resource.RUSAGE_THREAD).ru_nvcsw
    os.stat(path)
    return resource.getrusage(resource.RUSAGE_THREAD).ru_nvcsw > before


def await_fresh_timeout(path: str) -> None:
    for waits in False, True, False:
        while look_waits(path) != waits:
            pass


def suspend_by_systemd(prepare: Callable[[], None]) -> None:
    """systemd-sleep reads its configuration before the hook, and waits for this pipe."""
    pipe = pathlib.Path('/run/systemd/sleep.conf.d/wait.conf')
    pipe.parent.mkdir(exist_ok=True)
    os.mkfifo(pipe)
    subprocess.run(['systemctl', 'start', '--no-block', 'systemd-suspend.service'], check=True)
    with pipe.open('w'):
        pipe.unlink()
        prepare()


def sleep(path: str, pid: str, way: str, state: str) -> str:
    """No look runs during the suspend: Linux 6.1 cannot freeze a caller of FUSE."""
    lent, before = 0.0, slept()

    def prepare() -> None:
        nonlocal lent
        alarm = pathlib.Path('/sys/class/rtc/rtc0/wakealarm')
        alarm.write_text('0')
        alarm.write_text('+8')
        await_fresh_timeout(path)
        lent = time.monotonic()
        if state == 'stopped':
            os.kill(int(pid), signal.SIGSTOP)

    pathlib.Path('/sys/power/mem_sleep').write_text('deep')
    pathlib.Path('/sys/power/sync_on_suspend').write_text('0')
    await_fresh_timeout(path)
    if way == 'bare':
        prepare()
        pathlib.Path('/sys/power/state').write_text('mem')
    else:
        suspend_by_systemd(prepare)
    while slept() < before + 0.5:
        time.sleep(0.02)
    time.sleep(0.05)
    threading.Timer(1, os.kill, (int(pid), signal.SIGCONT)).start()
    is_late = time.monotonic() > lent + 0.7
    if not look_waits(path):
        return 'kernel'
    return 'mount, but the timeout may be over' if is_late else 'mount'


def drops_a_name(pid: str) -> bool:
    return any('fuse_reverse_inval_entry' in pathlib.Path(stack).read_text()
               for stack in glob.glob(f'/proc/{pid}/task/*/stack'))


def die(mountpoint: str, pid: str, name: str, other: str, other_pid: str) -> str:
    """An unlink waits for the other mount. A look at its directory starts a drop."""
    directory = tempfile.mkdtemp(dir=mountpoint)
    path = f'{directory}/f'
    pathlib.Path(path).touch()
    await_fresh_timeout(other + path.removeprefix(mountpoint))
    await_fresh_timeout(path)
    holder = threading.Thread(target=os.unlink, args=(path,), daemon=True)
    threading.excepthook = lambda _: None
    os.kill(int(other_pid), signal.SIGSTOP)
    holder.start()
    while holder.is_alive() and not drops_a_name(pid):
        threading.Thread(target=os.stat, args=(directory,), daemon=True).start()
        time.sleep(0.05)
    waited = holder.is_alive()
    os.kill(int(pid), signal.Signals['SIG' + name])
    os.kill(int(other_pid), signal.SIGCONT)
    holder.join(10)
    if holder.is_alive():
        subprocess.run(['umount', '-fic', mountpoint], stderr=subprocess.DEVNULL)
        return 'hangs'
    return 'returns' if waited else 'no drop has waited'


if __name__ == '__main__':
    print(globals()[sys.argv[1]](*sys.argv[2:]))
