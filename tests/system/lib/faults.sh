# Fault codes of raftfs status, for scripts that have read lib.sh.
# shellcheck shell=bash disable=SC2154 # variables of lib.sh
#
# `make tidy` demands a line that begins with "expect_fault CODE" for each code.

# ABOUT is a pattern for the node that the fault names.
has_fault() { # N CODE ABOUT
	status_of "$1" >"$W/faults.$1"
	grep -q "\"code\":\"$2\",\"severity\":\"[a-z]*\",\"node\":\"$3\"" "$W/faults.$1"
}

# Call it right after the injection: it prints the time until the last of these
# nodes (all that run) shows the code. The aim is 2 s.
expect_fault() { # CODE ABOUT [N...]
	local code=$1 about=$2 began_us=${EPOCHREALTIME/[.,]/} n ms status=0 pids=()
	shift 2
	[ $# -gt 0 ] || set -- "${!supervisor_pid[@]}"
	for n in "$@"; do
		wait_until 20 has_fault "$n" "$code" "$about" &
		pids[n]=$!
	done
	for n in "$@"; do
		wait "${pids[n]}" && continue
		status=1
		echo "# n$n: $(sed 's/,"nodes":.*//' "$W/faults.$n")"
	done
	ms=$(((${EPOCHREALTIME/[.,]/} - began_us) / 1000))
	ok "$code is shown on nodes ${!pids[*]} after $ms ms" $status
}

status_says() { # N pattern [arguments of status]
	timeout 10 "$BESIDE" "$B/raftfs" -c "$W/n$1/raftfs.conf" status "${@:3}" >"$W/status.$1"
	grep -q -- "$2" "$W/status.$1"
}

all_say() { # pattern [arguments of status]
	local n
	for n in "${!supervisor_pid[@]}"; do
		status_says "$n" "$@" || return 1
	done
}
