#!/usr/bin/env bash
# Rule I7c: a virtual machine with a node, a mount and two jobs is paused for longer than the
# jobs can count on their locks. Each session is then confirmed, and not ended by its client.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
if ! grep -qw hypervisor /proc/cpuinfo; then
	skip "pauses" "only a virtual machine on x86-64 notices them"
	exit 0
fi
in_guest=(env LD_PRELOAD="$B/suspend.so" PAUSED_FILE="$W/clients.ns")
prefix[1]="env LD_PRELOAD=$B/suspend.so PAUSED_FILE=$W/node.ns"
extra_conf='storage { session_timeout = 15s }'
world 1
printf '%020d' 0 | tee "$W/node.ns" >"$W/clients.ns"
start 1
wait_until 60 serving
echo data | rfs 1 put - /f

mkdir "$W/m" && mounts+=("$W/m")
(exec "$ON" 1 "${in_guest[@]}" "$B/raftfs-mount" -f -o lease,nosuspend \
	"$W/n1/run/files.sock" "$W/m") 2>"$W/mount.log" &
mounter=$!
wait_until 20 mountpoint -q "$W/m"

# A job writes its pid and its guard's, and runs until that file is removed.
declare -A locker
for job in kept lost; do
	# shellcheck disable=SC2016 # for the job's shell
	"${in_guest[@]}" "$B/raftfs" -s "$W/n1/run/files.sock" lock "/$job" \
		sh -c 'echo $$ $PPID >"$0"; while [ -e "$0" ]; do sleep 0.1; done' "$W/$job" 2>"$W/$job.log" &
	locker[$job]=$!
	wait_until 30 test -s "$W/$job"
done
read -r kept_job kept_guard <"$W/kept"
read -r _ lost_guard <"$W/lost"
lost_session=$(rfs 1 sessions | awk "/raftfs.${locker[lost]}/ { print \$1 }")
clients=("$mounter" "${locker[@]}" "$kept_guard" "$lost_guard")
lends() { python3 tests/system/mount/lease_guards.py lends "$W/m/f"; }
wait_until 30 lends
ok "the jobs run, and the kernel keeps attributes" $?

now_ns() { date +%s%N; }
end_pause() { printf '%020d' $(($(now_ns) - $2)) 1<>"$W/$1.ns"; } # file, beginning
is_stopped() { grep -q '^State:.T' "/proc/$kept_job/status"; }

kill -STOP "${clients[@]}"
clients_began_ns=$(now_ns)
rfs 1 sessions end --force "$lost_session"
pause 1
node_began_ns=$(now_ns)
sleep 9.5 # a job gets SIGTERM 9.2 s after a renewal
end_pause clients "$clients_began_ns"
kill -CONT "${clients[@]}"
wait_until 10 is_stopped
ok "the job is stopped while its session is in doubt" $?
end_pause node "$node_began_ns"
resume 1

rm "$W/kept"
wait "${locker[kept]}"
ok "it continues once the cluster has confirmed the session" $?
wait "${locker[lost]}"
[ $? = 3 ] && grep -q 'lock is lost' "$W/lost.log"
ok "the job whose session has ended is killed" $?
wait_until 10 grep -q 'the kernel has dropped them' "$W/mount.log" && wait_until 30 lends
ok "the mount makes the kernel drop its attributes, and lends again" $?
wait_until 10 grep -q 'suspend, pause or clock step' "$W/n1/log"
ok "timesyncd notices the pause by itself" $?
