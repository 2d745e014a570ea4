#!/usr/bin/env bash
# $MOUNT of modes.sh: becomes raftfs-mount in the mode $MOUNT_MODE, with the same pid.
# It runs on the host of its first node, or on that of a remote client (hosts.sh).
#
#	mount-in-mode.sh [ARGS...] WHERE DIRECTORY
set -eu
W=$HOST_DIRS
given=("${@:1:$#-2}")
where=${*: -2:1}
directory=${*: -1}
program=$B/raftfs-mount
options=()
enter=()

has_option() { [[ " ${given[*]}" =~ [\ ,]($1) ]]; } # pattern

is_remote() { has_option config= || { [ -f "$where" ] && ! grep -q '^self = "n[0-9]"' "$where"; }; }

# A client that knows the nodes of $where, and shares the network of the first one.
# Tests choose the node of a mount. With another cluster id it learns no other members.
become_remote() {
	local nodes conf
	nodes=$(grep -oP '/n\K[0-9](?=/(run/files\.sock|raftfs\.conf)(,|$))' <<<"$where" | tr -d '\n')
	conf=$W/mode$$.conf
	{
		printf '%s\n' 'self = mode' 'cluster { id = pinned }' "key_file = \"$W/mode.key\""
		sed -n "/^node \"n[$nodes]\"/,/^}/p; /^client mode /p" \
			"$W/n${nodes::1}/raftfs.conf"
		sed -n 's/.*\(vmclock = "[^"]*"\).*/time_sync { \1 }/p' "$W/n${nodes::1}/raftfs.conf"
	} >"$conf"
	where=$conf
	enter=(nsenter --net="/run/netns/$HOST_NETS-n${nodes::1}")
}

# The nodes give a test's own remote clients $TOP as their directory.
[ -z "$TOP" ] || is_remote || options+=(-o "subdir=$TOP")

for mode in ${MOUNT_MODE//-/ }; do
	case $mode in
	commit) has_option 'fast|commit=' || options+=(-o commit=5) ;;
	lease) has_option 'nolease|attr_timeout=|inotify' || options+=(-o lease) ;;
	attr_timeout)
		[ -e "$W/mode.first" ] || echo "$directory" >"$W/mode.first"
		[ "$(<"$W/mode.first")" != "$directory" ] || has_option 'attr_timeout=|inotify' ||
			options+=(-o attr_timeout=1)
		;;
	remote) is_remote || become_remote ;;
	asan | tsan) program=$B/$mode/raftfs-mount ;;
	esac
done

# GCC's UBSan writes to stderr beside ASan. It aborts, and ASan reports that, under UBSan's log_path.
export ASAN_OPTIONS=log_path=$W/sanitizer:handle_abort=1
export UBSAN_OPTIONS=log_path=$W/sanitizer:abort_on_error=1
export LSAN_OPTIONS=suppressions=${0%/*}/../../runner/lsan.txt:print_suppressions=0
# Without a cluster, the mount exits without joining its threads.
export TSAN_OPTIONS=log_path=$W/sanitizer:suppressions=${0%/*}/../../runner/tsan.txt:report_thread_leaks=0
exec "${enter[@]}" "${0%/*}/beside.sh" "$program" "${options[@]}" "${given[@]}" \
	"$where" "$directory" 200>>"$W/mode.mark"
