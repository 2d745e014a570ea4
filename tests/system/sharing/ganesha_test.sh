#!/usr/bin/env bash
# nfs-ganesha and keepalived on the mounts of nodes 1 and 2, with the files of
# contrib/ganesha. The client is libnfs on host 4, which continues while node 1 dies.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh

needs_fuse
if ! hash ganesha.nfsd rpcbind keepalived nfs-ls /usr/bin/systemctl 2>/dev/null; then
	skip "$TEST" "needs nfs-ganesha-vfs, rpcbind, keepalived, libnfs-utils and systemd"
	exit 0
fi
world 4 3
start 1 2 3
wait_until 60 serving

v3=nfs://192.0.2.101/mnt/export
v4="nfs://192.0.2.101/export?version=4"
tree=$W/mount/export
declare -A host_pid=()
ip -n "$NS-n4" address add 192.0.2.4/24 dev eth0

cp -r contrib/ganesha "$W/etc"
# Later versions want CAP_SYS_RESOURCE, which a container may lack.
ganesha.nfsd -v | grep -q 'V[45]\.' ||
	sed -i '/^NFS_CORE_PARAM/a Allow_Set_Io_Flusher_Fail = true;' "$W/etc/ganesha.conf"
# Host 1 must keep the address while it loses its session, which takes about three checks.
sed -i 's/fall 3$/fall 100/' "$W/etc/keepalived.conf"
# The hosts have no systemd.
cat >"$W/etc/systemctl" <<-EOF
	#!/bin/sh
	case \$* in
	'stop nfs-ganesha' | 'disable --now nfs-ganesha') ;;
	'restart nfs-ganesha') exec setsid -f $(command -v ganesha.nfsd) -F -L /run/ganesha/log ;;
	'restart keepalived') exec keepalived --dont-fork --log-console ;;
	*) exit 1 ;;
	esac
EOF
chmod 755 "$W/etc/systemctl"
{
	echo 'apt() { shift; dpkg -s "$@" >/dev/null; } # the packages must be there already'
	manual_block SHARING.md 'Set up nfs-ganesha' 1
} >"$W/etc/steps"

# A host has its own /run, /mnt and processes, and all of them end with one kill.
start_host() { # N
	mkdir "$W/n$1/ganesha"
	# shellcheck disable=SC2016 # for the inner shell
	"$ON" "$1" unshare --mount --pid --fork --mount-proc --kill-child sh -ec '
		umount -acil -t fuse.raftfs,fuseblk.raftfs # copies would keep other mounts alive
		mount -t tmpfs -o mode=755 run /run
		mkdir /run/ganesha /run/rpcbind
		cp "$1"/../etc/* /run
		for dir in /etc/ganesha /etc/keepalived /usr/share/doc; do mount -t tmpfs none $dir; done
		install -D -m 644 -t /usr/share/doc/raftfs/examples/ganesha /run/*.conf
		mount --bind /run/systemctl /usr/bin/systemctl
		mount --bind "$1/ganesha" /run/ganesha
		"$0" -o lease,session=6s "$1/run/files.sock" /mnt
		rpcbind
		sh -e /run/steps
	' "$B/raftfs-mount" "$W/n$1" >"$W/host$1.log" 2>&1 &
	host_pid[$1]=$!
}

kill_host() { # N
	ip -n "$NS-n$1" link set eth0 down
	kill -KILL "${host_pid[$1]}"
	wait "${host_pid[$1]}" 2>/dev/null
	crash "$1"
}

client() { exec "$ON" 4 python3 tests/system/sharing/nfs_client.py "$@" "$tree"; }
has_written() { [ "$(wc -l <"$W/written")" -ge "$1" ]; } # count
can_lock() {
	python3 -c 'import fcntl, sys; fcntl.lockf(open(sys.argv[1], "w"), fcntl.LOCK_EX | fcntl.LOCK_NB)' \
		"$tree/locked" 2>/dev/null
}

mkdir "$W/mount" && "$BESIDE" "$B/raftfs-mount" "$W/n3/run/files.sock" "$W/mount" && mounts+=("$W/mount") &&
	start_host 1 && wait_until 10 in_node 4 timeout 2 nfs-ls $v3
ok "host 1 takes the address and serves NFS" $?
# Both mounts exist at the same time, so their device numbers differ.
start_host 2

(cd "$tree" && seq -f 'name%04g' 300 | xargs touch && install -m 666 /dev/null locked)
for url in $v3 "$v4"; do
	(client exchange "$url")
	ok "$url and a mount see each other's changes at once" $?
done

client lock "$v4" >"$W/lock" &
locker=$!
wait_until 5 grep -q locked "$W/lock" && ! can_lock && finish $locker && can_lock
ok "a lock of NFSv4 keeps a mount out until it is released" $?

client lose_lock "$v4" >"$W/lock" &
locker=$!
wait_until 5 grep -q locked "$W/lock"
client stand_by $v3 >"$W/bystander" &
bystander=$!
wait_until 5 grep -q written "$W/bystander" && pause 1 && wait_until 20 can_lock
ok "ganesha loses a lock with the session of its mount" $?
resume 1
finish $locker
ok "its client cannot write until it has opened its files again" $?
finish $bystander && [ "$(cat "$W"/n[12]/ganesha/log 2>/dev/null | grep -c 'SERVER INITIALIZED')" = 1 ]
ok "a client of NFSv3 goes on, without a restart of ganesha" $?

client write_on $v3 >"$W/written" &
writer=$!
wait_until 10 has_written 50 && wait_until 10 grep -q 'Entering BACKUP' "$W/host2.log"
ok "a client writes, and host 2 stands by" $?
kill_host 1
wait_until 15 has_written $(($(wc -l <"$W/written") + 50)) && finish $writer
ok "host 1 dies: the client continues with its open files, and no acknowledged write is lost" $?

kill_host 2
grep -q 'SERVER INITIALIZED' "$W/n2/ganesha/log" &&
	! grep -hE 'CONFIG :(WARN|CRIT)' "$W"/n[12]/ganesha/log | grep -v RADOS
ok "ganesha has no complaint about its configuration" $?
