#!/usr/bin/env bash
# Makes the picture of the status page in README.md: a cluster under load, with a
# port that is blocked between two nodes. Run it by `make picture`, as root.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

extra_conf='metrics { interval = 2s }'
world 3
sed -i 's/system-test/demo/' "$W"/n?/raftfs.conf
start 1 2 3
wait_until 30 rfs 1 status
while [ ! -e "$W/page.png" ] && kill -0 $$; do
	n=$((RANDOM % 3 + 1))
	rfs $n put -r man / && rfs $((RANDOM % 2 + 1)) get -r /man "$W"
done >/dev/null 2>&1 &
sleep 60
in_node 3 nft add rule inet cut loss ip saddr 10.77.7.2 tcp dport 7102 reject with tcp reset
has_fault() { rfs 1 status | grep 7102; }
wait_until 30 has_fault &&
	in_node 1 python3 tests/system/monitoring/browser.py http://127.0.0.1:7103/ "$W/page.png" 1100 light \
		2>"$W/errors" &&
	pngquant --force --nofs --output docs/status-page.png 128 "$W/page.png"
ok "docs/status-page.png" $?
