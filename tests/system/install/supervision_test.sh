#!/usr/bin/env bash
# --help and --version, the answer to a reload, and the rotation of the log.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh

world 1
sed 's/@VERSION@/0.0/' contrib/mount.raftfs | install /dev/stdin "$W/mount.raftfs"
for program in "$W/mount.raftfs" "$B"/raftfs "$B"/raftfs-*; do
	name=${program##*/}
	case $name in *sim* | *.tar | *.tar.xz) continue ;; esac # not installed
	"$program" --help >"$W/help" && grep -qi '^usage: ' "$W/help" &&
		"$program" --version >"$W/version" && grep -q "^$name [0-9]" "$W/version"
	ok "$name has --help and --version" $?
done

conf=$W/n1/raftfs.conf
log=$W/n1/log
reload() { "$B/raftfs-supervisor" --reload "${1:-${supervisor_pid[1]}}" 2>"$W/said"; }
[ ! -x "$B/raftfs-grpc" ] || echo 'grpc { port = 7104 }' >>"$conf"
cp "$conf" "$W/good.conf"
start 1
wait_until 60 serving && reload
ok "a good configuration is accepted" $?
reload_with() { { grep -v '^grpc' "$W/good.conf" && echo "$1"; } >"$conf" && reload; } # line
fails_to_apply() { ! reload_with "$1" && grep -q "section ${1%% *} is not in force" "$W/said"; }
busy="address = 10.77.7.1 port = $(in_node 1 ss -Hltn src 10.77.7.1 | awk -F '[: ]+' '{ print $5; exit }')"
listens() { in_node 1 ss -Hltn "sport = $1" | grep -q .; } # port
if [ -x "$B/raftfs-grpc" ]; then
	fails_to_apply "grpc { $busy }" && listens 7104 && reload_with '' && fails_to_apply "grpc { $busy }"
	ok "a reload fails if gRPC cannot move to its port, or start there" $?
fi
fails_to_apply "metrics { $busy }" && status_of 1 | grep -q 'reload incomplete: monitor: cannot listen' &&
	fails_to_apply 'metrics { address = 10.77.7.99 }' && listens 7103 && reload_with 'metrics { port = 7190 }' &&
	! listens 7103 && reload_with 'metrics { address = 0.0.0.0 port = 7190 }'
ok "a reload fails until the monitor can move, and the old page stays" $?
fails_to_apply "objects { endpoint = \"http://127.0.0.1:9\" bucket = none credentials = \"$W/none\" }"
ok "a reload fails without the store's credentials" $?
reload_with 'raft { heartbeat_min = 21ms }' && grep -q 'when the node restarts' "$W/said"
ok "a reload says which changes wait for a restart" $?
cp "$W/good.conf" "$conf" && reload || exit 1
echo 'raft { segment = 9MiB }' >>"$conf"
! reload && grep -q refused "$W/said" && status_of 1 | grep -q 'reload refused: .*raft.segment'
ok "a change that needs a restart is refused, and the status says why" $?
! reload $$ && grep -q 'no supervisor' "$W/said" && fails_as 2 12x "$B/raftfs-supervisor" --reload 12x
ok "another process gets no signal" $?

all_log_to() { # file
	local pid
	for pid in $(node_pids 1); do
		[ "/proc/$pid/fd/1" -ef "$1" ] && [ "/proc/$pid/fd/2" -ef "$1" ] || return 1
	done
}
sed "s|/var/log/raftfs.log|$log|; s|/run/raftfs|$W/n1/run|g; s|/usr/sbin|$B|
	s|/etc/default|$W|g" debian/raftfs.logrotate | install -m 644 /dev/stdin "$W/rotate"
chmod 755 "$W/n1"
PATH=$PATH:/usr/sbin logrotate -f -s "$W/rotated" "$W/rotate" 2>"$W/said" &&
	[ -s "$log.1" ] && wait_until 10 all_log_to "$log" && grep -q 'reload refused' "$log"
ok "after logrotate all daemons use the new file, despite the bad configuration" $?

cp "$W/good.conf" "$conf"
mv "$log" "$log.2"
mkdir "$log"
reload && grep -q 'the log stays in this file' "$log.2" && wait_until 10 all_log_to "$log.2"
ok "if the new file cannot be opened, the old one stays" $?
status_of 1 >"$W/status"
grep -q '"nodes"' "$W/status" && ! grep -q 'reload refused' "$W/status"
ok "an accepted reload clears the warning" $?
rmdir "$log"
kill -HUP "${supervisor_pid[1]}"
wait_until 10 all_log_to "$log"
ok "a plain SIGHUP creates a missing file" $?
stop 1
