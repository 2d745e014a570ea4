"""Starts raftfs-csi on this test host and calls it: csi_calls.py node|client CONFIG."""
import concurrent.futures
import contextlib
import errno
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import time

import csi_pb2 as pb
import grpc

CONFIG = sys.argv[2]
ENDPOINT = "unix:///run/csi.sock"
MIB = 1 << 20
METHODS = {
    "GetPluginInfo": ("Identity", pb.Empty, pb.Identity),
    "Probe": ("Identity", pb.Empty, pb.Readiness),
    "CreateVolume": ("Controller", pb.CreateVolume, pb.VolumeReply),
    "DeleteVolume": ("Controller", pb.VolumeId, pb.Empty),
    "ControllerGetVolume": ("Controller", pb.VolumeId, pb.VolumeReply),
    "ControllerExpandVolume": ("Controller", pb.Expand, pb.Size),
    "ControllerPublishVolume": ("Controller", pb.Empty, pb.Empty),
    "ValidateVolumeCapabilities": ("Controller", pb.Validate, pb.Verdict),
    "GetCapacity": ("Controller", pb.GetCapacity, pb.Size),
    "ListVolumes": ("Controller", pb.List, pb.VolumeList),
    "CreateSnapshot": ("Controller", pb.CreateSnapshot, pb.SnapshotReply),
    "DeleteSnapshot": ("Controller", pb.SnapshotId, pb.Empty),
    "ListSnapshots": ("Controller", pb.List, pb.SnapshotList),
    "NodeGetInfo": ("Node", pb.Empty, pb.NodeInfo),
    "NodeStageVolume": ("Node", pb.Stage, pb.Empty),
    "NodePublishVolume": ("Node", pb.Publish, pb.Empty),
    "NodeUnpublishVolume": ("Node", pb.VolumeAt, pb.Empty),
    "NodeUnstageVolume": ("Node", pb.VolumeAt, pb.Empty),
    "NodeGetVolumeStats": ("Node", pb.VolumeAt, pb.Stats),
}
BLOCK = {"block": {}, "access_mode": {"value": 1}}
threads = concurrent.futures.ThreadPoolExecutor(40)
drivers: list[subprocess.Popen[bytes]] = []


def check(what, holds):
    print("ok:" if holds else "not ok:", what, flush=True)


def eventually(condition):
    end = time.monotonic() + 90
    while not condition():
        if time.monotonic() > end:
            return False
        time.sleep(0.1)
    return True


def run(*words):
    return subprocess.run(words, capture_output=True, text=True)


def raftfs(*words):
    return run("raftfs", "-c", CONFIG, *words)


def start_driver():
    global channel
    driver = subprocess.Popen(
        ["raftfs-csi", "--source", CONFIG, "--node-id", "here", "--name", "my.csi",
         "--kubelet", "/run/link", "--kubelet", "/run/kubelet"],
        env=os.environ | {"CSI_ENDPOINT": ENDPOINT})
    drivers.append(driver)
    channel = grpc.insecure_channel(ENDPOINT, [("grpc.initial_reconnect_backoff_ms", 100)])
    assert eventually(lambda: code(call, "GetPluginInfo") == "OK")


def stop_driver(number: int) -> int:
    drivers[-1].send_signal(number)
    return drivers.pop().wait()


def call(method, timeout=120, **fields):
    service, request, reply = METHODS[method]
    send = channel.unary_unary(f"/csi.v1.{service}/{method}")
    return reply.FromString(send(request(**fields).SerializeToString(), timeout))


def code(function, *arguments, **fields):
    try:
        function(*arguments, **fields)
        return "OK"
    except grpc.RpcError as error:
        return error.code().name


def expect(wanted, what, function, *arguments, **fields):
    got = code(function, *arguments, **fields)
    check(f"{what}: {wanted}" + (f", not {got}" if got != wanted else ""), got == wanted)


def pairs(**values):
    return [{"key": key, "value": value} for key, value in values.items()]


def use(*flags, mode=5, fs_type=""):
    return {"mount": {"mount_flags": flags, "fs_type": fs_type}, "access_mode": {"value": mode}}


def create(name, size=8 * MIB, limit=0, how=None, **fields):
    return call("CreateVolume", name=name, volume_capabilities=[how or use()],
                capacity_range={"required_bytes": size, "limit_bytes": limit}, **fields).volume


