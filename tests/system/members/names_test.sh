#!/usr/bin/env bash
# Nodes with host names and default ports. Each host has an /etc of its own with
# Debian's line "127.0.1.1 NAME"; dnsmasq runs on host 4.
# shellcheck source=tests/system/members/naming.sh
. "$(dirname "$0")/naming.sh"

label=$(printf 'x%.0s' {1..63})
name=([1]=n1.test [2]=n2.test [3]="$label.$label.$label.${label:7}.test")
extra_conf+=$'\nmetrics { address = "page.test" interval = 1s }'
extra_conf=${extra_conf/time_sync \{/time_sync \{ serve_ntp = 123}
world 4 3
own_etc 4
cat >"$W/follower" <<-EOF
	client "n4" { allow = "none" $(cat "$W/n4/key.line") }
EOF
for n in 1 2 3; do
	use_names "$n" "${name[@]}"
	hosts "$n" "127.0.1.1 ${name[n]}" "10.77.7.$n page.test"
	cat "$W/follower" >>"$W/n$n/raftfs.conf"
done
echo "10.77.7.2 n2.test" >>"$W/n1/etc/hosts"

# For n3, n2's first address leads nowhere: IPv6 is preferred, and the ports are closed there.
in_node 1 ip addr add fd77::1/64 dev eth0 nodad
in_node 3 ip addr add fd77::3/64 dev eth0 nodad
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

in_node 1 ip addr add 10.77.7.11/24 dev eth0
in_node 1 ip addr add fd77::11/64 dev eth0 nodad
serves_ntp() { # address
	in_node 4 python3 -c 'import socket, sys
s = socket.socket(socket.AF_INET6 if ":" in sys.argv[1] else socket.AF_INET, socket.SOCK_DGRAM)
s.settimeout(2)
s.connect((sys.argv[1], 123))
s.send(b"\x23" + bytes(39) + b"question")
assert s.recv(48)[24:32] == b"question"' "$1"
}
wait_until 3 for_each serves_ntp 10.77.7.1 10.77.7.11 fd77::1 fd77::11
ok "NTP is answered from each address that is asked" $?

# A follower of the clock that can resolve only n2.
sed "s|$W/n1/|$W/n4/|; s/^self = .*/self = n4/; s/serve_ntp = 123//" "$W/n1/raftfs.conf" >"$W/n4/raftfs.conf"
: >"$W/n4/etc/resolv.conf"
hosts 4 "10.77.7.2 n2.test"
# shellcheck disable=SC2086 # a prefix is several words
(exec "$ON" 4 ${prefix[4]} "$B/raftfs-timesyncd" --foreground \
	-c "$W/n4/raftfs.conf") >"$W/n4/log" 2>&1 &
follower=$!
follower_reaches() { by 4 clock tree | grep -F "n2.test:7103" | grep -qv "does not answer"; }
wait_until 20 follower_reaches
ok "a follower finds a node by its name" $?

processes=$(for_each node_pids 1 2 3)
host_gets 2 10.77.7.12
host_gets 3 10.77.7.13
zone "10.77.7.1 n1.test" "10.77.7.12 n2.test" "10.77.7.13 ${name[3]}"
hosts 1 "127.0.1.1 n1.test" "10.77.7.12 n2.test" "10.77.7.1 page.test"
hosts 2 "127.0.1.1 n2.test" "10.77.7.12 page.test"
hosts 3 "127.0.1.1 ${name[3]}" "10.77.7.13 page.test"
hosts 4 "10.77.7.12 n2.test"
wait_until 30 talks_to 1 10.77.7.12
ok "a hosts file that is replaced by a rename is read" $?
wait_until 20 follower_reaches && grep -q 'n2.test resolves to 10.77.7.12 now' "$W/n4/log"
ok "also by a follower, inside its sandbox" $?
read -ra helpers <"/proc/$follower/task/$follower/children"
kill -KILL "$follower" && [ ${#helpers[@]} -gt 0 ] &&
	wait_until 5 for_each process_ended "${helpers[@]}"
ok "its helpers end with it" $?
wait_until 30 talks_to 1 10.77.7.13 && wait_until 30 talks_to 3 10.77.7.12 && all_is_well 3 1 2
ok "consensus, data and time follow running nodes to other addresses" $?
[ "$processes" = "$(for_each node_pids 1 2 3)" ]
ok "no daemon was restarted for that" $?

if [ -L "$W/n1/run/probes" ]; then
	measures() { [ "$(by 1 probes | grep -cE '^  (raftd|storaged) to n2: count')" = 2 ]; }
	wait_until 20 measures
	ok "the probes of a peer follow its name" $?
fi

make_leader 2 && kill_daemon 2 raftd && wait_until 20 grep -q "n2: its supervisor reports its death" "$W/n1/log"
ok "death notices find a peer by its name" $?

kill -STOP "$name_server"
stop 2
wait_until 30 says 3 'cannot resolve the name: no name server answers' && wait_until 30 has_data 3
ok "a silent name server is reported, and stalls nothing" $?
kill -CONT "$name_server"
stop 1 3
