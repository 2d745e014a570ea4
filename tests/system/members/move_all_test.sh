#!/usr/bin/env bash
# All nodes get other addresses at once: no majority is left at the old ones.
# shellcheck source=tests/system/members/moving.sh
. "$(dirname "$0")/moving.sh"

declare -A address

# The recipe, up to the start, for the nodes in `address`.
move_hosts() {
	local n m
	stop "${!address[@]}"
	for n in "${!address[@]}"; do
		host_gets "$n" "${address[$n]}"
		for m in "${!address[@]}"; do
			set_address "$n" "$m" "${address[$m]}"
		done
		check "$n" || return 1
	done
	start "${!address[@]}"
}

update_all() { # N, who is asked
	local n
	for n in "${!address[@]}"; do
		update "$1" "n$n" --address "${address[$n]}" || return 1
	done
}

has_members() { # N count
	[ "$(grep -c '^node' "$W/n$1/data/members.conf")" = "$2" ]
}

extra_conf=${extra_conf/raft \{/raft \{ readers = \"n1 n2 n3\"}
world 4 3
start 1 2 3
write_data 1 2 3
ok "data is written, and every node has a snapshot" $?

address=([1]=10.77.8.1 [2]=10.77.8.2 [3]=10.77.8.3)
move_hosts && make_leader 2 && by 1 members update n2 --address 10.77.8.2
ok "an update of the leader succeeds, although it breaks the link for its answer" $?
update_all 1 && all_is_well 1 2 3
ok "all move to another network, before any change of members" $?

host_gets 4 10.77.8.4
for n in 1 2 3 4; do set_address 4 $n 10.77.8.$n; done
start 4
by 2 members add n4 --config "$W/n4/raftfs.conf" >/dev/null 2>&1 &&
	by 2 members remove n1 >/dev/null 2>&1
ok "n4 joins and n1 leaves" $?
stop 1
unset 'address[1]'
for n in 2 3 4; do wait_until 20 has_members $n 3; done
# As after init and join, no file has the section of a later node.
sed -i '/^node "n3"/,/^}/d; s/readers = "n1 n2 n3"/readers = "1 2 3"/' "$W/n2/raftfs.conf"
address=([2]=10.77.9.2 [3]=10.77.9.3 [4]=10.77.9.4)
move_hosts && update_all 3 && all_is_well 2 3 4
ok "all move again, after these changes" $?

notices() { cat "$W"/n[23]/log | grep -c 'peer n4: its supervisor reports its death'; }
more_notices() { [ "$(notices)" -gt "$1" ]; }
before=$(notices)
make_leader 4 && kill_daemon 4 raftd && wait_until 10 more_notices "$before"
ok "death notices reach the new addresses" $?

stop 2 3 4
start 2 3 4
all_is_well 2 3 4
ok "a further restart needs nothing" $?

# One of the two needs a spare port first: members never share one.
sed -n '/^node "n3"/,/^}/p' "$W/n3/raftfs.conf" >>"$W/n2/raftfs.conf"
address=([2]=10.77.9.3 [3]=10.77.9.2 [4]=10.77.9.4)
move_hosts && update 4 n2 --raft-port 7201 --storage-port 7202 --time-port 7203 &&
	update 4 n3 --config "$W/n3/raftfs.conf" && update 4 n2 --config "$W/n2/raftfs.conf" &&
	all_is_well 2 3 4
ok "two nodes swap their addresses" $?

# The daemons can still bind the old ports, but a firewall blocks them.
stop 2 3 4
for n in 2 3 4; do
	in_node $n nft add rule inet cut loss th dport 7101-7103 reject || exit 2
	sed -i 's/_port = 710/_port = 740/' "$W/n$n/raftfs.conf"
done
update_ports() { update 3 "n$1" --raft-port 7401 --storage-port 7402 --time-port 7403; }
start 2 3 4
update_ports 2 && update_ports 3 && update_ports 4 && all_is_well 2 3 4
ok "all get other ports" $?

by 4 members remove n2 >/dev/null 2>&1 && by 4 members remove n3 >/dev/null 2>&1 &&
	wait_until 20 has_members 4 1
ok "n4, which has join = true, is the only member" $?
stop 2 3
address=([4]=10.77.10.4)
move_hosts && update_all 4 && all_is_well 4 && listens 4 10.77.10.4 740
ok "a single node moves" $?
stop 4
