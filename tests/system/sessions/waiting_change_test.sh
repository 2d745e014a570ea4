#!/usr/bin/env bash
# A fast mount is cut off with unsent changes. Reads and changes wait while its session lives (H20, H25),
# snapshots and backups name it (H23), and a fence ends the wait.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
world 2 1
conf=$W/n2/raftfs.conf
mkdir "$W/far" "$W/owner" && mounts+=("$W/far" "$W/owner")
extra_conf="storage { session_timeout = 10min }
client far { $(cat "$W/n2/key.line") allow = rw:/ squash = none }" node_conf 1 >"$W/n1/raftfs.conf"
sed 's/^self.*/self = far/; s|/n1/node.key|/n2/node.key|' "$W/n1/raftfs.conf" >"$conf"
start 1
has_risen() { [[ $(rfs 1 status) == *'cluster version 33'* ]]; }
wait_until 60 serving && wait_until 30 has_risen && record_log 1 &&
	mount_tree "$(sockets_from 1)" "$W/near" commit=0,hard &&
	in_node 2 "$MOUNT" -o commit=300,hard "$conf" "$W/far" && rfs 1 mkdir /own &&
	in_node 2 "$MOUNT" -o commit=300,exclusive,subdir=/own "$conf" "$W/owner" || exit 1

# A colleague adds a file to a directory in which the far mount has an unsent one.
collide() { # directory
	rm -f "$W/passed"
	mkdir "$W/near/$1" && echo old >"$W/near/$1/old" && delegate "$W/far/$1" &&
		(cd "$W/far/$1" && cut 2 1 && echo mine >mine) || return
	{ echo theirs >"$W/near/$1/theirs" && touch "$W/passed"; } &
	wait_until 60 shows_waiter "$1"
}
shows_waiter() { # directory
	rfs 1 locks 2>/dev/null | tr -s ' ' >"$W/locks" && grep -q " n1 .* waits .* change /$1\$" "$W/locks" &&
		grep -q " far.* holds.* unsent changes /$1\$" "$W/locks"
}
has_passed() { [ -e "$W/passed" ]; }
holder() { awk '/unsent changes/ { print $1 }' "$W/locks"; }
names_holder() { "$@" 2>"$W/said" >/dev/null && grep -q "may lack unsent changes of .*far[^,]* (session $(holder))" "$W/said"; }

delegate "$W/owner" && collide one && ! rfs 1 -t 14 ls /one 2>"$W/said" && grep -q 'far.*unsent changes' "$W/said" &&
	! has_passed
ok "a reader waits too, and raftfs locks shows for whom a change waits" $?
rfs 1 locks --json /one 2>/dev/null | tr -d ' \n' | grep -q '"kind":"changes","exclusive":true,"waits":true'
ok "so does its JSON" $?
names_holder rfs 1 snapshot create early && names_holder rfs 1 backup "$W/early.tar" &&
	grep -q 'a snapshot may lack changes that far' "$W/n1/log"
ok "a snapshot and a backup name the host whose changes they lack" $?
grep -q "does not answer.*sessions end $(holder)" "$W/said"
ok "the warning says how to end a session that sends nothing" $?
rfs 1 -t 60 mkdir /own/next
ok "no change waits for the session of an owner" $?
heal
wait_until 60 has_passed && sync "$W/far" && [ "$(cat "$W/far/one/"{mine,theirs} | xargs)" = "mine theirs" ] &&
	[ "$(rfs 1 cat /one/mine)" = mine ]
ok "the mount returns, and both files arrive" $?
is_complete() { rfs 1 snapshot create "late$RANDOM" 2>"$W/said" >/dev/null && [ ! -s "$W/said" ]; }
wait_until 30 is_complete
ok "the next snapshot names nobody" $?

collide two && rfs 1 sessions end "$(holder)" >/dev/null && wait_until 60 has_passed
ok "a fence ends the wait" $?
heal
