#!/usr/bin/env bash
# A follower polls the leader for busy_bound while entries are committed, while it
# has clients that read, and while a program holds its clock page; else slowly.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 3
start 1 2 3
wait_until 60 serving
make_leader 1

clock() { # a Python expression over n2's clock, c
	! leads 2 || make_leader 1
	timeout 10 "$BESIDE" "$B/raftfs" -c "$W/n2/raftfs.conf" clock --json |
		python3 -c 'import json, sys
c = [n["clock"] for n in json.load(sys.stdin)["nodes"] if n["name"] == "n2"][0]
sys.exit(not eval(sys.argv[1]))' "$1"
}
is_slow() { clock 'c["quality"] == "SYNCED" and c["poll_ns"] > 10**9'; }
is_fast() { clock 'c["poll_ns"] <= 5 * 10**8 and 0 < c["bound_ns"] <= 100000'; }
is_fast_after() { "$@" >/dev/null && is_fast; }

wait_until 60 is_slow
ok "an idle follower polls slowly" $?
wait_until 60 is_fast_after rfs 1 put "$0" /file
ok "and fast while another node commits" $?
wait_until 60 is_slow
ok "and slowly again afterwards" $?
wait_until 60 is_fast_after rfs 2 cat /file
ok "and fast while its own clients read" $?
wait_until 60 is_slow

# The lock as raftfs-clockpage(5) describes it.
python3 -c 'import fcntl, signal, struct, sys
page = open(sys.argv[1])
fcntl.fcntl(page, fcntl.F_OFD_SETLK, struct.pack("hhqqi4x", fcntl.F_RDLCK, 0, 64, 1, 0))
signal.pause()' "$W/n2/run/clock.page" &
reader=$!
wait_until 60 is_fast
ok "and fast while a program holds the page" $?
pages_overlap 1 2 3
ok "the intervals of all three agree meanwhile" $?
kill $reader
wait $reader 2>/dev/null
wait_until 60 is_slow
ok "and slowly once that program has ended" $?
