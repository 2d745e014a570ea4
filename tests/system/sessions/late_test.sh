#!/usr/bin/env bash
# The delegated changes of a remote mount survive a slow link, the end of its session
# and a crash. If another client has changed their directory, none arrives and the mount stops.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
world 2 1
conf=$W/n2/raftfs.conf m=$W/m
mkdir "$m"
mounts+=("$m")
extra_conf="client far { $(cat "$W/n2/key.line") allow = rw:/ squash = none }" node_conf 1 >"$W/n1/raftfs.conf"
sed 's/^self.*/self = far/; s|/n1/node.key|/n2/node.key|' "$W/n1/raftfs.conf" >"$conf"
start 1
wait_until 60 serving
mount_tree "$(sockets_from 1)" "$W/node" commit=0
record_log 1
"$ON" 2 "$MOUNT" -f -o commit=300,session=10s,timeout=6s "$conf" "$m" 2>"$W/mount.log" &
pid=$!
wait_until 20 mountpoint -q "$m"

batches() { entries ' [1-9][0-9]* bytes of changes under hold'; }
taken=0
# A new directory that the remote mount holds.
take() {
	local before
	before=$(batches)
	here=$m/d$((++taken)) there=$W/node/d$taken
	mkdir "$there" && delegate "$here" && touch "$here/"{1..3} && sync "$here" && [ "$(batches)" -gt "$before" ]
}
# The path to that directory needs the cluster.
change_cut_off() {
	(cd "$here" && cut 2 1 && echo one >new && echo two >>new && mv new 1 && rm 2 && mkdir after)
}
is_eio() { ! "$@" 2>"$W/error" && grep -q 'Input/output error' "$W/error"; }
has_expired() { (($(number 1 sessions) <= 1)); }

wait_until 30 take && change_cut_off && wait_until 30 cat "$there/1" && [ -e "$there/2" ] && wait_until 30 has_expired
ok "another mount stops waiting for a silent holder" $?
heal
wait_until 30 sync "$here" && outwait_kernel && [ "$(xargs <"$there/1")" = "one two" ] && cmp "$here/1" "$there/1" &&
	[ ! -e "$there/2" ] && [ -d "$there/after" ]
ok "all its changes arrive late, although the other has read their files" $?

wait_until 30 take
storaged=$(child_pid 1 storaged)
cd "$here" && kill -STOP "$storaged" && mkdir sub
exec {log}>>sub/log
echo one >&"$log"
kill -KILL "$pid"
kill -CONT "$storaged"
cd "$OLDPWD" || exit
wait_until 30 test -e "$here/sub/log" && echo two >&"$log" && sync "$here/sub"{,/log} &&
	[ "$(xargs <"$there/sub/log")" = "one two" ]
ok "an open file that exists only in the outbox survives a crash" $?
exec {log}>&-

wait_until 30 take
head -c 131072 /dev/urandom >"$W/data"
in_node 2 tc qdisc add dev eth0 root tbf rate 80kbit burst 4kb latency 200ms || exit 2
dd if="$W/data" of="$here/slow" bs=128k status=none && sync "$here" && cmp "$W/data" "$there/slow"
ok "changes arrive over a link that needs longer than a session for one write" $?
in_node 2 tc qdisc del dev eth0 root

wait_until 30 take && change_cut_off && wait_until 30 cat "$there/1" && echo theirs >"$there/2"
ok "another mount changes a file of a silent holder" $?
heal
wait_until 30 grep -q 'has stopped.*unsent changes are lost' "$W/mount.log" && is_eio sync "$here" && is_eio ls "$m"
ok "the holder stops, and says why" $?
[ "$(cat "$there/2")" = theirs ] && [ ! -s "$there/1" ] && [ ! -e "$there/new" ] && [ ! -e "$there/after" ]
ok "none of its changes has arrived" $?
