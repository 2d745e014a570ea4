#!/usr/bin/env bash
# The programs read the values that they print, explain a refusal, and echo no control
# characters. --help lists the commands that print JSON.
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
	says 'attr_timeout=1x: *ms, s, min' "$MOUNT" -o attr_timeout=1x "$W/none" "$W" &&
	says 'commit=1500ms: *whole seconds' "$MOUNT" -o commit=1500ms "$W/none" "$W"
ok "a refusal names the option, the value and the forms" $?

bad=$'a\033b' escaped='a\\033b'
says "$escaped" rfs 1 "--$bad" && says 'a\\012b' rfs 1 cat $'/a\nb' &&
	says "$escaped" "$B/raftfs-bench" "--$bad" &&
	says "$escaped" "$MOUNT" -o "cache=$bad" "$W/none" "$W" &&
	says "$escaped" "$B/raftfs-supervisor" -c "$W/$bad"
ok "messages escape control characters" $?

declare -A operands=(
	[put]="$W/help /g" [get]="/f $W/got" [cat]=/f [stat]=/f [mkdir]=/d [rm]="-f /none"
	[mv]="/g /h" [cp]="/f /i" [ln]="/f /j" [chmod]="644 /f" [chown]="0 /f"
	[watch]="--since 1 --no-wait /" [lock]="/f true" [backup]=status
	[restore]="--into /r $W/b.tar" [top]="--count 1 --interval 100ms" [keygen]="$W/key"
	[config]="show $W/n1/raftfs.conf" [scrub]=status
)
prints_json() { # command
	# shellcheck disable=SC2086
	rfs 1 --json "$1" ${operands[$1]:-} 2>"$W/said" >"$W/$1.out"
	[[ $(head -c 1 "$W/$1.out") == ['[{'] ]]
}
rfs 1 backup "$W/b.tar" 2>"$W/said" || exit 1
"$B/raftfs" --help >"$W/help"
listed=$(sed -n '/^ *--json/,/^$/p' "$W/help")
wrong=
while read -r command; do
	# These set up a host, or need a local cluster or the probes.
	[[ " init join leave cluster probes " != *" $command "* ]] || continue
	is_listed=0 is_json=0
	grep -qw "$command" <<<"$listed" && is_listed=1
	prints_json "$command" </dev/null && is_json=1
	[ $is_listed = $is_json ] || wrong+=" $command: $(head -n 1 "$W/said")"
done < <(sed -n 's/^  \([a-z][a-z]*\) .*/\1/p' "$W/help")
[ -z "$wrong" ] && [ -s "$W/got" ] && (cd "$W" && python3 -c '
import json, pathlib
for path in pathlib.Path().glob("*.out"):
    if (text := path.read_text()).startswith(("[", "{")):
        json.JSONDecoder().raw_decode(text)')
ok "--help lists exactly the commands that print JSON$wrong" $?
