#!/usr/bin/env bash
# Mounts when all nodes go back to disk images, and when all are lost with their keys (M10).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/held.sh
. tests/system/lib/held.sh

needs_fuse
empty_world 4
n1=10.77.7.1
mounts=("$W/home" "$W/far")
mkdir "${mounts[@]}" || exit

program() { in_node "$1" timeout 60 "$BESIDE" "$B/raftfs-mount" "${@:2}"; } # host argument...
is_mounted() { grep -qF " $W/$1 " /proc/self/mountinfo; }
attach() { # name host options
	"$ON" "$2" "$BESIDE" "$B/raftfs-mount" -f -o "$3" "$W/n$2/raftfs.conf" "$W/$1" 2>"$W/$1.log" &
	wait_until 20 is_mounted "$1"
}
is_replaced() { # name host
	program "$2" "$W/n$2/raftfs.conf" "$W/$1" 2>"$W/said" && grep -q 'replacing the mount' "$W/said" &&
		grep -q 'log 1' "$W/$1/logs/log1"
}
halt() { # N, whose supervisor may be no child of this shell
	local pid=${supervisor_pid[$1]}
	stop "$1" && wait_until 30 process_ended "$pid"
}
save_image() { cp -a "$W/n$1/data" "$W/image$1"; }                    # N
load_image() { rm -r "$W/n$1/data" && mv "$W/image$1" "$W/n$1/data"; } # N
renews() { on 1 rekey far >"$W/advice" && paste_on 4 "$W/advice" join; }

as_node 1 init && as_node 2 join $n1 "$(on 1 invite -q)" && as_node 3 join $n1 "$(on 1 invite -q)" &&
	on 4 join $n1 "$(on 1 client add -q --squash none far /)" >/dev/null && make_logs 1 /logs &&
	on 1 backup "$W/backup.tar" 2>/dev/null || exit

for_each halt 1 2 3 && for_each save_image 1 2 3 && start 1 2 3 && wait_until 60 serving 1 2 3 && attach home 2 rw &&
	hold home mount "$W/home/logs" && goes_on_with home || exit
for_each halt 1 2 3 && for_each load_image 1 2 3 && start 1 2 3 && wait_until 60 serving 1 2 3 && gets_eio home &&
	wait_until 10 grep -q 'has stopped.*gone back to an earlier state' "$W/home.log"
ok "a node's mount stops when the other nodes have gone back too" $?
is_replaced home 2 && program 2 -u "$W/home"
ok "a mount command replaces it" $?

renews && attach far 4 timeout=2s && ls "$W/far/logs" >/dev/null || exit
as_node 3 init --cluster other --replace --force &&
	refuses 'far is mounted' on 4 join --replace 10.77.7.3 "$(on 3 client add -q far /)"
ok "a client does not leave a cluster that serves its mount" $?

cure='raftfs rekey CLIENT on a node, then mount again'
for_each halt 1 2 3 && as_node 1 init --replace --force && on 1 restore "$W/backup.tar" 2>/dev/null || exit
refuses "$cure" on 4 -t 1 status && ! ls "$W/far/logs" 2>/dev/null && grep -q "$cure" "$W/far.log"
ok "if all keys are new, the client's status and its mount's log name the cure" $?
renews && refuses 'far .*this host has left its cluster' on 4 status
ok "the printed command works beside the old mount, which the status then names" $?
is_replaced far 4 && on 4 status
ok "a mount command replaces that mount" $?
program 4 -u "$W/far"
