# The modes in which the mount's tests run; a part of lib.sh. MOUNT_MODE names one, or
# several with "-" between, such as tsan-commit.
# shellcheck shell=bash
#
#	default
#	commit          -o commit=5
#	lease           -o lease
#	attr_timeout    -o attr_timeout=1 for the test's first mount point; the others
#	                stay exact, so that the test can check the first one's work
#	remote          a remote client of the same nodes, in the first one's network
#	subdir          -o subdir=$TOP. rfs and node_conf put $TOP before paths of the tree;
#	                a test does that for other programs. $TOP is empty in other modes
#	asan, tsan      the program in $B/asan or $B/tsan; a report fails the test
#
# `make check-mount` runs each test that uses mount_tree or $MOUNT in all of them.
#
#	mount_tree WHERE DIR [OPTIONS]   make DIR, mount there, unmount at the end
#	"$MOUNT" ARGS... WHERE DIR       in place of raftfs-mount, also with -f; the
#	                                 test's own options win over those of the mode
#	not_promised MODE WHY WHAT...    in that mode, results that begin with the pattern
#	                                 WHAT may fail; call it before them
#	in_mode MODE...                  one of them is on; for steps that would hang
#	beside_mount COMMAND...          run it in the network namespace of a mount of node 1:
#	                                 the helpers of mount(8) find its process only there
#	kill_with_watcher PID            kill a mount for good, as the death of its host does
#	outwait_kernel                   with attr_timeout, wait until the kernel asks again;
#	                                 property.h has the same for programs

export MOUNT_MODE=${MOUNT_MODE:-default}
export RAFTFS_NOSUSPEND=1 # -o lease must work without an installed sleep hook
MOUNT=$PWD/tests/system/lib/mount-in-mode.sh
declare -A unpromised=() # start of a result: reason

in_mode() { # mode...
	local mode
	for mode; do [[ -$MOUNT_MODE- != *-$mode-* ]] || return 0; done
	return 1
}

export TOP=
! in_mode subdir || TOP=/sub/dir

make_top() { # N
	[ -z "$TOP" ] || timeout 60 "$BESIDE" "$B/raftfs" -s "$W/n$1/run/files.sock" mkdir -p "$TOP"
}

# A path of the tree is one whose first name does not exist on this host.
below_top() { # word
	local first=${1#/}
	[[ $1 != / && ($1 != /* || -e /${first%%/*}) ]] || printf %s "$TOP"
	printf %s "$1"
}

not_promised() { # mode why what...
	local what
	in_mode "$1" || return 0
	for what in "${@:3}"; do unpromised[$what]="with $1, $2"; done
}

beside_mount() { # command...
	if in_mode remote; then in_node 1 "$@"; else "$@"; fi
}

outwait_kernel() { ! in_mode attr_timeout || sleep 1.1; }

# Prints the reason, if the mode does not promise this result.
is_unpromised() { # what
	local what
	for what in "${!unpromised[@]}"; do
		# shellcheck disable=SC2053 # a pattern
		[[ $1 != $what* ]] && continue
		echo "not promised: $1: ${unpromised[$what]}"
		return 0
	done
	return 1
}

mount_tree() { # where directory [options]
	mkdir -p "$2" && "$MOUNT" ${3:+-o "$3"} "$1" "$2" && mounts+=("$2")
}

# By its arguments, because a watcher that still starts has not set its name.
watcher_of() { pgrep -P "$1" -f '^raftfs-watcher '; } # pid

# A mount outlives its process alone, so the watcher must not get a turn.
kill_with_watcher() { # pid
	local watcher
	kill -STOP "$1"
	watcher=$(watcher_of "$1") && kill -KILL "$watcher"
	kill -KILL "$1"
}

# The section that lets the mode "remote" in, for the configuration of a node.
mode_conf() {
	in_mode remote || return 0
	[ -e "$W/mode.key" ] || "$B/raftfs" keygen "$W/mode.key" | grep 'key *=' >"$W/mode.line"
	echo "client mode { $(cat "$W/mode.line") allow = rw:/ squash = none }"
}

# The processes of $MOUNT have this file open: in the background they are no children.
mode_pids() {
	find /proc/[0-9]*/fd -lname "$W/mode.mark" 2>/dev/null | awk -F/ '{ print $3 }'
}

# Leaks are reported at the exit, so the mounts must end in good order.
check_sanitizers() {
	local pid
	in_mode asan tsan || return 0
	for pid in $(mode_pids); do
		! grep -qsx 'raftfs-\(watcher\|syncer\)' "/proc/$pid/comm" || continue
		kill -TERM "$pid" && kill -CONT "$pid" && wait_until 10 process_ended "$pid"
	done
	[ -e "$W/mode.mark" ] || return 0
	! grep -sh '' "$W"/sanitizer.*
	ok "the sanitizer reports nothing of raftfs-mount" $?
}

for mode in ${MOUNT_MODE//-/ }; do
	[[ $mode =~ ^(default|commit|lease|attr_timeout|remote|subdir|asan|tsan)$ ]] && continue
	echo "MOUNT_MODE: there is no mode \"$mode\"; see tests/system/lib/modes.sh" >&2
	exit 2
done
unset mode
[ "$MOUNT_MODE" = default ] || W=${W%_test}-$MOUNT_MODE
export B