def expand(volume, size, limit=0):
    return call("ControllerExpandVolume", volume_id=volume,
                capacity_range={"required_bytes": size, "limit_bytes": limit}).bytes


def stage(volume, how=None, at=None, **fields):
    call("NodeStageVolume", volume_id=volume, volume_capability=how or use(),
         staging_target_path=at or f"/mnt/{volume}.staged", **fields)


def publish(volume, target, how=None, **fields):
    call("NodePublishVolume", volume_id=volume, volume_capability=how or use(),
         staging_target_path=f"/mnt/{volume}.staged", target_path=f"/mnt/{target}", **fields)
    return pathlib.Path("/mnt", target)


def attach(volume, how=None, **fields):
    stage(volume, how, **fields)
    return publish(volume, volume, how, **fields)


def detach(volume, *targets):
    for target in (volume, *targets):
        call("NodeUnpublishVolume", volume_id=volume, path=f"/mnt/{target}")
    call("NodeUnstageVolume", volume_id=volume, path=f"/mnt/{volume}.staged")


def stats(volume):
    return call("NodeGetVolumeStats", volume_id=volume, path=f"/mnt/{volume}")


def mounts():
    return run("findmnt", "-lno", "TARGET", "-t", "fuse.raftfs,fuseblk.raftfs").stdout.split()


def mount_pids(volume):
    """The mount's process and its watcher."""
    server = run("pgrep", "-nf", f"raftfs-mount -o.*/mnt/{volume}.staged").stdout.strip()
    return [int(pid) for pid in [server, *run("pgrep", "-P", server).stdout.split()]]


def write(path, data=b"x"):
    """Returns the errno."""
    try:
        with open(path, "wb") as file:
            file.write(data)
            file.flush()
            os.fsync(file)
        return 0
    except OSError as error:
        return error.errno


def command_line():
    check("the options name driver and node",
          (call("GetPluginInfo").name, call("NodeGetInfo").id) == ("my.csi", "here"))
    check("only root may open the socket", os.stat("/run/csi.sock").st_mode & 0o777 == 0o600)
    old = grpc.insecure_channel(ENDPOINT, [("grpc.default_authority", "/run/csi.sock")])
    expect("OK", "an older kubelet names the socket as the authority",
           old.unary_unary("/pluginregistration.Registration/GetInfo"), b"")
    write("/run/file")
    for status, words in ((2, "--endpoint tcp://localhost:1"), (2, "--endpoint /run/file"),
                          (2, "--name a,b"), (2, "--node-id="), (2, "word"), (1, "--root a"),
                          (2, "--kubelet relative"), (2, "--kubelet /" + "x" * 90), (2, "--kubelet /a " * 9),
                          (1, "--source /missing"), (1, f"--endpoint {ENDPOINT}")):
        result = run("timeout", "60", "raftfs-csi", "--endpoint", "/run/second.sock",
                     "--source", CONFIG, *words.split())
        check(f"{words} is refused", result.returncode == status and result.stderr)


def bad_requests():
    create("a")
    for what, fields in {
            "a negative size": dict(size=-1),
            "a block volume": dict(how=BLOCK),
            "no access mode": dict(how=use(mode=0)),
            "ext4": dict(how=use(fs_type="ext4")),
            "another directory by an option": dict(how=use("ro,subdir=/")),
            "endless options": dict(how=use(*["noatime"] * 99)),
            "an unknown parameter": dict(parameters=pairs(path="/")),
            "a bad mode": dict(parameters=pairs(mode="999")),
            "a bad owner": dict(parameters=pairs(uid="-1")),
            "a mutable parameter": dict(mutable_parameters=pairs(a="b")),
            "an empty source": dict(source={})}.items():
        expect("INVALID_ARGUMENT", what, create, "b", **fields)
    expect("INVALID_ARGUMENT", "no name", create, "")
    expect("INVALID_ARGUMENT", "a long name", create, "n" * 129)
    expect("INVALID_ARGUMENT", "no message",
           channel.unary_unary("/csi.v1.Controller/CreateVolume"), b"\xff")
    expect("INVALID_ARGUMENT", "a bad value of an option", stage, "a", use("session=1ns"))
    expect("INVALID_ARGUMENT", "a relative path", stage, "a", at="mnt")
    expect("OUT_OF_RANGE", "a size above its limit", create, "b", limit=1)
    expect("OUT_OF_RANGE", "a small clone", create, "b", MIB, MIB, source={"volume": {"id": "a"}})
    expect("OUT_OF_RANGE", "shrinking", expand, "a", MIB, MIB)
    expect("ALREADY_EXISTS", "another size", create, "a", 9 * MIB)
    expect("FAILED_PRECONDITION", "staging a block volume", stage, "a", BLOCK)
    expect("FAILED_PRECONDITION", "no staging path", call, "NodePublishVolume", volume_id="a",
           target_path="/mnt/a", volume_capability=use())
    expect("ABORTED", "a foreign token", call, "ListVolumes", starting_token="7")
    expect("UNIMPLEMENTED", "attaching", call, "ControllerPublishVolume")
    long = pairs(**{"csi.storage.k8s.io/pvc/name": "x" * 40000})
    expect("OK", "a request of 40 kB", create, "a", parameters=long)
    expect("RESOURCE_EXHAUSTED", "one of 80 kB", create, "a", parameters=long * 2)
    verdict = call("ValidateVolumeCapabilities", volume_id="a", volume_capabilities=[BLOCK])
    check("a block volume is not confirmed", not verdict.HasField("confirmed") and verdict.objection)
    check("and has no capacity",
          call("GetCapacity").bytes > call("GetCapacity", volume_capabilities=[BLOCK]).bytes == 0)
    check("refused calls leave nothing", len(call("ListVolumes").entries) == 1 and not mounts())


