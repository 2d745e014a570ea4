#!/usr/bin/env bash
# Bits flip in one node's state, while it is stopped and while it runs: no
# reader gets a wrong name or byte, and the node rebuilds its state by itself.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
mkdir -p "$W/src"
for i in $(seq 1 300); do
	mkdir -p "$W/src/dir$((i % 7))"
	echo "content of file $i" >"$W/src/dir$((i % 7))/file-number-$i"
done
head -c 3000000 /dev/urandom >"$W/src/large"
rfs 1 put -r "$W/src" /tree >/dev/null
ok "300 files and a large one go in" $?
victim=$(($(await_leader 1) % 3 + 1))
state=$W/n$victim/data/storaged/state.mdb

flip() { # bits
	python3 - "$state" "$1" <<-'EOF'
		import os, random, sys
		size = os.path.getsize(sys.argv[1])
		with open(sys.argv[1], 'r+b', buffering=0) as f:
		    for _ in range(int(sys.argv[2])):
		        at = random.randrange(size)
		        f.seek(at)
		        byte = f.read(1)[0]
		        f.seek(at)
		        f.write(bytes([byte ^ 1 << random.randrange(8)]))
	EOF
}
# A node may refuse to answer while it restarts. What it gives must be right.
wrong=0
reads_right() { # N
	rm -rf "$W/got"
	timeout 20 "$BESIDE" "$B/raftfs" -s "$W/n$1/run/files.sock" get -r /tree \
		"$W/got" >/dev/null 2>&1 || return 1
	diff -r "$W/src" "$W/got" >/dev/null && return 0
	wrong=$((wrong + 1))
	return 1
}
everywhere() { # what
	local n
	for n in 1 2 3; do
		wait_until 60 reads_right "$n"
		ok "$1: every file is right on n$n" $?
	done
}
rebuilds() { number "$victim" state_rebuilds; }
rebuilt_since() { [ "$(rebuilds)" -gt "$1" ]; }

everywhere "before"
before=$(rebuilds)
stop "$victim"
flip 300
start "$victim"
everywhere "300 bits flipped in the stopped n$victim"
[ "$(rebuilds)" -gt "$before" ]
ok "it rebuilt its state at the start" $?

# Applied entries reach the file later.
has_all_names() {
	[ "$(grep -aoE 'file-number-[0-9]+' "$state" | sort -u | wc -l)" -ge 300 ]
}
wait_until 10 has_all_names
ok "the rebuilt state is in its file" $?
grep -abo file-number-140 "$state" | while IFS=: read -r at _; do
	printf g | dd of="$state" bs=1 seek="$at" conv=notrunc status=none
done
[ "$(rfs "$victim" cat /tree/dir0/file-number-140)" = "content of file 140" ] &&
	wait_until 20 has_all_names
ok "the reader of a damaged name waits for the repair, and gets no error" $?

# Each leaf page with such names then counts one record less. All checksums stay right.
hide_names() { # prefix
	python3 - "$state" "$1" <<-'EOF'
		import struct, sys
		with open(sys.argv[1], 'r+b', buffering=0) as f:
		    data = f.read()
		    for at in range(0, len(data), 4096):
		        flags, lower = struct.unpack_from('HH', data, at + 10)
		        if flags == 2 and data[at:at + 4096].count(sys.argv[2].encode()) > 20:
		            f.seek(at + 12)
		            f.write(struct.pack('H', lower - 2))
	EOF
}
has_names() { [ "$(grep -aoE "$1[0-9]+" "$state" | sort -u | wc -l)" -ge "$2" ]; } # prefix count
# The larger listing needs several replies.
for count in 200 2100; do
	mkdir "$W/$count" && (cd "$W/$count" && seq -f "of-$count-%g" "$count" | xargs touch) &&
		rfs 1 put -r "$W/$count" "/$count" >/dev/null && wait_until 20 has_names "of-$count-" "$count" &&
		hide_names "of-$count-" && [ "$(rfs "$victim" ls "/$count" | wc -l)" = "$count" ]
	ok "a listing of $count names lacks none, although damaged pages hide some" $?
done

before=$(rebuilds)
flip 300
everywhere "300 bits flipped in the running n$victim"
wait_until 60 rebuilt_since "$before"
ok "it noticed and rebuilt its state" $?
everywhere "afterwards"
[ "$wrong" -eq 0 ]
ok "no reader was given anything wrong in between" $?
