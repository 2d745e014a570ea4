# A remote mount in every mode of the mount, for tests that compare it with others.
# shellcheck shell=bash
#
#	far_admit                   after `world`: the nodes accept the client "far"
#	far_mount N ARGS... DIR     becomes its raftfs-mount, in the network of node N

far_admit() {
	local n
	"$B/raftfs" keygen "$W/far.key" | grep 'key *=' >"$W/far.line"
	extra_conf+=$'\n'"client far { $(<"$W/far.line") allow = rw:/ squash = none }"
	for n in $(seq 1 "$NODES"); do node_conf "$n" >"$W/n$n/raftfs.conf"; done
	{
		printf '%s\n' 'self = far' 'cluster { id = pinned }' "key_file = \"$W/far.key\""
		sed -n '/^node /,/^}/p; /^client far /p' "$W/n1/raftfs.conf"
	} >"$W/far.conf"
}

far_mount() { # N args... directory
	exec "$ON" "$1" "$MOUNT" "${@:2:$#-2}" "$W/far.conf" "${@: -1}"
}
