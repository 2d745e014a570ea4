# Hosts in tiers, for tiers_test.sh and tests/bench/hierarchy.sh. Needs $B and $W.
# shellcheck shell=bash
#
#	node_section NAME ID ADDRESS PORT   print a section; PORT + 2 is for time
#	client_section NAME [ADDRESS PORT]  print a section; with an address, a relay
#	host HOST SELF SITE SECTIONS        write $W/HOST/raftfs.conf
#	run_host HOST ROLE PPM PROGRAM...   start it with a skewed raw clock
#	run_alone HOST ROLE PPM             the same for raftfs-timesyncd
#	end_host HOST [SIGNAL]
#	end_hosts
#	of HOST FILTER                      jq over its timesyncd's status
#
# A section's key is made at its first use. $enter is put before each program.
declare -A host_pid=()
enter=()
mkdir -p "$W/keys"

key_line() {
	[ -e "$W/keys/$1" ] ||
		"$B/raftfs" keygen "$W/keys/$1" 2>/dev/null | grep 'key *=' >"$W/keys/$1.line"
	cat "$W/keys/$1.line"
}

node_section() {
	echo "node \"$1\" { id = $2 address = \"$3\" raft_port = $4"
	echo "storage_port = $(($4 + 1)) time_port = $(($4 + 2)) $(key_line "$1") }"
}

client_section() {
	echo "client \"$1\" { allow = \"none\" ${2:+address = \"$2\" time_port = $3}"
	echo "$(key_line "$1") }"
}

host() {
	mkdir -p "$W/$1"
	cat >"$W/$1/raftfs.conf" <<-CONF
		self = "$2"
		data_dir = "$W/$1/data"
		run_dir = "$W/$1/run"
		key_file = "$W/keys/$2"
		cluster { id = "tiers" }
		supervisor { bpf = false cgroups = false }
		metrics { enabled = false }
		time_sync { site = "$3" ${time_sync:-} }
		$4
	CONF
}

run_host() {
	local name=$1 line="$2 $3 $((($3 + 100) * 7000000123)) $W/$1/run/clock.page"
	local -a skew
	read -ra skew <<<"$line"
	grep -qsxF "$line" "$W/pages" || echo "$line" >>"$W/pages"
	shift 3
	"${enter[@]}" env LD_PRELOAD="$B/skew.so" ASAN_OPTIONS=verify_asan_link_order=0 \
		SKEW_RAW_PPM="${skew[1]}" SKEW_RAW_NS="${skew[2]}" \
		"$@" -c "$W/$name/raftfs.conf" >>"$W/$name/log" 2>&1 &
	host_pid[$name]=$!
}

run_alone() { run_host "$@" "$B/raftfs-timesyncd" --foreground; }

end_host() {
	kill "-${2:-TERM}" "${host_pid[$1]}" 2>/dev/null
	wait "${host_pid[$1]}" 2>/dev/null
	unset "host_pid[$1]"
}

end_hosts() {
	[ ${#host_pid[@]} -gt 0 ] || return 0
	kill "${host_pid[@]}" 2>/dev/null
	wait "${host_pid[@]}" 2>/dev/null
	host_pid=()
}

on() { "$B/raftfs" -c "$W/$1/raftfs.conf" "${@:2}"; }

# `input` fails without an answer; plain -e succeeds then in jq 1.6.
of() { { on "$1" clock --json 2>/dev/null || true; } | jq -nre "input | .nodes[0].clock | $2"; }

# Polls until the command works. The limit is ample for a busy host.
await() {
	local end=$((SECONDS + ${PATIENCE:-120}))
	until "$@" >/dev/null 2>&1; do
		[ $SECONDS -lt $end ] || return 1
		sleep 0.25
	done
}
