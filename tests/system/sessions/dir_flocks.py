"""dir_flocks.py HERE THERE PID: flock(2) on a directory that two mounts show.

PID is the process of the mount that has HERE.
"""
import errno
import os
import select
import signal
import subprocess
import sys
from fcntl import flock
from pathlib import Path

from lock_programs import EX, HANGS, NB, SH, UN, Program, end_programs, soon
from lockers import verdict

OPEN: dict[str, int] = {}
ADD_ONE = 'n=$(cat "$0/n") && echo $((n + 1)) >"$0/$$" && mv "$0/$$" "$0/n"'
JOBS = 15


def open_dir(_, path, flags=0):
    OPEN["dir"] = os.open(path, os.O_RDONLY | flags)


def lock(_, operation):
    flock(OPEN["dir"], operation)


def close_dir(_):
    os.close(OPEN.pop("dir"))


def make(_, path):
    Path(path).write_text("made")


def make_in_child(_, path):
    subprocess.run(["touch", path], check=True)


def write_and_keep_open(_, path):
    os.write(os.open(path, os.O_WRONLY | os.O_CREAT), b"kept open")


def walk(_, path):
    assert len(list(os.walk(path))) > 5


def list_dir(_):
    os.listdir(OPEN["dir"])


def leave_to_daemon(_, pid_file):
    """The process that has opened the directory ends."""
    child = os.fork()
    if child == 0:
        signal.pause()
    Path(pid_file).write_text(str(child))
    os._exit(0)


def opener(path, flags=0):
    program = Program("/dev/null")
    assert program(open_dir, path, flags) == 0
    return program


def holder(path, mode=EX):
    """After its change, the cluster has the lock."""
    program = opener(path)
    assert program(lock, mode) == 0 and program(make, f"{path}/held") == 0
    return program


def can_lock(path, option="-x"):
    return subprocess.run(["flock", "-n", option, path, "true"], check=False).returncode == 0


def jobs_take_turns(here, there):
    Path(f"{here}/n").write_text("0")
    loop = f'for _ in $(seq {JOBS}); do flock "$0" sh -c \'{ADD_ONE}\' "$0" || exit; done'
    loops = [subprocess.Popen(["sh", "-c", loop, path]) for path in (here, there, here, there)]
    return [one.wait() for one in loops] == [0] * 4 and int(Path(f"{there}/n").read_text()) == 4 * JOBS


def children_of_a_holder_list_its_directory(here, there):
    """Each child has the holder's descriptor besides its own."""
    scripts = ['flock "$0" ls "$0"', 'flock "$0" find "$0"', 'exec 9<"$0"; flock 9; ls "$0"; true',
               'exec 9<"$0"; flock 9; ls "$0"; (sleep 0.1; ls "$0") &',
               'exec 9<"$0"; flock 9; ls "$0"; ls "$0" &']
    Path(f"{here}/file").touch()
    outputs = [subprocess.check_output(["sh", "-c", script, here], timeout=60) for script in scripts]
    return [output.count(b"file") for output in outputs] == [1, 1, 1, 2, 2] and soon(lambda: can_lock(there))


def the_kernel_refuses_what_another_host_has(here, there):
    os.listdir(there)
    first = holder(here)
    refused = [can_lock(there), can_lock(there, "-s"), os.listdir(there)]
    assert first(close_dir) == 0
    return refused == [False, False, ["held"]] and soon(lambda: can_lock(there))


def shared_locks_admit_each_other(here, there):
    first, second = holder(here, SH), holder(there, SH)
    refused = not can_lock(here) and not can_lock(there) and can_lock(there, "-s")
    assert first(lock, UN) == 0 and second(lock, UN) == 0
    return refused and soon(lambda: can_lock(here))


def a_waiter_gets_the_lock_and_the_data_after_an_unlock(here, there):
    first = holder(here)
    second = opener(there)
    waits = second.waits(lock, EX)
    assert first(write_and_keep_open, f"{here}/data") == 0 and first(lock, UN) == 0
    return waits and second.result() == 0 and Path(f"{there}/data").read_text() == "kept open"


def a_lock_without_a_request_reaches_the_cluster(here, there):
    assert can_lock(there) and os.listdir(there) == []
    assert opener(here)(lock, EX) == 0
    return soon(lambda: not can_lock(there))


def a_lock_that_the_kernel_grants_waits_at_the_next_request(here, there):
    second, third = opener(there), opener(there)
    first = holder(here, SH)
    assert second(lock, EX | NB) == 0
    waits = second.waits(make, f"{there}/late") and second.result(1) == HANGS
    others_go_on = third(make, f"{there}/other") == 0
    assert first(close_dir) == 0
    return waits and others_go_on and second.result() == 0


def a_killed_waiter_leaves_nothing(here, there):
    second = opener(there)
    first = holder(here)
    assert second(lock, EX | NB) == 0 and second.waits(make, f"{there}/late")
    second.process.kill()
    second.process.join()
    assert first(close_dir) == 0
    return soon(lambda: can_lock(here)) and os.listdir(here) == ["held"]


