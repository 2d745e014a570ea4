#!/usr/bin/env bash
# n2 and n3 go back to images, and use chunk ids again. n1 gets their base, so no log
# contradicts its state. Its copies count only while it answers, and with the right content.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

put_tree() { # node, name, bytes of its small files
	local i
	mkdir -p "$W/$2"
	for i in $(seq 160); do printf '%-*s' "$3" "$2 $i" >"$W/$2/$i"; done
	printf '%-300000s' "$2" >"$W/$2/large"
	wait_until 20 rfs "$1" put -r "$W/$2" / 2>/dev/null
}
take_image() { cp -a "$W/n$1/data" "$W/image$1"; }
put_back() { rm -r "$W/n$1/data" && mv "$W/image$1" "$W/n$1/data"; }
list() { rfs 2 scrub damaged --copies "$1" >"$W/list" 2>"$W/notes"; }
has_backlog() { ls "$W/n$1"/data/raftd/wal/*.old; }
outgrow_n1() { put_tree 2 more 60000 && for_each has_backlog 2 3; }
# A higher term hides that the histories differ.
outvote_n1() { make_leader 2 && make_leader 3 && [ "$(number 3 term)" -gt $((term + 2)) ]; }
lists_nothing() { list "$1" && [ ! -s "$W/list" ]; }
lists_new() { list 2 && grep -qx /new/large "$W/list" && grep -q "n1 $1" "$W/notes"; }

extra_conf='raft { segment = 8MiB snapshot_after_entries = 100 }
storage { scrub_interval = 0 }'
world 3
start 1 2 3
wait_until 60 serving && stop 2 3 && for_each take_image 2 3 && start 2 3 && wait_until 60 serving &&
	put_tree 1 old 4096 && term=$(number 1 term) && stop 1 2 3
ok "n1 has files that the images lack" $?
for_each put_back 2 3 && start 2 3 && wait_until 60 serving 2 3 && put_tree 2 new 4096
ok "n2 and n3 write other files" $?

wait_until 20 lists_new "does not answer"
ok "the stopped n1 counts as no copy, and the list says so" $?
wait_until 20 lists_nothing 1
ok "the two others count" $?

wait_until 30 outvote_n1 && wait_until 60 outgrow_n1 && stop 2 3 && rm -f "$W"/n[23]/data/raftd/wal/*.old &&
	start 2 3 && wait_until 60 serving 2 3 && start 1 &&
	wait_until 40 grep -aq 'replacing it by a snapshot' "$W/n1/log"
ok "n1 gets a base" $?
wait_until 40 lists_nothing 2 && rfs 2 scrub --json >"$W/scrub" 2>/dev/null &&
	python3 -c 'import json, sys; sys.exit(any(n["scrub"]["last_bad"] for n in json.load(sys.stdin)["nodes"]))' <"$W/scrub"
ok "once n1 counts, a scrub finds no wrong copy" $?
rfs 1 get -r /new "$W/got" 2>/dev/null && diff -r "$W/new" "$W/got"
ok "n1 serves the new files" $?
