#!/usr/bin/env bash
# With --json, no form prints prose. The last check reads the table of commands, and fails for each
# command, verb or --dry-run that has no line here.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/alarms.sh
. tests/system/lib/alarms.sh

# Runs a form on $host. Its exit status must match $exits.
run() { # command args...
	local word status
	for word; do echo "$1 $word"; done >>"$W/covered"
	on "${host:-1}" "$1" --json "${@:2}" >"$W/out" 2>"$W/err" </dev/null
	status=$?
	[[ $status = [${exits:-0}] ]] || ! echo "$*: exit $status: $(<"$W/err")"
}
# One process parses all lines at the end.
json() { # command args...
	local line
	run "$@" || return
	while IFS= read -r line || [ -n "$line" ]; do printf '%s\t%s\n' "${*:1:2}" "$line"; done <"$W/out" >>"$W/lines"
	[ -s "$W/out" ] || ! echo "$*: no output"
}
silent() { run "$@" && { [ ! -s "$W/out" ] || ! echo "$*: $(<"$W/out")"; }; } # command args...
data() { run "$@" && cmp "$W/out" "$SELF"; }                                   # command args...
has() { jq -se "map($1) | any" "$W/out" >/dev/null || ! cat "$W/out"; }              # condition on a line
token() { jq -r '.token // empty' "$W/out"; }
# For a form that needs more than this test has: the other test must run it with --json.
elsewhere() { grep -qE "$3.* --json" "tests/$1" && printf '%s\n' "$2 $2" "$2 $3" >>"$W/covered"; } # test command verb

empty_world 4
conf=$W/n1/raftfs.conf
json init --name n1 && has '.result == "running" and .node == "n1"' &&
	has '.result == "invited" and .token' && adopt 1 || exit 1

silent mkdir /d && silent put "$SELF" /d/f && silent cp /d/f /g && silent mv /g /h && silent ln /h /i &&
	silent chmod 600 /h && silent chown 1 /h && silent rm /h && silent get /i "$W/got" &&
	json ls /d && json stat /i && json df && json du && data cat /i && data lock /i cat "$SELF" &&
	silent quota set /d files=99 && json quota list && silent quota clear /d
ok "files" $?

echo 'alarm watch' >>"$W/covered"
json alarm mail root && json alarm webhook http://127.0.0.1/ && rm "$W"/n1/alarm.d/* && watch_alarms 1 &&
	json alarm test && json alarm && has '.node == "n1"'
status=$?
unwatch_alarms 1
[ $status = 0 ] && [ ! -s "$W/watcher1.out" ]
ok "alarms" $?

json locks && json sessions list && elsewhere system/sessions/who_test.sh sessions end
ok "holders" $?

odd=$'/\xff' hex='"2fff"'
silent mkdir "$odd" && json ls / && has '.[].name_hex == "ff"' && json stat "$odd" &&
	has ".[0] | .path == \"/\\ufffd\" and .path_hex == $hex" && json du "$odd" && has ".[0].path_hex == $hex" &&
	silent quota set "$odd" files=9 && json quota && grep -q "_hex\":$hex" "$W/out" &&
	silent mv "$odd" $'/\xfe' && json watch --since 1 --no-wait / && has ".path_hex == $hex and .to_hex == \"2ffe\""
ok "names that are not UTF-8" $?

# With a window, history would name the end of a step that falls between two commands.
json snapshot window off && json snapshot create s && json snapshot list &&
	silent rm /d/f && json undelete --dry-run /d/f &&
	json undelete /d/f && has '.files == 1' && silent rm /d/f &&
	json history /d && has '.deleted[0] | .path == "/d/f" and .at == "s"' &&
	json snapshot restore s /d && has '.restored > 0 and .undo' &&
	json snapshot window default && json snapshot window 1h && json snapshot forget && has '.result == "forgotten" and .window' &&
	has '.place == "snapshot" and .name == "s"' && json snapshot window off && json snapshot schedule monthly=1 && has '.monthly == 1' &&
	json snapshot run && has '.result == "created"' && json snapshot schedule off && silent snapshot remove s
ok "snapshots" $?

mkdir "$W/backups"
silent backup "$W/b.tar" && json backup verify "$W/b.tar" && has '.result == "whole" and .names > 3' &&
	silent backup export "$W/b.tar" "$W/plain.tar" && silent restore --into /back "$W/b.tar" &&
	json backup schedule --root-disk --every weekly "$W/backups" && has '.every_ns == 604800e9' &&
	json backup schedule run && has '.result == "made"' && json backup schedule show && json backup list &&
	json backup status && silent backup schedule off
