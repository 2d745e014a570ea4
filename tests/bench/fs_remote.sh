# A remote client for `make bench-fs`: a network namespace whose round trip to the nodes
# takes RTT_MS. To be sourced inside the namespaces that fs.sh makes.
# shellcheck shell=bash disable=SC2154 # B, D and RTT_MS are the caller's

in_remote() { nsenter --net="$D/remote.net" "$@"; }

# The client has no loopback device, and reaches the nodes' 127.0.0.1 by a veth pair.
# All that it receives passes the program delay.
make_slow_link() {
	touch "$D/remote.net"
	unshare --net="$D/remote.net" true
	ip link add near type veth peer name far netns "$D/remote.net"
	ip address add 10.77.10.1/24 dev near
	ip link set near up
	sysctl -qw net.ipv4.conf.near.route_localnet=1
	in_remote sysctl -qw net.ipv4.conf.{all,default}.{route_localnet=1,rp_filter=0}
	in_remote ip address add 10.77.10.2/24 dev far
	in_remote ip link set far up
	in_remote ip route add 127.0.0.1 via 10.77.10.1
	in_remote "$B/tests/system/programs/delay" slow0 "$RTT_MS" >"$D/delay" &
	try_until 10 grep -q ready "$D/delay"
	in_remote nft -f - <<-EOF
		table netdev slow {
			chain in {
				type filter hook ingress device "far" priority 0;
				meta protocol ip fwd to "slow0"
			}
		}
	EOF
}

# Writes $D/remote.conf, and restarts the nodes with a section for the client.
admit_client() {
	local section node
	section="client far { $("$B/raftfs" keygen "$D/remote.key" | grep 'key *=')
		allow = rw:/ squash = none }"
	{
		printf '%s\n' 'self = far' "key_file = \"$D/remote.key\"" "$section"
		sed -n '/^cluster {/,/^}/p; /^node /,/^}/p' "$D/cluster/n1/raftfs.conf"
	} >"$D/remote.conf"
	for node in n1 n2 n3; do
		echo "$section" >>"$D/cluster/$node/raftfs.conf"
	done
	"$B/raftfs" cluster down --dir "$D/cluster" >>"$D/setup.log"
	"$B/raftfs" cluster up --nodes 3 --dir "$D/cluster" >>"$D/setup.log"
}

# The median time of a TCP handshake with a node.
print_rtt() {
	# shellcheck disable=SC2016 # for the inner shell
	in_remote bash -c 'for round in {1..21}; do
		start=${EPOCHREALTIME/./}
		exec 3<>/dev/tcp/127.0.0.1/7102
		echo "fs.remote $round rtt_us $((${EPOCHREALTIME/./} - start))"
		exec 3>&-
	done' | awk -f tests/bench/figures.awk
}
