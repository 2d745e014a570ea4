#!/usr/bin/env bash
# A cluster changes from addresses to host names; two of its nodes share a host.
# shellcheck source=tests/system/members/naming.sh
. "$(dirname "$0")/naming.sh"

extra_conf+=$'\nmetrics { enabled = false }'
[ ! -x "$B/raftfs-grpc" ] || extra_conf+=$'\ngrpc { address = "grpc.test" port = 7200 }'
world 4 3
# n3 runs on the host of n2.
in_node 3 ip addr flush dev eth0
in_node 2 ip addr add 10.77.7.3/24 dev eth0
table=('10.77.7.1 n1.test' '10.77.7.2 n2.test' '10.77.7.3 n3.test' '10.77.7.4 n4.test')
for n in 1 2 3 4; do
	own_etc "$n"
	: >"$W/n$n/etc/resolv.conf"
	hosts "$n" "${table[@]}"
done
prefix[3]="nsenter --net=/run/netns/$NS-n2 ${prefix[3]}"
start 1 2 3
write_data 1 2 3
ok "a cluster with addresses serves" $?

if [ -x "$B/raftfs-grpc" ]; then
	serves_grpc() { in_node 1 ss -Hlnt | grep -qF 10.77.7.1:7200; }
	wait_until 10 grep -q 'grpc.address: grpc.test: .*waiting' "$W/n1/log" &&
		hosts 1 "${table[@]}" '10.77.7.1 grpc.test' && wait_until 10 serves_grpc
	ok "raftfs-grpc waits until its name has an address" $?
fi

stop 3
wait_until 20 by 1 members update n1 --force --address n1.test && wait_until 20 serving 1 2
ok "with --force, a node that the majority needs gets a name while a member is away" $?
start 3

for n in 2 3; do
	update 1 "n$n" --address "N$n.test" || break
done
has_names() { [ "$(grep -c '"n[1-3].test"' "$W/n$1/data/members.conf")" = 3 ]; } # N
wait_until 20 for_each has_names 1 2 3 && all_is_well 1 2 3
ok "members update gives each node a name" $?
wait_until 20 listens 2 10.77.7.2 710 && wait_until 20 listens 2 10.77.7.3 710
ok "two nodes with the same ports on one host keep to their own addresses" $?

# Only the member list tells the others of this name, before it is committed.
set_address 4 4 n4.test
start 4
by 1 members add n4 --address n4.test --key "$(grep -o '".*"' "$W/n4/key.line" | tr -d '"')" >/dev/null 2>&1 &&
	by 1 members | grep -q 'n4.test:7101' && all_is_well 4
ok "a node is added by name, with the default ports" $?

stop 2 3
start 2 3
all_is_well 2 3 && ! grep -q 'Address already in use' "$W"/n[23]/log
ok "the two start again on their host" $?
stop 1 2 3 4
