#!/usr/bin/env bash
# The command and the mount on a fourth host, which is no node.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. tests/system/lib/attempts.sh

needs_fuse
TOP= # the test chooses the directories of its client
world 4 3
conf=$W/n4/raftfs.conf
m=$W/m
mkdir "$m"
mounts+=("$m")

section() { echo "client build7 { $(cat "$W/n4/key.line") $1 }"; } # options
remote() { in_node 4 timeout 120 "$B/raftfs" -c "$conf" "$@"; }
mount_remote() { in_node 4 "$MOUNT" "$conf" "$m"; }
fails_with() { # text command...
	! "${@:2}" >"$W/out" 2>&1 && grep -q "$1" "$W/out" && return 0
	cat "$W/out"
	return 1
}
as() { # uid groups shell-commands
	(cd "$m" && setpriv --reuid "$1" --regid "$1" --groups "$2" sh -ec "$3")
}
reloads() { grep -c 'storaged.*configuration reloaded' "$W/n$1/log"; }
has_reloaded() { [ "$(reloads "$1")" -gt "$2" ]; } # N count-before
configure() { # options of the client; none: it has no section
	local n before
	for n in 1 2 3; do
		before=$(reloads $n)
		extra_conf=${1:+$(section "$1")} node_conf $n >"$W/n$n/raftfs.conf"
		kill -HUP "${supervisor_pid[$n]}"
		wait_until 10 has_reloaded $n "$before" || exit 1
	done
}
node_in_use() {
	in_node 4 ss -Htn state established | grep -om 1 '[123]:7102' | head -c 1 | grep .
}

extra_conf=$(section 'allow = rw:/') node_conf 1 |
	sed 's/^self.*/self = build7/; s|/n1/node.key|/n4/node.key|' >"$conf"
start 1 2 3
wait_until 60 serving

# --- the command
fails_with "no client section has the key" remote ls /
ok "an unknown key is refused" $?
configure 'allow = rw:/ci squash = none'
fails_with "no directory /ci" remote ls / && fails_with "no directory /ci" mount_remote
ok "a reload admits the client; a missing directory is named" $?
rfs 1 mkdir /ci
rfs 1 put "$SELF" /outside 2>/dev/null
head -c 9000000 /dev/urandom >"$W/large"
remote put "$W/large" /large 2>/dev/null && rfs 2 cat /ci/large | cmp - "$W/large" &&
	remote cat /large | cmp - "$W/large"
ok "9 MB go there and back" $?
[ "$(remote ls /..)" = large ] && remote status | grep -q 'serves /ci, read-write'
ok "the nodes decide about the directory, not the client's file" $?
fails_with "on a node" remote members && fails_with "on a node" remote backup "$W/tar"
ok "what needs a node says so" $?
sed 's/10.77.7.1/10.77.7.x/; s/10.77.7.2/10.77.7.1/; s/10.77.7.3/10.77.7.2/; s/7\.x/7.3/' \
	"$conf" >"$W/mixed.conf"
fails_with "lacks the key" remote -c "$W/mixed.conf" ls /
ok "the client checks the keys of the nodes" $?

# --- the mount
mount_remote && cp -a docs "$m" && diff -r docs "$m/docs" && chmod 1777 "$m" &&
	install -m 600 "$SELF" "$m/roots" && install -d -g 50 -m 770 "$m/staff"
ok "a mount, on which root is root" $?
stale=0
for i in $(seq 20); do
	echo "$i" | rfs $((i % 3 + 1)) put - /ci/turn >/dev/null
	[ "$(cat "$m/turn")" = "$i" ] || stale=1
	echo "back $i" >"$m/turn"
	[ "$(rfs $((i % 3 + 1)) cat /ci/turn)" = "back $i" ] || stale=1
done
ok "each side sees the other's last write" $stale
timeout 120 python3 - "$m/turn" "$B/raftfs" -s "$W/n1/run/files.sock" put - /ci/turn <<EOF
import mmap, os, subprocess, sys, time
pages = mmap.mmap(os.open(sys.argv[1], os.O_RDONLY), 4, prot=mmap.PROT_READ)
assert pages[:] == b"back"
subprocess.run(sys.argv[2:], input=b"news", check=True, capture_output=True)
while pages[:] != b"news":
    time.sleep(0.05)
EOF
ok "a mapped file follows" $?

