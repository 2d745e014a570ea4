#!/usr/bin/env bash
# leave, join --replace and rekey, with the commands that raftfs prints for pasting.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

empty_world 4
n1=10.77.7.1
PATH=$B:$PATH # hints name the program by its path otherwise
voters() { on 1 members | grep -c ' voter'; }
says() { on "$1" "${@:2}" >"$W/said$1" 2>&1 || { cat "$W/said$1" && false; }; } # N args...
kept() { compgen -G "$W/n$1/data/old-*/$2" >/dev/null; }                         # N name
hints() { on "$1" status >"$W/hint" 2>&1; grep -q -- "$2" "$W/hint"; }           # N text

# --- a mistaken init
echo 'client "clock" { '"$("$B/raftfs" keygen "$W/clock.key")"' allow = "none" }' >"$W/section"
as_node 2 init && as_node 1 init && cat "$W/section" >>"$W/n1/raftfs.conf" &&
	"$B/raftfs-supervisor" --reload "${supervisor_pid[1]}" &&
	wait_until 10 eval 'on 1 client list | grep -q clock' || exit 1
on 2 mkdir /mine && refuses 'which has files' on 2 leave &&
	refuses 'which has files' on 2 join --replace $n1 "$(token_in "$W/said1")" && on 2 rm -r /mine
ok "the only node of a cluster with files stays" $?
paste_on 2 "$W/said1" join --replace --name n2 &&
	kept 2 raftd && grep -q '"none"' "$W/n2/raftfs.conf"
ok "join --replace undoes a mistaken init, and takes over a section without files" $?
says 2 rekey && adopt 2 && says 1 rekey && adopt 1
ok "both nodes of two renew their keys" $?
as_node 3 init --port 7301 && on 3 mkdir /given-up &&
	says 3 join --replace --force $n1 "$(on 1 invite -q)" && adopt 3 && kept 3 storaged &&
	[ "$(voters)" = 3 ] || exit 1
finds_no_file on 3 stat /given-up
ok "with --force, such a node joins too, and its files are set aside" $?
grep -q '^n3 (id 3)' "$W/said3" && grep -q 'raft_port *= 7301' "$W/n3/raftfs.conf"
ok "it keeps its name and ports" $?
head -c 2M /dev/urandom >"$W/large" && on 1 put "$W/large" /large 2>/dev/null

# --- a dead disk
crash 3
rm -r "$W/n3/data"
token=$(on 1 invite -q)
refuses 'with --replace' on 3 -t 3s join $n1 "$token"
ok "join names --replace after a dead disk" $?
adopt 3
wait_until 5 hints 1 'on n3: raftfs join --replace --name n3 HOST TOKEN' &&
	sed -n -i "s/HOST TOKEN/$n1 $token/p" "$W/hint" && paste_on 3 "$W/hint" join &&
	[ "$(voters)" = 3 ] && grep -q 'id 4' "$W/said3" && on 3 cat /large | cmp - "$W/large"
ok "the hint of status replaces the node, with the token of the refused join" $?
as_node 3 join --replace $n1 "$token" && grep -q 'id 4' "$W/said3"
ok "a repeat changes nothing" $?
refuses 'runs on another host' on 4 join --replace --name n3 $n1 "$(on 1 invite -q)" &&
	refuses 'runs on another host' on 4 join --replace --force --name n3 $n1 "$(on 1 invite -q)" && is_empty 4
ok "a node that runs is not replaced by its name" $?

# --- keys
old=$(cat "$W/n3/node.key")
says 3 rekey && adopt 3 && [ "$(cat "$W/n3/node.key")" != "$old" ] && on 3 mkdir /renewed
ok "a node of three renews its key" $?
crash 3
rm "$W/n3/node.key"
refuses 'on another node' on 3 -t 1s rekey && adopt 3 && paste_on 1 "$W/out" 'members update' &&
	wait_until 5 on 3 stat /renewed
ok "after a lost key, rekey prints the command for another node" $?
says 1 client add build7 /ci --read-only && paste_on 4 "$W/said1" join &&
	cp -a "$W/n4" "$W/thief" && sed -i "s|$W/n4/|$W/thief/|" "$W/thief/raftfs.conf" &&
	in_node 4 "$B/raftfs" -c "$W/thief/raftfs.conf" ls / &&
	says 1 rekey build7 && paste_on 4 "$W/said1" join && on 4 ls / &&
	refuses 'only to read' on 4 mkdir /new &&
	refuses 'no added client' in_node 4 "$B/raftfs" -c "$W/thief/raftfs.conf" ls /
ok "a client gets a new key with the same rights, and the old one stays refused" $?

# --- leaving
says 4 leave && [ ! -e "$W/n4/node.key" ] && paste_on 1 "$W/said4" 'client remove' &&
	omits build7 on 1 client list
ok "a client leaves" $?
says 1 client add watch --time-only && paste_on 4 "$W/said1" join &&
	on 1 client list | grep -q '^watch  *joined  *time'
ok "a client joins only for the time" $?
says 3 leave && [ "$(voters)" = 2 ] && kept 3 storaged && [ ! -e "$W/n3/raftfs.conf" ] &&
	wait_until 5 process_ended "${supervisor_pid[3]}" && says 3 leave
ok "a node leaves, and keeps its data" $?
crash 2
refuses 'add --force' on 2 leave && [ -d "$W/n2/data/raftd" ] && says 2 leave --force && kept 2 raftd
ok "a node that cannot ask its cluster leaves only by force" $?
offers_rescue() { # it exits with 1, because it changes nothing
	! paste_on 1 "$W/hint" 'members rescue' >/dev/null && grep -q -- '--give-up n2' "$W/said1"
}
wait_until 5 hints 1 'members rescue' && sed -i 's/raftfs -c [^ ]*/raftfs/' "$W/hint" &&
	wait_until 5 offers_rescue
ok "without a majority, status leads to the rescue" $?
# The short time limit is for the old cluster. The second command waits for the new one.
says 1 -t 1s init --replace --force
adopt 1
kept 1 raftd && says 1 init && grep -q "^n1 runs at $n1 " "$W/said1"
ok "a node that runs without a majority is replaced by force, and keeps its name" $?
