#!/usr/bin/env bash
# init, invite and join: from empty hosts to voters, with refusals and interruptions.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

empty_world 6
n1=10.77.7.1
voters() { on 1 members | grep -c ' voter'; }
redeemed() { on 1 log | grep -c redeem; }
fingerprint() { cat "$W/n$1/node.key" "$W/n$1/raftfs.conf" | sha256sum; } # N

# --- init
as_node 1 init && grep -q "^  raftfs join $n1 node1\." "$W/said1" &&
	[ "$(wc -l <"$W/n1/raftfs.conf")" -le 15 ] && [ "$(stat -c %a "$W/n1/node.key")" = 400 ]
ok "init makes a key and a short configuration, and prints the next command" $?
first=$(token_in "$W/said1")
on 1 put "$SELF" /kept 2>/dev/null && wait_until 20 on 1 status &&
	on 1 status | grep -q 'no failure is tolerated'
ok "one node serves, and says that no failure is tolerated" $?

before=$(fingerprint 1)
echo 'storage { chunk = "512KiB" } time_sync { site = "cellar" }' >"$W/tuned"
crash 1
as_node 1 init && [ "$(fingerprint 1)" = "$before" ] && on 1 cat /kept | cmp - "$SELF"
ok "a second init starts the node again, and keeps key, configuration and data" $?
refuses 'another value for --name' on 1 init --name other &&
	refuses 'belongs to the cluster' on 1 init --cluster other
ok "init refuses options that contradict the configuration" $?
crash 1
mv "$W/n1/raftfs.conf" "$W/lost.conf"
refuses 'holds the data of a node' on 1 init && [ ! -e "$W/n1/raftfs.conf" ]
ok "init does not take over the data of a node" $?
cat "$W/lost.conf" "$W/tuned" >"$W/n1/raftfs.conf"
as_node 1 init

# --- refusals
as_node 6 init --port 8101
foreign=$(token_in "$W/said6")
short=$(on 1 invite -q --expires 1ms)
refuses 'cut off' on 2 join $n1 "${first%??}"
ok "a damaged token is refused" $?
refuses 'no node of the cluster that made the token' on 2 join $n1 "$foreign" &&
	refuses 'no node of the cluster that made the token' on 2 join 10.77.7.6:8102 "$first"
ok "a token pins its cluster" $?
refuses 'has expired' on 2 join --name n2 $n1 "$short"
ok "an expired token is refused" $?
refuses 'member n1 already has this name' on 2 join --name n1 $n1 "$first"
ok "a name that is taken is refused" $?
refuses 'refused' on 2 join 10.77.7.3 "$first"
ok "a host without a node is named" $?
in_node 3 nft 'table inet wall { chain in { type filter hook input priority 0
	tcp dport 7999 reject with icmpx admin-prohibited; }; }' &&
	refuses 'see FIREWALLS' on 2 join 10.77.7.3:7999 "$first"
ok "so is a firewall as a possible cause" $?
is_empty 2 && [ "$(on 1 members | grep -c '^n[0-9]')" = 1 ]
ok "these refusals leave nothing on the host or among the members" $?
refuses 'configuration of another cluster' on 6 join $n1 "$first"
ok "a node of another cluster does not join" $?
crash 6

# --- join
as_node 2 join $n1 "$first" && [ "$(voters)" = 2 ] && grep -qi 'no failure' "$W/said2" &&
	on 2 cat /kept | cmp - "$SELF"
ok "the token still works, and join returns when the node votes" $?
grep -q 'chunk = 512KiB' "$W/n2/raftfs.conf" && ! grep -q cellar "$W/n2/raftfs.conf"
ok "the node takes over the cluster's options, and not those of the other host" $?
count=$(redeemed)
refuses 'already used' on 3 join --name n3 10.77.7.2 "$first" && is_empty 3 &&
	[ "$(redeemed)" = "$count" ]
ok "a token works once, on any node" $?
token_in "$W/said2" >"$W/token"
before=$(fingerprint 2)
as_node 2 join $n1 - <<<"$first" && [ "$(fingerprint 2)" = "$before" ]
ok "join can be repeated, with the token on stdin" $?

# --- interruptions: kill the command before it has a key, and before it has a configuration
is_learner() { on 1 members | grep -q '^n3 .*learner'; }
interrupt_at() { # system-call count
	! in_node 3 strace -o /dev/null -e "inject=$1:signal=KILL:when=$2" "$B/raftfs" \
		-c "$W/n3/raftfs.conf" join --name n3 10.77.7.2 --token-file "$W/token"
} >/dev/null 2>&1
interrupt_at /^rename 1 && [ ! -e "$W/n3/node.key" ] &&
	interrupt_at /^rename 2 && [ -e "$W/n3/node.key" ] && [ ! -e "$W/n3/raftfs.conf" ] &&
	is_learner && on 1 put "$SELF" /meanwhile 2>/dev/null
ok "an interrupted join leaves a learner, and the cluster serves" $?
in_node 3 nft add rule inet cut loss tcp dport 7101 drop
refuses 'no leader reaches n3 at 10.77.7.3' on 3 -t 2s join $n1 --token-file "$W/token"
ok "join does not wait for ever behind a firewall" $?
heal
as_node 3 join $n1 --token-file "$W/token" && [ "$(voters)" = 3 ] &&
	grep -q 'id 3' "$W/said3" && grep -q 'mount -t raftfs -o fast n1,n2,n3:/' "$W/said3"
ok "the repeated join ends it, through another node" $?
figure=$(grep -o 'the last [0-9]* s' docs/MOUNTING.md) &&
	grep -q 'mount -t raftfs -o fast n1:/ /mnt' "$W/said1" &&
	grep -q "${figure#the }" "$W/said1" && grep -q "${figure#the }" "$W/said3"
ok "init and join show the fast mode, with the manual's figure for a power cut" $?
wait_until 20 on 3 status && ! on 3 status | grep 'no failure'
ok "three voters are healthy" $?

# --- at the same time, and without the first node
a=$(on 2 invite -q)
b=$(on 3 invite --json | jq -r .token)
crash 1
as_node 4 join 10.77.7.2 "$a" &
fourth=$!
as_node 5 join 10.77.7.3 "$b" && wait $fourth && adopt 4 &&
	[ "$(on 2 members | grep -c ' voter')" = 5 ]
ok "two hosts join at once while a node is down" $?
mv "$W/n1/data" "$W/n1/disk"
refuses "does not have this node's log" on 1 init &&
	refuses "does not have this node's log" in_node 1 "$B/raftfs-supervisor" -c "$W/n1/raftfs.conf"
ok "the first node does not begin a second cluster on an empty disk" $?
on 2 members remove n5 >/dev/null 2>&1
crash 5
refuses 'already used' on 5 join 10.77.7.2 "$b" &&
	rm -r "$W/n5/data" "$W/n5/raftfs.conf" &&
	refuses 'already used' on 5 join --name n5 10.77.7.2 "$b" && [ -e "$W/n5/node.key" ]
ok "a removed node does not return with its token" $?
spare=$(on 2 invite -q)
on 3 invite --revoke >/dev/null && refuses 'was revoked' on 5 join --name n5 10.77.7.2 "$spare"
ok "unused tokens can be revoked" $?
! grep -qF -e "${first#*.}" -e "${a#*.}" -r "$W"/n[0-9]/log "$W"/n[0-9]/raftfs.conf
ok "no log or configuration has a token" $?
