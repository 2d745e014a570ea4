#!/usr/bin/env bash
# Clients as state of the cluster: client add, join, list and remove.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

needs_fuse
empty_world 5
m=$W/m
mkdir "$m"
mounts+=("$m")
as_node 1 init && as_node 2 join 10.77.7.1 "$(token_in "$W/said1")" &&
	as_node 3 join 10.77.7.1 "$(token_in "$W/said2")" || exit 1
row() { on "$1" client list | grep "^$2 " | tr -s ' '; } # N name
through() { # N command...: the fourth host reaches only this node
	local n status
	for n in 1 2 3; do [ $n = "$1" ] || cut 4 $n; done
	"${@:2}"
	status=$?
	heal
	return $status
}

# --- add and join
on 2 client add build7 /ci/jobs >"$W/added" &&
	[ "$(row 3 build7)" = 'build7 invited rw root 65534:65534 /ci/jobs' ] &&
	on 1 stat /ci/jobs | grep -q 'owner 65534:65534'
ok "client add makes the directory, and all nodes list the client" $?
token=$(token_in "$W/added")
on 4 join 10.77.7.3 "$token" >"$W/said4" && row 1 build7 | grep -q ' joined ' &&
	grep -q 'n1,n2,n3:/ci/jobs /mnt' "$W/said4" && [ ! -e "$W/n4/run" ]
ok "the client joins by its token, and is told how to mount" $?
in_node 4 "$MOUNT" -o "config=$W/n4/raftfs.conf" n1,n2:/ci/jobs "$m" && echo hello >"$m/greeting" &&
	[ "$(on 3 cat /ci/jobs/greeting)" = hello ]
ok "it mounts its directory" $?
echo '# mine' >>"$W/n4/raftfs.conf"
on 4 join 10.77.7.1 "$token" >/dev/null && grep -q mine "$W/n4/raftfs.conf" &&
	refuses 'already used' on 5 join 10.77.7.1 "$token" && is_empty 5
ok "the token can be repeated there, and nowhere else" $?
refuses 'has joined' on 1 client add build7 / && refuses 'a node has this name' on 1 client add n2 / &&
	refuses 'must not contain' on 1 client add x /a/../b && refuses 'no such client' on 1 client remove x &&
	refuses 'run it on a node' on 4 client add x / && refuses 'run it on a node' on 4 invite &&
	refuses 'this host is a client' on 4 join 10.77.7.1 "$(on 1 invite -q)" &&
	refuses 'this host is the client build7' on 4 join 10.77.7.1 "$(on 1 client add -q twin /)"
ok "wrong requests are refused" $?

# --- rights
on 5 join 10.77.7.2 "$(on 1 client add -q viewer /ci --read-only --squash all --anon-uid 7)" \
	>/dev/null && [ "$(on 5 cat /jobs/greeting)" = hello ] &&
	refuses 'only to read' on 5 mkdir /new &&
	on 1 client list --json | jq -ne 'input[] | select(.name == "viewer") | .rights.anon_uid == 7' >/dev/null
ok "a client may be read-only and squashed" $?
on 1 client add -q late /ci --expires 1ms >/dev/null && wait_until 10 eval 'row 2 late | grep -q expired'
ok "the list shows an expired token" $?

# --- the state outlives reloads and restarts
echo "client old { $("$B/raftfs" keygen "$W/old.key") allow = \"ro:/\" }" >>"$W/n1/raftfs.conf"
"$B/raftfs-supervisor" --reload "${supervisor_pid[1]}" &&
	wait_until 10 eval 'row 1 old | grep -q configured' && through 1 on 4 cat /greeting >/dev/null &&
	refuses 'has a section' on 1 client remove old && refuses 'has a section' on 1 client add old /
ok "clients of raftfs.conf and of the cluster stand side by side" $?
for n in 1 2 3; do crash $n; done
start 1 2 3
serves_client() { through "$1" on 4 cat /greeting >/dev/null; } # N
wait_until 60 serving 1 2 3 && for_each serves_client 1 2 3
ok "all nodes know the client after a crash" $?

# --- removal
# A program that allows stale reads is connected to a node that is then cut off.
lax_reader() {
	in_node 5 python3 - "$B/libraftfs.so" "$W/n5/raftfs.conf" "$W" <<-'EOF'
		import ctypes, os, sys, time
		lib, fs, attr = ctypes.CDLL(sys.argv[1]), ctypes.c_void_p(), (ctypes.c_uint64 * 16)()
		assert lib.raftfs_open(sys.argv[2].encode(), ctypes.byref(fs)) == 0
		assert lib.raftfs_walk(fs, b"/jobs", True, attr) == 0
		lib.raftfs_set_staleness(fs, ctypes.c_int64(60 * 10**9))
		lib.raftfs_set_timeout(fs, ctypes.c_int64(10**9))
		open(sys.argv[3] + "/connected", "w").close()
		while not os.path.exists(sys.argv[3] + "/removed"): time.sleep(0.05)
		sys.exit(lib.raftfs_walk(fs, b"/jobs", True, attr) == 0)
	EOF
}
make_leader 1 && cut 5 1 && cut 5 2
lax_reader &
reader=$!
wait_until 10 test -e "$W/connected" && cut 3 1 && cut 3 2 && on 1 client remove viewer >/dev/null
removed=$?
touch "$W/removed"
wait $reader && [ $removed = 0 ]
ok "a removed client gets no stale read from a node that is cut off" $?
heal
on 5 join 10.77.7.1 "$(on 1 client add -q second /ci)" >/dev/null 2>&1 || exit 1
stop 3
on 1 client remove build7 >/dev/null && refuses 'no added client' on 4 cat /greeting &&
	! timeout 3 sh -c "echo late >$m/late" 2>/dev/null && finds_no_file on 1 stat /ci/jobs/late &&
	[ "$(on 2 cat /ci/jobs/greeting)" = hello ] && on 5 ls / >/dev/null
ok "a removal ends the mount's access at once, and keeps files and other clients" $?
start 3
wait_until 30 test -S "$W/n3/run/files.sock" &&
	fails_as '[134]' 'no added client|majority|timed out|connection closed' through 3 on 4 -t 3s cat /greeting
ok "a node that missed the removal serves nothing" $?
refuses 'is not known' on 4 join 10.77.7.1 "$token"
ok "the old token does not bring the client back" $?
on 4 join 10.77.7.1 "$(on 2 client add -q build8 /ci --squash none)" >/dev/null 2>&1 &&
	grep -q mine "$W/n4/raftfs.conf.old" && [ "$(on 4 cat /jobs/greeting)" = hello ]
ok "the host joins again with other rights" $?
