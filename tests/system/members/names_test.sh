#!/usr/bin/env bash
# Nodes with host names and default ports. Each host has an /etc of its own with
# Debian's line "127.0.1.1 NAME"; dnsmasq runs on host 4.
# shellcheck source=tests/system/members/naming.sh
. "$(dirname "$0")/naming.sh"

label=$(printf 'x%.0s' {1..63})
name=([1]=n1.test [2]=n2.test [3]="$label.$label.$label.${label:7}.test")
extra_conf+=$'\nmetrics { address = "page.test" interval = 1s }'
world 4 3
for n in 1 2 3; do
	use_names "$n" "${name[@]}"
	hosts "$n" "127.0.1.1 ${name[n]}" "10.77.7.$n page.test"
done

# n2's first address leads nowhere: IPv6 is preferred, and the port is closed there.
in_node 1 ip addr add fd77::1/64 dev eth0 nodad
in_node 4 ip addr add fd77::2/64 dev eth0 nodad
zone "10.77.7.1 n1.test" "fd77::2 n2.test" "10.77.7.2 n2.test"
start_name_server 4

check 1 && grep -q '"n3".address: cannot resolve x.*: no such name' "$W/out"
ok "-t tells of a name that does not resolve, and passes" $?
start 1 2 3
says() { by "$1" status nodes | grep -q "$2"; } # N text
wait_until 20 says 1 'cannot resolve the name: no such name'
ok "a node starts before its peer has an address, and its status says so" $?

zone "10.77.7.1 n1.test" "fd77::2 n2.test" "10.77.7.2 n2.test" "10.77.7.3 ${name[3]}"
write_data 1 2 3 && all_is_well 1 2 3
ok "the cluster begins once all names resolve; one has ${#name[3]} characters" $?
in_node 1 curl -sf http://10.77.7.1:7103/metrics >/dev/null &&
	! in_node 1 curl -sf 'http://[fd77::1]:7103/metrics' >/dev/null
ok "metrics.address may be a name, and means its address alone" $?

processes=$(for_each node_pids 1 2 3)
host_gets 3 10.77.7.13
zone "10.77.7.1 n1.test" "10.77.7.2 n2.test" "10.77.7.13 ${name[3]}"
wait_until 30 talks_to 1 10.77.7.13 && wait_until 30 talks_to 2 10.77.7.13 && all_is_well 3 1 2
ok "consensus, data and time follow a running node to another address" $?

# From here on the name server is silent.
kill -STOP "$name_server"
host_gets 2 10.77.7.12
hosts 1 "127.0.1.1 n1.test" "10.77.7.12 n2.test" "10.77.7.1 page.test"
wait_until 30 talks_to 1 10.77.7.12
ok "a hosts file that is replaced by a rename is read" $?
wait_until 30 says 3 'cannot resolve the name: no name server answers' && has_data 1
ok "a silent name server is reported, and the others keep their addresses" $?
hosts 3 "10.77.7.12 n2.test"
all_is_well 2 3 1 && [ "$processes" = "$(for_each node_pids 1 2 3)" ]
ok "no daemon was restarted for any of this" $?

if [ -L "$W/n1/run/probes" ]; then
	measures() { [ "$(by 1 probes | grep -cE '^  (raftd|storaged) to n2: count')" = 2 ]; }
	wait_until 20 measures
	ok "the probes of a peer follow its name" $?
fi

make_leader 2 && kill_daemon 2 raftd && wait_until 20 grep -q "n2: its supervisor reports its death" "$W/n1/log"
ok "death notices find a peer by its name" $?
stop 1 2 3
