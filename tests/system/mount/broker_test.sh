#!/usr/bin/env bash
# Users without a key read and restore the past through their mount (M13). Host 4 is a workstation for /home.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
TOP= # the test chooses the directories and modes of its mounts
world 4 3
extra_conf+="client ws { $("$B/raftfs" keygen "$W/ws.key" | grep 'key *=') allow = rw:/home }"
for n in 1 2 3; do node_conf $n >"$W/n$n/raftfs.conf"; done
sed "s/^self.*/self = ws/; s|/n1/node.key|/ws.key|" "$W/n1/raftfs.conf" >"$W/ws.conf"
start 1 2 3
wait_until 60 serving 1 2 3
unset RAFTFS_SOCKET

user() { setpriv --reuid "$1" --regid "$1" --groups "$2" "${@:3}"; } # uid groups command...
ann() { user 1000 1000,500 "$@"; }
bob() { user 1001 1001 "$@"; }
attach() { mkdir -p "$W/$3" && mounts+=("$W/$3") && in_node "$1" "$B/raftfs-mount" -o "$4" "$2" "$W/$3"; } # N source name options
ends() { # status text command...
	"${@:3}" >"$W/said" 2>&1
	[ $? = "$1" ] && [[ $(<"$W/said") == *"$2"* ]] && return
	echo "${*:3}: $(<"$W/said")"
	return 1
}
guards() { "$1" python3 -B - "${@:2}" <tests/system/mount/broker.py; } # user check arguments...
process_of() { pgrep -f "^[^ ]*raftfs-mount .* $W/$1\$"; }             # name
R=$W/raftfs A=$W/all/home H=$W/home

# Users reach neither a key nor a node's socket.
cp "$B/raftfs" "$R" && chmod 755 "$W" && chmod 700 "$W"/n[1-4] && wait_until 20 rfs 1 snapshot window default &&
	attach 1 "$W/n1/raftfs.conf" all rw && mkdir -p "$A"/{ann/{photos,desk,box,leaves,limited},bob,team/plan} &&
	head -c 3000000 /dev/urandom >"$W/large" && cp "$W/large" "$A/ann/large" && chmod 644 "$W/large" &&
	for name in ann/{photos/{1..40},desk/text,box/{in,gone},outside,node} bob/secret team/plan/f; do echo old >"$A/$name"; done &&
	setfattr -n user.long -v "$(printf %030000d 7)" "$A/ann/photos/1" && chown -R 1000:1000 "$A/ann" &&
	chown -R 1001:1001 "$A/bob" && chown -R 1000:500 "$A/team" && chown 0 "$A/team" && chmod 770 "$A/team" &&
	chmod 700 "$A"/{ann,bob} && chmod 711 "$A" && wait_until 20 attach 4 "$W/ws.conf" home fast,nosuspend &&
	attach 1 "$W/n1/raftfs.conf" box subdir=/home/ann/box && mv "$A/ann/leaves" "$A/ann/box" &&
	rfs 1 quota set /home/ann/limited files=9 >/dev/null &&
	rfs 1 snapshot create monday >/dev/null && mv "$A/ann/box/leaves" "$A/ann" && echo old >"$A/ann/leaves/later" &&
	chown 1000 "$A/ann/leaves/later" && sleep 1 && rm "$A"/ann/{outside,node,box/gone,leaves/later} "$A/bob/secret" &&
	ann rm -r "$H/ann/photos" "$H/team/plan" && echo new | ann tee "$H"/ann/{large,desk/text,box/in} >/dev/null || exit 1

# --- a workstation

ends 1 'run this command as the owner' in_node 4 "$R" undelete "$H/ann/photos"
ok "root of the workstation is told to run it as the owner" $?
ends 0 /ann/photos/ ann "$R" history "$H/ann" && ends 0 'files 40, directories 1' ann "$R" undelete "$H/ann/photos" &&
	[ "$(ann cat "$H/ann/photos/40")" = old ] && [ "$(stat -c %u:%g "$A/ann/photos/40")" = 1000:1000 ] &&
	[ "$(getfattr --absolute-names --only-values -n user.long "$A/ann/photos/1" | wc -c)" = 30000 ]
ok "a user brings back a folder of her private home, below a directory that she cannot list" $?
ann rmdir "$H/ann/limited" && ends 0 'on a node: raftfs quota set /home/ann/limited files=9' ann "$R" undelete "$H/ann/limited"
ok "a command that she is to pass on to root has the cluster's path" $?
ann "$R" cat --at monday "$H/ann/large" | cmp - "$W/large" && ends 0 text ann "$R" ls --at monday "$H/ann/desk" &&
	ends 0 'size 4 bytes' ann sh -c "cd $H/ann && $R stat --at monday desk/text" && ends 0 /ann ann "$R" du -s --at monday "$H/ann" &&
	ann "$R" get -r --at monday "$H/ann/desk" "$H/ann/copy" 2>/dev/null && [ "$(ann cat "$H/ann/copy/text")" = old ]
