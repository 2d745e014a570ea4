# A client behind a long link that counts round trips, for scripts that have read lib.sh.
# shellcheck shell=bash disable=SC2034,SC2154 # variables of lib.sh
#
#	cable_start MS SETTINGS     after `world 2 1`: starts node 1, and puts host 2 at this round trip.
#	                            $W/far.conf is the configuration of the client with these settings
#	takes_below N COMMAND...    COMMAND succeeds with fewer round trips; its output is in $W/out

cable_start() { # round trip in ms, settings of the client
	extra_conf="client far { $("$B/raftfs" keygen "$W/far.key" | grep 'key *=') $2 }"$'\n'
	node_conf 1 >"$W/n1/raftfs.conf"
	sed "s/^self.*/self = far/; s|/n1/node.key|/far.key|" "$W/n1/raftfs.conf" >"$W/far.conf"
	start 1
	(exec "$ON" 2 "$B/tests/system/programs/delay" long0 $(($1 / 2)) long2 "$W/trips") >"$W/delay" &
	wait_until 10 grep -q ready "$W/delay" && in_node 2 ip link delete eth0 &&
		in_node 2 ip link set long2 netns "$NS-hub" && ip -n "$NS-hub" link set long2 master br0 up &&
		in_node 2 ip address add 10.77.7.2/24 dev long0 && wait_until 60 serving
}

cable_trips() { od -An -t u8 "$W/trips"; }

takes_below() { # round trips, command...
	local before taken
	before=$(cable_trips) && "${@:2}" >"$W/out" && taken=$(($(cable_trips) - before)) || return 1
	echo "# ${*:2}: $taken round trips"
	((taken > 0 && taken < $1))
}
