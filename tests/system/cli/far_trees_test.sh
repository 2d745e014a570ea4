#!/usr/bin/env bash
# The commands for trees take far fewer round trips than the tree has files or directories.
# Host 2 is a client behind a link that counts them.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

TOP= # the test chooses the directory of its client
world 2 1
extra_conf="client far { $("$B/raftfs" keygen "$W/far.key" | grep 'key *=') allow = rw:/ }"$'\n'
node_conf 1 >"$W/n1/raftfs.conf"
sed "s/^self.*/self = far/; s|/n1/node.key|/far.key|" "$W/n1/raftfs.conf" >"$W/far.conf"
start 1

(exec "$ON" 2 "$B/tests/system/programs/delay" long0 10 long2 "$W/trips") >"$W/delay" &
link=$!
before_end() { kill "$link" 2>/dev/null; }
wait_until 10 grep -q ready "$W/delay" && in_node 2 ip link delete eth0 && in_node 2 ip link set long2 netns "$NS-hub" &&
	ip -n "$NS-hub" link set long2 master br0 up && in_node 2 ip address add 10.77.7.2/24 dev long0 &&
	wait_until 60 serving && rfs 1 mkdir /top && rfs 1 chmod 777 /top || exit 1

far() { in_node 2 timeout 120 "$B/raftfs" -c "$W/far.conf" "$@"; }
trips() { od -An -t u8 "$W/trips"; }
takes_below() { # round trips, command of raftfs...
	local before taken
	before=$(trips) && far "${@:2}" >"$W/out" && taken=$(($(trips) - before)) || return 1
	echo "${*:2}: $taken round trips"
	((taken > 2 && taken < $1))
}

# With 16 requests at a time, the 2,000 files would take 125 round trips.
mkdir -p "$W/source"/p{1..10}/d{1..20} && for dir in "$W/source"/p*/d*; do
	for name in f{1..10}; do echo "$dir/$name" >"$dir/$name"; done
done
wait_until 20 far ls / >/dev/null && takes_below 110 put -r "$W/source" /top/t
ok "put -r keeps the link busy" $?
takes_below 110 get -r /top/t "$W/copy" && diff -r "$W/source" "$W/copy"
ok "so does get -r" $?
takes_below 30 du /top/t && diff "$W/out" <(rfs 1 du /top/t) && [ "$(wc -l <"$W/out")" = 211 ]
ok "du reads the 211 directories ahead" $?
takes_below 30 ls -R /top/t && diff <(sed -n 's|^/top/t\(.*\):$|\1|p' "$W/out") \
	<(cd "$W/source" && LC_ALL=C ls -R | sed -n 's|^\.\(.*\):$|\1|p')
ok "so does ls -R, and keeps its order" $?

# The client's root is squashed, so it may not read the closed directory.
mkdir -p "$W/odd"/{a,b/long,c/closed/inner,d/.hidden/inner,e} && touch "$W/odd/b/long"/{1..1100} "$W/odd/e/last" &&
	rfs 1 put -r "$W/odd" /top/odd && rfs 1 chmod 700 /top/odd/c/closed || exit 1
! far ls -R /top/odd >"$W/out" 2>"$W/errors" && [ "$(grep -cx '[0-9]*[0-9]' "$W/out")" = 1100 ] && grep -qx last "$W/out" &&
	! grep -q inner "$W/out" && [ "$(grep -c 'closed.*denied' "$W/errors")" = 1 ]
ok "long, closed and hidden directories are listed as without reading ahead" $?
takes_below 110 rm -r /top/t && ! rfs 1 stat /top/t 2>/dev/null
ok "rm -r keeps the link busy" $?
