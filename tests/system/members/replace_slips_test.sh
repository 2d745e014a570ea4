#!/usr/bin/env bash
# join --replace after a slip, an interruption or a rescue loses neither data nor the role.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

empty_world 3
mkdir "$W/hdd1" "$W/hdd2"
head -c 8M /dev/urandom >"$W/large"

stop_node() { local pid=${supervisor_pid[$1]}; stop "$1"; wait_until 30 process_ended "$pid"; } # N; it is no child
reinstall() { stop_node "$1" && rm -r "${W:?}/n$1"/*; }                                          # N
join_via() { as_node "$1" join "${@:3}" "10.77.7.$2" "$(on "$2" invite -q)"; }                   # N via options...
try_via() { on "$1" join "${@:3}" "10.77.7.$2" "$(on "$2" invite -q)"; }                         # N via options...
has_all() { [ "$(find "$1" -name '*.chunk' | wc -l)" = 8 ]; }                                     # dir
is_healthy() { wait_until 30 status_says "$1" '^healthy'; }                                       # N

as_node 1 init --chunk-dir "$W/hdd1" && join_via 2 1 --chunk-dir "$W/hdd2" && join_via 3 1 --witness &&
	on 1 put "$W/large" /large 2>/dev/null && wait_until 30 has_all "$W/hdd2" && is_healthy 1 || exit 1

refuses 'this host is the member n2' try_via 2 1 --replace --name n3
ok "the wrong host is told which member it is" $?
in_node 2 python3 -c 'import os, socket, time
held = socket.create_server(("", 8000))
print(os.getpid(), flush=True)
time.sleep(60)' >"$W/holder" &
wait_until 30 test -s "$W/holder" && refuses 'other ports' try_via 2 1 --replace --force --port 8000 &&
	refuses 'other ports' on 2 init --replace --force --port 8000 && status_says 1 '3 of 3'
ok "a running node is refused a busy port before it leaves" $?
kill "$(cat "$W/holder")"

interrupt_witness() {
	local pid
	# shellcheck disable=SC2016 # for the inner shell
	in_node 3 sh -c 'echo $$ && exec "$@"' sh "$B/raftfs" -c "$W/n3/raftfs.conf" join --replace --name n3 10.77.7.1 \
		"$(on 1 invite -q)" 2>&1 | { read -r pid && grep -q 'being removed' && kill -KILL "$pid"; }
	return "${PIPESTATUS[1]}"
}
reinstall 3 && wait_until 30 status_says 1 '2 of 3' && interrupt_witness && join_via 3 1 --replace &&
	grep -q 'role is witness' "$W/said3" && ! grep -q -- --witness "$W/said3" && [ ! -e "$W/n3/node.key.join-role" ]
ok "a reinstalled witness stays one after an interruption" $?

is_healthy 1 && stop_node 1 && rm -r "$W"/hdd1/* && reinstall 2 && touch "$W/hdd1/accept-disk" && start 1 &&
	wait_until 30 status_says 1 'lacks its copy' && refuses 'name it with --chunk-dir' try_via 2 1 --replace --name n2 &&
	join_via 2 1 --replace --chunk-dir "$W/hdd2" && on 1 cat /large | cmp - "$W/large"
ok "a reinstalled host with the last copy needs no force" $?

is_healthy 1 && stop_node 2 && reinstall 3 && wait_until 60 on 1 members rescue --give-up n2,n3 >/dev/null &&
	refuses 'as after a rescue' try_via 2 1 && refuses 'add --force' try_via 2 1 --replace && has_all "$W/hdd2/chunks" &&
	join_via 2 1 --replace --force && has_all "$W"/hdd2/old-*
ok "a node of another history leaves it only by force, and all its chunks go aside" $?
join_via 3 1 --replace && grep -q 'becomes a data node.*--witness' "$W/said3"
ok "a host says so if nothing tells its role" $?

is_healthy 1 && reinstall 1 && reinstall 2 && rm -r "$W"/hdd2/old-* &&
	refuses 'with --replace --force' on 1 init --replace --chunk-dir "$W/hdd1" &&
	as_node 1 init --replace --force --chunk-dir "$W/hdd1" && has_all "$W"/hdd1/old-* &&
	refuses 'add --force' try_via 2 1 --replace --name n2 --chunk-dir "$W/hdd2" &&
	join_via 2 1 --replace --force --chunk-dir "$W/hdd2" && has_all "$W"/hdd2/old-*
ok "on reinstalled hosts, force sets the chunks of the lost cluster aside" $?
