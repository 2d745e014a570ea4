#!/usr/bin/env bash
# Rule V22: mounts cache a snapshot without a lease, until it is removed.
# The root of the client "squashed" is an anonymous user.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
TOP= # the test chooses the directories of its clients
world 2 1
declare -A rights=([trusted]='rw:/ squash = none' [squashed]=rw:/)
for name in trusted squashed; do
	extra_conf+="client $name { $("$B/raftfs" keygen "$W/$name.key" | grep 'key *=')"
	extra_conf+=" allow = ${rights[$name]} }"$'\n'
done
node_conf 1 >"$W/n1/raftfs.conf"
for name in trusted squashed; do
	sed "s/^self.*/self = $name/; s|/n1/node.key|/$name.key|" "$W/n1/raftfs.conf" >"$W/$name.conf"
done
start 1
wait_until 60 serving

FILES=200
KINDS=(plain lease far_plain far_lease)
mount_as() { # name host source options
	mkdir "$W/$1" && in_node "$2" "$B/raftfs-mount" -o "$4" "$3" "$W/$1" && mounts+=("$W/$1")
}
alice() { setpriv --reuid 1001 --regid 1001 --clear-groups "$@"; }
fails_with() { ! "${@:2}" >"$W/out" 2>&1 && grep -q "$1" "$W/out" || ! cat "$W/out"; } # text command...
reads() { rfs 1 metrics | awk '/^raftfs_storage_reads_total/ { sum += $2 } END { print sum }'; }
# The mount's cache counts each request of the kernel that it is asked about.
upcalls() { getfattr --only-values -n raftfs.cache "$1" | awk -F '[= ]' '{ print $2 + $4 }'; }
is_below() { [ "$2" -lt "$1" ] || ! echo "$3: $2, not below $1"; } # limit count what
costs_below() { # limit command...
	local before
	before=$(reads) && "${@:2}" >/dev/null && is_below "$1" $(($(reads) - before)) "reads of ${*:2}"
}
stat_all() { (cd "$1" && stat -c %s d?/f* | wc -l); } # directory

mkdir -p "$W/source"/d{0..9} && touch "$W/source"/d{0..9}/f{1..20} && ln -s d0/f1 "$W/source/link" &&
	echo first >"$W/source/text" && chmod 755 "$W" && rfs 1 put -r "$W/source" /t && rfs 1 mkdir /own &&
	echo secret | rfs 1 put - /own/file && rfs 1 chmod 600 /own/file && rfs 1 chown -R 1001:1001 /own &&
	rfs 1 chmod 700 /own && rfs 1 snapshot window default && rfs 1 snapshot create s &&
	mount_as plain 1 "$W/n1/run/files.sock" window && mount_as lease 1 "$W/n1/run/files.sock" lease,nosuspend,window &&
	mount_as far_plain 2 "$W/trusted.conf" window && mount_as far_lease 2 "$W/trusted.conf" lease,nosuspend,window &&
	mount_as squashed 2 "$W/squashed.conf" lease,nosuspend
ok "four kinds of mount show a snapshot" $?

for kind in "${KINDS[@]}"; do
	t=$W/$kind/.raftfs/snapshots/s/t
	costs_below $((FILES / 4)) du -s "$t" && diff -r "$W/source" "$t"
	ok "$kind: the first walk asks for directories, not for files" $?
done
# Confirmations, and the lease of a node, are renewed by time. So on a busy host a slow attempt costs more reads, and
# is repeated. Without the cache, each attempt costs one read for each file, or more.
unconfirmed() { sleep 1.1 && "$@"; } # command...
for kind in "${KINDS[@]}"; do
	wait_until 30 unconfirmed costs_below 20 stat_all "$W/$kind/.raftfs/snapshots/s/t"
	ok "$kind: one request confirms all that is cached" $?
done
wait_until 30 costs_below 20 stat "$W/plain/.raftfs/snapshots/s/t"/d?/f*
ok "on a node, the path to a snapshot is cached too" $?

# Of several attempts, one is not cut by the end of a confirmation.
kernel_keeps() { (
	cd "$W/$1/.raftfs/snapshots/s/t" && files=(d?/f*) && stat "${files[@]}" >/dev/null &&
		before=$(upcalls "$W/$1") && [ "$before" -gt 0 ] && stat "${files[@]}" >/dev/null &&
		is_below $((FILES / 4)) $(($(upcalls "$W/$1") - before)) "requests of the kernel"
); }
wait_until 10 kernel_keeps lease && wait_until 10 kernel_keeps far_lease
ok "with -o lease, the kernel caches names and attributes" $?

own=$W/squashed/.raftfs/snapshots/s/own
[ "$(alice cat "$own/file")" = secret ] && alice ls -l "$own" >/dev/null && fails_with denied stat "$own/file" &&
	fails_with denied cat "$own/file" && fails_with denied ls "$own"
ok "a squashed root gets nothing from what the owner has cached" $?

for kind in "${KINDS[@]}"; do
	s=$W/$kind/.raftfs/snapshots/s
	cat "$s/t/text" >/dev/null && rfs 1 snapshot remove s && fails_with 'No such' stat "$s/t/text" &&
		rfs 1 snapshot create s && stat "$s/t/text" >/dev/null && echo "for $kind" | rfs 1 put - /t/text &&
		rfs 1 snapshot remove s && rfs 1 snapshot create s && [ "$(<"$s/t/text")" = "for $kind" ]
	ok "$kind: a snapshot's name is never outdated" $?
done

# The window keeps the tree of the removed snapshot as a private moment.
declare -A inside
for kind in "${KINDS[@]}"; do
	exec {fd}<"$W/$kind/.raftfs/snapshots/s/t" && inside[$kind]=/dev/fd/$fd && alice cat "/dev/fd/$fd/text" >/dev/null || exit 1
done
rfs 1 snapshot remove s && fails_with denied alice cat "${inside[plain]}/text" && sleep 1.3
ok "on a node, a removed snapshot's rights end at once" $?
for kind in "${KINDS[@]}"; do
	cat "${inside[$kind]}/text" >/dev/null && fails_with denied alice cat "${inside[$kind]}/text"
	ok "$kind: a private moment is not cached" $?
done

for kind in "${KINDS[@]}"; do
	rfs 1 snapshot create "$kind" && exec {fd}<"$W/$kind/.raftfs/snapshots/$kind/t" &&
		stat "/dev/fd/$fd/text" >/dev/null && rfs 1 snapshot remove "$kind" || exit 1
	inside[$kind]=/dev/fd/$fd
done
rfs 1 snapshot window off && sleep 1.3
for kind in "${KINDS[@]}"; do
	fails_with 'Stale\|No such' stat "${inside[$kind]}/text" && [ ! -e "$W/$kind/.raftfs" ]
	ok "$kind: a program inside a removed snapshot loses it after a second" $?
done
for fd in /dev/fd/[1-9][0-9]; do
	[[ $(readlink "$fd") != *.raftfs* ]] || eval "exec ${fd##*/}<&-"
done
