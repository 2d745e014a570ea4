#!/usr/bin/env bash
# A mount and a follower of the clock know only n1. All nodes are replaced, one after another.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
world 4 1
conf=$W/n4/raftfs.conf
extra_conf="client web { $(cat "$W/n4/key.line") allow = rw:/ squash = none }"
for n in 1 2 3; do FOUNDERS=$((n > 1 ? n - 1 : 1)) node_conf $n >"$W/n$n/raftfs.conf"; done
node_conf 1 | sed "s/^self.*/self = web/; s|$W/n1/|$W/n4/|" >"$conf"

remote() { in_node 4 timeout 120 "$B/raftfs" -c "$conf" "$@"; }
replace() { # old new
	start "$2"
	timeout 60 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" members replace \
		"n$1" "n$2" --config "$W/n$2/raftfs.conf" >>"$W/members.log" 2>&1
}
remembers() { # DIR addresses
	[ "$(grep -aho '10\.77\.7\.[0-9]' "$W/n4/$1"/members-* | xargs)" = "$2" ]
}

follow() {
	(exec "$ON" 4 "$B/raftfs-timesyncd" --foreground --config "$conf") \
		>>"$W/n4/log" 2>&1 &
	supervisor_pid[4]=$!
}
follows_only() { # name
	remote clock --json | jq -ne --arg name "$1" \
		'input.nodes[0].clock | .quality == "SYNCED" and [.peers[].name] == [$name]'
}

start 1
follow
wait_until 60 serving 1 && wait_until 30 follows_only n1
mkdir "$W/m"
mounts+=("$W/m")
in_node 4 "$B/raftfs-mount" "$conf" "$W/m" && echo first >"$W/m/file" &&
	[ -z "$(find "$W/n4/data" -name 'members-*')" ]
ok "the founders need no file" $?

replace 1 2 && cat "$W/m/file" >/dev/null && wait_until 30 remembers data 10.77.7.2
ok "the mount learns n2, and drops n1, which still runs" $?
wait_until 30 follows_only n2
ok "so does the follower, without a reload" $?
crash 1
replace 2 3 || exit 1
crash 2
echo second >>"$W/m/file" && [ "$(rfs 3 cat /file | xargs)" = "first second" ]
ok "the mount outlives all nodes that it began with" $?
wait_until 30 remembers data 10.77.7.3 && umount "$W/m" && remote status | grep -q 'n3 (10.77.7.3'
ok "a new process finds n3 by the file" $?
wait_until 30 follows_only n3 && stop 4 && follow && wait_until 30 follows_only n3
ok "so does the follower after a restart" $?
stop 4

# The same keys, and so the same file; its address is the second choice.
sed 's/10.77.7.1"/10.77.7.9"/' "$conf" >"$W/moved.conf"
remote -c "$W/moved.conf" ls / >/dev/null
ok "an edit of addresses keeps what was learned" $?

node_conf 3 | sed "s/^self.*/self = web/; /^join/d; s|$W/n3/|$W/n4/|" >"$conf"
remote ls / >/dev/null && files=("$W"/n4/data/members-*) && [ ${#files[@]} = 2 ]
ok "other node sections get a file of their own" $?
for file in "${files[@]}"; do truncate -s 10 "$file"; done
remote ls / >/dev/null && remembers data 10.77.7.3 2>/dev/null
ok "a damaged file is ignored, and written anew" $?
