#!/usr/bin/env bash
# The leader's machine is suspended, others write, it wakes: no read shows the
# old value, also while nothing on the machine has noticed the suspend yet.
# A pause of its virtual machine, or a migration that VMClock reports, ends the
# lease in the same way.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck disable=SC2034 # for lib.sh
extra_conf="raft {
	lease = 4s
}
time_sync {
	vmclock = \"$W/vmclock\"
}"
migrate() { python3 tests/system/clock/devices.py migrate "$W/vmclock"; }

world 3
migrate
for n in 1 2 3; do
	printf '%020d' 0 | tee "$W/paused$n" >"$W/suspended$n"
	prefix[n]="env LD_PRELOAD=$B/suspend.so SUSPENDED_FILE=$W/suspended$n PAUSED_FILE=$W/paused$n"
done
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
synced() { status_of "$1" | grep -q '"quality": *"SYNCED"'; }

sees_pauses() { grep -qw hypervisor /proc/cpuinfo; }
now_ns() { date +%s%N; }
fall_asleep() { # N
	pause "$1" && asleep_ns=$(now_ns)
}
# In place: the node's processes have the file mapped.
end_sleep() { # file
	local before
	before=$((10#$(cat "$1")))
	printf '%020d' $((before + $(now_ns) - asleep_ns)) 1<>"$1"
}

reads_alone() { # N: it answers by its lease
	local before
	before=$(reads_by_lease "$1")
	rfs "$1" cat /value && [ "$(reads_by_lease "$1")" -gt "$before" ]
}

for round in 1 2; do
	how=suspended
	[ "$round" = 1 ] || ! sees_pauses || how=paused
	wait_until 20 leader_by 1
	old=$(await_leader 1)
	other=$((old % 3 + 1))
	wait_until 30 synced "$old"
	echo "old$round" | rfs "$old" put - /value
	wait_until 20 reads_alone "$old"
	ok "round $round: n$old leads, and reads by its lease" $?
	# A fresh lease: much of it is left when the machine wakes.
	echo "old$round" | rfs "$old" put - /value
	fall_asleep "$old"
	echo "new$round" | rfs "$other" put - /value
	ok "while it is $how, a write goes through n$other" $?
	[ "$how" = suspended ] || sleep 0.2 # a shorter gap is no pause
	end_sleep "$W/$how$old"

	# Only storaged runs so far: the lease check is on its own.
	kill -CONT "$(child_pid "$old" storaged)"
	seen=$(timeout 2 "$BESIDE" "$B/raftfs" -s "$W/n$old/run/files.sock" -t 1 \
		cat /value 2>/dev/null)
	[ "$seen" != "old$round" ]
	ok "awake again, n$old does not answer by its old lease" $?
	resume "$old"
	[ "$(rfs "$old" cat /value)" = "new$round" ]
	ok "then it reads what was written meanwhile" $?
done
wait_until 30 synced "$old"
ok "the clock of n$old is SYNCED again" $?

# All clocks go on here, so only the marker can end the fresh lease.
old=$(await_leader 1)
wait_until 20 reads_alone "$old" && echo moved | rfs "$old" put - /value
pause "$old" timesyncd && pause "$old" raftd
migrate
lacks_quorum rfs "$old" -t 2 cat /value >"$W/seen" &&
	[ ! -s "$W/seen" ]
ok "after a migration storaged alone refuses to read by its lease" $?
resume "$old"
wait_until 30 synced "$old" && wait_until 20 reads_alone "$old"
ok "leases return after all nodes were migrated at once" $?
