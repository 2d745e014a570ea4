# Alarms on hosts without an init system, for scripts that have read lib.sh.
# shellcheck shell=bash disable=SC2154 # variables of lib.sh
#
#	watch_alarms N...        each appends its messages to $W/alarms, as lines of JSON
#	unwatch_alarms N...
#	alarms                   prints "EVENT ID SENDER" for each message
#	has_alarm PATTERN        such a line is there

declare -A watcher_pid=()

watch_alarms() { # N...
	local n
	touch "$W/alarms"
	for n in "$@"; do
		printf '#!/bin/sh\ncat >>%s\n' "$W/alarms" | install -D -m 700 /dev/stdin "$W/n$n/alarm.d/file"
		"$ON" "$n" setpriv --pdeathsig TERM "$B/raftfs" -c "$W/n$n/raftfs.conf" alarm watch --json \
			>>"$W/watcher$n.out" 2>>"$W/watcher$n.log" &
		watcher_pid[$n]=$!
	done
}

unwatch_alarms() { # N...
	local n
	for n in "$@"; do
		[ -z "${watcher_pid[$n]:-}" ] || { kill "${watcher_pid[$n]}" && wait "${watcher_pid[$n]}"; }
		unset "watcher_pid[$n]"
	done
}

alarms() { jq -r '"\(.event) \(.id) \(.sender)"' "$W/alarms"; }
has_alarm() { alarms | grep -qE "^$1"; } # pattern
