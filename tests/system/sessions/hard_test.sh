#!/usr/bin/env bash
# Hard mounts wait out an outage that is longer than their timeout and their session, and
# in which all nodes restart. Killed programs, signals and forced unmounts still end a wait.
# OUTAGE=SECONDS makes it longer.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/far.sh
. tests/system/lib/far.sh

needs_fuse

kinds=(plain commit lease far)
declare -A options=([plain]=hard [commit]="hard,commit=5" [lease]="hard,lease" [far]=hard
	[soft]=soft [term]="hard,commit=300" [force]="hard,commit=300" [lazy]="hard,commit=300"
	[umount]="hard,commit=300")
declare -A server=() worker=() victim=()
program=tests/system/sessions/hard_waits.py
not_promised commit "a change under a delegation does not wait" "a soft mount"

world 3
far_admit
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?

mount_kind() { # kind
	local all=timeout=2s,session=10s,${options[$1]}
	mkdir -p "$W/$1"
	if [ "$1" = far ]; then
		(far_mount 1 -f -o "$all" "$W/$1") &
	else
		"$MOUNT" -f -o "$all" "$W/n1/run/files.sock" "$W/$1" &
	fi 2>"$W/$1.log"
	server[$1]=$!
	mounts+=("$W/$1")
	wait_until 10 mountpoint -q "$W/$1" && wait_until 10 mkdir -p "$W/$1/$1"
}
for_each mount_kind "${!options[@]}"
ok "all kinds are mounted" $?

remount() { beside_mount "$B/raftfs-mount" -o "remount,$1" none "$W/plain"; }
remount hard,session=10000ms && fails_as 1 'soft cannot be set' remount soft &&
	fails_as 1 'session.* cannot be' remount session=20s
ok "a remount accepts the same options, and no others" $?

ways=(stat mkdir fsync append stream sync_write lock)
for kind in "${kinds[@]}"; do
	python3 $program work "$W/$kind/$kind" "$W/$kind.works" "$W/over" &
	worker[$kind]=$!
	for way in "${ways[@]}"; do
		# Under a delegation, these wait for earlier changes.
		[[ $kind != commit && $MOUNT_MODE != *commit* || $way == @(stat|mkdir) ]] || continue
		mkdir "$W/$kind/$kind-$way"
		python3 $program "$way" "$W/$kind/$kind-$way" "$W/$kind-$way.works" "$W/down" &
		victim[$kind-$way]=$!
	done
done
works() { wait_until 30 test -e "$W/$1.works"; }
for_each works "${kinds[@]}" "${!victim[@]}"
ok "the programs work" $?
make_changes() { burst "$W/$1/$1" && mkdir "$W/$1/$1/"{a..z}; }
for_each make_changes term force lazy umount
ok "four mounts hold directories" $?
# The path to them needs a quorum.
exec 5<"$W/term/term" 6<"$W/force/force" 7<"$W/lazy/lazy" 8<"$W/umount/umount"

# These writes usually still wait in the cache when the quorum ends.
touch "$W/down.soon"
has_written() { [[ $1 != *-fsync ]] || wait_until 10 test -e "$W/$1.works.wrote"; }
for_each has_written "${!victim[@]}" && pause 2 && pause 3 && timeout 20 mkdir /dev/fd/{5..8}/late
ok "the quorum ends, and those mounts hold a change back" $?
exec 5<&- 6<&- 7<&- 8<&-
crash 2
crash 3
began=$SECONDS
touch "$W/down"
(beside_mount "$B/raftfs-mount" -u "$W/umount") &
unmounting=$!
fails_as 1 'timed out|No route to host|Connection reset' mkdir "$W/soft/soft/new"
ok "a soft mount fails without a quorum" $?
sleep 1
kill -USR1 "${worker[@]}"
waits() { ! process_ended "$1"; }
for_each waits "${victim[@]}" "${worker[@]}" $unmounting
ok "programs on hard mounts wait, and so does umount" $?

since=$EPOCHREALTIME
seconds() { awk -v from="$since" -v to="$EPOCHREALTIME" 'BEGIN { printf "%.1f", to - from }'; }
for name in "${!victim[@]}"; do
	if [[ $name == far-* ]]; then kill -TERM "${victim[$name]}"; else kill -KILL "${victim[$name]}"; fi
	disown "${victim[$name]}"
done 2>/dev/null
for name in "${!victim[@]}"; do
	wait_until 2 process_ended "${victim[$name]}"
	ok "$name: a killed program ends during the outage" $?
done
echo "killed programs ended after $(seconds) s"

since=$EPOCHREALTIME
kill -TERM "${server[term]}"
beside_mount "$B/raftfs-mount" -u -f "$W/force" 2>/dev/null &
beside_mount "$B/raftfs-mount" -u -l "$W/lazy" 2>/dev/null &
for kind in term force lazy; do
	wait_until 5 process_ended "${server[$kind]}" && grep -q 'may be lost' "$W/$kind.log"
	ok "$kind: the mount ends during the outage, and logs its loss" $?
done
echo "mounts ended after $(seconds) s"

crash 1
while [ $((SECONDS - began)) -lt "${OUTAGE:-14}" ]; do sleep 0.5; done
# One node stays silent, as a dead host does.
cut 3 1 && cut 3 2
start 1 2
wait_until 60 serving
ok "the cluster is back" $?
echo "the outage took $((SECONDS - began)) s"
# A new leader ends overdue sessions of 10 s after 8 s.
sleep 10
touch "$W/over"
for kind in "${kinds[@]}"; do
	wait "${worker[$kind]}"
	ok "$kind: no call failed, the lock held, and each change happened once" $?
	[ -n "${victim[$kind-fsync]:-}" ] || continue
	[ "$(rfs 2 cat "/$kind-fsync/file")" = accepted ]
	ok "$kind: the data of the killed program has arrived" $?
done
wait $unmounting && rfs 2 stat /umount/late >/dev/null
ok "umount has committed everything" $?
