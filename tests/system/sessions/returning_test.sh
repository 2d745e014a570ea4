#!/usr/bin/env bash
# A mount that returns from an outage goes on with all that nobody took, or it has stopped
# (rules F49 to F51). Each scene of returning.py has a mount, and all share one outage.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/far.sh
. tests/system/lib/far.sh

needs_fuse
program=tests/system/sessions/returning.py
# Host 2 is only a client.
world 2 1
far_admit
start 1
wait_until 60 serving
record_log 1
node=$W/n1/run/files.sock
mounts+=("$W/other")
mkdir "$W/other" "$W/m" && "$B/raftfs-mount" "$node" "$W/other" || exit

servers=()
before_end() { kill -TERM "${servers[@]}"; kill -CONT "${servers[@]}"; } 2>/dev/null

# The sleep hook reaches all mounts of its network namespace.
while read -r name host options; do
	mkdir -p "$W/other/$name/d" "$W/m/$name" || exit
	command=("$BESIDE" "$B/raftfs-mount" -f -o "hard,subdir=/$name,$options")
	case $host in
	far) "$ON" 2 "${command[@]}" "$W/far.conf" "$W/m/$name" & ;;
	alone) "$ON" 1 "${command[@]}" "$node" "$W/m/$name" & ;;
	*) "${command[@]}" "$node" "$W/m/$name" & ;;
	esac 2>"$W/$name.log"
	echo $! >"$W/$name.pid"
	disown
	servers+=($!)
	mounts+=("$W/m/$name")
done < <(python3 $program --list)
is_mounted() { wait_until 20 grep -qF " $1 " /proc/self/mountinfo; }
for_each is_mounted "${mounts[@]}"
ok "each scene has a mount" $?

python3 $program "$W" "$B/raftfs-mount" >"$W/results" &
scenes=$!
has_asked() { [ -e "$W/wants.$1" ] || process_ended $scenes; } # step
step() { wait_until 30 has_asked "$1" && "${@:2}" && touch "$W/done.$1"; } # name command...
# The other host has a session, and so has the one mount with a long session.
have_expired() { (($(number 1 sessions) <= 2)); }
step cut cut 2 1 && step expiry wait_until 30 have_expired && step return heal && wait $scenes
ok "the outage has outlasted the sessions" $?
count_results "$W/results"
