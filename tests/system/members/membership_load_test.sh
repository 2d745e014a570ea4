#!/usr/bin/env bash
# The members change while clients write: a killed node is replaced, one comes
# as a learner and is promoted, one is added, the leader is removed. Nothing
# acknowledged is lost, what clients saw is linearizable, all states are equal,
# and the new nodes hold every byte without any of the founders.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/chunks.sh
. tests/system/lib/chunks.sh

history=$B/tests/system/programs/history
extra_conf='raft {
	snapshot_after_entries = 500
	segment = 8MiB
}'
world 6 3
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?

# More than the log keeps: who comes needs a snapshot, and the large data.
mkdir -p "$W/src"
for i in $(seq 1 150); do
	head -c $((i * 400)) /dev/urandom >"$W/src/f$i"
done
head -c 3500000 /dev/urandom >"$W/src/big"
put_tree() { rfs 1 put -r "$W/src" "/tree$1" >/dev/null; }
for_each put_tree 1 2 3
ok "trees go in" $?

leader=$(await_leader 1)
lost=$((leader % 3 + 1))
stays=$((lost % 3 + 1))
sock() { echo "$W/n$1/run/files.sock"; }
members() { # verb...
	timeout 240 "$BESIDE" "$B/raftfs" -c "$W/n$stays/raftfs.conf" members "$@" \
		>>"$W/members.log" 2>&1
}
start 4 5 6
for n in 4 5 6; do
	wait_until 10 test -S "$(sock $n)"
done
"$history" run "$W/history" 900 14 "$(sock $stays)" "$(sock 4)" "$(sock 5)" \
	"$(sock 6)" "-$(sock "$leader")" "-$(sock "$lost")" \
	2>"$W/history.log" &
clients=$!
"$B/tests/system/programs/writer" "$(sock $stays)" /records write 900 "$W/acked" \
	>"$W/writer" 2>&1 &
writer=$!

wait_until 10 has_data "$stays" /records
crash "$lost"
members replace "n$lost" n4 --config "$W/n4/raftfs.conf"
ok "n$lost is killed, and n4 takes its place" $?
grep -q 'snapshot: received' "$W/n4/log"
ok "by a snapshot" $?
members add n5 --learner --config "$W/n5/raftfs.conf"
ok "n5 comes as a learner" $?
rfs 5 put "$W/src/big" /by-learner >/dev/null 2>&1 &&
	[ "$(rfs 5 cat /by-learner | sha256sum)" = \
		"$(sha256sum <"$W/src/big")" ]
ok "whose clients write and read" $?
members promote n5
ok "n5 is promoted" $?
members add n6 --config "$W/n6/raftfs.conf"
ok "n6 is added" $?

make_leader "$leader"
ok "n$leader leads" $?
members remove "n$leader"
ok "and is removed" $?
another_leads() {
	local now
	now=$(leader_by "$stays") && [ "$now" != "$leader" ]
}
wait_until 20 another_leads
ok "another one leads" $?
members_are() {
	timeout 10 "$BESIDE" "$B/raftfs" -c "$W/n$stays/raftfs.conf" members |
		awk '$2 == "voter" { print $1 }' | sort | xargs
}
all_in() {
	[ "$(members_are)" = "$(printf 'n%s\n' "$stays" 4 5 6 | sort | xargs)" ]
}
wait_until 5 all_in
ok "the members are n$stays, n4, n5 and n6" $?

finish "$writer"
status=$?
ok "the writer ends: $(cat "$W/writer")" "$status"
finish "$clients"
ok "all clients end, and every member shows every register" $?
cat "$W/history.log"
"$history" check "$W/history" >"$W/verdict"
status=$?
ok "$(tail -n 1 "$W/verdict")" "$status"
head -n 20 "$W/verdict"
for n in "$stays" 4 5 6; do
	"$B/tests/system/programs/writer" "$(sock "$n")" /records verify "$W/acked"
	ok "n$n has every acknowledged record" $?
done
equal() {
	"$B/tests/system/programs/digest" "$W/n$stays/run" "$W"/n{4,5,6}/run \
		>"$W/digests"
}
wait_until 20 equal
ok "all states are equal" $?
cat "$W/digests"

# The large data came to disk, and is what it was: four chunks for each tree and
# for the file of the learner. A put that was tried again leaves more chunks on
# those who were there, until they are reclaimed.
chunks_of() { # N
	chunk_slots "$W/n$1/data" | while read -r path offset bytes; do
		echo "${path##*/} $(dd if="$path" bs=1M iflag=skip_bytes,count_bytes skip="$offset" count="$bytes" status=none | sha256sum)"
	done
}
share_chunks() { # N
	[ "$(comm -12 <(chunks_of "$1" | sort) <(chunks_of "$stays" | sort) |
		wc -l)" -ge 16 ]
}
for n in 4 5 6; do
	wait_until 20 share_chunks "$n"
	ok "the chunks of n$n are those of n$stays, byte by byte" $?
done
crash "$stays"
crash "$leader"
wait_until 20 leader_by 4
ok "without any founder there is a leader" $?
for n in 4 5 6; do
	rm -rf "$W/dst"
	rfs "$n" get -r "/tree$((n - 3))" "$W/dst" >/dev/null 2>&1
	diff -r "$W/src" "$W/dst"
	ok "and n$n has every byte" $?
done
