#!/usr/bin/env bash
# The delegated changes of a remote mount survive a slow link, the end of its session
# and a crash, up to the first whose file another client has changed.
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
nsenter --net="/run/netns/$NS-n2" "$MOUNT" -f -o commit=300,session=10s,timeout=6s "$conf" "$m" 2>"$W/mount.log" &
pid=$!
wait_until 20 mountpoint -q "$m"

batches() { entries ' [1-9][0-9]* bytes of changes under hold'; }
taken=0
# A new directory that the remote mount holds.
take() {
	local before
	before=$(batches)
	here=$m/d$((++taken)) there=$W/node/d$taken
	mkdir "$there" && touch "$here/"{1..3} && sync "$here" && [ "$(batches)" -gt "$before" ]
}

wait_until 30 take
echo one >"$here/new" && echo two >>"$here/new" && mv "$here/new" "$here/1" && rm "$here/2" && mkdir "$here/after"
kill -STOP "$pid"
wait_until 30 cat "$there/1" && touch "$there/beside" && echo theirs >"$there/2"
ok "another mount stops waiting for a silent holder" $?
kill -CONT "$pid"
wait_until 30 grep -q 'they are lost' "$W/mount.log"
outwait_kernel
[ "$(xargs <"$there/1")" = "one two" ] && cmp "$here/1" "$there/1" && sync "$here/1"
ok "its changes arrive late, although the other has read the file and added a name" $?
[ "$(cat "$there/2")" = theirs ] && [ ! -e "$there/after" ] && ! sync "$here" 2>/dev/null
ok "they end at a file that the other has changed, and fsync reports that" $?

wait_until 30 take
mkdir "$here/sub"
exec {log}>>"$here/sub/log"
echo one >&"$log"
kill -KILL "$pid"
wait_until 30 test -e "$here/sub/log" && echo two >&"$log" && sync "$here/sub"{,/log} &&
	[ "$(xargs <"$there/sub/log")" = "one two" ]
ok "an open file that exists only in the outbox survives a crash" $?
exec {log}>&-

wait_until 30 take
head -c 131072 /dev/urandom >"$W/data"
in_node 2 tc qdisc add dev eth0 root tbf rate 80kbit burst 4kb latency 200ms
dd if="$W/data" of="$here/slow" bs=128k status=none && sync "$here" && cmp "$W/data" "$there/slow"
ok "changes arrive over a link that needs longer than a session for one write" $?
in_node 2 tc qdisc del dev eth0 root
