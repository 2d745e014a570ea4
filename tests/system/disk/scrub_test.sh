#!/usr/bin/env bash
# Copies decay while nobody reads them: the scrub repairs what it can, status names
# the rest, and no removal takes the last copy away.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

# Flip a bit so many bytes behind the first occurrence of a word in a node's data.
flip() { # node, word, distance, [daemon]
	python3 - "$W/n$1/data/${4:-storaged}" "$2" "$3" <<-'EOF'
		import pathlib, sys
		def content(f):
		    try:
		        return f.read_bytes()
		    except FileNotFoundError:  # the node deletes freed chunks meanwhile
		        return b''
		flipped = False
		for f in pathlib.Path(sys.argv[1]).rglob('*'):
		    if f.suffix in ('.chunk', '.pack', '.wal') and (at := content(f).rfind(sys.argv[2].encode())) >= 0:
		        with open(f, 'r+b') as h:
		            h.seek(at + int(sys.argv[3]))
		            byte = h.read(1)[0]
		            h.seek(-1, 1)
		            h.write(bytes([byte ^ 16]))
		        flipped = True
		sys.exit(not flipped)
	EOF
}
make_file() { # name, bytes: its content begins with "content-of-NAME"
	{ printf 'content-of-%s' "$1" && head -c "$2" /dev/urandom; } >"$W/$1"
	rfs 1 put "$W/$1" "/$1"
}
file_of() { grep . <(grep -rlsF --exclude-dir=tmp "content-of-$2" "$W/n$1/data/storaged/chunks"); }
reads() { rfs "$1" cat "/$2" | cmp -s - "$W/$2"; }
found() { # by the last pass of all nodes
	rfs 1 scrub status --json | python3 -c \
		'import json, sys; print(sum(n["scrub"]["last_bad"] for n in json.load(sys.stdin)["nodes"]))'
}
scrub() { rfs 1 scrub >"$W/scrub.out" 2>&1; }
configure() { # node, options of the section storage
	stop "$1"
	mkdir -p "$W/n$1/conf.d"
	echo "storage { $2 }" >"$W/n$1/conf.d/scrub.conf"
	start "$1"
	wait_until 60 serving
}

world 4 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
make_file large 900000 && make_file small 30000 && make_file past 200000 && make_file lost 200000 &&
	rfs 1 snapshot create before >/dev/null && rfs 1 rm /past && wait_until 20 scrub && [ "$(found)" = 0 ]
ok "a scrub of sound copies finds nothing" $?

sleep 2 # until then a chunk that is absent counts as on its way
: >"$(file_of 1 large)" && rm "$(file_of 2 past)" && flip 3 content-of-small 9000 && scrub && [ "$(found)" = 3 ]
ok "it finds an empty file, an absent one of a snapshot, and a damaged record" $?
scrub && [ "$(found)" = 0 ]
ok "they are repaired" $?

logs() { grep -rqF "$2" "$W/n$1/data/raftd/wal"; }
rfs 1 mkdir /in-the-log && wait_until 20 logs 3 in-the-log && rfs 1 mkdir /later-entry &&
	wait_until 20 logs 3 later-entry && flip 3 in-the-log 1 raftd && scrub && logs 3 in-the-log
ok "it repairs a damaged record of the log" $?

flip_all() { flip 1 "content-of-$1" 1000 && flip 2 "content-of-$1" "$2" && flip 3 "content-of-$1" "$3"; }
flip_all large 11000 21000 && flip_all small 11000 21000 && wait_until 20 scrub && reads 2 large && reads 2 small
ok "copies that are damaged in different blocks are put together" $?

flip_all lost 1000 1000 && ! scrub && grep -qx /lost "$W/scrub.out"
ok "a scrub fails for a block that all nodes have lost, and names the file" $?
expect_fault DATA_LOST ""
[ "$(rfs 2 scrub damaged | sort | xargs)" = "/.raftfs/snapshots/before/lost /lost" ]
ok "scrub damaged lists it in the tree and in the snapshot" $?
is_healthy() { rfs 1 status >/dev/null; }
rfs 1 rm /lost && rfs 1 snapshot remove before >/dev/null && wait_until 20 is_healthy
ok "the fault ends with the file" $?

# The background pass: too slow to end in time, and then fast enough.
configure 2 'scrub_interval = 1s scrub_rate = 64KiB' && make_file long 9000000
ok "n2 scrubs slowly" $?
expect_fault SCRUB_OVERDUE n2
rfs 1 rm /long && configure 2 'scrub_interval = 4s' && copy=$(file_of 2 large) && cp "$copy" "$W/sound" &&
	flip 2 content-of-large 5000 && wait_until 20 cmp -s "$copy" "$W/sound"
ok "a background pass repairs a copy by itself" $?

# n3 is full and n2's copy decays, so n1 has the last one.
configure 3 'reserve = 30TiB' && make_file last 500000 && wait_until 20 file_of 2 last >/dev/null &&
	make_leader 2 && ! rfs 2 members remove n1 2>"$W/remove.out" && grep -q '^n3 ' "$W/remove.out"
ok "n1 may not leave while n3 cannot take its copy" $?
lists_last() { [ "$(rfs 3 scrub damaged --copies 2)" = /last ]; }
wait_until 20 lists_last
ok "scrub damaged --copies lists that file" $?
stop 1
rm "$(file_of 2 last)" && ! rfs 2 scrub >/dev/null 2>&1 && ! rfs 2 members remove n1 2>"$W/remove.out" &&
	grep -qx /last "$W/remove.out"
ok "nor while it is down with the last copy; the refusal names the file" $?
replace() { rfs 2 members replace n1 n4 --config "$W/n4/raftfs.conf" "$@" 2>"$W/remove.out"; }
start 4
! replace && grep -qx /last "$W/remove.out"
ok "nor may n4 replace it" $?
replace --force | grep 'n4 .* votes' && grep -qx /last "$W/remove.out" && wait_until 20 reads 4 large
ok "--force replaces it, and names what is lost" $?
stop 2
rfs 3 members remove n2 --force >/dev/null 2>"$W/remove.out" && grep -qx /last "$W/remove.out"
ok "so does a removal with --force" $?
