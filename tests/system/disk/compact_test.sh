#!/usr/bin/env bash
# Truncates, holes and overwrites: the space comes back on every node, under a
# snapshot, a lock and a busy writer, and after a change of the leader. No file,
# attribute or watcher shows it.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse

M=$W/m L=$W/local

used() { # N
	du -scB1 "$W/n$1"/data/storaged/{chunks,packs} | awk 'END { print $1 }'
}
is_small() { [ "$(used "$1")" -le $((live * 3 / 2)) ]; } # N
attributes() { (cd "$M/t" && stat -c '%n %s %b %y %z' -- *); }
position() { rfs 1 watch --no-wait / 2>&1 | awk '{ print $NF }'; }

has_all() { # N
	rm -rf "$W/got"
	rfs "$1" get -r /t "$W/got" >/dev/null && diff -r "$L" "$W/got"
}

both() { # command...: its last argument is a file's name
	"${@:1:$#-1}" "$L/${!#}" && "${@:1:$#-1}" "$M/t/${!#}"
}

overwrite() { # block file
	dd if="$W/block" of="$2" bs=4K seek="$1" conv=notrunc status=none
}

world 3
start 1 2 3
wait_until 60 serving && make_leader 1
ok "a leader is elected" $?
mkdir "$M" "$L" && mounts+=("$M")
"$BESIDE" "$B/raftfs-mount" "$(sockets_from 3)" "$M"
ok "the tree is mounted" $?

head -c 4096 /dev/urandom >"$W/block"
for name in cut{1..8} half; do head -c 1M /dev/urandom >"$L/$name"; done
for name in small{1..20}; do head -c 60000 /dev/urandom >"$L/$name"; done
for name in holes overwritten; do head -c 2M /dev/urandom >"$L/$name"; done
rfs 1 put -r "$L" /t >/dev/null
ok "the files go in" $?

change_all() {
	local name i
	for name in cut{1..4} small{1..20}; do
		both truncate -s 100 "$name" || return 1
	done
	for i in {0..7}; do
		both fallocate -p -o $((i * 256 + 1))K -l 200K holes &&
			both overwrite $((i * 61)) overwritten || return 1
	done
	make_leader 2 && both truncate -s 300000 half || return 1
	for name in cut{5..8}; do
		both truncate -s 100 "$name" || return 1
	done
}
change_all && rfs 1 snapshot create after >/dev/null
ok "they are cut, punched and overwritten under two leaders" $?
live=$((28 * 100 + 8 * 56 * 1024 + 2 * 1048576 + 300000))
before=$(used 1)
! is_small 1
ok "that leaves $before bytes for $live" $?

attributes >"$W/attributes"
since=$(position)
exec 9<"$M/t/holes"
flock 9
rfs 1 put "$L/cut1" /counter
(
	for ((i = 1; ; i++)); do
		echo "$i" >>"$M/counter" && echo "$i" >"$W/counted"
		sleep 0.3
	done
) 9<&- &
counter=$!

wait_until 60 for_each is_small 1 2 3
ok "each node comes down to 1.5 times that" $?
exec 9<&-
finish $counter
for_each has_all 1 2 3
ok "each node reads the same files" $?
diff -r "$L" "$M/t" && cmp "$L/holes" <(dd if="$M/t/holes" bs=12K iflag=direct status=none) &&
	diff -r "$L" "$M/.raftfs/snapshots/after/t"
ok "so do the mount and the snapshot" $?
counted=$(cat "$W/counted")
cmp <(tail -c +101 "$M/counter" | head -n "$counted") <(seq "$counted")
ok "a file that grew meanwhile has all $counted lines" $?
attributes | diff "$W/attributes" -
ok "sizes and times are as before" $?
said=$(rfs 1 watch --no-wait --since "$since" /t 2>/dev/null) && [ -z "$said" ]
ok "a watcher sees nothing" $?
for n in 1 2 3; do rfs $n metrics; done >"$W/metrics"
grep -q '^[a-z_]*storage_compacted_bytes_total.* [1-9]' "$W/metrics"
ok "the metrics count the work" $?