ok "backups" $?

dry() { json "$@" --dry-run && has '.result == "would" and .action and .name'; }
dry put "$SELF" /x && dry get /i "$W/x" && dry cp /i /x && dry rm /i && dry chmod 0 /i && dry chown 9 /i &&
	dry restore --into /x "$W/b.tar" && dry snapshot schedule daily=1 && json snapshot list --undo && has '.[].end_ns' &&
	json backup schedule "$W/backups" && dry backup schedule run && silent backup schedule off
ok "dry runs" $?

view() { exits=013 json "${1%:*}" "${1#*:}"; } # command:verb
for_each view status:{nodes,history,raft} clock:{tracking,sources,sourcestats,selectdata,tree,history} &&
	json clock wait && json clock plot && json clock plot --svg "$W/svg" && [ -s "$W/svg" ] &&
	json clock set now && has '.result == "set" and .to_ns - .from_ns - .by_ns < 1e4' &&
	json log && json top --count 1 --interval 100ms &&
	json metrics && has '.[] | .name == "raftfs_up" and .labels.node == "n1" and .value == 1' &&
	silent mute DISK_SLOW && json mute && silent unmute DISK_SLOW &&
	json scrub && json scrub status && silent scrub damaged
ok "views" $?

json keygen "$W/key" && key=$(jq -r .key "$W/out") && json config check &&
	on 1 --json config check | cmp - "$W/out" && on 1 config check --json | cmp - "$W/out" && json config show &&
	has '.founded == true and .node.n1.id == 1 and .storage.chunk == 1048576 and .time_sync.sync_interval == 60e9' &&
	sed /^founded/d "$conf" >"$W/other.conf" && json config diff "$conf" "$W/other.conf" && has '.option == "founded"'
ok "the configuration" $?

json objects status && silent objects damaged && json objects off && json objects adopt &&
	elsewhere real/objects/show_test.sh objects check && elsewhere real/objects/show_test.sh objects on &&
	elsewhere real/objects/show_test.sh objects checkpoint && elsewhere real/objects/recover_test.sh objects recover &&
	exits=01 json probes show && exits=01 json probes off && elsewhere system/monitoring/probes_test.sh probes on
ok "objects and probes" $?

json client add c /c && host=3 json join 10.77.7.1 "$(token)" && has '.directory == "/c"' && json client list &&
	json rekey c && json client remove c && host=3 json leave && has '.result == "left"' && json invite --revoke
ok "clients" $?

# These nodes never run. A change is refused until the one before it is committed.
change() { wait_until 10 json members "$@" || ! cat "$W/err"; }
absent=(--address 10.77.7.3 --key "$key" --no-wait)
change add x --learner "${absent[@]}" && has '.result == "begun" and .node == "x"' &&
	change update x --time-port 7200 && has '.result == "changed"' &&
	change role x witness --force && has '.role == "witness"' && change one-copy on && has .on && change one-copy off &&
	change role x keep-all --force && change role x data --force && change promote x --no-wait &&
	wait_until 10 eval "on 1 members remove x --no-wait >'$W/said'" && grep -q 'x (id 2) will be removed$' "$W/said" &&
	change replace n1 y "${absent[@]}" && change remove y && json members
ok "members" $?

json invite && host=2 json join --name n2 10.77.7.1 "$(token)" && adopt 2 && wait_until 10 json leader &&
	wait_until 20 json leader transfer --force n2 && has '.leader == "n2"'
ok "a second node" $?
crash 2

local_cluster() { host=4 "$1" cluster "${@:2}" --dir "$W/c"; } # json|silent args...
trap 'local_cluster run down; failed=1; clean_up' EXIT
local_cluster json up --nodes 1 && has .socket && exits=013 local_cluster json status && local_cluster json add &&
	local_cluster json remove n2 && local_cluster json pause n1 && local_cluster json resume n1 &&
	local_cluster json restart n1 && local_cluster json kill n1 && has '.pid > 0'
status=$?
local_cluster silent down && [ $status = 0 ]
ok "a local cluster" $?
trap clean_up EXIT

offers_rescue() { exits=1 json members rescue || ! sleep 1; }
wait_until 20 offers_rescue
ok "a lost majority" $?

"$B/raftfs" --json help >"$W/table" && python3 tests/system/cli/json_forms.py "$W"/{table,covered,lines} >"$W/results"
count_results "$W/results"
