#!/usr/bin/env bash
# Samba on the mounts of nodes 1 and 2, with the unchanged smb.conf of contrib and the
# steps of SHARING.md. The clients are in the network of node 3. At the end the first
# host fails during writes, and its service address moves to the second.
# shellcheck source=tests/system/lib/helpers.sh
. "$(dirname "$0")/../lib/helpers.sh"
# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh

PYTHON=/usr/bin/python3 # Debian's, which has the module
if ! hash smbd smbclient keepalived 2>/dev/null || ! $PYTHON -c 'import smbc' 2>/dev/null; then
	skip "$TEST" "needs samba, samba-vfs-modules, smbclient, keepalived and python3-smbc"
	exit 0
fi
export TZ=UTC LC_ALL=C.UTF-8
SERVICE=100 # the last part of the service address
ALICE=2001 BOB=61002
user=alice
declare -A mount_pid=() host_pid=()

# Prints the pid of the first process of host N. The others end with it.
init_pid() { tr -d ' ' <"/proc/${host_pid[$1]}/task/${host_pid[$1]}/children" | grep .; } # N

on() { nsenter -t "$(init_pid "$1")" --mount --net --pid "${@:2}"; } # N command...

# A host has the mount of node N at /mnt, and its own users and files of Samba.
start_host() { # N
	local options=()
	in_mode lease remote attr_timeout || options=(-o inotify)
	mkdir "$W/m$1" && mounts+=("$W/m$1")
	"$MOUNT" -f -o session=6s "${options[@]}" "$W/n$1/run/files.sock" "$W/m$1" 2>"$W/mount$1.log" &
	mount_pid[$1]=$!
	wait_until 10 is_mounted "$W/m$1" || return 1
	mkdir -p "$W/host$1"/{log,lib/private,cache}
	# shellcheck disable=SC2016 # for the inner shell
	"$ON" "$1" unshare --mount --pid --kill-child --mount-proc sh -ec '
		for name in lib cache; do mount --bind "$0/host$1/$name" /var/$name/samba; done
		mount -t tmpfs none /usr/share/doc
		install -D -m 644 -t /usr/share/doc/raftfs/examples/samba contrib/samba/*
		cd "$0"
		mount -t tmpfs none /run
		mkdir /run/samba /run/etc /run/etc/samba /run/etc/keepalived
		cp -a /etc/alternatives /etc/ld.so.cache /etc/login.defs /etc/nsswitch.conf /etc/hosts \
			passwd group /run/etc
		mount --bind /run/etc /etc
		mount -t tmpfs none /var/log # useradd writes there
		mkdir /var/log/samba
		mount --bind "host$1/log" /var/log/samba
		mount --bind "m$1" /mnt
		touch "host$1/up"
		exec sleep infinity' "$W" "$1" &
	host_pid[$1]=$!
	wait_until 10 test -e "$W/host$1/up"
}

stop_host() { # N [signal for its mount]
	{
		if [ "${2:-}" = KILL ]; then
			kill_with_watcher "${mount_pid[$1]}"
		else
			kill "-${2:-TERM}" "${mount_pid[$1]}"
		fi
		kill -KILL "${host_pid[$1]}"
		wait "${host_pid[$1]}" "${mount_pid[$1]}"
	} 2>/dev/null
	unset "host_pid[$1]"
}

# Runs a block of SHARING.md on host N. The packages must be there already, and the
# commands for the second host run there afterwards, as the script "for-n2".
follow() { # N heading number
	local steps
	steps=$(manual_block SHARING.md "$2" "$3") || return 1
	# shellcheck disable=SC2016 # for the host's shell
	printf 'secret\nsecret\n' | on "$1" env W="$W" bash -ec '
		apt() { shift; dpkg -s "$@" >/dev/null; }
		smbpasswd() { command smbpasswd -s "$@"; }
		scp() { cp "${@/#n2:\/var\/lib\/samba/$W/host2/lib}"; }
		ssh() { echo "${*:2}" >>"$W/for-$1"; }
		'"$steps" >"$W/out" 2>&1 || ! cat "$W/out"
}

# Only SMB1 lets smbclient take locks.
start_smbd() { on "$1" smbd --option='server min protocol=NT1'; } # N

add_user() { # name
	printf 'secret\nsecret\n' | on 1 smbpasswd -s -a "$1" >"$W/out" 2>&1 &&
		cp -p "$W"/host{1,2}/lib/private/smbpasswd
}

client() { # address [options...]
	in_node 3 stdbuf -i0 -oL smbclient -s /dev/null -U "$user%secret" \
		"//10.77.7.$1/share" "${@:2}" 2>&1
}

acls() { # address arguments...
	in_node 3 smbcacls -s /dev/null -U alice%secret "//10.77.7.$1/share" "${@:2}"
}

# The exit status of smbclient misses some errors.
smb() { # address commands
	client "$1" -c "lcd $W; $2" >"$W/out" && ! grep -q NT_STATUS "$W/out"
}

says() { # address commands pattern
	smb "$1" "$2"
	grep -qE "$3" "$W/out" || ! cat "$W/out"
}

# A client that keeps its files open. It reads commands from descriptor 7.
open_session() { : >"$W/session" && exec 7> >(client "$@" >"$W/session"); } # address [options...]

session_says() { wait_until 5 grep -qE "$1" "$W/session" || ! cat "$W/session"; } # pattern

is_locked() { # path offset
	$PYTHON -c 'import fcntl, sys
fcntl.lockf(open(sys.argv[1], "r+"), fcntl.LOCK_EX | fcntl.LOCK_NB, 1, int(sys.argv[2]))' \
		"$@" 2>&1 | grep -q BlockingIOError
}

acknowledged() { wc -l <"$W/acked"; }
has_written() { [ "$(acknowledged)" -ge "$1" ]; } # count

# shellcheck disable=SC2317 # the trap calls it
before_end() { for_each stop_host "${!host_pid[@]}"; }

for mode in remote subdir; do
	not_promised $mode "the mount has no .raftfs" "a snapshot is" "it lists a deleted"
done
world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
printf '%s\n' root:x:0:0::/:/bin/sh nobody:x:65534:65534::/:/bin/false \
	"bob:x:$BOB:100::/:/bin/false" >"$W/passwd"
printf '%s\n' root:x:0: users:x:100: nogroup:x:65534: >"$W/group"
S=$W/m3/share # as a program on a third host sees it
start_host 1 && start_host 2 && mount_tree "$W/n3/run/files.sock" "$W/m3" &&
	follow 1 'Set up Samba' 1 && follow 2 'Set up Samba' 1 && follow 1 'Set up Samba' 2 &&
	on 2 sh -e "$W/for-n2" && sid=$(on 1 net getlocalsid) &&
	for_each start_smbd 1 2 && wait_until 10 smb 1 ls && wait_until 10 smb 2 ls
ok "both hosts serve the share to a user who was added on the first" $?
user=bob says 2 ls LOGON_FAILURE && add_user bob && user=bob smb 2 ls
ok "a copy of the password file takes effect without a restart" $?

head -c 3000000 /dev/urandom >"$W/large"
echo one >"$W/one"
echo two >"$W/two"
smb 1 'mkdir d; put large d/Größe; put one d/gone; rename d/Größe d/Large; del d/gone' &&
	smb 2 'get D/LARGE copy' && cmp "$W/large" "$W/copy" && says 2 'ls d/*' 'Large +A +3000000' &&
	[ "$(ls "$S/d")" = Large ] && [ "$(stat -c %u "$S/d/Large")" = $ALICE ]
ok "put, rename and delete on one host; get and list on the other" $?
smb 1 'scopy d/Large d/copy' && cmp "$W/large" "$S/d/copy" && smb 2 'deltree d' && [ ! -e "$S/d" ]
ok "the server copies a file, and a tree is deleted" $?

smb 1 'put one f; utimes f 2001:02:03-04:05:06 -1 2011:12:13-14:15:16 -1; setmode f +hs' &&
	says 2 'allinfo f' 'create_time: +Sat Feb +3 04:05:06 2001' &&
	grep -q 'attributes: HSA' "$W/out" &&
	[ "$(date -r "$S/f" '+%F %T')" = '2011-12-13 14:15:16' ] && smb 1 'setmode f -hs'
ok "times and DOS attributes are the same on the other host" $?
smb 1 'put two f:note' && smb 2 'get f:note copy' && cmp "$W/two" "$W/copy" && cmp "$W/one" "$S/f"
ok "and so is a stream" $?
head -c 70000 "$W/large" >"$W/long"
says 1 'put long f:long' NT_STATUS && cmp "$W/one" "$S/f"
ok "a stream of more than 64 KiB is refused" $?

chmod 700 "$S/f" && outwait_kernel && user=bob says 1 'get f copy' ACCESS_DENIED &&
	setfacl -m "u:$BOB:r" "$S/f" && outwait_kernel && user=bob smb 1 'get f copy' &&
	user=bob says 1 'put two f' ACCESS_DENIED
ok "an ACL that is set on a mount decides the access" $?
acls 1 f -M 'ACL:FILES\bob:ALLOWED/0/FULL' && getfacl -pn "$S/f" | grep -q "^user:$BOB:rw" &&
	user=bob smb 2 'put one f'
ok "an ACL that a client sets is a POSIX ACL" $?
outwait_kernel
acls 1 f --numeric >"$W/acl" && acls 2 f --numeric | cmp - "$W/acl" && grep -q "${sid##* }" "$W/acl"
ok "both hosts show it with the same SIDs" $?

smb 1 'mkdir q' && rfs 3 quota set /share/q bytes=2MiB &&
	says 1 'cd q; ls' '\s2048 blocks of size 1024'
ok "a directory shows its quota as the size of the disk" $?
says 1 'put large q/large' DISK_FULL
ok "and a client that exceeds it finds the disk full" $?

rfs 3 snapshot create smb-2026-01-02-030405 >/dev/null && rfs 3 snapshot create other >/dev/null &&
	smb 1 'put two f' && says 2 'allinfo f' '^@GMT-2026.01.02-03.04.05' &&
	smb 2 'get @GMT-2026.01.02-03.04.05/f copy' && cmp "$W/one" "$W/copy"
ok "a snapshot is a previous version" $?
smb 1 'del f' && says 2 'ls @GMT-2026.01.02-03.04.05/*' ' f +A +4 ' &&
	says 2 'put two @GMT-2026.01.02-03.04.05/f' WRITE_PROTECTED
ok "it lists a deleted file, and is read-only" $?

# Prints the Previous Version that belongs to a kind of scheduled snapshot.
version_of() { # kind
	rfs 3 snapshot list --json | jq -r '.[].name' |
		sed -nE "s/^$1-(....)-(..)-(..)-(..)(..)(..)-.*/@GMT-\1.\2.\3-\4.\5.\6/p"
}
has_version() { # kind
	says 2 'allinfo plan' "^$(version_of "$1" | grep . || echo none)" &&
		smb 2 "get $(version_of "$1")/plan copy" && cmp "$W/one" "$W/copy"
}
schedule=$(manual_block SHARING.md 'Previous Versions' 1)
smb 1 'put one plan' && open_session 2 && printf '%s\n' "lcd $W" 'allinfo plan' >&7 && session_says 'stream:' &&
	in_node 3 bash -ec "${schedule//raftfs /$B/raftfs -c $W/n3/raftfs.conf }" >"$W/out" &&
	rfs 3 snapshot schedule yearly=1 >"$W/out" && rfs 3 snapshot run >"$W/out" &&
	smb 1 'put two plan' && for_each has_version hourly daily weekly monthly yearly
