# Helpers for the recipes of MOVING NODES in raftfs(7).
# shellcheck shell=bash
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/lib.sh"

# Raft snapshots hold the members' addresses too.
extra_conf='raft { snapshot_after_entries = 100 }
log { level = "info" }
time_sync { sync_interval = 250ms timeout = 250ms }'

by() { # N args...
	timeout 120 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" "${@:2}"
}

check() { # N [option]: what it says is in $W/out
	# shellcheck disable=SC2086 # a prefix is several words
	in_node "$1" ${prefix[$1]:-} "$B/raftfs-supervisor" "${2:--t}" -c "$W/n$1/raftfs.conf" >"$W/out" 2>&1
}

host_gets() { # N address, in place of all others
	in_node "$1" ip addr flush dev eth0
	in_node "$1" ip addr add "$2/24" dev eth0
}

edit() { # N, whose file it is; M, whose section; sed commands
	sed -i "/^node \"n$2\"/,/^}/ { $3 }" "$W/n$1/raftfs.conf"
}

set_address() { edit "$1" "$2" "s/address = .*/address = \"$3\"/"; } # N M address

update() { # N, who is asked; args...
	wait_until 20 by "$1" members update "${@:2}"
}

# Small files and one that needs chunks; then more entries, until all have a snapshot.
write_data() { # N...
	local n
	mkdir -p "$W/tree"
	cp "$SELF" "$W/tree/small"
	head -c 300000 /dev/urandom >"$W/tree/large"
	wait_until 30 rfs "$1" put -r "$W/tree" /tree || return 1
	for n in "$@"; do
		wait_until 30 has_snapshot "$n" || return 1
	done
}

has_snapshot() { # N
	[ ! -e "$W/n$1/data/raftd/snapshot.meta" ] || return 0
	rfs "$1" mkdir -p /filler/{1..50} && rfs "$1" rm -r /filler
	return 1
}

has_data() { # N
	rm -rf "$W/copy"
	rfs "$1" get -r /tree "$W/copy" && diff -r "$W/tree" "$W/copy" &&
		rfs "$1" put "$W/tree/large" "/by$1"
}

# Nothing is left to report, not even a notice of a restarted daemon or a time link.
is_healthy() { # N
	by "$1" status >"$W/status" && grep -q ^healthy "$W/status" &&
		! grep -qE 'DAEMON_RESTARTED|TIME_LINK_DOWN' "$W/status"
}

all_is_well() { # N...
	local n
	for n in "$@"; do
		wait_until 30 has_data "$n" && wait_until 30 is_healthy "$n" && continue
		cat "$W/status"
		return 1
	done
}

listens() { # N address, first three digits of the ports
	local sockets
	sockets=$(in_node "$1" ss -Hlntu | awk '{ print $1, $5 }')
	[ "$(grep -cxE "(tcp $2:$3[12]|udp $2:$3[13])" <<<"$sockets")" = 4 ]
}
