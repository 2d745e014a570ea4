#!/usr/bin/env bash
# The reach of the running daemons, and the report of a refused system call.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

daemons=(timesyncd raftd storaged objectd monitor)
if [ -x "$B/raftfs-grpc" ]; then
	daemons+=(grpc)
	extra_conf='grpc { port = 7447 }'
fi
world 2
N1=$W/n1
# The store stays off, so no request is sent.
(umask 077 && printf 'aws_%s\n' 'access_key_id = id' 'secret_access_key = secret' >"$W/credentials")
echo "objects { endpoint = \"http://127.0.0.1:9000\" bucket = bucket credentials = \"$W/credentials\" }" |
	tee -a "$N1/raftfs.conf" >>"$W/n2/raftfs.conf"
mkdir -m 700 "$N1"/data/{timesyncd,raftd,storaged,grpc}
files=("$N1/node.key" "$W/credentials" /etc/passwd "$N1/run/file" "$N1"/data/{timesyncd,raftd,storaged,grpc}/file)
touch "${files[@]:3}"
prefix[1]="env LD_PRELOAD=$B/reach.so REACH_FILES=$(IFS=: && echo "${files[*]}")"
# As on Fedora, OpenSSL's configuration includes a directory, which names a provider.
mkdir "$W/openssl.d"
printf '%s\n' 'openssl_conf = init' '[init]' 'providers = providers' '[on]' 'activate = 1' \
	'[providers]' 'default = on' ".include $W/openssl.d" >"$W/openssl.cnf"
echo 'legacy = on' >"$W/openssl.d/legacy.cnf"
prefix[2]="env LD_PRELOAD= OPENSSL_CONF=$W/openssl.cnf"
start 1 2

logged_once() { [ "$(grep -c -- "$1" "$N1/log")" = 1 ]; }
all_have_tried() {
	local daemon
	for daemon in "${daemons[@]}"; do
		grep -q "^reach: raftfs-$daemon done" "$N1/log" || return 1
	done
}
wait_until 20 all_have_tried && wait_until 30 serving && wait_until 30 rfs 1 put "$SELF" /file
ok "the daemons serve although calls are refused" $?

# --- refused calls
expect_fault CALL_REFUSED n1
for daemon in "${daemons[@]}"; do
	logged_once "^reach: raftfs-$daemon got EPERM" &&
		logged_once "raftfs-$daemon.* refused the system call getppid" &&
		wait_until 10 status_says 2 "n1: the sandbox of $daemon refused system calls: .*getppid"
	ok "$daemon: the call fails with EPERM, is logged once, and is named on another node" $?
done
wait_until 10 status_says 1 'sandbox of raftd refused .*getpgid' && ! grep ' died: ' "$N1/log"
ok "so is a call of a worker thread" $?
if [ -x "$B/raftfs-grpc" ]; then
	wait_until 10 status_says 1 'sandbox of grpc refused .*getsid'
	ok "and one of the process that reads certificates" $?
fi

# --- files and sockets
reaches() { # daemon, all that it reaches
	local got
	got=$(sed -nE "s|^reach: raftfs-$1 ((reads\|writes) .*)|\1|p" "$N1/log" | sed "s|$N1/||" | xargs)
	[ "$got" = "$2" ]
	ok "$1 opens only: ${got:-nothing}" $?
}
own() { echo "reads data/$1/file writes data/$1/file"; }
if grep -q 'files are not confined' "$N1/log"; then
	echo "off: this kernel does not confine files"
else
	reaches timesyncd "$(own timesyncd)"
	reaches raftd "$(own timesyncd) $(own raftd) $(own storaged) $(own grpc)"
	reaches storaged "$(own storaged)"
	reaches monitor ""
	reaches resolver "reads /etc/passwd"
	reaches objectd ""
	[ ! -x "$B/raftfs-grpc" ] || reaches grpc "reads run/file"
fi
grep -q '^reach: raftfs-raftd streams' "$N1/log" && ! grep '^reach: raftfs-timesyncd streams' "$N1/log"
ok "timesyncd can connect to no file socket and no storage port" $?

# --- normal operation
filtered() { # N: each daemon has one filter more than its supervisor
	local daemon outer
	outer=$(awk '/^Seccomp_filters/ { print $2 }' "/proc/${supervisor_pid[$1]}/status")
	for daemon in "${daemons[@]}"; do
		grep -q "^Seccomp_filters:.$((outer + 1))$" "/proc/$(child_pid "$1" "$daemon")/status" || return 1
	done
}
wait_until 10 filtered 2
ok "an empty LD_PRELOAD leaves the sandboxes on" $?
has_provider() { grep -q /legacy.so "/proc/$(child_pid 2 "$1")/maps"; }
for_each has_provider "${daemons[@]}"
ok "each daemon follows the host's configuration of OpenSSL" $?

stop 1
prefix[1]+=" RAFTFS_ALLOW=getppid:getpgid:getsid:nonsense:$N1/run/file"
mv "$N1/log" "$N1/log.first"
start 1
wait_until 20 all_have_tried && wait_until 30 rfs 1 put "$SELF" /file &&
	grep -q "^reach: raftfs-monitor writes $N1/run/file" "$N1/log" &&
	grep -q '"nonsense" is neither' "$N1/log" && ! grep 'got EPERM' "$N1/log"
ok "RAFTFS_ALLOW adds calls and files" $?

kill -HUP "${supervisor_pid[2]}"
wait_until 10 grep 'configuration reloaded' "$W/n2/log" &&
	wait_until 10 in_node 2 curl -sf --noproxy '*' http://127.0.0.1:7103/{metrics,page.json} &&
	stop 2 && ! grep 'sandbox refused' "$W/n2/log"
ok "start, writes, a reload, HTTP and the stop need no other call" $?
[ -z "$(find "$W/n2/run" -type s)" ]
ok "a node that has stopped leaves no socket" $?