def ids_stay_inside():
    raftfs("mkdir", "-p", "/outside/data")
    raftfs("cp", "/csi/a/record", "/outside/record").check_returncode()
    for volume in ("..", ".", "../outside", "/outside", "a/../../outside", "a/data", ".trash"):
        codes = {code(stage, volume, at="/mnt/x"), code(expand, volume, MIB),
                 code(create, "b", source={"volume": {"id": volume}}),
                 code(create, "b", source={"snapshot": {"id": volume}}),
                 code(call, "CreateSnapshot", name="s", source_volume_id=volume)}
        call("DeleteVolume", volume_id=volume)
        call("DeleteSnapshot", snapshot_id=volume)
        check(f"the id {volume} names nothing", codes == {"NOT_FOUND"})
    call("DeleteVolume", volume_id=create("../outside").id)
    check("and they delete nothing",
          all(raftfs("stat", path).returncode == 0 for path in ("/outside/data", "/csi/a/data")))
    check("a static volume is its directory",
          write(attach("static", context=pairs(path="/outside")) / "f") == 0)
    detach("static")
    call("DeleteVolume", volume_id="static")
    check("which is never deleted", raftfs("cat", "/outside/f").stdout == "x")
    expect("INVALID_ARGUMENT", "the records as a volume", stage, "x", context=pairs(path="/csi"))
    expect("NOT_FOUND", "a missing directory", stage, "x", context=pairs(path="/missing"))


def repeated_calls():
    def at_once(function):
        return set(threads.map(lambda _: code(function, "many"), range(12))) == {"OK"}

    check("12 equal calls at once make one volume, mount and bind",
          at_once(create) and at_once(attach) and len(mounts()) == 2)
    expect("ALREADY_EXISTS", "the same target, read-only", publish, "many", "many",
           is_read_only=True)
    expect("ALREADY_EXISTS", "another volume at that path", stage, "a", at="/mnt/many.staged")
    expect("OK", "the only workload again", publish, "many", "many", use(mode=6))
    expect("FAILED_PRECONDITION", "a second one", publish, "many", "second", use(mode=6))
    check("12 calls undo them", at_once(detach) and not mounts() and not os.path.exists("/mnt/many"))
    first = call("ListVolumes", max_entries=1)
    call("DeleteVolume", volume_id="a")
    rest = call("ListVolumes", max_entries=1, starting_token=first.next_token)
    check("a list goes on after a deleted volume",
          [entry.volume.id for entry in rest.entries] == ["many"] and not rest.next_token)
    for mode in range(1, 8):
        error = write(attach("many", use(mode=mode)) / "f")
        check(f"access mode {mode}", error == (errno.EROFS if mode in (2, 3) else 0))
        detach("many")


