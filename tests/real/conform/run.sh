#!/usr/bin/env bash
# make conform: the suites of suites.sh on two mounts of three nodes, while the
# leader is killed again and again. docs/internals/HACKING.md lists the variables.
#
#	run.sh [SUITE...]
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../../system/lib/lib.sh"
# shellcheck source=tests/real/conform/suites.sh
. tests/real/conform/suites.sh

W=$B/system/conform
KILL_EVERY=${KILL_EVERY:-15}
LIMIT_S=${LIMIT_S:-1800}
kills=0
suite_pid=

kill_leader() {
	local leader
	leader=$(await_leader 1) || return
	crash "$leader" 2>/dev/null
	kills=$((kills + 1))
	sleep 1
	start "$leader"
	wait_until 60 serving
}

# A suite runs in a namespace without a network. It gets no mount namespace,
# which would keep all mounts of the host busy.
run_suite() { # name
	local began=$SECONDS next=$((SECONDS + 2)) before=$kills status
	mkdir -m 755 "$top/m1/$1"
	HERE=$top/m1/$1 THERE=$top/m2/$1 SCRATCH=$top/scratch SOURCE=$PWD WORK=$W B=$B \
		timeout -k 30 "$LIMIT_S" unshare --net --ipc \
		bash -ec ". tests/real/conform/suites.sh; cd \"\$HERE\"; suite_$1" \
		>"$W/$1.log" 2>&1 &
	suite_pid=$!
	while kill -0 "$suite_pid" 2>/dev/null; do
		if [ "$KILL_EVERY" -gt 0 ] && [ $SECONDS -ge $next ]; then
			kill_leader
			next=$((SECONDS + KILL_EVERY))
		fi
		sleep 0.2
	done
	wait "$suite_pid"
	status=$?
	suite_pid=
	if [ $status = "$SKIPPED" ]; then
		echo "off: $1: $(tail -n 1 "$W/$1.log")"
		skipped=$((skipped + 1))
		return
	fi
	ok "$1: $(tail -n 1 "$W/$1.log") ($((SECONDS - began)) s, leader kills: \
$((kills - before)))" $status
	[ $status = 0 ] || echo "see $W/$1.log"
}

end_run() {
	local status=$?
	[ -z "$suite_pid" ] || finish "$suite_pid"
	umount -l "$top"/m{1,2}
	rm -rf --one-file-system "$top"
	(exit $status)
	clean_up
}

[ $# -gt 0 ] || set -- "${ALL_SUITES[@]}"
for suite in "$@"; do
	declare -F "suite_$suite" >/dev/null && continue
	echo "there is no suite \"$suite\"; choose from: ${ALL_SUITES[*]}" >&2
	exit 2
done
needs_fuse
world 3
start 1 2 3
wait_until 60 serving || exit 1

# Outside of the build directory, which other users may be unable to reach.
top=$(mktemp -d) && chmod 755 "$top" && mkdir -m 1777 "$top/scratch" || exit 1
trap end_run EXIT
for n in 1 2; do
	mkdir "$top/m$n"
	"$BESIDE" "$B/raftfs-mount" -f -o "suid,dev${OPTIONS:+,$OPTIONS}" \
		"$W/n$n/run/files.sock" "$top/m$n" 2>"$W/mount$n.log" &
	wait_until 30 mountpoint "$top/m$n" || exit 1
done
for suite in "$@"; do
	run_suite "$suite"
done
