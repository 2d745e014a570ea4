#!/usr/bin/env bash
# The log of a cluster of one node is damaged. Nobody can repair it, so the node
# waits until its operator accepts the loss. New files must not get the log
# indexes that storaged has applied already, or they would be lost.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

rescue() { # args...
	timeout 60 "$B/raftfs" -c "$W/n1/raftfs.conf" members rescue "$@" \
		>"$W/rescue" 2>&1
}
rescue_says() { # text
	rescue
	grep -q "$1" "$W/rescue"
}
# Flips a byte of the record in the middle of the newest segment; see
# raftfs-wal(5).
damage_log() {
	python3 - "$(find "$W/n1/data/raftd/wal" -name '*.wal' | sort |
		tail -n 1)" <<-'EOF'
			import struct, sys
			with open(sys.argv[1], 'r+b') as f:
			    b, records, at = f.read(), [], 12288
			    while b[at:at + 4] != bytes(4):
			        records.append(at)
			        at += (48 + struct.unpack_from('<I', b, at + 4)[0] + 7) // 8 * 8
			    hit = records[len(records) // 2] + 40
			    f.seek(hit)
			    f.write(bytes([b[hit] ^ 1]))
		EOF
}

world 1
start 1
wait_until 60 serving 1
put_number() { echo "$1" | rfs 1 put - "/f$1"; }
for_each put_number {1..8}
ok "a cluster of one takes files" $?
stop 1
damage_log
cp -a "$W/n1/data" "$W/damaged"
start 1
wait_until 60 rescue_says "n1 can go on alone" && rescue --give-up none &&
	wait_until 60 serving 1 && put_number 9 && [ "$(rfs 1 cat /f9)" = 9 ]
ok "a rescue goes on after storaged's checkpoint, which is ahead of the log" $?
crash 1
start 1
wait_until 60 serving 1 && [ "$(rfs 1 ls / | wc -l)" = 9 ]
ok "so no file is lost" $?
stop 1
rm -r "$W/n1/data/storaged" "$W/n1/data/raftd" "$W/n1/data/members.conf"
mv "$W/damaged/raftd" "$W/n1/data"
start 1
wait_until 60 rescue_says "n1 can go on alone"
ok "without that state the node tells what it holds" $?
grep -q "which its disk lost" "$W/rescue" &&
	grep -q -- "--give-up none" "$W/rescue"
ok "what is lost, and how to accept it" $?
rescue --give-up none
ok "the operator accepts the loss" $?
wait_until 60 serving 1
echo new | rfs 1 put - /new && [ "$(rfs 1 cat /new)" = new ]
ok "the node takes files again" $?
[ "$(rfs 1 cat /f1)" = 1 ]
ok "and has those from before the damage" $?