def limits_and_copies(name, *flags):
    create(name, parameters=pairs(uid="7", gid="8", mode="2770", files="50"))
    top = attach(name, use("noexec", *flags))
    root, data = top.stat(), os.urandom(12 * MIB)
    check(f"{name}: parameters and options hold",
          (root.st_uid, root.st_gid, root.st_mode & 0o7777) == (7, 8, 0o2770) and
          os.statvfs(top).f_flag & os.ST_NOEXEC and
          [usage.total for usage in stats(name).usage] == [8 * MIB, 50])
    check(f"{name}: the size is a limit", write(top / "f", data) == errno.EDQUOT)
    check(f"{name}: it grows while in use, and never shrinks",
          expand(name, 16 * MIB) == expand(name, MIB) == 16 * MIB and write(top / "f", data) == 0)
    check(f"{name}: its usage is right",
          stats(name).usage[0].used == 12 * MIB and not stats(name).condition.is_abnormal)
    call("CreateSnapshot", name=name, source_volume_id=name)
    write(top / "f", b"later")
    create("clone", 0, source={"volume": {"id": name}}, parameters=pairs(uid="9"))
    errors = [write(top / str(i)) for i in range(55)]
    check(f"{name}: a full volume is abnormal",
          errors[-1] == errno.EDQUOT and stats(name).condition.is_abnormal and
          call("ControllerGetVolume", volume_id=name).status.condition.is_abnormal)
    expect("FAILED_PRECONDITION", f"{name}: deleting it in use", call, "DeleteVolume", volume_id=name)
    detach(name)
    call("DeleteVolume", volume_id=name)
    create("restored", 0, source={"snapshot": {"id": name}})
    check(f"{name}: its snapshot outlives it",
          len(call("ListSnapshots", source_volume_id=name).entries) == 1)
    call("DeleteSnapshot", snapshot_id=name)
    for copy, content in (("restored", data), ("clone", b"later")):
        top = attach(copy)
        check(f"{name}: {copy} has the data and owner",
              (top / "f").read_bytes() == content and top.stat().st_uid == 7)
        detach(copy)
        call("DeleteVolume", volume_id=copy)


def many_snapshots() -> None:
    def cut(name: str) -> bool:
        return bool(call("CreateSnapshot", name=name, source_volume_id="many").snapshot.is_ready)

    names = [f"queued-{number}" for number in range(80)]
    check("80 snapshots at once are all cut", set(threads.map(lambda name: code(cut, name), names)) == {"OK"})
    check("and get ready", eventually(lambda: all(map(cut, names))))
    for name in names:
        call("DeleteSnapshot", snapshot_id=name)


def large_deletion():
    create("large")
    top = attach("large", use("commit=5"))
    for i in range(10000):
        os.mknod(top / str(i))
    detach("large")
    began = time.monotonic()
    call("DeleteVolume", volume_id="large")
    check(f"a volume of 10,000 files is gone after {time.monotonic() - began:.3f} s",
          code(call, "ControllerGetVolume", volume_id="large") == "NOT_FOUND")
    check("and its files follow", eventually(
        lambda: (trash := raftfs("ls", "/csi/.trash")).returncode == 0 and not trash.stdout))


def undeleted(name: str, file_count: int) -> None:
    """With many files, the driver is still emptying its trash during the undelete."""
    raftfs("snapshot", "window", "default")
    create(name, parameters=pairs(uid="7"))
    top = attach(name, use("commit=5"))
    (top / "f").write_bytes(b"kept")
    for i in range(file_count):
        os.mknod(top / str(i))
    detach(name)
    expand(name, 9 * MIB)
    time.sleep(1.1)
    call("DeleteVolume", volume_id=name)
    time.sleep(1.1 if file_count else 0)
    done = raftfs("undelete", f"/csi/{name}")
    check(f"{name}: a deleted volume comes back: {(done.stdout + done.stderr).strip()}", done.returncode == 0)
    check(f"{name}: the driver lists it", name.encode() in call("ListVolumes").SerializeToString())
    top = attach(name)
    check(f"{name}: and mounts it, with its files, its owner and its last size",
          (top / "f").read_bytes() == b"kept" and len(os.listdir(top)) == file_count + 1 and
          top.stat().st_uid == 7 and stats(name).usage[0].total == 9 * MIB)
    detach(name)
    expect("OK", f"{name}: it can be deleted again", call, "DeleteVolume", volume_id=name)


def kill_mount(volume: str) -> None:
    pids = mount_pids(volume)
    for number in (signal.SIGSTOP, signal.SIGKILL):
        for pid in reversed(pids):
            os.kill(pid, number)
    assert eventually(lambda: write(f"/mnt/{volume}/f") == errno.ENOTCONN)


