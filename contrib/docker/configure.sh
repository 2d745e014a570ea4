#!/bin/sh
# Writes a key and a raftfs.conf for each address into DIR/n1, DIR/n2, ...
# Each directory is the /etc/raftfs of one container. A cluster that is configured
# already is left alone. With METRICS_ADDRESS in the environment, a configuration
# that has no section "metrics" gets one, so that the status page listens there.
set -eu
if [ $# -lt 3 ]; then
	echo "usage: ${0##*/} DIR USER ADDRESS..." >&2
	exit 2
fi
dir=$1 user=$2
shift 2

node_sections() { # address...
	id=0
	for address; do
		id=$((id + 1))
		home=$dir/n$id
		mkdir -p "$home"
		[ -e "$home/node.key" ] || raftfs keygen "$home/node.key" >"$home/node.pub"
		chown "$user" "$home/node.key"
		cat <<-EOF
			node "n$id" {
			  id = $id
			  address = "$address"
			  raft_port = 7101
			  storage_port = 7102
			  time_port = 7103
			  $(grep -o 'key *=.*' "$home/node.pub")
			}
		EOF
	done
}

nodes=$(node_sections "$@")
for id in $(seq $#); do
	[ -s "$dir/n$id/raftfs.conf" ] || cat >"$dir/n$id/raftfs.conf" <<-EOF
		self = "n$id"
		cluster { id = "containers" }
		supervisor { user = "$user" }
		$nodes
	EOF
	[ -z "${METRICS_ADDRESS:-}" ] || grep -q '^[[:space:]]*metrics' "$dir/n$id/raftfs.conf" ||
		printf '\nmetrics { address = "%s" }\n' "$METRICS_ADDRESS" >>"$dir/n$id/raftfs.conf"
done
