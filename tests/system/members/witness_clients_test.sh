#!/usr/bin/env bash
# Remote clients and guests use a witness only while no data node serves them.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/delay.sh
. tests/system/lib/delay.sh
# shellcheck source=tests/system/lib/far.sh
. tests/system/lib/far.sh

attach() { # N name configuration
	mkdir -p "$W/$2" && mounts+=("$W/$2")
	in_node "$1" "$B/raftfs-mount" -f "$3" "$W/$2" 2>>"$W/$2.log" &
	disown
	wait_until 10 mountpoint "$W/$2"
}
# The mount works, and then its host has connections only to this node.
uses() { # N name node
	echo $RANDOM >"$W/$2/$2" &&
		[ "$(in_node "$1" ss -Htn state established dport = :7102 | awk '{ print $4 }' | sort -u)" = "10.77.7.$3:7102" ]
}

needs_fuse
world 4 3
echo 'role = witness' >>"$W/n3/key.line"
far_admit
# The client has to learn the role from the nodes.
sed -i '/role = /d; s/pinned/system-test/' "$W/far.conf"
start 1 2 3
head -c 3M /dev/urandom >"$W/file"
wait_until 30 serving && make_leader 2 && rfs 1 put "$W/file" /file && attach 1 guest "$W/n1/raftfs.conf" &&
	attach 3 own "$W/n3/raftfs.conf" || exit 2

cut 4 1 && cut 4 2 && attach 4 far "$W/far.conf" && wait_until 10 uses 4 far 3 && cmp "$W/file" "$W/far/file"
ok "a remote client that reaches no data node uses the witness" $?
heal && cut 4 1 && wait_until 20 uses 4 far 2
ok "it leaves the witness for a data node" $?

# The leader is out of reach, so the witness and n1 are both followers. The
# kernel's least round trip proves that n1 is slower.
first_choice() {
	in_node 4 "$B/raftfs" -c "$W/far.conf" lock /file ss -Htni state established dport = :7102 >"$W/links" &&
		grep -q 10.77.7.1: "$W/links" && ! grep -q 10.77.7.3: "$W/links" &&
		(($(grep -oPm1 'minrtt:\K\d+' "$W/links") >= 49))
}
umount "$W/far" && heal && cut 4 2 && delay 4 1 50 'tcp sport 7102' && wait_until 10 first_choice
ok "a new client takes a slower data node before the witness" $?

heal && cut 1 2 && stop 1 && wait_until 20 uses 1 guest 3
ok "a guest that reaches no data node uses the witness" $?
heal && wait_until 20 uses 1 guest 2
ok "it leaves the witness too" $?
cmp "$W/file" "$W/own/file" && ! grep 'leaving the witness' "$W/own.log"
ok "a mount on the witness stays there" $?
