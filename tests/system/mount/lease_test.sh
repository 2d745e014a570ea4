#!/usr/bin/env bash
# With -o lease the kernel answers by itself, and still shows every change of another
# mount: on nodes and remote clients, with and without commit, and while mounts are
# stopped, cut off or killed and leaders die. lookers.c makes the changes and the looks.
# Each fault has a control: a mount whose kernel is not recalled must show stale looks.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
LOOKERS=$B/tests/system/programs/lookers
# A mount that does not run or hear cannot drop the pages of a mapping.
UNMAPPED='[a-z-]*:stale:mapping'
declare -A pid=() place=()

# WHERE is a node, or 4 for a remote client.
mount_as() { # name where options [command...]
	local name=$1 where=$W/n$2/run/files.sock options=$3 host=$2
	[ "$2" != 4 ] || where=$W/remote.conf
	shift 3
	[ $# = 0 ] || [ "$host" = 4 ] || options+=${TOP:+,subdir=$TOP}
	[ $# -gt 0 ] || set -- "$MOUNT"
	mkdir "$W/$name"
	(exec "$ON" "$host" "$@" -f -o "$options" "$where" "$W/$name") \
		2>"$W/$name.log" &
	pid[$name]=$!
	mounts+=("$W/$name")
	wait_until 20 has_started "$name"
	mountpoint -q "$W/$name" || { cat "$W/$name.log" && return 1; }
}

has_started() { mountpoint -q "$W/$1" || process_ended "${pid[$1]}"; } # name

admit_client() {
	local n section
	section="client far { $(cat "$W/n4/key.line") allow = rw:$TOP/ squash = none }"
	{
		printf '%s\n' 'self = far' "key_file = \"$W/n4/node.key\"" "$section"
		sed -n '/^cluster {/,/^}/p; /^node /,/^}/p' "$W/n1/raftfs.conf"
	} >"$W/remote.conf"
	for n in 1 2 3; do echo "$section" >>"$W/n$n/raftfs.conf"; done
}

# --- the conversation with lookers ---

watch() { # directory mount...
	local name dirs=()
	watched=("${@:2}")
	for name in "${watched[@]}"; do
		place[$name]=${#dirs[@]}
		dirs+=("$W/$name/$1")
	done
	coproc "$LOOKERS" watch "${dirs[@]}"
	looking=$!
}

unwatch() {
	local input=${COPROC[1]}
	exec {input}>&-
	wait "$looking"
}

tell() { # command mount
	told=$*
	echo "$1 ${place[$2]}" >&"${COPROC[1]}"
}

hear() { # pattern; other answers are added to $found
	read -r answer <&"${COPROC[0]}" || answer="lookers has ended"
	echo "$SECONDS s: $told: $answer" >>"$W/conversation"
	# shellcheck disable=SC2053 # a pattern
	[[ $answer == $1 ]] || found+=" [$answer]"
}

warm_up() {
	local name
	for name in "${watched[@]}"; do
		tell warm "$name"
		hear warm
	done
}

change() { # mount
	tell change "$1"
	hear 'changed*'
}

# Adds the findings to $found, except those that match $excused.
judge() {
	local name finding
	for name in "${watched[@]}"; do
		tell judge "$name"
		hear '[1-9]* looks*'
		[[ ! $answer =~ ^[0-9]+ ]] || looks=$((looks + BASH_REMATCH[0]))
		for finding in ${answer#* looks}; do
			[[ $name:$finding =~ ^($excused)$ ]] || found+=" $name:$finding"
		done
	done
}

found='' excused='' looks=0

none_stale() { # what
	local status=0
	[ -z "$found" ] || status=1
	ok "$1 ($looks looks)$found" $status
	found='' excused='' looks=0
}

# --- faults: each changes all subjects through the mount "one" while $victims suffer ---

signal_victims() { # signal
	local name
	for name in "${victims[@]}"; do kill "-$1" "${pid[$name]}"; done
}

while_stopped() {
	signal_victims STOP
	change one
	signal_victims CONT
}

while_cut_off() {
	cut 3 1 && cut 3 2 && cut 4 1 && cut 4 2 && cut 4 3 || found+=" [no cut]"
	change one
	heal
}

after_leader_died() {
	kill_daemon "$(await_leader 1)" raftd || found+=" [no leader was killed]"
	change one
}

# The recall is in the log, and nobody answers it, when the leader dies.
while_leader_dies() {
	local leader
	leader=$(await_leader 1)
	signal_victims STOP
	tell change one
	sleep 0.2
	kill_daemon "$leader" raftd || found+=" [no leader was killed]"
	hear 'changed*'
	signal_victims CONT
}

after_kill() {
	local name
	for name in "${victims[@]}"; do
		kill_with_watcher "${pid[$name]}"
		wait "${pid[$name]}"
	done 2>/dev/null
	change one
}

suffer() { # fault
	warm_up
	"$1"
	judge
}

# The mount "three" stops between its decision to lend and the answer.
while_answer_waits() {
	touch "$W/stop"
	wait_until 10 is_stopped three || found+=" [it lent nothing]"
	change one
	kill -CONT "${pid[three]}"
}

is_stopped() { grep -q '^State:\s*T' "/proc/${pid[$1]}/status"; } # mount

breaks() { entries 'break the leases'; }

# --- controls: a new mount with its own subjects, beside "one" ---

begin_control() { # name options [variable=value...]
	mount_as "$1" 3 "$2" env "${@:3}" "$B/raftfs-mount"
	mkdir "$W/setup/$1" && "$LOOKERS" plant "$W/setup/$1" || found+=" [not planted]"
	watch "$1" one "$1"
	watched=("$1")
	victims=("$1")
}

end_control() {
	unwatch
	umount -icl "$W/${watched[0]}"
}

has_stale() { # subject...
	local subject
	for subject; do [[ "$found " == *":stale:$subject "* ]] || return 1; done
}

control_shows() { # what subject...
	local status=0
	has_stale "${@:2}" && [[ $found != *'['* ]] || status=1
	[ $status = 0 ] || echo "found:$found"
	ok "control: $1" $status
	end_control
	found='' looks=0
}

# A look that comes a second late on a busy host is fresh, so this may take rounds.
control_deaf() { # all|names subject...
	local round
	begin_control "deaf-$1" lease "LD_PRELOAD=$B/kernelcache.so" "SWALLOW=$1"
	for ((round = 0; round < 10; round++)); do
		warm_up
		change one
		judge
		! has_stale "${@:2}" || break
	done
	control_shows "a kernel that misses invalidations ($1) is stale" "${@:2}"
}

world 4 3
admit_client
start 1 2 3
wait_until 60 serving 1 2 3
mount_as setup 1 nolease && mkdir "$W/setup/all" &&
	"$LOOKERS" plant "$W/setup/all" "$W/n1/run/files.sock"
ok "each subject has its own blocks of inode numbers" $?
# This one is not $MOUNT, because a sanitizer must be the first library.
shimmed=(env "LD_PRELOAD=$B/kernelcache.so" "STOP_IF=$W/stop" "$B/raftfs-mount")
mount_as one 1 lease && mount_as two-commit 2 lease,commit=5 &&
	mount_as three 3 lease "${shimmed[@]}" &&
	mount_as far 4 lease && mount_as far-commit 4 lease,commit=5
ok "nodes and a remote client mount with lease" $?
watch all one two-commit three far far-commit

warm_up
none_stale "a warm stat needs no FUSE request on any of them"

# The second and third change meet a lease that is gone, or just being taken.
# A mapping waits 2 s for its lease, and not for a broken one. So a round that a busy
# host has held up may show a stale mapping, and is repeated.
change_thrice() { # mount
	local round before began_ms
	for ((round = 0; round < 6; round++)); do
		found=$(sed -E "s/ $UNMAPPED//g" <<<"$found")
		before=$(breaks)
		warm_up
		began_ms=$(date +%s%3N)
		for _ in 1 2 3; do
			change "$1"
			judge
		done
		[[ $found =~ $UNMAPPED ]] || break
		(($(date +%s%3N) - began_ms >= 2000)) || [ "$(breaks)" != "$before" ] || break
		echo "a slow round is repeated:$found"
	done
}

record_log 1
recorder=$!
for writer in one two-commit far far-commit; do
	change_thrice $writer
	none_stale "all mounts show the changes of \"$writer\" at once, also in mappings"
done
kill "$recorder"

FAULTS=(while_stopped while_cut_off after_leader_died while_leader_dies)
victims=(two-commit three far far-commit)
for fault in "${FAULTS[@]}" while_answer_waits; do
	excused=$UNMAPPED
	suffer "$fault"
	none_stale "no look is stale ${fault//_/ }"
done

record_log 1
before=$(breaks)
excused="$UNMAPPED|(two-commit|three|far|far-commit):error:.*"
suffer after_kill
none_stale "killed mounts show nothing stale"
once=$(breaks)
change one
chmod 755 "$W/one" "$W/one/all" && [ -z "$found" ] &&
	[ "$once" -gt "$before" ] && [ "$(breaks)" = "$once" ]
ok "their leases are broken once, and delay no later change" $?
unwatch

BY_NAME=(create mkdir replace symlink move-file move-directory exchange)
control_deaf all append chmod fstat pread link permission acl "${BY_NAME[@]}"
control_deaf names "${BY_NAME[@]}"
for fault in "${FAULTS[@]}" after_kill; do
	begin_control "$fault" nolease,attr_timeout=600
	judge # the first looks
	"$fault"
	judge
	control_shows "attr_timeout is stale ${fault//_/ }" append fstat replace move-directory
done