def deaths():
    top = attach("many")
    with open(top / "log", "wb", 0) as log:
        for number, status in ((signal.SIGKILL, -9), (signal.SIGTERM, 0)):
            before = mount_pids("many")
            check(f"the driver ends on {number.name}", stop_driver(number) == status)
            log.write(b"x")
            start_driver()
            check("the next one upgrades the mount", eventually(
                lambda: len(now := mount_pids("many")) == 2 and before[1] not in now))
    check("an open file notices nothing", (top / "log").read_bytes() == b"xx")
    reader = publish("many", "reader", is_read_only=True)
    kill_mount("many")
    check("a dead mount is abnormal", eventually(lambda: "died" in stats("many").condition.text))
    check("that question has replaced it, also for a later driver", write(top / "f") == 0)
    kill_mount("many")
    check("the next workload gets a live one", write(publish("many", "second") / "f") == 0)
    call("NodeGetVolumeStats", volume_id="many", path=str(reader))
    check("a repaired reader stays read-only", write(reader / "f") == errno.EROFS)
    detach("many", "second", "reader")
    check("the dead one can be removed", not mounts() and not os.listxattr("/mnt"))


def stop_mount(volume: str) -> None:
    session = next(line.split()[0] for line in raftfs("sessions").stdout.splitlines()
                   if f"/mnt/{volume}.staged" in line)
    raftfs("sessions", "end", "--force", session).check_returncode()
    assert eventually(lambda: write(f"/mnt/{volume}/f") == errno.EIO)


def stops() -> None:
    create("halted")
    how = use("commit=5", mode=1)
    top = attach("halted", how)
    other = publish("halted", "other", how)
    write(top / "f")
    with open(top / "f", "wb", 0) as running:
        stop_mount("halted")
        check("the status says what helps",
              eventually(lambda: "restart the containers" in raftfs("status").stdout))
        check("a stopped mount is abnormal", "has stopped" in stats("halted").condition.text)
        check("that question has replaced it", write(top / "f") == 0 and write(other / "f") == errno.EIO)
        call("NodeGetVolumeStats", volume_id="halted", path=str(other))
        check("a second workload gets the same new mount",
              write(other / "f") == 0 and other.stat().st_dev == top.stat().st_dev)
        check("a running one keeps the stopped mount", write(f"/proc/self/fd/{running.fileno()}") == errno.EIO)
        check("the fault ends", eventually(lambda: "MOUNT_STOPPED" not in raftfs("status").stdout))
        with contextlib.suppress(OSError):
            running.close()
    stop_mount("halted")
    detach("halted", "other")
    check("a stopped mount can be removed", not mounts())


def single_writers():
    create("single")
    stage("single", use(mode=7), at="/mnt/rival")
    check("a second writer is refused, and leaves no mount",
          code(stage, "single", use(mode=1)) == "ABORTED" and len(mounts()) == 1)
    expect("OK", "a reader beside the one writer", stage, "single", use(mode=4))
    publish("single", "reader", use(mode=4), is_read_only=True)
    expect("ABORTED", "it cannot write too", publish, "single", "single", use(mode=4))
    call("NodeUnstageVolume", volume_id="single", path="/mnt/rival")
    check("until the first has left", write(publish("single", "single", use(mode=4)) / "f") == 0)
    detach("single", "reader")


def registration() -> None:
    socket = "/run/kubelet/plugins_registry/my.csi.sock"

    def is_served_by(node: str) -> bool:
        with grpc.insecure_channel(f"unix://{socket}") as kubelet, contextlib.suppress(grpc.RpcError):
            return bool(pb.NodeInfo.FromString(kubelet.unary_unary("/csi.v1.Node/NodeGetInfo")(b"", 60)).id == node)
        return False

    os.symlink("kubelet", "/run/link")
    for what in ("starts later", "has lost its directory"):
        os.makedirs(os.path.dirname(socket))
        check(f"a kubelet that {what} finds the driver", eventually(lambda: is_served_by("here")))
        os.rename("/run/kubelet", "/run/wiped")
        shutil.rmtree("/run/wiped")
    stop_driver(signal.SIGTERM)
    os.makedirs(os.path.dirname(socket))
    with subprocess.Popen(["raftfs-csi", "--source", CONFIG, "--node-id", "pod", "--endpoint", socket]) as other:
        eventually(lambda: is_served_by("pod"))
        start_driver()
        check("another driver keeps its socket", is_served_by("pod"))
        other.kill()
    check("until it dies", eventually(lambda: is_served_by("here")))
    check("a node gets the label for the helpers",
          [pair.key for pair in call("NodeGetInfo").topology.segments] == ["my.csi/controller"])


