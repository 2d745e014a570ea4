#!/usr/bin/env bash
# One node comes back with another address or other ports.
# shellcheck source=tests/system/members/moving.sh
. "$(dirname "$0")/moving.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

world 3
start 1 2 3
write_data 1 2 3
ok "data is written, and every node has a snapshot" $?

# --- the members have never changed; the update follows the start
stop 3
host_gets 3 10.77.7.13
! check 3 && grep -q 'does not have the address 10.77.7.3;' "$W/out"
ok "-t fails for an address that the host lacks" $?
check 3 -T && grep -q 'does not have the address' "$W/out"
ok "-T only warns, because the host may be booting" $?
set_address 3 3 10.77.7.13
start 3
wait_until 20 listens 3 10.77.7.13 710 && update 1 n3 --address 10.77.7.13 && all_is_well 3 1
ok "a new address, with the update after the start" $?

# --- members.conf has the old address; the update comes first
wait_until 20 grep -q 10.77.7.13 "$W/n3/data/members.conf"
stop 3
host_gets 3 10.77.7.23
set_address 3 3 10.77.7.23
check 3 && grep -q 'cannot listen on 10.77.7.13 .* using 10.77.7.23 ' "$W/out"
ok "-t says which address the node will use" $?
update 1 n3 --config "$W/n3/raftfs.conf" && start 3 && all_is_well 3 1
ok "a new address, with the update before the start" $?

# --- the old endpoint can still be bound, so the node starts there
stop 3
edit 3 3 's/= 710/= 720/'
update 1 n3 --config "$W/n3/raftfs.conf" && start 3 &&
	wait_until 20 listens 3 10.77.7.23 720 && all_is_well 3 1
ok "new ports, with the update before the start" $?
stop 3
edit 3 3 's/= 720/= 730/'
start 3
wait_until 20 serving 3 && update 1 n3 --raft-port 7301 --storage-port 7302 --time-port 7303 &&
	wait_until 20 listens 3 10.77.7.23 730 && all_is_well 3 1
ok "new ports, with the update after the start" $?

by 1 members update n3 --address 10.77.7.256 2>"$W/out"
[ $? = 2 ] && grep -q 'n3: address: ' "$W/out"
ok "an update to a malformed address is a usage error" $?

if [ -L "$W/n1/run/probes" ]; then
	measures() { [ "$(by 1 probes | grep -cE '^  (raftd|storaged) to n3: count')" = 2 ]; }
	wait_until 20 measures
	ok "the probes of a peer follow" $?
fi

# --- every raftfs.conf is out of date, and n3's host has its first address too
stop 1 2 3
node_conf 3 >"$W/n3/raftfs.conf"
in_node 3 ip addr add 10.77.7.3/24 dev eth0
check 3 && grep -q 'on 10.77.7.23 .* by members.conf, but on 10.77.7.3 ' "$W/out"
ok "-t tells of a node section that is out of date" $?
start 1 2 3
all_is_well 3 1 2 && listens 3 10.77.7.23 730
ok "after a restart the log's address wins over it" $?

# --- the address comes after the start
stop 3
in_node 3 ip addr del 10.77.7.23/24 dev eth0
in_node 3 ip addr replace 10.77.7.3/24 dev eth0
start 3
wait_until 20 listens 3 10.77.7.3 710 && in_node 3 ip addr add 10.77.7.23/24 dev eth0 &&
	wait_until 20 listens 3 10.77.7.23 730 && all_is_well 3
ok "a node returns to the log's address when the host gets it" $?

# --- the host has no address at the start
stop 3
in_node 3 ip -4 addr flush dev eth0
start 3
expect_fault ADDRESS_MISSING n3 3
in_node 3 ip addr add 10.77.7.23/24 dev eth0
in_node 3 ip addr add 10.77.7.3/24 dev eth0
all_is_well 3 && wait_until 20 rfs 3 status >/dev/null
ok "a node serves as soon as its address comes" $?

# --- another program has taken one of the log's ports
stop 3
"$ON" 3 setpriv --pdeathsig KILL python3 -c 'import signal, socket
held = socket.create_server(("10.77.7.23", 7302))
signal.pause()' &
holder=$!
is_held() { in_node 3 ss -Hlnt | grep -q :7302; }
wait_until 10 is_held && start 3 && wait_until 20 listens 3 10.77.7.3 710 &&
	update 1 n3 --config "$W/n3/raftfs.conf" && all_is_well 3
ok "a node whose old port is taken starts as raftfs.conf says" $?
finish "$holder"

wait_until 20 grep -q '"10.77.7.3"' "$W/n3/data/members.conf"
stop 3
set_address 3 3 10.77.7.43
host_gets 3 10.77.7.33
! check 3 && grep -q 'members.conf: this host does not have the address 10.77.7.3;' "$W/out"
ok "-t fails when the host has neither address" $?
stop 1 2