ok "the readers with --at take paths on the mount" $?
ends 0 '1 restored' ann sh -c "cd $H/ann/desk && $R snapshot restore monday ." && [ "$(ann cat "$H/ann/desk/text")" = old ] &&
	ann sh -c "$(sed -n 's/^to undo this[^:]*: //p' "$W/said")" &>/dev/null && [ "$(ann cat "$H/ann/desk/text")" = new ]
ok "she restores an overwritten file, and the printed command undoes that" $?
ends 1 'permission denied' user 1000 1000 "$R" cat --at monday "$H/ann/desk/text" "$H/team/plan/f" &&
	ends 0 'files 1, directories 1' ann "$R" undelete "$H/team/plan"
ok "her supplementary groups count" $?
ends 1 'permission denied' bob "$R" cat --at monday "$H/bob/secret" "$H/ann/large" && grep -q '^old' "$W/said" &&
	! bob "$R" undelete "$H/ann/outside" 2>/dev/null && [ ! -e "$A/ann/outside" ]
ok "another user gets his own past, and not hers" $?

long=$(printf /%0200d 1 2)
ends 1 'no such file' ann "$R" history "$W/box$long" && ends 1 'no such file' rfs 1 history "$long" &&
	ends 1 'name too long' rfs 1 history "$long$long$long$long$long$long"
ok "history takes a path that is longer than a name" $?

# --- mounts on a node

ends 0 'files 1,' ann "$R" undelete "$W/box/gone" && [ "$(stat -c %u "$W/box/gone")" = 1000 ] &&
	ends 0 old ann "$R" cat --at monday "$W/box/in" && ends 0 current ann "$R" history "$W/box/in"
ok "a mount of a subdirectory serves a user who cannot reach the node's socket" $?
ends 1 'permission denied' bob "$R" cat --at monday "$A/bob/secret" "$A/ann/large" && grep -q '^old' "$W/said"
ok "such a user does not get the rights of the mount's root" $?
ends 2 'one mount at a time' ann "$R" cat --at monday "$W/box/in" "$H/ann/large"
ok "paths on two such mounts are refused" $?
contained() { # command...: it has the mount at /mnt, and neither the nodes' files nor a network
	unshare -mn sh -c "mount --bind $W/box /mnt && mount -t tmpfs none $W/n1 && exec \"\$@\"" - "$@"
}
ends 0 old contained setpriv --bounding-set -sys_admin "$R" cat --at monday /mnt/in &&
	! contained setpriv --bounding-set -dac_override "$R" cat --at monday /mnt/in 2>"$W/said" && grep -q capability "$W/said"
ok "root of a container is served if it has the capabilities" $?

# --- requests that the commands never make

mkdir "$W/ro" && mounts+=("$W/ro") && ann ls "$H/ann/box" >/dev/null && mount --bind -o ro "$A/ann/box" "$W/ro" &&
	attach 4 "$W/ws.conf" far subdir=/team || exit 1
guards ann confined "$W/box" /home/ann/box "$(stat -c %i "$A/ann/large")" "$A/ann" &&
	guards ann tickets "$W/far" /team "$(stat -c %i "$A/ann/large")"
ok "a caller reaches nothing outside of the mounted directory, then or now" $?
guards ann read_only "$W/ro" /home/ann/box
ok "a read-only bind mount makes no changes" $?
guards command refusals "$W/box" /home/ann/box
ok "not even root gets an administrative operation, and malformed requests do no harm" $?
guards ann limits "$W/box" && ends 0 old ann "$R" cat --at monday "$W/box/in"
ok "a user has four grants at a time, and they end with their process" $?

# --- a command outlasts the mount's process and its node

for name in home all; do
	[ $name = home ] && path=$H/ann/large || path=$A/ann/large
	mkfifo "$W/$name.go" && ann "$R" cat --at monday "$path" "$path" "$path" |
		{ head -c 1 && : >"$W/$name.began" && read -r _ <"$W/$name.go" && cat; } >"$W/$name.read" &
	readers+=($!)
	wait_until 20 test -e "$W/$name.began"
done
pid=$(process_of all) && in_node 1 "$B/raftfs-mount" --upgrade "$W/all" && kill -KILL "$(process_of home)" &&
	make_leader 2 && crash 1 && echo | tee "$W"/{home,all}.go >/dev/null && wait "${readers[@]}" &&
	cat "$W"/large{,,} | cmp - "$W/home.read" && cmp "$W"/{home,all}.read && kill -0 "$pid"
ok "a reader goes on after an upgrade or a crash of its mount, and without its node" $?
ends 0 'files 1,' ann "$R" undelete "$A/ann/node" && ends 0 'files 1,' ann "$R" undelete "$H/ann/outside"
ok "so does undelete" $?
