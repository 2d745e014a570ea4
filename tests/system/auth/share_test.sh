#!/usr/bin/env bash
# One user takes connections, memory and sessions of a node until it is refused.
# Another user and root are served meanwhile, and no daemon is restarted.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

GREEDY=65534
OTHER=65533
ulimit -n 5000

as() { # uid command...
	local uid=$1
	shift
	setpriv --reuid "$uid" --regid "$uid" --clear-groups "$@"
}

metric() { # name [label]: a number of node 1
	"$B/raftfs" -c "$W/n1/raftfs.conf" metrics |
		grep "^raftfs_storage_$1{.*${2:-}" | grep -o '[0-9]*$'
}

refused_more() { [ "$(metric refused_total flight)" -gt "$before" ]; }

# The greedy user's program, until let_go.
take() { # what N...
	rm -f "$W/greedy"
	(exec setpriv --reuid $GREEDY --regid $GREEDY --clear-groups \
		"$W/bin/greedy" "$W/n1/run/files.sock" "$@") \
		>"$W/greedy" 2>&1 &
	greedy=$!
	wait_until 10 grep -q ready "$W/greedy"
}

let_go() {
	kill -TERM "$greedy" && wait "$greedy"
	answers=$(tail -n 1 "$W/greedy")
}

# Twenty puts and gets of another user, and one of root.
others_are_served() {
	local i
	for i in $(seq 20); do
		as $OTHER "$W/bin/raftfs" -s "$W/n1/run/files.sock" \
			put "$W/some" "/open/other$i" >"$W/other" 2>&1 &&
			[ "$(as $OTHER "$W/bin/raftfs" -s \
				"$W/n1/run/files.sock" cat "/open/other$i")" = \
				some ] || return 1
	done
	rfs 1 put "$W/some" /root && rfs 1 rm /root
}

same_daemon() { [ "$(child_pid 1 storaged)" = "$daemon" ]; }

world 3
chmod 755 "$W" "$W/n1" "$W/n1/run"
# Other users can read neither the build directory nor what is below it.
mkdir "$W/bin" && cp "$B/raftfs" "$B/tests/system/programs/greedy" \
	"$B/tests/bench/stackload" "$W/bin" || exit 1
echo some >"$W/some"
prefix[1]="prlimit --nofile=700:700"
start 1 2 3
wait_until 60 serving
ok "a leader is elected" $?
rfs 1 mkdir -m 777 /open && others_are_served
ok "two users and root can use the node" $?
daemon=$(child_pid 1 storaged)

take connections 3000
others_are_served
ok "others are served while one user connects 3000 times" $?
keeps_for 8 rfs 1 ls / && same_daemon
ok "the node goes on for longer than its watchdog waits" $?
let_go
[[ $answers == "0 served, "*" limit, 0 busy, 0 other: "*storage.clients_* ]]
ok "connections beyond the limit are told why ($answers)" $?

before=$(metric refused_total flight)
take requests 150
wait_until 60 refused_more &&
	others_are_served
ok "others are served beside 150 requests that never end" $?
held=$(metric flight_bytes)
[ "$held" -gt 100000000 ] && [ "$held" -lt 140000000 ]
ok "and the node keeps no more of them than the share ($held bytes)" $?
let_go
[[ $answers == *" busy, 0 other: "*storage.flight_per_user* ]]
ok "requests beyond the share are told why ($answers)" $?

head -c 1048576 /dev/zero >"$W/large"
rfs 1 put "$W/large" /large
before=$(metric refused_total flight)
take answers 1000 large
wait_until 60 refused_more &&
	others_are_served
ok "others are served beside 1000 answers that are not read" $?
held=$(metric flight_bytes)
[ "$held" -gt 100000000 ] && [ "$held" -lt 140000000 ]
ok "and the node keeps no more of them than the share ($held bytes)" $?
let_go
[[ $answers != "0 served"* && $answers == *storage.flight_per_user* ]]
ok "the first are there to be read ($answers)" $?

p50_us() { grep -o '"p50_us":[0-9]*' "$1" | grep -o '[0-9]*$'; }

load() { # uid clients connections seconds
	as "$1" "$W/bin/stackload" "$W/n1/run/files.sock" create "$2" "$3" "$4" 256
}

# On a busy host, both may wait mostly for a core.
waits_less() {
	local many status
	load $GREEDY 500 100 8 >"$W/many" &
	many=$!
	sleep 3
	load $OTHER 1 1 3 >"$W/beside"
	status=$?
	wait "$many" || status=1
	beside=$(p50_us "$W/beside")
	waits=$(p50_us "$W/many")
	[ "$status" = 0 ] && [ $((beside * 2)) -lt "$waits" ]
}

if [ -c /dev/fuse ]; then
	mkdir "$W/m" && mounts+=("$W/m")
	"$B/raftfs-mount" "$W/n1/run/files.sock" "$W/m" && chmod 777 "$W/m"
	ok "everybody may make files" $?
	load $OTHER 1 1 3 >"$W/alone"
	alone=$(p50_us "$W/alone")
	waits_less || waits_less || waits_less
	ok "others wait $beside us beside 500 clients who wait $waits us (alone: $alone us)" $?
else
	skip "others beside 500 clients" "no /dev/fuse"
fi
same_daemon
ok "storaged was never restarted" $?
