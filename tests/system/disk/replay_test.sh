#!/usr/bin/env bash
# A killed node finds small data damaged that was never synced. No peer has it,
# for there is none: the node replays its log by itself.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

world 1
start 1
wait_until 60 serving 1
ok "a single node serves" $?
echo "only the log has this" >"$W/file"
rfs 1 put "$W/file" /file >/dev/null
ok "a small file goes in" $?

# The answer comes before the pack is written. The state is committed in the
# same step as the pack, so any later answer comes after both.
wait_until 10 grep -rq 'only the log' "$W/n1/data/storaged/packs" &&
	rfs 1 ls / >/dev/null
ok "its data reaches a pack" $?

crash 1
pack=$(find "$W/n1/data/storaged/packs" -name '*.pack' | sort | tail -n 1)
python3 - "$pack" <<-'EOF'
	import sys
	with open(sys.argv[1], 'r+b') as f:
	    data = f.read()
	    at = data.rindex(b'only the log')
	    f.seek(at - 24)
	    f.write(bytes(24))
EOF
ok "its record is damaged while the node is down" $?
start 1
reads_right() {
	timeout 5 "$B/raftfs" -s "$W/n1/run/files.sock" cat /file |
		cmp -s - "$W/file"
}
wait_until 60 reads_right
ok "the file is whole again" $?
[ "$(number 1 state_rebuilds)" -ge 1 ]
ok "the node replayed its log" $?
