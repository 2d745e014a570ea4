#!/usr/bin/env bash
# The programs read the values that they print, explain a refusal, and echo no control
# characters. The completion quotes names.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

says() { # pattern command...: it fails, and says so
	local pattern=$1 said
	shift
	# shellcheck disable=SC2053
	! said=$("$@" 2>&1) && [[ $said == *$pattern* ]] && return
	echo "$*: $said"
	return 1
}

world 1
start 1
wait_until 60 serving 1
ok "a leader is elected" $?

rfs 1 snapshot window 1h >/dev/null && echo old | rfs 1 put - /f &&
	when=$(rfs 1 snapshot create one) && [ "$(rfs 1 cat --at "${when%%  *}" /f)" = old ]
ok "--at takes a time as it is printed" $?

says '--since 2026-02-30: *a time that exists' rfs 1 log --since 2026-02-30 &&
	says '2026-02-30: *a time that exists' rfs 1 cat --at 2026-02-30 /f &&
	says 'bytes=10X: *KiB, MiB' rfs 1 quota set / bytes=10X &&
	says '-w soon: *ms, s, min' rfs 1 lock -w soon /f true &&
	says '--count 0: *from 1 to' rfs 1 top --count 0 &&
	says '--sort x: *COLUMN: sort by' rfs 1 top --count 1 --sort x &&
	says '--size 1x: *KiB' "$B/raftfs-bench" put --size 1x &&
	says 'attr_timeout=1x: *ms, s, min' "$MOUNT" -o attr_timeout=1x "$W/n1/raftfs.conf" "$W" &&
	says 'commit=1500ms: *whole seconds' "$MOUNT" -o commit=1500ms "$W/n1/raftfs.conf" "$W"
ok "a refusal names the option, the value and the forms" $?

bad=$'a\033b' escaped='a\\033b'
says "$escaped" rfs 1 "--$bad" && says 'a\\012b' rfs 1 cat $'/a\nb' &&
	says "$escaped" "$B/raftfs-bench" "--$bad" &&
	says "$escaped" "$MOUNT" -o "cache=$bad" "$W/n1/raftfs.conf" "$W" &&
	says "$escaped" "$B/raftfs-supervisor" -c "$W/$bad"
ok "messages escape control characters" $?

shows() { # option value: as the configuration reads it
	{ cat "$W/n1/raftfs.conf" && echo "$1"; } >"$W/other.conf" &&
		"$B/raftfs" config show -u "$W/other.conf" 2>"$W/said" | grep -q "$2\$" && [ ! -s "$W/said" ]
}
is_true() { shows "founded = $1" 'founded = true'; }
is_false() { shows "metrics { enabled = $1 }" 'enabled = false'; }
for_each is_true True TRUE Yes '"On"' 1 && for_each is_false False NO Off 0 && ! is_true 2 &&
	shows 'time_sync { reference = System }' '"system"' &&
	shows 'storage { scrub_interval = 2 w }' 'scrub_interval = 336h'
ok "the configuration takes words in any case, and weeks" $?
rfs 1 snapshot window 1w | grep -q 'window of 7d' && says 'write min' rfs 1 snapshot window 6m &&
	rfs 1 -t 1m30s log --since '-2 hours' >/dev/null 2>&1
ok "commands take weeks, words and sums, but no window that may mean months" $?

mkdir "$W/home" && PATH=$B:$PATH RAFTFS_SOCKET=$W/n1/run/files.sock timeout 300 env -C "$W/home" \
	python3 "$PWD/tests/system/cli/completion.py" "$PWD/contrib/completion/raftfs.bash"
ok "bash completes each name to one operand, whatever its characters" $?
