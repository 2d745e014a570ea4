#!/usr/bin/env bash
# The verbs of `raftfs cluster` that act on one node.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"

cluster() { timeout 240 "$B/raftfs" cluster "$@" --dir "$W/c" >"$W/err" 2>&1; }
supervisor() { head -n 1 "$W/c/$1/run/supervisor.pid"; } # node
reads() { [ "$("$B/raftfs" -s "$W/c/$1/run/files.sock" -t "$2" cat /file 2>&1)" = text ]; } # node time
processes() { supervisor "$1" && pgrep -P "$(supervisor "$1")"; } # node
# The state letters of all their threads that have not ended.
states() { ps -L -o state= -p "$(paste -sd , <<<"$1")" | tr -d 'ZX\n'; } # lines with pids
# Kills the supervisor, while the daemons in $pids cannot end.
orphan_daemons() { # node
	pids=$(processes "$1") && cluster pause "$1" && kill -KILL "$(supervisor "$1")"
}

mkdir -p "$W/c/n1/data" && cluster up --nodes 1 --base-port $((30000 + $$ % 60 * 30)) &&
	echo text | "$B/raftfs" -d "$W/c" put - /file || exit 1
window_is() { "$B/raftfs" -d "$1" snapshot window | grep -q "^$2"; } # directory pattern
window_is "$W/c" 'window of 7d' && "$B/raftfs" -d "$W/c" snapshot window off >/dev/null && cluster up && window_is "$W/c" no
ok "up turns the default window on, but only in a new cluster" $?
! "$B/raftfs" -d "$W/c" snapshot window default off 2>/dev/null && window_is "$W/c" no
ok "the default window needs a real length" $?
"$B/raftfs" cluster up --no-window --nodes 1 --dir "$W/bare" --base-port $((32000 + $$ % 60 * 10)) >/dev/null && window_is "$W/bare" no
ok "and not with --no-window" $?
"$B/raftfs" cluster down --dir "$W/bare" >/dev/null
pids=$(processes n1)
cluster pause n1 && [[ $(states "$pids") =~ ^T+$ ]] && ! reads n1 500ms
ok "a paused node does not answer" $?
cluster resume n1 && reads n1 100s
ok "it answers after resume" $?
before=$(supervisor n1)
cluster restart n1 && [ "$(supervisor n1)" != "$before" ] && reads n1 100s
ok "restart starts it anew, with its data" $?
pids=$(<"$W/c/n1/data/storaged.lock")
cluster kill n1 storaged && [ -z "$(states "$pids")" ] && cluster up && reads n1 100s
ok "kill returns when the daemon has ended, and the supervisor restarts it" $?
pids=$(processes n1)
cluster kill n1 supervisor && [ -z "$(states "$pids")" ] && cluster restart n1 && reads n1 100s
ok "kill of a supervisor returns when its daemons have ended" $?
pids=$(processes n1)
cluster pause n1 && cluster kill n1 supervisor && [ -z "$(states "$pids")" ] && cluster restart n1 && reads n1 100s
ok "that also ends a paused node" $?
orphan_daemons n1 && cluster restart n1 && [ -z "$(states "$pids")" ] && reads n1 100s
ok "restart ends the daemons of a dead supervisor" $?
orphan_daemons n1 && cluster down && [ -z "$(states "$pids")" ] && cluster up && reads n1 100s
ok "down ends them" $?
pids=$(<"$W/c/n1/data/raftd.lock")
cluster pause n1 && cluster kill n1 && [ -z "$(states "$pids")" ] && cluster resume n1 && reads n1 100s
ok "kill finds a daemon of a paused node" $?
pid_file=$W/c/n1/run/supervisor.pid
mv "$pid_file" "$W/pid" && ! cluster down && grep -q "process $(<"$W/pid") uses" "$W/err"
ok "without the pid file, down fails and names the process" $?
mv "$W/pid" "$pid_file"
without_rights=()
[ "$(id -u)" != 0 ] || without_rights=(setpriv '--bounding-set=-dac_override,-dac_read_search')
chmod 0 "$pid_file" && ! "${without_rights[@]}" "$B/raftfs" cluster down --dir "$W/c" 2>"$W/err" &&
	grep -q 'as the user who started' "$W/err"
ok "down fails for a user who may not read the pid file" $?
chmod 600 "$pid_file"
cluster add && reads n2 100s
ok "add makes a second node, which has the data" $?
before=$(supervisor n1)
supervisor n2 >"$pid_file" && ! cluster kill n1 supervisor && grep -q "process $before uses" "$W/err" && reads n2 100s
ok "a wrong pid file does not lead to another node's death" $?
echo "$before" >"$pid_file"
cluster status
grep -q ' of 2 nodes' "$W/err"
ok "status counts both" $?
"$B/raftfs" -d "$W/c" -t 100s members remove n2 >"$W/err" 2>&1 && cluster remove n2 && [ ! -e "$W/c/n2" ]
ok "remove goes on with a node that is no member any more" $?
mkdir -p "$W/c/n2/log" && ! cluster add n2 && rmdir "$W/c/n2/log" && cluster add n2 && reads n2 100s
ok "add goes on with a node that could not start" $?
cluster add --witness && reads n3 100s && "$B/raftfs" -d "$W/c" members >"$W/list" && grep -q '^n3 .* witness ' "$W/list" &&
	cluster remove n3
ok "add makes a witness, and remove takes it away" $?
! "$B/raftfs" cluster up --witnesses 2 --dir "$W/unsound" 2>"$W/err" && grep -q 'at most 1 of 3' "$W/err"
ok "up refuses a majority of witnesses" $?
mkdir -p "$W/c/n3/notes" && ! cluster add && grep -q 'has other files' "$W/err" && [ "$(ls "$W/c/n3")" = notes ]
ok "a directory with other files does not become a node's" $?
orphan_daemons n2 && "$B/raftfs" -c "$W/c/n2/raftfs.conf" -t 1s leave --force >"$W/err" 2>&1 &&
	[ -z "$(states "$pids")" ]
ok "leave ends the daemons of a dead supervisor before it moves their data" $?
mkdir -p "$W/full/n2" && ln -s /dev/full "$W/full/n2/raftfs.conf.tmp" &&
	! "$B/raftfs" cluster up --dir "$W/full" 2>"$W/err" && [ ! -e "$W/full/n1/raftfs.conf" ]
ok "on a full disk, up leaves no part of a cluster" $?