ok "a snapshot is a previous version if the schedule has made it" $?
printf '%s\n' 'allinfo plan' "get $(version_of hourly)/plan earlier" >&7
wait_until 5 cmp -s "$W/one" "$W/earlier"
ok "a snapshot is there for a client that has connected before it" $?
exec 7>&-

smb 1 'put large locked'
exec 7> >($PYTHON -uc 'import fcntl, sys
file = open(sys.argv[1], "r+")
fcntl.lockf(file, fcntl.LOCK_EX, 10, 100)
print("locked")
sys.stdin.read()' "$S/locked" >"$W/session")
session_says locked && says 1 'get locked copy' LOCK_CONFLICT
ok "a range that is locked on a mount cannot be read by a client" $?
exec 7>&-
wait_until 10 smb 1 'get locked copy'
ok "until the lock ends" $?

open_session 1 -m NT1 --option='client min protocol=NT1'
printf '%s\n' posix 'posix_open locked 0644' >&7
# The range is hexadecimal.
session_says 'fnum [0-9]+' && echo "lock $(grep -oP 'fnum \K[0-9]+' "$W/session") w 100 10" >&7 &&
	wait_until 5 is_locked "$S/locked" 256 && ! is_locked "$S/locked" 272 &&
	says 2 'get locked copy' LOCK_CONFLICT
ok "a client's lock holds against a mount, and against a client of the other host" $?
exec 7>&-
wait_until 10 smb 2 'get locked copy'
ok "until that client disconnects" $?

open_session 1 -m NT1 --option='client min protocol=NT1'
printf '%s\n' "lcd $W" posix 'posix_open locked 0644' >&7
# shellcheck disable=SC2317 # wait_until calls it
is_free() { ! is_locked "$S/locked" 256; }
session_says 'fnum [0-9]+' && fnum=$(grep -oP 'fnum \K[0-9]+' "$W/session") && echo "lock $fnum w 100 10" >&7 &&
	wait_until 5 is_locked "$S/locked" 256 && kill -STOP "${mount_pid[1]}" && wait_until 20 is_free
ok "smbd loses a lock with the session of its mount" $?
kill -CONT "${mount_pid[1]}"
printf '%s\n' 'put one after' "close $fnum" 'put two locked' >&7
wait_until 10 cmp -s "$W/two" "$S/locked" && cmp "$W/one" "$S/after" && smb 1 'put two after'
ok "the same connection writes files that it opens afterwards, and so do others" $?
exec 7>&-

if ! in_mode lease remote attr_timeout; then
	"$ON" 3 stdbuf -oL smbclient -s /dev/null -U alice%secret \
		//10.77.7.1/share -c 'notify /' >"$W/session" 2>&1 &
	# shellcheck disable=SC2317 # wait_until calls it
	is_notified() { smb 2 'put one news; del news' && grep -q '0002 news' "$W/session"; }
	wait_until 5 is_notified
	ok "a client is notified of changes through the other host" $?
	finish $!
fi

in_node 1 ip addr add "10.77.7.$SERVICE/24" dev eth0
make_leader 1
"$ON" 3 $PYTHON tests/system/sharing/smb_records.py write \
	"smb://10.77.7.$SERVICE/share/records" alice secret "$W/acked" >"$W/writer.log" 2>&1 &
writer=$!
wait_until 10 has_written 100
ok "a client writes through the service address" $?
ip -n "$NS-hub" link set p1 down
stop_host 1 KILL
crash 1
before=$(acknowledged)
in_node 2 ip addr add "10.77.7.$SERVICE/24" dev eth0
in_node 3 ip neigh flush to "10.77.7.$SERVICE" # in place of a gratuitous ARP
wait_until 20 has_written $((before + 100)) && finish $writer
ok "the leader's host fails, and the client continues through the second" $?
smb $SERVICE 'get records copy' &&
	$PYTHON tests/system/sharing/smb_records.py verify "$W/copy" "$(acknowledged)"
ok "every acknowledged write is there" $?
