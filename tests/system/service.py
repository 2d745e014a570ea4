"""Runs a command of a systemd unit with the unit's restrictions, without systemd.

service.py UNIT KEY CGROUP: KEY is ExecStart or the like; CGROUP is the directory
of the service. A setting that is not known here is an error.
"""
import ctypes
import errno
import mmap
import os
import pwd
import socket
import subprocess
import sys

# These do not restrict what the node does in a test.
IGNORED = """Description Documentation After Wants RequiresMountsFor WantedBy Type
    NotifyAccess ExecStartPre ExecStart ExecReload KillMode TimeoutStopSec
    TimeoutStartSec WatchdogSec Restart RestartSec RuntimeDirectory
    RuntimeDirectoryMode StateDirectory StateDirectoryMode LimitNOFILE LimitNICE
    LimitRTPRIO RemoveIPC ProtectHostname ProtectKernelLogs ProtectKernelModules
    PrivateMounts LockPersonality SystemCallArchitectures""".split()
MOUNTS = {
    "ProtectSystem=strict": "mount -o remount,bind,ro /",
    "ProtectKernelTunables=yes": "ro /sys; ro /sys/fs/bpf",
    "ProtectControlGroups=yes": 'ro "${0%/*}"',
    "Delegate=yes": 'mount --bind "$0" "$0"; mount -o remount,bind,rw "$0"',
    "PrivateDevices=yes": "empty /dev 755; mknod -m 666 /dev/null c 1 3;"
                          "mknod -m 666 /dev/urandom c 1 9",
    "PrivateTmp=yes": "empty /tmp 1777",
    "ProtectHome=yes": "empty /home 0; empty /root 0",
}
HELPERS = """ro() { mount --rbind $1 $1; mount -o remount,bind,ro $1; }
    empty() { mount -t tmpfs -o mode=$2 none $1; }"""
CLONE_NEWNS = 0x20000
ALLOW, FAIL_WITH, MASKED_EQ = 0x7fff0000, 0x50000, 7
SECCOMP = ctypes.CDLL("libseccomp.so.2")
SECCOMP.seccomp_init.restype = ctypes.c_void_p


class Comparison(ctypes.Structure):
    _fields_ = [("argument", ctypes.c_uint), ("operator", ctypes.c_int),
                ("mask", ctypes.c_uint64), ("value", ctypes.c_uint64)]


def read_unit(path):
    unit = {}
    with open(path) as lines:
        for line in lines:
            if line[0].isalpha():
                key, value = line.split("=", 1)
                unit.setdefault(key, []).extend(value.split())
    return unit


def expand(names):
    for name in names:
        if name.startswith("@"):
            text = subprocess.check_output(["systemd-analyze", "syscall-filter", name], text=True)
            yield from expand(line.strip() for line in text.splitlines()[1:] if "#" not in line)
        else:
            yield name


def load_filter(default, rules):
    context = ctypes.c_void_p(SECCOMP.seccomp_init(default))
    for action, name, test in rules:
        call = SECCOMP.seccomp_syscall_resolve_name(name.encode())
        if call >= 0:
            assert SECCOMP.seccomp_rule_add_array(
                context, action, call, bool(test), test and ctypes.byref(test)) == 0, name
    assert SECCOMP.seccomp_load(context) == 0


def refusals(unit):
    allowed = {getattr(socket, name) for name in unit.pop("RestrictAddressFamilies")}
    for family in set(range(64)) - allowed:
        yield FAIL_WITH | errno.EAFNOSUPPORT, "socket", Comparison(0, MASKED_EQ, 0xffff, family)
    if unit.pop("MemoryDenyWriteExecute", None):
        for name, bits in ("mmap", mmap.PROT_WRITE | mmap.PROT_EXEC), ("mprotect", mmap.PROT_EXEC):
            yield FAIL_WITH | errno.EPERM, name, Comparison(2, MASKED_EQ, bits, bits)
    # A filter cannot see the arguments of these two calls.
    for key, name in ("RestrictNamespaces", "clone3"), ("RestrictSUIDSGID", "openat2"):
        if unit.pop(key, None):
            yield FAIL_WITH | errno.ENOSYS, name, None


def restrict_calls(unit):
    allowed = set(expand(unit.pop("SystemCallFilter")))
    load_filter(ALLOW, refusals(unit))
    load_filter(FAIL_WITH | getattr(errno, *unit.pop("SystemCallErrorNumber")),
                ((ALLOW, name, None) for name in allowed))


def restrict_files(unit, cgroup):
    script = [HELPERS]
    for pair in unit.pop("BindPaths"):
        source, target = pair.lstrip("-").split(":")
        if os.path.exists(source):
            script.append(f"mkdir -p {target}; mount --bind {source} {target}")
    for path in unit.pop("ReadWritePaths"):
        if os.path.isdir(path := path.lstrip("-")):
            script.append(f"mount --rbind {path} {path}")
    for setting, commands in MOUNTS.items():
        key, value = setting.split("=")
        assert unit.pop(key) == [value], setting
        script.append(commands)
    assert ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    subprocess.run(["sh", "-ec", "\n".join(script), cgroup], check=True)


def setpriv(unit, user):
    def capabilities(key):
        return "-all" + "".join(",+" + name[4:].lower() for name in unit.pop(key))

    ambient = capabilities("AmbientCapabilities")
    assert unit.pop("NoNewPrivileges") == ["yes"]
    return ["setpriv", f"--reuid={user.pw_uid}", f"--regid={user.pw_gid}", "--clear-groups",
            "--no-new-privs", f"--inh-caps={ambient}", f"--ambient-caps={ambient}",
            "--bounding-set=" + capabilities("CapabilityBoundingSet")]


def main(path, key, cgroup):
    unit = read_unit(path)
    user = pwd.getpwnam(*unit.pop("User"))
    os.environ.update((pair.split("=") for pair in unit.pop("Environment")), USER=user.pw_name)
    os.chdir("/")
    command = [os.path.expandvars(word) for word in unit[key]]
    if command[0].startswith("+"):
        os.execv(command[0][1:], command)
    for name in cgroup, f"{cgroup}/cgroup.procs":
        os.chown(name, user.pw_uid, user.pw_gid)
    with open(f"{cgroup}/cgroup.procs", "w") as members:
        members.write("0")
    restrict_files(unit, cgroup)
    os.umask(int(*unit.pop("UMask"), 8))
    restrict_calls(unit)
    command = setpriv(unit, user) + command
    assert set(unit) <= set(IGNORED), set(unit) - set(IGNORED)
    os.execvp(command[0], command)


if __name__ == "__main__":
    main(*sys.argv[1:])
