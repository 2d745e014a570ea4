#!/usr/bin/env bash
# Each limit of the sections storage and client has its effect.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

world 1
chmod 755 "$W" "$W/n1" "$W/n1/run"
# Other users can read neither the build directory nor the sources.
cp -L "$B/libraftfs.so" "$B/tests/system/programs/greedy" tests/system/auth/node_limits.py "$W" || exit 1
socket=$W/n1/run/files.sock
far_key=$("$B/raftfs" keygen "$W/far.key" | grep -o '"[^"]*"')
node_key=$(grep -o '"[^"]*"' "$W/n1/key.line")
cat >"$W/far.conf" <<-EOF
	self = far key_file = "$W/far.key" cluster { id = "system-test" }
	node n1 { id = 1 address = "10.77.7.1" key = $node_key }
	client far { key = $far_key allow = "rw:/ci//" squash = none }
EOF

restart_with() { # text of the configuration
	[ -z "${supervisor_pid[1]:-}" ] || stop 1
	{ node_conf 1 && echo "$*"; } >"$W/n1/raftfs.conf"
	start 1
	wait_until 30 serving
}
as_user() { setpriv --reuid 65534 --regid 65534 --clear-groups "$@"; }
user_gets() { [ "$(as_user /usr/bin/python3 "$W/node_limits.py" "$W/libraftfs.so" "$socket" "$1")" = "$2" ]; }
far_gets() { [ "$(in_node 1 python3 "$W/node_limits.py" "$W/libraftfs.so" "$W/far.conf" "$1")" = "$2" ]; }
flight_ends_at() { # size
	local before
	before=$(refusals)
	(exec setpriv --reuid 65534 --regid 65534 --clear-groups "$W/greedy" "$socket" requests 6) \
		>"$W/greedy.out" 2>&1 &
	wait_until 10 grep -q ready "$W/greedy.out" && wait_until 10 refused_more "$before"
	finish $!
	grep -q "may have $1 of requests" "$W/greedy.out"
}
refusals() { on 1 metrics | sed -n 's/^raftfs_storage_refused_total{.*flight.* //p'; }
refused_more() { [ "$(refusals)" -gt "$1" ]; } # count

restart_with "storage { clients_per_user = 9 sessions_per_user = 3 open_files_per_user = 7
	flight_per_user = 9MiB inline_max = 16KiB watch_memory = 1MiB }
	client far { key = $far_key allow = \"rw:/ci//\" squash = none sessions = 8 open_files = 12
	flight = 8MiB connections = 20 }"
mkdir "$W/files" && touch "$W/files/file"{0..39} && rfs 1 mkdir /ci &&
	rfs 1 put "$W"/files/* / 2>/dev/null && rfs 1 put "$W"/files/* /ci 2>/dev/null || exit 1
wait_until 5 user_gets connections 9
ok "clients_per_user" $?
wait_until 5 user_gets sessions 3
ok "sessions_per_user" $?
wait_until 5 user_gets files 7
ok "open_files_per_user" $?
wait_until 5 far_gets sessions 8
ok "sessions of a client" $?
wait_until 5 far_gets files 12
ok "open_files of a client" $?
head -c 8M /dev/urandom >"$W/large"
far_floods() {
	local i pids=()
	for i in $(seq 8); do
		in_node 1 timeout 100 "$B/raftfs" -c "$W/far.conf" put "$W/large" "/large$i" &
		pids+=($!)
	done
	wait "${pids[@]}"
	refused_more 0
}
! refused_more 0 && wait_until 2 far_floods
ok "flight of a client" $?
flight_ends_at "9.0 MiB"
ok "flight_per_user" $?

if [ -c /dev/fuse ]; then
	mkdir "$W/m" && mounts+=("$W/m") &&
		in_node 1 "$BESIDE" "$B/raftfs-mount" -o "config=$W/far.conf" n1:/ci "$W/m" &&
		[ -e "$W/m/file0" ] && umount "$W/m"
	ok "a client that is allowed /ci// mounts /ci" $?
else
	skip "a client mounts its directory" "no /dev/fuse"
fi

is_in_log() { # bytes to write
	printf '%*s' "$1" "mark$1" | rfs 1 put - /data && grep -rq "mark$1" "$W/n1/data/raftd"
}
is_in_log 16384 && ! is_in_log 16385 && rfs 1 cat /data | grep -q mark16385
ok "inline_max" $?
rfs 1 watch --no-wait / 2>/dev/null && python3 "$W/node_limits.py" "$W/libraftfs.so" "$socket" names &&
	wait_until 5 refuses watch_memory rfs 1 watch --no-wait /
ok "watch_memory" $?

# One user gets half of a total.
restart_with 'storage { clients_max = 32 sessions_max = 16 open_files_max = 20 flight_max = 20MiB
	clients_per_user = 0 sessions_per_user = 0 open_files_per_user = 0 flight_per_user = 0 }'
wait_until 5 user_gets connections 16
ok "clients_max" $?
wait_until 5 user_gets sessions 8
ok "sessions_max" $?
wait_until 5 user_gets files 10
ok "open_files_max" $?
flight_ends_at "10.0 MiB"
ok "flight_max" $?
