#!/usr/bin/env bash
# Backups taken while clients write are consistent, survive the loss of the
# leader, and come back whole: every name, attribute and byte, also from
# incremental ones. What is damaged, incomplete or out of order is refused.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
PORT=$((15000 + $$ % 30 * 60))
writers=()

if [ "$(id -u)" != 0 ] || [ ! -c /dev/fuse ]; then
	skip "backup_test" "needs root and /dev/fuse"
	exit
fi

before_end() {
	local dir
	stop_writers
	for dir in "$W"/mnt.* "$W/small"; do
		[ ! -d "$dir" ] || umount -l "$dir" 2>/dev/null
	done
}

a() { raftfs -d "$W/a" "$@"; }

await() { # command...: until it works, at most a minute
	local end=$((SECONDS + 60))
	until "$@" >/dev/null 2>&1; do
		[ $SECONDS -lt $end ] || return 1
		sleep 0.2
	done
}

# Fails with a word of why, and leaves nothing that looks like a backup.
refused() { # word, command...
	local word=$1
	shift
	! "$@" >"$W/out" 2>"$W/err" && grep -q "$word" "$W/err"
}

invert_byte() { # file, offset
	local byte
	byte=$(od -An -tu1 -j "$2" -N 1 "$1")
	# shellcheck disable=SC2059 # an octal escape
	printf "\\$(printf %o $((byte ^ 255)))" |
		dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}

# --- writers, each with a promise that holds at every log index ---

# Exactly one of two directories has the token.
move_token() {
	while [ ! -e "$W/stop" ]; do
		a mv /left/token /right/token && a mv /right/token /left/token
	done
}

# Files 1 to N are there, and `last` says N or N - 1.
count_up() {
	local n=0
	while [ ! -e "$W/stop" ]; do
		n=$((n + 1))
		echo $n | a put - /seq/$n && echo $n | a put - /last
	done
}

# A file is named by the hash of its content, in which it is replaced as a whole.
name_by_hash() {
	local text
	while [ ! -e "$W/stop" ]; do
		text=$(head -c 30000 /dev/urandom | base64)
		a put - /tmp.hash <<<"$text" &&
			a mv /tmp.hash "/hash/$(sha256sum <<<"$text" | cut -c -64)"
	done
}

start_writers() {
	rm -f "$W/stop"
	for writer in move_token count_up name_by_hash; do
		$writer 2>>"$W/writers.err" &
		writers+=($!)
	done
}