def several_modes() -> None:
    for modes, wanted in (((7, 5), "OK"), ((3, 5), "OK"), ((7, 3), "ABORTED"), ((1, 3, 5), "ABORTED")):
        context = call("CreateVolume", name="modes",
                       volume_capabilities=[use(mode=mode) for mode in modes]).volume.context
        how = use(mode=modes[0])
        top = attach("modes", how, context=context)
        other = dict(volume_id="modes", volume_capability=how, context=context,
                     staging_target_path="/mnt/rival", target_path="/mnt/second")
        expect(wanted, f"a second writer with the modes {modes}", call, "NodePublishVolume", **other)
        if modes == (7, 3):
            expect("OK", "but a reader", stage, "modes", how, "/mnt/rival", context=context)
        if modes == (3, 5):
            kill_mount("modes")
            eventually(lambda: "died" in stats("modes").condition.text)
        check("the first one writes", write(top / "f") == 0)
        detach("modes", "second")
        call("NodeUnstageVolume", volume_id="modes", path="/mnt/rival")
    expect("INVALID_ARGUMENT", "an unknown mode", stage, "modes", context=pairs(accessModes="ReadWriteOnce,"))


def fs_group(*flags: str) -> None:
    """Each change in the log gives its file a new ctime."""
    top = attach("many", use(*flags)) / f"group{len(flags)}"
    files = [top, top / "plain", top / "private"]
    name = pathlib.Path("/proc/self/comm")

    def changed_by(program: str) -> list[pathlib.Path]:
        before = {path: path.stat() for path in files}
        name.write_text(program)
        for path, st in before.items():
            os.lchown(path, -1, 77)
            path.chmod(st.st_mode | (0o2770 if path == top else 0o660))
        return [path for path, st in before.items() if path.stat().st_ctime_ns != st.st_ctime_ns]

    top.mkdir()
    for path in files[1:]:
        write(path)
    check(f"fsGroup is applied {flags}", changed_by("kubelet") == files and top.stat().st_gid == 77)
    files[2].chmod(0o600)
    detach("many")
    attach("many", use(*flags))
    check("a kubelet then changes only the file that differs", changed_by("k3s-server") == files[2:])
    check("another program sets each ctime", changed_by("python3") == files)
    detach("many")


def outage():
    create("idle")
    attach("idle")
    top = attach("many", use("timeout=1s"))
    run("nft", "add element inet cut in { 10.77.7.2, 10.77.7.3 }").check_returncode()
    check("in an outage the driver is not ready", eventually(lambda: not call("Probe").ready.value))
    writer = threads.submit(write, top / "waited")
    expect("DEADLINE_EXCEEDED", "a creation waits", create, "late", timeout=1)
    undo = threads.submit(call, "DeleteVolume", volume_id="late")
    list(threads.map(lambda _: code(call, "GetCapacity", timeout=1), range(30)))
    condition = threads.submit(stats, "many")
    expect("OK", "a workload can be removed meanwhile", detach, "idle")
    check("a volume is abnormal", condition.result().condition.is_abnormal)
    check("its writer waits", not writer.done())
    run("nft", "flush set inet cut in").check_returncode()
    check("and succeeds afterwards", writer.result() == 0)
    undo.result()
    expect("NOT_FOUND", "a deletion follows the creation that timed out", call,
           "ControllerGetVolume", volume_id="late")


def remote_client():
    check("a remote client mounts", (attach("many", use("lease")) / "waited").read_bytes() == b"x")
    check("and sees the quota", stats("many").usage[0].total == 8 * MIB)
    detach("many")
    expect("PERMISSION_DENIED", "it cannot set one", create, "far")
    check("and gets no label for the helpers", not call("NodeGetInfo").HasField("topology"))
    fs_group("noatime")
    deaths()


start_driver()
if sys.argv[1] == "node":
    command_line()
    bad_requests()
    ids_stay_inside()
    repeated_calls()
    limits_and_copies("plain")
    limits_and_copies("cached", "lease", "commit=5")
    many_snapshots()
    large_deletion()
    undeleted("slip", 0)
    undeleted("large-slip", 3000)
    deaths()
    stops()
    single_writers()
    registration()
    several_modes()
    fs_group()
    fs_group("fast", "nosuspend")
    outage()
else:
    remote_client()
