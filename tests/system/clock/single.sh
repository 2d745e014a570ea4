# Single hosts that only keep their clock, all in the network of node 1.
# shellcheck shell=bash

# A host is named by a number above those of the nodes. prefix[N] precedes the daemon.
single_conf() { # N options of time_sync
	mkdir -p "$W/n$1"
	echo "data_dir = \"$W/n$1/data\" run_dir = \"$W/n$1/run\"
		time_sync { reference = \"ntp\" $2 }" >"$W/n$1/raftfs.conf"
}
start_single() { # N options of time_sync
	single_conf "$@"
	# shellcheck disable=SC2086 # several words
	"$ON" 1 "$BESIDE" ${prefix[$1]:-} "$B/raftfs-timesyncd" --foreground \
		--config "$W/n$1/raftfs.conf" >>"$W/n$1/log" 2>&1 &
	# shellcheck disable=SC2034 # for lib.sh
	supervisor_pid[$1]=$!
}
serve_time() { # address [seconds ahead [port]]
	"$ON" 1 python3 tests/system/clock/ntp.py serve "$1" "${3:-123}" "${2:-0}" &
}
clock_of() { "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" clock "${@:2}" 2>&1; } # N arguments...
shows() { clock_of "$1" "$2" | grep -Eq -- "$3"; }                      # N view pattern
is_synced() { shows "$1" tracking 'quality +SYNCED'; }                  # N
follows() { shows "$1" sources "^[*+].*$2"; }                           # N source
