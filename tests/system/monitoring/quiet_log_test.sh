#!/usr/bin/env bash
# Routine work on a cluster with data logs no warning and no error.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/members/disasters.sh
. tests/system/members/disasters.sh

DATA_MIB=12
layout=three disaster=none victim=0
make_hosts

# These come from the machine of the test, or are faults that the monitor tells of.
NOT_OF_THE_WORK='cgroup|probes|Landlock|is silent, but runs|raftfs-monitor'
seen=()
is_quiet() {
	local n status=0
	for n in 1 2 3; do
		tail -n +$((${seen[n]:-0} + 1)) "$W/n$n/log" 2>/dev/null | grep -aE ' (warn|error): ' |
			grep -avE "$NOT_OF_THE_WORK" | sed 's/^/# /' | grep . && status=1
		seen[n]=$(grep -acs '' "$W/n$n/log")
	done
	return $status
}
is_healthy() { at "$1" status; } # N
routine() { # what command...
	"${@:2}" >"$W/said" 2>&1 && wait_until 30 for_each is_healthy "${running[@]}" || { cat "$W/said" && false; } && is_quiet
	ok "$1 logs no warning" $?
}

join() { at "$1" join "${@:2}" 10.77.7.1 "$(at 1 invite -q)"; } # N options...
found() { at 1 init && at 1 put -r "$W/tree" /tree; }
restart() { # N
	local pid
	pid=$(cat "$W/n$1/run/supervisor.pid") && kill "$pid" && wait_until 30 process_ended "$pid" &&
		wait_until 20 at $(($1 % 3 + 1)) put "$W/tree/ann/thesis/ch600000" "/while-$1-was-away" &&
		boot "$1" && wait_until 30 for_each is_healthy 1 2 3
}
lead() { wait_until 20 at 1 leader transfer --force "host$1"; } # N
back_up() { mkdir "$W/nas" && at 2 backup "$W/nas/all.tar" && at 2 backup verify "$W/nas/all.tar"; }
replace_disk() { power_off 3 && fit_ssd 3 && join 3 --replace; }
replace_host() { new_host 2 && seen[2]=0 && join 2 --replace; }

for_each new_host 1 2 3 || exit 2
running=(1) && routine "init" found
running=(1 2) && routine "the first join" join 2
running=(1 2 3) && routine "the second join" join 3
routine "a transfer of the lead" for_each lead 2 3 1
routine "a rolling restart" for_each restart 1 2 3
routine "a backup" back_up
routine "the replacement of a running node" join 3 --replace
routine "the replacement of a disk" replace_disk
routine "the replacement of a host" replace_host
running=(1 2) && routine "leave" at 3 leave
