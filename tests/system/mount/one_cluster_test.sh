#!/usr/bin/env bash
# Clients stop when a new cluster, or an earlier state, takes the place of theirs (M10).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/held.sh
. tests/system/lib/held.sh

needs_fuse
world 2 1
extra_conf="client far { $(cat "$W/n2/key.line") allow = rw:/ squash = none }"
node_conf 1 >"$W/n1/raftfs.conf"
node_conf 1 | sed 's/^self.*/self = far/; s|/n1/node.key|/n2/node.key|' >"$W/far.conf"
start 1
wait_until 60 serving
node=$W/n1/raftfs.conf
names=(plain fast far crashed upgraded asleep)
mounts=("${names[@]/#/$W/}" "$W/image" "$W/rekeyed")
mkdir "${mounts[@]}" || exit

program() { in_node 2 timeout 60 "$BESIDE" "$B/raftfs-mount" "$@"; }
count_of() { grep -cF " $W/$1 " /proc/self/mountinfo; }
is_mounted() { [ "$(count_of "$1")" = 1 ]; }
pid_of() { pgrep -nf "raftfs-mount .* $W/$1\$"; }
attach() { # name source options
	make_logs 1 "/$1" || return
	"$ON" 2 "$BESIDE" "$B/raftfs-mount" -f -o "$3" "$2" "$W/$1" 2>"$W/$1.log" &
	wait_until 20 is_mounted "$1" && hold "$1" mount "$W/$1/$1"
}
says_why() { [ "$(grep -c 'has stopped.*mounted again: another cluster answers' "$W/$1.log")" = 1 ]; }
is_replaced() { # name source pattern
	program "$2" "$W/$1" 2>"$W/said" && grep -q "replacing the mount.*$3" "$W/said" && is_mounted "$1" &&
		cmp "$W/$1/ann/ch1" "$W/theses/ch1"
}
has_files() { [ "$(rfs 1 ls /fast/new | wc -l)" -ge "$1" ]; }      # count
has_other_pid() { [ "$(pid_of "$1")" != "$2" ] && pid_of "$1"; } # name pid

attach plain "$node" rw && attach fast "$node" fast,nosuspend && attach far "$W/far.conf" hard &&
	attach crashed "$node" inotify && attach upgraded "$node" rw && attach asleep "$node" rw &&
	hold handle "$B/libraftfs.so" "$node" /plain/log1 || exit
RAFTFS_SOCKET=$W/n1/run/files.sock "$BESIDE" "$B/tests/system/programs/volumes" create before then=renew >"$W/driver" 2>&1 &
wait_until 20 grep -q '^before ready=1' "$W/driver" || exit

stop 1 && start 1 && wait_until 60 serving && program --upgrade "$W/upgraded" &&
	for_each goes_on_with "${names[@]}" handle
ok "a restart of the node and an upgrade stop nobody" $?
program "$node" "$W/plain" 2>"$W/said" && grep -q 'already mounted$' "$W/said"
ok "a mount that works is not replaced" $?

# Two mounts meet the new cluster only when its log is longer than theirs was.
asleep=$(pid_of asleep) crashed=$(pid_of crashed)
kill -STOP "$asleep" "$crashed" && mkdir "$W/fast/fast/new" && touch "$W/fast/fast/new/"{1..20} || exit
while echo unsent >"$W/fast/fast/new/$RANDOM"; do sleep 0.01; done 2>/dev/null &
wait_until 20 has_files 30 && crash 1 || exit
rm -r "$W/n1/data" && mkdir "$W/n1/data" && start 1 && wait_until 60 serving && make_theses 1 &&
	rfs 1 mkdir /filler{1..400} && kill -KILL "$crashed" && wait_until 20 has_other_pid crashed "$crashed"
ok "a new cluster has the same sockets, keys and inode numbers" $?
for name in plain fast far crashed upgraded; do
	gets_eio $name && wait_until 10 says_why $name
	ok "$name: the mount stops, and says why" $?
done
gets handle OTHER_CLUSTER && gets handle OTHER_CLUSTER
ok "a library handle fails for good" $?
wait_until 30 grep -q '^renewed' "$W/driver" && rfs 1 ls /volumes | grep -q after
ok "a volume driver goes on with a new handle" $?
kill -CONT "$asleep" && is_replaced asleep "$node" 'has stopped: another cluster' && gets_eio asleep
ok "a mount command replaces a mount that had not noticed, and its open files go on failing" $?
is_replaced fast "$node" 'has stopped' && is_replaced far "$W/far.conf" 'has stopped'
ok "and those that have stopped" $?
theses_are_sound 1 && [ "$(rfs 1 ls / | grep -cv filler)" = 2 ] && wait_until 20 rfs 1 status
ok "the new cluster has no change of an old client, and is healthy" $?
for name in "${names[@]}"; do program -u "$W/$name" 2>/dev/null; done

# --- the same cluster goes back
stop 1 && cp -a "$W/n1/data" "$W/data.image" && start 1 && wait_until 60 serving && attach image "$node" rw &&
	goes_on_with image && kill -STOP "$(pid_of image)" && stop 1 && rm -r "$W/n1/data" &&
	mv "$W/data.image" "$W/n1/data" && start 1 && wait_until 60 serving && rfs 1 rm -r /ann && make_theses 1 &&
	rfs 1 mkdir /later{1..100} && kill -CONT "$(pid_of image)"
ok "the node starts from an image, and its log outgrows the lost one" $?
gets_eio image && wait_until 10 grep -q 'has stopped.*gone back to an earlier state' "$W/image.log" && theses_are_sound 1
ok "a mount that has seen the lost entries stops" $?

# --- a new cluster with new keys, which the old mount cannot even ask
attach rekeyed "$W/far.conf" hard && stop 1 && rm -r "$W/n1/"{data,node.key} && mkdir "$W/n1/data" &&
	"$B/raftfs" keygen "$W/n1/node.key" | grep 'key *=' >"$W/n1/key.line" && node_conf 1 >"$W/n1/raftfs.conf" &&
	node_conf 1 | sed 's/^self.*/self = far/; s|/n1/node.key|/n2/node.key|' >"$W/far.conf" &&
	start 1 && wait_until 60 serving && make_theses 1 &&
	is_replaced rekeyed "$W/far.conf" 'another one has taken its place'
ok "a mount command replaces a mount whose cluster is gone" $?
program -u "$W/rekeyed"