def a_program_that_has_walked_a_tree_locks_too(here, there):
    os.makedirs(f"{here}/a/b/c/d/e/f")
    program = Program("/dev/null")
    assert program(walk, here) == 0
    assert program(open_dir, here, os.O_DIRECTORY | os.O_NONBLOCK) == 0
    return program(lock, EX) == 0 and program(make, f"{here}/held") == 0 and not can_lock(there)


def the_child_of_a_walker_waits_for_the_lock(here, there):
    os.makedirs(f"{there}/a/b/c/d/e/f")
    walker = opener(there)
    assert walker(walk, there) == 0 and walker(make_in_child, f"{there}/early") == 0
    first = holder(here, SH)
    assert walker(lock, EX | NB) == 0
    waits = walker.waits(make_in_child, f"{there}/late") and not os.path.exists(f"{here}/late")
    assert first(close_dir) == 0
    return waits and walker.result() == 0


def a_job_in_the_background_waits_for_the_lock(here, there):
    """The job has the locked descriptor, and is no descendant of its opener."""
    results = []
    for start in 'job &', '(job &); read x', 'job & exec 9<&-; read x':
        script = f'job() {{ touch "$0/late" && echo done; }}; exec 9<"$0"; echo; read x; flock 9; echo; {start}'
        with subprocess.Popen(["sh", "-c", script, there], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              bufsize=0) as shell:
            shell.stdout.readline()
            first = holder(here, SH)
            shell.stdin.write(b"\n")
            shell.stdout.readline()
            waits = not select.select([shell.stdout], [], [], 1)[0]
            assert first(close_dir) == 0
            results.append(waits and shell.stdout.readline() == b"done\n")
            shell.kill()
        assert soon(lambda: can_lock(here)) and soon(lambda: can_lock(there))
    return results == [True] * 3


def a_cleaner_that_locks_and_lists_waits_for_a_job(here, there):
    cleaner = opener(there, os.O_DIRECTORY | os.O_NONBLOCK)
    job = holder(here, SH)
    assert cleaner(lock, EX | NB) == 0
    waits = cleaner.waits(list_dir)
    late = opener(there, os.O_DIRECTORY | os.O_NONBLOCK)
    refused = late(lock, EX | NB) == errno.EAGAIN
    assert job(close_dir) == 0
    return waits and refused and cleaner.result() == 0


def a_daemon_keeps_the_lock_of_its_parent(here, there):
    pid_file = Path(f"{here}/../daemon.pid")
    program = opener(here)
    assert program(lock, EX) == 0
    program.begin(leave_to_daemon, pid_file)
    program.process.join()
    is_kept = soon(lambda: not can_lock(there))
    os.kill(int(pid_file.read_text()), signal.SIGKILL)
    return is_kept and soon(lambda: can_lock(there))


def an_upgrade_keeps_a_waiter_out(here, there):
    first = holder(there)
    second = opener(here)
    assert second.waits(lock, EX)
    program = os.readlink(f"/proc/{sys.argv[3]}/exe")
    subprocess.run(["nsenter", "-t", sys.argv[3], "--net", program, "--upgrade", sys.argv[1]], check=True,
                   stdout=sys.stderr)
    assert second.result() == 0
    waits = second.waits(make, f"{here}/late")
    assert first(close_dir) == 0
    return waits and second.result() == 0


def a_lock_outlives_a_crash_of_its_mount(here, there):
    first = holder(here)
    Program(f"{here}/__db.001")
    os.kill(int(sys.argv[3]), signal.SIGKILL)
    is_kept = (first(make, f"{here}/after") == 0 and not can_lock(there)
               and Program("/dev/null")(open_dir, f"{there}/__db.001", os.O_RDWR) == errno.ENOLCK)
    assert first(lock, UN) == 0
    return is_kept and soon(lambda: can_lock(there))


SCENES = [jobs_take_turns, children_of_a_holder_list_its_directory,
          the_kernel_refuses_what_another_host_has, shared_locks_admit_each_other,
          a_waiter_gets_the_lock_and_the_data_after_an_unlock, a_lock_without_a_request_reaches_the_cluster,
          a_lock_that_the_kernel_grants_waits_at_the_next_request, a_killed_waiter_leaves_nothing,
          a_program_that_has_walked_a_tree_locks_too, a_cleaner_that_locks_and_lists_waits_for_a_job,
          the_child_of_a_walker_waits_for_the_lock, a_job_in_the_background_waits_for_the_lock,
          a_daemon_keeps_the_lock_of_its_parent, an_upgrade_keeps_a_waiter_out, a_lock_outlives_a_crash_of_its_mount]

if __name__ == "__main__":
    for scene in SCENES:
        os.mkdir(f"{sys.argv[1]}/{scene.__name__}")
        try:
            verdict(scene.__name__.replace("_", " "), scene(*(f"{top}/{scene.__name__}" for top in sys.argv[1:3])))
        finally:
            end_programs()
