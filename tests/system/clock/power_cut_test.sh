#!/usr/bin/env bash
# Three nodes boot with wrong dates. A guess is reported, and nothing expires by the date.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/clock/dated.sh
. tests/system/clock/dated.sh

DAY_S=86400
FUTURE_S=$((34 * 365 * DAY_S))
NOW_S=1000
off_s=([1]=$NOW_S [2]=$NOW_S [3]=$NOW_S)

boot_at() { # seconds for each node
	local n
	for_each crash 1 2 3
	cat /proc/sys/kernel/random/uuid >"$W/boot"
	for n in 1 2 3; do
		kernel $n step $((${!n} - off_s[n]))
		off_s[n]=${!n}
		prefix["$n"]="unshare -m $W/in-boot $W/boot $(simulated $n)"
	done
	start 1 2 3
	wait_until 60 serving
}
is_guess() { on_host "$1" status --json; jq -e 'any(.faults[]; .code == "DATE_GUESSED")' "$W/said" >/dev/null; } # N
is_sure() { ! is_guess "$1" && on_host "$1" clock tracking && grep -Eq 'quality +SYNCED' "$W/said"; }           # N

begin_dated $NOW_S
install /dev/stdin "$W/in-boot" <<'EOF'
#!/bin/sh
mount --bind "$1" /proc/sys/kernel/random/boot_id && shift && exec "$@"
EOF
wait_until 20 rfs 1 snapshot window default && echo final | rfs 1 put - /report && sleep 1.1 && rfs 1 rm /report || exit 1

boot_at $FUTURE_S $NOW_S $((NOW_S - 90 * DAY_S))
wait_until 20 for_each is_guess 1 2 3 && ! grep -q 'date -us' "$W/said" && ! dates_files 1 $FUTURE_S
ok "one wrong clock beside a lost one dates no file, and status calls the date a guess" $?
on_host 2 clock set --yes now && wait_until 20 for_each is_sure 1 2 3 && dates_files 1 $NOW_S
ok "raftfs clock set ends the guess" $?
boot_at $((FUTURE_S + DAY_S)) $((NOW_S + DAY_S)) $((NOW_S - 89 * DAY_S))
wait_until 20 for_each is_sure 1 2 3 && dates_files 1 $((NOW_S + DAY_S))
ok "that date gains the day that the hosts' clocks have counted without power" $?

boot_at $((2 * FUTURE_S - NOW_S)) $FUTURE_S $((FUTURE_S - 90 * DAY_S))
wait_until 30 dates_files 1 $FUTURE_S && rfs 1 undelete /report && [ "$(rfs 1 cat /report)" = final ]
ok "the window outlives a boot of all nodes 34 years later" $?
