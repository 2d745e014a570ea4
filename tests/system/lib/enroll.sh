# Hosts without key and configuration, for init and join.
# shellcheck shell=bash
#
#	empty_world N       N hosts with a network, and nothing else
#	on N ARGS...        raftfs(1) on host N, with its configuration
#	as_node N ARGS...   init or join there; its supervisor ends with the test
#	token_in FILE       the token that a command has printed
#	refuses TEXT CMD... CMD fails, and says TEXT

empty_world() { # count
	world "$1"
	rm -rf "$W"/n[0-9]/*
}

on() { in_node "$1" timeout 100 "$B/raftfs" -c "$W/n$1/raftfs.conf" "${@:2}"; } # N args...

adopt() { # N
	[ ! -s "$W/n$1/run/supervisor.pid" ] ||
		supervisor_pid[$1]=$(cat "$W/n$1/run/supervisor.pid")
}

as_node() { # N command args...; the output is in $W/saidN
	local status
	on "$1" "$2" --name "n$1" "${@:3}" >"$W/said$1" 2>&1
	status=$?
	adopt "$1"
	[ $status = 0 ] || cat "$W/said$1"
	return $status
}

token_in() { grep -oE '(node|client)1\.[-_A-Za-z0-9]+' "$1"; } # file

refuses() { # text command...
	! "${@:2}" >"$W/out" 2>&1 && grep -q -- "$1" "$W/out" && return 0
	cat "$W/out"
	return 1
}

is_empty() { [ -z "$(ls -A "$W/n$1")" ]; } # N

before_end() {
	local n
	for n in $(seq "$NODES"); do
		[ -n "${supervisor_pid[$n]:-}" ] || adopt "$n"
	done
}

# Like a person who pastes the last command with this beginning into a shell on host N.
paste_on() { # N file beginning [options...]
	local host=$1 line status
	line=$(grep -o "raftfs $3.*" "$2" | tail -n 1)
	[ -n "$line" ] || { cat "$2" && return 1; }
	eval "on $host ${line#raftfs } ${*:4}" >"$W/pasted" 2>&1
	status=$?
	adopt "$host"
	mv "$W/pasted" "$W/said$host"
	[ $status = 0 ] || cat "$W/said$host"
	return $status
}