# Segments that the client sent with data, not counting retransmissions.
requests() {
	in_node 4 nstat -asz TcpExtTCPOrigDataSent | awk 'NR > 1 { print $2 }'
}
sent=0
look() {
	local before
	before=$(requests)
	python3 -c 'import os; [os.fstat(0) for _ in range(500)]' <"$m/turn" || return
	sent=$(($(requests) - before))
}
cost_one_request() { [ $sent -ge 500 ] && [ $sent -le 550 ]; }
not_promised attr_timeout "the kernel answers most" "a look is one round trip"
not_promised lease "the kernel answers" "a look is one round trip"
! in_mode attr_timeout lease && each_attempt 3 look cost_one_request
ok "a look is one round trip: $sent requests to open a file and look 500 times" $?
flock "$m/turn" sh -c "! '$B/raftfs' -s '$W/n2/run/files.sock' lock -n /ci/turn true" 2>/dev/null &&
	wait_until 10 rfs 2 lock -n /ci/turn true
ok "its locks hold in the cluster" $?

# --- users
configure 'allow = rw:/ci'
echo text >"$m/new" && [ "$(stat -c %u:%g "$m/new")" = 65534:65534 ] &&
	fails_with "Permission denied" cat "$m/roots" && fails_with "not permitted" chown 0 "$m/new"
ok "by default root is squashed" $?
as 1000 50 'umask 77; echo text >staff/a; echo text >own; grep -q text staff/a own' &&
	[ "$(stat -c %u "$m/own")" = 1000 ] && fails_with "Permission denied" cat "$m/own" &&
	fails_with "Permission denied" as 1001 51 'ls staff'
ok "other users keep their ids and groups" $?
as 1000 50 'exec 3>>own; chmod 0 own; echo more >&3; exec 3>&-; chmod 600 own; grep -q more own'
ok "an open file stays writable after chmod" $?
as 1000 50 'cp -r --preserve=mode,timestamps docs copy; diff -r docs copy; rm -r copy
	dd if=large of=log bs=9000000 oflag=append conv=notrunc status=none; cmp large log'
ok "they copy trees, and append 9 MB at once" $?

# --- fail-over, with a file that is open and has no name
exec 3<"$m/large"
rfs 1 rm /ci/large
append_lines() {
	local i=0
	until [ -e "$W/enough" ]; do
		echo $((++i)) >>"$m/lines" || return 1
		echo $i >>"$W/lines"
	done
}
has_lines() { [ "$(wc -l <"$W/lines")" -ge "$1" ]; }
goes_on() { wait_until 20 has_lines $(($(wc -l <"$W/lines") + 20)); }
touch "$W/lines"
append_lines &
writer=$!
goes_on
n=$(node_in_use) || n=1
crash "$n"
goes_on
ok "writes go on when the node in use dies" $?
start "$n" 3<&-
wait_until 60 serving
n=$(node_in_use) || n=1
cut 4 "$n"
goes_on && remote ls / >/dev/null
ok "and when it falls silent" $?
heal
touch "$W/enough"
wait $writer && rfs 1 cat /ci/lines | cmp - "$W/lines"
ok "each of them happened once" $?
cmp - "$W/large" <&3
ok "the removed file is still open" $?
exec 3<&-

# --- other exports
umount "$m"
configure 'allow = rw:/ci squash = all anon_uid = 700 anon_gid = 701'
mount_remote && as 1000 50 'mkdir all; echo a >all/f; echo b >>all/f; test ! -r own' &&
	[ "$(stat -c %u:%g "$m/all/f")" = 700:701 ] && fails_with "Permission denied" as 1000 50 'cat own'
ok "with squash = all, everybody is the anonymous user" $?
configure 'allow = ro:/ci connections = 1'
grep -q text "$m/new" && fails_with "Read-only" tee -a "$m/new" </dev/null &&
	fails_with "Read-only" mkdir "$m/more"
ok "a read-only client reads, and cannot write" $?
# With another cluster id, the client learns no other members.
is_one_too_many() {
	sed "/^node \"n[^$(node_in_use)]\"/,/^}/d; s/system-test/pinned/" "$conf" >"$W/one.conf"
	fails_with "build7 may have 1 connections" remote -c "$W/one.conf" ls /
}
wait_until 10 is_one_too_many
ok "its connections are limited" $?
configure ''
fails_with "Permission denied" cat "$m/new" && umount "$m"
ok "a reload revokes a client that is mounted" $?
