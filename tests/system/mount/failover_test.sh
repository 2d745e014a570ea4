#!/usr/bin/env bash
# A mount on a node goes on through another node while its own is not well (F42).
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/sickdisk.sh
. tests/system/lib/sickdisk.sh

before_end() { disk 1 heal; }
attach() { # name, source, options
	mkdir -p "$W/$1" && mounts+=("$W/$1")
	in_node 1 "$BESIDE" "$B/raftfs-mount" -f -o "$3" "$2" "$W/$1" 2>>"$W/$1.log" &
	disown
	wait_until 10 mountpoint "$W/$1"
}
last_move() { grep -E 'going on through|node again' "$W/$1.log" | tail -n 1; } # name
is_away() { [[ $(last_move "$1") == *through* ]]; }
is_home() { ! is_away "$1"; }
as_nobody() { setpriv --reuid=65534 --regid=65534 --clear-groups "$@"; }

# Both mounts write through descriptors that they have had from the start.
round=0
work() {
	local began=${EPOCHREALTIME/./}
	round=$((round + 1))
	echo $round >&7 && sync "$W/m/log" || return
	echo "the mount answered after $(((${EPOCHREALTIME/./} - began) / 1000)) ms"
	echo $round >&8 && cp "$W/data" "$W/fast/dir/$round" && sync "$W/fast/dir/"{log,$round} &&
		cmp "$W/data" "$W/m/dir/$round" && fails_as 1 'locked' rfs 2 lock -n /log true &&
		rfs 2 cat /log | cmp - <(seq $round) && rfs 2 cat /dir/log | cmp - <(seq $round)
}
returns() { wait_until 20 for_each is_home m fast && wait_until 20 serving && work; }

world 3
sick_disk 1 1G || exit 2
start 1 2 3
wait_until 30 serving || exit 2
conf=$W/n1/raftfs.conf
head -c 3M /dev/urandom >"$W/data"

# A mount that has left its node returns after 2 s.
begins_at_home() {
	local clients
	mkdir -p "$W/daemon" && in_node 1 "$B/raftfs-mount" "$conf" "$W/daemon" || return
	ls "$W/daemon" && clients=$("$B/raftfs" -c "$conf" top -n 1 -i 100ms --json)
	umount "$W/daemon" && jq -en 'input | [.clients[].name] | index("raftfs-mount") and (index("n1") | not)' <<<"$clients"
}
wait_until 20 begins_at_home
ok "a mount that goes into the background stays with its node" $?

attach m n1,n2,n3:/ "config=$conf" && attach fast "$conf" fast &&
	attach pinned "$W/n1/run/files.sock" timeout=2s && mkdir "$W/fast/dir" || exit 2
echo kept >"$W/m/removed" && (umask 077 && echo secret >"$W/m/secret") && printf old >"$W/m/mapped"
# The nodes that start later must not inherit these.
exec 6<"$W/m/removed" 7>>"$W/m/log" 8>>"$W/fast/dir/log"
restart() { start 1 6<&- 7>&- 8>&-; }
flock 7 && rm "$W/m/removed" && work || exit 2

stop 1
work && is_away m && [ "$(cat <&6)" = kept ]
ok "without its daemons, a mount goes on with its open files and locks" $?
fails_as 1 'Connection reset|timed out' touch "$W/pinned/new"
ok "a mount that names a socket stays with it" $?
(cd "$W/m" && chown 65534 mapped && as_nobody cat mapped >/dev/null && fails_as 1 'Permission denied' as_nobody cat secret)
ok "root and other users have the rights that they had" $?
python3 - "$W/m/mapped" "$W/fast/mapped" <<-'EOF'
	import mmap, sys, time
	with open(sys.argv[1], 'rb') as f, mmap.mmap(f.fileno(), 0, prot=mmap.PROT_READ) as pages:
	    time.sleep(1.5)
	    assert pages[:] == b'old'
	    with open(sys.argv[2], 'r+b') as other:
	        other.write(b'new')
	    end = time.monotonic() + 60
	    while pages[:] != b'new' and time.monotonic() < end:
	        time.sleep(0.1)
	    sys.exit(pages[:] != b'new')
EOF
ok "a mapping still follows the changes of others" $?
attach late "$conf" inotify 6<&- 7>&- 8>&- && cmp "$W/late/log" "$W/m/log" && umount "$W/late"
ok "a new mount starts without its node" $?
"$B/raftfs" keygen "$W/stranger.key" >/dev/null
sed "s|$W/n1/node.key|$W/stranger.key|" "$conf" >"$W/stranger.conf"
in_node 1 "$B/raftfs-mount" "$W/stranger.conf" "$W/late" 2>/dev/null
[ $? = 4 ]
ok "without the node's key there is no other node" $?
restart
returns
ok "the mounts return to their node" $?

# The mount has the descriptor of this chunk, whose pages are not in memory.
read_block() { dd if="$1" bs=4k skip="$2" count=1 status=none "${@:3}"; } # file, number, operands
make_leader 1 && read_block "$W/m/dir/$round" 0 iflag=direct >/dev/null &&
	find "$W/n1/data" -name '*.chunk' -exec dd if={} iflag=nocache count=0 status=none ';' &&
	disk 1 freeze 3600 || exit 2
timeout 60 cmp <(read_block "$W/m/dir/$round" 200 iflag=direct) <(read_block "$W/data" 200) && work && is_away m
ok "reads and writes go on while the disk of the node, which leads, hangs" $?
disk 1 heal
returns
ok "the mounts return when the disk answers" $?

in_node 1 nft add rule inet cut loss tcp dport 7101 drop
in_node 1 nft add rule inet cut loss tcp sport 7101 drop
work && is_away m
ok "a node that answers, but gets no log entries, is left too" $?

exec 6<&- 7>&- 8>&-
attach revoked "$conf" timeout=5s && wait_until 10 touch "$W/revoked/before" &&
	rfs 2 members remove --force n1 >/dev/null 2>&1 &&
	wait_until 10 grep -q "guest's key" "$W"/n[23]/log &&
	fails_as 1 'Connection reset|timed out|Permission denied' touch "$W/revoked/after"
ok "the mounts of a removed node lose their access" $?
