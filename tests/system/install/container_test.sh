#!/usr/bin/env bash
# The nodes of contrib/docker under the restrictions of containers and of older
# kernels. Namespaces stand in for a container engine.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

CAPS=-all,+chown,+dac_override,+fowner,+fsetid,+kill,+setgid,+setuid,+setpcap
CAPS+=,+net_bind_service,+net_raw,+sys_chroot,+mknod,+audit_write,+setfcap

# Becomes process 1 in a read-only root with node N's volumes. SETUP is a shell
# command that runs in that root's directory before.
contain() { # N SETUP command...
	# shellcheck disable=SC2016 # for the inner shell
	exec "$ON" "$1" unshare --mount --pid --kill-child bash -ec '
		mount -o bind,ro "$1/root" "$1/root"
		cd "$1/root"
		mount -o bind,ro /usr usr
		mount -o bind,ro "$1/etc/n$2" etc/raftfs
		mount --bind "$1/n$2/data" var/lib/raftfs
		mount --bind "$1/n$2/run" run/raftfs
		mount --bind /dev/null dev/null
		mount -t proc proc proc
		eval "$3"
		pivot_root . mnt
		umount -l /mnt
		PATH=/opt:$PATH exec setpriv --bounding-set "${@:4}"
	' - "$W" "$1" "$2" "$CAPS" "${@:3}"
}

run_node() { # N SETUP [wrapper...]
	(contain "$@" raftfs-supervisor) >"$W/n$1/log" 2>&1 &
	supervisor_pid[$1]=$!
}

fails_with() { # TEXT SETUP command...: with exactly one line
	! (contain 1 "$2" timeout 60 "${@:3}") >"$W/out" 2>&1 &&
		cat "$W/out" && [ "$(wc -l <"$W/out")" = 1 ] && grep -q "$1" "$W/out"
}

world 3
mkdir -p "$W"/root/{usr,opt,proc,mnt,dev/shm,{etc,run,var/lib}/raftfs}
for dir in bin sbin lib lib64; do ln -s "usr/$dir" "$W/root/$dir"; done
touch "$W/root/dev/null"
echo 'nobody:x:65534:65534::/:/bin/false' >"$W/root/etc/passwd"
cp "$B"/raftfs{,-mount,-supervisor,-timesyncd,-raftd,-storaged,-monitor} "$W/root/opt"
chmod -R a+rX "$W/root"

configure() { # USER
	(umask 022 && PATH=$B:$PATH contrib/docker/configure.sh "$W/etc" "$1" 10.77.7.{1..3})
}
configure nobody && before=$(cat "$W"/etc/*/* | cksum) &&
	configure root && [ "$before" = "$(cat "$W"/etc/*/* | cksum)" ]
ok "a second run of configure.sh keeps keys and configurations" $?
COMPOSE=contrib/docker/compose.yaml
METRICS_ADDRESS=$(grep -oP 'METRICS_ADDRESS: \K[0-9.]+' $COMPOSE)
export METRICS_ADDRESS
configure root && configure root && [ "$(grep -c metrics "$W/etc/n1/raftfs.conf")" = 1 ]
ok "an earlier configuration gets the address of the status page once" $?

fails_with 'data_dir: .* read-only' 'umount var/lib/raftfs' raftfs-supervisor
ok "a missing volume is named" $?
fails_with 'run_dir: .* read-only' 'umount run/raftfs' raftfs-supervisor -t
ok "also by -t" $?
if unshare -r true; then
	fails_with 'user namespace' 'mount -o remount,bind,rw etc/raftfs' \
		unshare -r raftfs-supervisor
	ok "a user that the namespace does not map is named" $?
else
	skip "a user that the namespace does not map" "no user namespaces"
fi

configure nobody
run_node 1 :
# Room for the pid file only, and no Landlock. OpenSSL's search for its configuration leaves another errno behind.
run_node 2 "mount -t tmpfs -o size=$(getconf PAGESIZE) small run/raftfs" env OPENSSL_CONF=/nonexistent \
	strace -f --seccomp-bpf -o /dev/null -e trace=landlock_create_ruleset -e inject=landlock_create_ruleset:error=ENOSYS
# The first call asks for the version of Landlock.
run_node 3 : strace -f --seccomp-bpf -o /dev/null -e trace=landlock_create_ruleset \
	-e inject=landlock_create_ruleset:retval=1:when=1
head -c 3000000 /dev/urandom >"$W/large"
wait_until 30 rfs 1 put "$W/large" /large && wait_until 30 rfs 3 ls /large &&
	rfs 3 cat /large | cmp - "$W/large"
ok "nodes serve with a read-only root and key, and no room in /dev/shm" $?
grep 'not confined: landlock' "$W/n2/log" >"$W/unconfined" && ! grep -v 'Function not implemented' "$W/unconfined"
ok "a node without Landlock gives that reason" $?
wait_until 10 grep -q 'clock.page: No space left' "$W/n2/log"
ok "a full run_dir costs only clock.page" $?
port=$(grep -oP -m 1 'ports: \["127.0.0.1:\d+:\K\d+' $COMPOSE)
shows_page() {
	in_node 3 curl -sf --noproxy '*' -m 10 -H 'Host: localhost:7113' "http://10.77.7.1:$port/" | grep -q '<title>'
}
wait_until 10 shows_page
ok "the published port has the status page, from outside the container" $?
crash 2
wait_until 30 rfs 3 put "$W/large" /second && grep -q 'Landlock before' "$W/n3/log"
ok "a node with Landlock ABI 1 stores chunks" $?
fails_with 'device /dev/fuse' : raftfs-mount /run/raftfs/files.sock /mnt
ok "a mount without /dev/fuse says what to do" $?

# The service "mount": the host's processes, no network, and a shared directory.
mount_service() {
	# shellcheck disable=SC2016,SC2046 # for the inner shell; a command line
	exec unshare --mount --net --propagation unchanged bash -ec '
		mount --make-private "$(findmnt -no target -T "$1/root" | tail -n 1)"
		cd "$1/root"
		mount --bind "$1/host" mnt
		mount -o bind,ro /usr usr
		mount --bind "$1/n1/run" run/raftfs
		mount -t tmpfs dev dev
		cp -a /dev/null /dev/fuse dev
		mount -t proc proc proc
		PATH=/opt:$PATH exec chroot . setpriv --bounding-set "${@:2}"
	' - "$W" "$CAPS,+sys_admin" $(grep -oP 'command: \Kraftfs-mount.*' $COMPOSE)
}
if [ -c /dev/fuse ]; then
	mkdir "$W/host" && mount --bind "$W/host" "$W/host" && mount --make-shared "$W/host"
	mounts+=("$W/host" "$W/host")
	(mount_service) >"$W/mount.log" 2>&1 &
	wait_until 20 cmp "$W/host/large" "$W/large" && echo hello >"$W/host/new" &&
		[ "$(rfs 3 cat /new)" = hello ] && finish $! && ls "$W/host" >"$W/out" && [ ! -s "$W/out" ]
	ok "the service mount shows the files on the host until it is stopped" $?
else
	skip "the service mount" "no /dev/fuse"
fi
kill -TERM "$(child_pid 1 supervisor)" && wait "${supervisor_pid[1]}"
ok "as process 1 the supervisor stops cleanly" $?
unset 'supervisor_pid[1]'
