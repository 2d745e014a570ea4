#!/usr/bin/env bash
# First steps of a new user: the tour works, also after its cluster has lost its
# first node, and hints name a program that the user can call.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
PORT=$((23500 + $$ % 240 * 3)) # the tour also uses PORT + 100

# shellcheck disable=SC2016 # a variable of make
printf 'show:\n\t@echo $(RUN_DEPS)\n' | env -u MAKEFLAGS make -s -f tests/deps.mk -f - show |
	grep -w clang | grep -w libbpf-dev | grep -qw bpftool
ok "make run installs what the probes need" $?

before_end() { [ ! -d "$W/run/c" ] || raftfs cluster down --dir "$W/run/c" >/dev/null 2>&1; }

mkdir "$W/tree"
echo '#define A 1' >"$W/tree/a.h"
tour() { # a program that runs it
	B=$B ONCE=1 RAFTFS_RUN="$W/run" TREE="$W/tree" PORT=$PORT \
		"$@" bash contrib/tour.sh >"$W/err" 2>&1
}
tour env PATH=/usr/bin:/bin
ok "the tour" $?
grep -q '^ok: a program on the guest reads an interval' "$W/err" && grep -q '^latest [1-9]' "$W/err"
ok "it shows a host that is not a member reading the bounded clock" $?
grep -q '^ok: GetTime' "$W/err" && grep -q '^server_time: [1-9]' "$W/err"
ok "it calls GetTime" $?
grep -q '^brought back: files [1-9]' "$W/err" && grep -q '^ok: the folder: every file' "$W/err"
ok "it brings a deleted folder back" $?
grep -q "n3: the host's clock is .* ahead of cluster time (8 h)" "$W/err" &&
	[ "$(grep -c '^n3  *HOLDOVER' "$W/err")" = 3 ] && grep -q '^ok: n3 returns' "$W/err" &&
	[ ! -e "$W/run/c" ]
ok "it shows a node with a wrong clock, and removes that cluster" $?
if [ "$(id -u)" = 0 ] && [ -w /sys/fs/cgroup ] && [ -e /sys/kernel/btf/vmlinux ] &&
	! grep -q '^no probes: .*\(not permitted\|denied\|cannot be mounted\)' "$W/err"; then
	grep -q '^  timesyncd to n2: count' "$W/err" && grep -q '^  raftd to n2: count' "$W/err" &&
		grep -q '^  timesyncd .*%' "$W/err"
	ok "it shows round trips and the overhead by raftfs probes" $?
	grep -q '"peer": "n2", "replies": [1-9]' "$W/err" &&
		grep -q '"name": "timesyncd", "cpu_ns": [1-9]' "$W/err"
	ok "and by bpftool, which is not in PATH" $?
else
	skip "the tour shows the probes" "$(grep -m 1 '^no \(probes\|sync\)' "$W/err")"
fi
raftfs cluster up --dir "$W/run" >"$W/out" 2>"$W/err"
grep -q '^  raftfs -d' "$W/out"
ok "hints name the program that is in PATH" $?
for _ in $(seq 100); do # a monitor may start after the cluster is up
	[ "$(grep -c http: "$W/out")" != 3 ] || break
	raftfs cluster up --dir "$W/run" >"$W/out" 2>"$W/err"
done
curl -fsS --noproxy '*' "$(awk '/n2 +http:/ { print $2 }' "$W/out")metrics" 2>"$W/err" |
	grep -q '^raftfs_up{node="n2"'
ok "each node has a page of its own, at the printed address" $?
raftfs cluster remove n1 --dir "$W/run" >"$W/out" 2>"$W/err"
ok "its first node is removed" $?
raftfs cluster down --dir "$W/run" >"$W/out" 2>"$W/err"
if unshare -m true 2>/dev/null; then
	why='no cgroups (cgroup2 is not mounted)'
	# As in a container, root may not mount either.
	container=(unshare -m sh -c 'umount -a -l -t cgroup2; exec "$@"' -
		setpriv --bounding-set -sys_admin)
else
	why=
	container=()
fi
tour "${container[@]}"
ok "the tour again, on the other nodes" $?
[ "$(grep -c "^no probes: $why" "$W/err")" = 1 ]
ok "one line says why it has no probes" $?
grep -q FAILED "$W/err"
ok "with all its data" $((! $?))
if [ -n "$why" ]; then
	unshare -m sh -c 'umount -a -l -t cgroup2; exec "$@"' - \
		raftfs cluster up --dir "$W/run" >"$W/out" 2>"$W/err"
	! raftfs -d "$W/run" probes >"$W/err" 2>&1 && grep -qF "n2: $why" "$W/err"
	ok "raftfs probes gives the reason too" $?
fi
PATH=/usr/bin:/bin "$B/raftfs" cluster up --dir "$W/run" >"$W/out" 2>"$W/err"
grep -q "^  $B/raftfs -d" "$W/out"
ok "hints name a program that is not in PATH by its path" $?
