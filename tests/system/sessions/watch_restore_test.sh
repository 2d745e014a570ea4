#!/usr/bin/env bash
# raftfs watch after a restore: the cluster has its old name and keys, but another
# history, so it refuses the positions of the one before.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 1
start 1
wait_until 60 serving

since() { rfs 1 watch --no-wait --since "$1" /w 2>"$W/error"; }
is_refused() { ! since "$1" >"$W/shown" && [ ! -s "$W/shown" ] && is_told; }
is_told() { grep -q 'belongs to another cluster' "$W/error"; }

rfs 1 mkdir /w && rfs 1 backup "$W/backup.tar" 2>/dev/null
rfs 1 mkdir /w/old{1..20}
position=$(since 1 | awk '/old19/ { print $1 }')
[[ $position =~ ^[0-9]+@[0-9a-f]{16}$ ]]
ok "position $position names its cluster" $?
stop 1
start 1
wait_until 60 serving
[ "$(since "$position" | awk '{ print $3 }')" = /w/old20 ]
ok "it is valid after a restart" $?
[ "$(since "${position%@*}")" = "$(since "$position")" ]
ok "and so is the index alone, as earlier releases have printed it" $?
is_wrong_usage() {
	since "$1"
	[ $? = 2 ]
}
for_each is_wrong_usage 5@ 5@12 5@0000000000000000 "${position}0" "@${position#*@}"
ok "a position that is cut short or malformed is wrong usage" $?

"$B/raftfs" -t 600 -s "$W/n1/run/files.sock" watch / >"$W/live" 2>"$W/live.error" &
watcher=$!
wait_until 20 grep -q 'watching since' "$W/live.error"
stop 1
rm -r "$W/n1/data" && mkdir "$W/n1/data"
start 1
wait_until 60 serving
rfs 1 restore "$W/backup.tar" 2>/dev/null
ok "a new cluster is restored from the backup" $?
is_refused "$position"
ok "it refuses the position while its log is shorter" $?
rfs 1 mkdir /w/new{1..60}
is_refused "$position"
ok "and when it is longer" $?
wait_until 20 process_ended "$watcher" || kill "$watcher"
wait "$watcher"
[ $? = 1 ] && [ ! -s "$W/live" ] && mv "$W/live.error" "$W/error" && is_told
ok "a watch that ran meanwhile fails as well" $?

# --- names
name=$'x\342\200\250y{1,2}'
position=$(since 1 | awk 'END { print $1 }')
rfs 1 mkdir "/w/$name"
read -r _ _ word < <(LC_ALL=C.UTF-8 since "$position")
eval "shown=($word)"
# shellcheck disable=SC2154 # set by eval
[ "${shown[*]}" = "/w/$name" ]
ok "a shell reads the quoted name back" $?