stop_writers() {
	touch "$W/stop"
	[ ${#writers[@]} -eq 0 ] || wait "${writers[@]}"
	writers=()
}

keeps_promises() { # tree
	local tree=$1 last count file
	[ "$(find "$tree/left" "$tree/right" -name token | wc -l)" = 1 ] ||
		return 1
	last=$(cat "$tree/last") count=$(find "$tree/seq" -type f | wc -l)
	[ "$count" = "$last" ] || [ "$count" = $((last + 1)) ] || return 1
	for file in "$tree"/hash/*; do
		[ "$(sha256sum <"$file" | cut -c -64)" = "${file##*/}" ] ||
			return 1
	done
}

# By tar alone, as in an emergency.
unpacks_consistent() { # backup
	rm -rf "$W/tree" && mkdir "$W/tree" &&
		tar -C "$W/tree" -xf "$1" 2>"$W/err" &&
		keeps_promises "$W/tree/tree"
}

# --- every name, attribute and byte of a mounted tree ---

describe() { # cluster
	local mnt=$W/mnt.$1
	mkdir -p "$mnt"
	raftfs-mount -o noatime "$W/$1" "$mnt" || return 1
	(
		cd "$mnt" || exit 1
		find . ! -type d -printf '%P %y %m %U:%G %n %s %T@ %A@ %l\0' |
			sort -z | tr '\n\0' '?\n'
		find . -type d -printf '%P %y %m %U:%G %n %T@ %A@\0' |
			sort -z | tr '\n\0' '?\n'
		find . -type f ! -size +4G -print0 | sort -z |
			xargs -0 sha256sum
		dd if=sparse/late bs=1M skip=8583 count=1 status=none | sha256sum
		find . -type b -o -type c | sort | xargs stat -c '%n %t:%T'
		python3 - <<-'PY'
			import os
			for at, dirs, files in sorted(os.walk(b".")):
			    for name in sorted(dirs + files):
			        path = os.path.join(at, name)
			        for key in sorted(os.listxattr(path, follow_symlinks=False)):
			            print(path, key, os.getxattr(path, key, follow_symlinks=False))
		PY
	)
	umount "$mnt"
}

make_zoo() {
	local z=$W/mnt.a
	mkdir -p "$z"
	raftfs-mount "$W/a" "$z" || return 1
	mkdir -p "$z/zoo/deep/er" "$z/sparse" "$z/left" "$z/right" "$z/seq" \
		"$z/hash" "$z/many"
	echo token >"$z/left/token"
	echo 0 >"$z/last"
	(
		cd "$z/zoo" || exit 1
		printf 1 >$'line\nbreak'
		printf 2 >$'not\xff\xfeUTF-8'
		printf 3 >'back\slash = and space'
		printf 4 >"$(printf 'n%.0s' $(seq 255))"
		printf 5 >"deep/er/grüße"
		printf 6 >"deep/er/$(printf 'gru\xcc\x88\xc3\x9fe')"
		: >empty
		head -c 5000000 /dev/urandom >large
		ln large deep/second-name
		ln -s 'no where' symlink
		mkfifo fifo
		mknod device c 1 3
		python3 -c 'import socket; socket.socket(socket.AF_UNIX).bind("socket")'
		cp /bin/true set-id
		chown 1234:4321 set-id large
		chmod 6755 set-id
		chmod 1777 deep
		chmod 000 deep/er
		python3 - <<-'PY'
			import os
			os.setxattr("large", "user.empty", b"")
			os.setxattr("deep", "user.bytes", bytes(range(256)))
		PY
		touch -h -d '1960-01-02 03:04:05.678901234' symlink empty
		touch -d '2001-02-03 04:05:06.000000007' deep
	)
	echo late >"$W/late"
	truncate -s 9G "$z/sparse/late"
	dd if="$W/late" of="$z/sparse/late" bs=1 seek=9000000000 \
		conv=notrunc status=none
	truncate -s 3M "$z/sparse/hole"
	umount "$z"
}

# --- the cluster, and backups while it works ---

raftfs cluster up --nodes 3 --dir "$W/a" --base-port $PORT >/dev/null
await a status
make_zoo
mkdir "$W/many"
for i in $(seq 1200); do
	printf '%01000d' "$i" >"$W/many/$i"
done
a put -r "$W/many/"* /many 2>/dev/null
start_writers
await a cat /seq/3

a backup "$W/full.tar" 2>"$W/err"
ok "a backup is taken while clients write" $?
raftfs backup verify "$W/full.tar" >"$W/out" 2>"$W/err"
ok "and proves to be whole" $?
unpacks_consistent "$W/full.tar"
ok "tar unpacks it, and it shows the tree at one moment" $?

# The pipe is not read before the leader's raftd is gone: what it and the
# command hold is less than the backup.
a backup - 2>"$W/err" | {
	head -c 65536
	leader=$(a leader | grep -o 'n[1-3]' | head -n 1)
	raftfs cluster kill "$leader" --dir "$W/a" >/dev/null
	cat
} >"$W/killed.tar"
[ "${PIPESTATUS[0]}" -eq 0 ] && raftfs backup verify "$W/killed.tar" >/dev/null &&
	unpacks_consistent "$W/killed.tar"
ok "a backup goes on when the leader is killed, and is consistent" $?

# One node is asked, so that it is known which one serves the view.
mkfifo "$W/pipe"
raftfs -s "$W/a/n2/run/files.sock" -t 10 backup - >"$W/pipe" 2>"$W/err" &
backup=$!
{
	head -c 65536 >/dev/null
	raftfs cluster kill n2 storaged --dir "$W/a" >/dev/null
	cat >/dev/null
} <"$W/pipe"
! wait $backup && grep -q 'view ended\|cannot connect' "$W/err"
ok "a backup whose node dies ends with an error that says so" $?

# --- increments ---

await a backup --since "$W/full.tar" "$W/inc1.tar" 2>"$W/err"
ok "an incremental backup is taken while clients write" $?
stop_writers
m=$W/mnt.a
raftfs-mount -o noatime "$W/a" "$m"
mv "$m/many" "$m/moved"
rm "$m/moved/"1*
mv "$m/zoo/large" "$m/zoo/larger"
chmod 4711 "$m/zoo/larger"
chown 7:8 "$m/moved/2"
echo changed >"$m/moved/3"
printf '%01000d' 0 >"$m/moved/4"
ln "$m/moved/5" "$m/moved/five"
rm "$m/zoo/fifo" && mkdir "$m/zoo/fifo"
umount "$m"
a backup --since "$W/inc1.tar" "$W/inc2.tar" 2>"$W/err"
ok "and one more, of changes of every kind" $?
[ "$(stat -c %s "$W/inc2.tar")" -lt 4000000 ]
ok "it does not store again what was only renamed or given a mode" $?
a backup --since "$W/inc2.tar" "$W/inc3.tar" 2>"$W/err"
ok "and one when nothing has changed" $?
raftfs backup verify "$W"/inc?.tar >"$W/out" 2>"$W/err"
ok "all prove to be whole" $?

# --- restore ---

raftfs cluster up --nodes 1 --dir "$W/b" --base-port $((PORT + 30)) >/dev/null
await raftfs -d "$W/b" status
b() { raftfs -d "$W/b" "$@"; }
refused 'continues the one' b restore "$W/inc1.tar"
ok "an increment without its full backup is refused" $?
refused 'continues the one' b restore "$W/full.tar" "$W/inc2.tar" "$W/inc1.tar"
ok "increments in the wrong order are refused" $?
names=$(b ls -a /) && [ -z "$names" ]
ok "and nothing was restored of them" $?
b restore "$W/full.tar" "$W"/inc?.tar 2>"$W/err"
ok "a full backup and its increments are restored into a new cluster" $?
describe a >"$W/a.txt"
describe b >"$W/b.txt"
diff "$W/a.txt" "$W/b.txt" >"$W/err" && [ "$(wc -l <"$W/a.txt")" -gt 1200 ]
ok "every name, attribute and byte is as it was" $?
refused 'not empty' b restore "$W/full.tar"
ok "a cluster that has files is not restored into" $?
b restore --into /old "$W/full.tar" 2>"$W/err" && b cat /old/zoo/large |
	cmp - <(tar -xOf "$W/full.tar" tree/zoo/large 2>/dev/null)
ok "but a new directory of it is" $?

# Four blocks of heads at most come before the content.
cp "$W/full.tar" "$W/damaged.tar"
at=$(tar -xOf "$W/full.tar" raftfs-manifest 2>/dev/null |
	sed -n 's,^zoo/large .* at=\([0-9]*\) .*,\1,p')
invert_byte "$W/damaged.tar" $((at + 4096))
refused 'zoo/large: content damaged' \
	b restore --into /damaged "$W/damaged.tar" &&
	grep -q 'second-name: hard link to a file that was not' "$W/err" &&
	finds_no_file b stat /damaged/zoo/large &&
	b cat /damaged/last >/dev/null && b stat /damaged/zoo/set-id >/dev/null
ok "damaged content is named and left out, and all else restored" $?

# --- bad input, bad output ---

refused 'exists' a backup "$W/full.tar"
ok "a backup does not replace a file" $?
refused 'No space' a backup /dev/full
ok "a full device is told" $?
mkdir "$W/small"
mount -t tmpfs -o size=2m tmpfs "$W/small"
refused 'No space' a backup "$W/small/x.tar" && [ -z "$(ls "$W/small")" ]
ok "a full disk is told, and nothing is left on it" $?
a backup - 2>"$W/err" | head -c 1 >/dev/null
[ "${PIPESTATUS[0]}" -ne 0 ] && grep -q 'Broken pipe' "$W/err"
ok "a broken pipe is told" $?
refused 'another cluster\|cannot be continued' \
	b backup --since "$W/full.tar" "$W/wrong.tar" && [ ! -e "$W/wrong.tar" ]
ok "another cluster's backup is not continued" $?
head -c 3000000 "$W/full.tar" >"$W/short.tar"
refused 'not a complete backup' b restore --into /short "$W/short.tar"
ok "a truncated backup is refused" $?

# client/cli/backup/backup_test changes every byte; here it is a backup of a real cluster.
cp "$W/inc2.tar" "$W/flip.tar"
size=$(stat -c %s "$W/flip.tar")
missed=0
for i in $(seq 0 7); do
	at=$((i * (size - 1) / 7))
	invert_byte "$W/flip.tar" $at
	! raftfs backup verify "$W/flip.tar" >/dev/null 2>"$W/err" ||
		missed=$((missed + 1))
	invert_byte "$W/flip.tar" $at
done
raftfs backup verify "$W/flip.tar" >/dev/null 2>"$W/err" || missed=9
ok "verify finds a changed byte in every part of a backup" $missed
