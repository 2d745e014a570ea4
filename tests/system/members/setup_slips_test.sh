#!/usr/bin/env bash
# init, join, leave and rekey among other people's files, on small disks, below mounts, and
# without a majority. tests/real/hosts/slips_test.sh has those that need systemd.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

empty_world 3
n1=10.77.7.1
quietly() { "$@" >"$W/out" 2>&1 || { cat "$W/out" && false; }; }
disk() { mkdir -p "$1" && mount -t tmpfs -o "size=$2" disk "$1" && mounts+=("$1"); } # directory size
resize() { mount -o "remount,size=$2" "$1"; }                                        # directory size
mode() { stat -c %a "$1"; }
halt() { kill "${supervisor_pid[$1]}" && wait_until 20 process_ended "${supervisor_pid[$1]}"; } # N

# --- other people's files
srv=$W/srv
mkdir -p "$srv/grpc" && touch "$srv/grpc/server.go" && chmod 755 "$srv"
refuses "--data-dir $srv/raftfs" on 1 init --data-dir "$srv" &&
	refuses 'No such file' on 1 init --data-dir "$srv/new/.." &&
	refuses 'No such file' on 1 init --data-dir "$W/missing/../srv" && is_empty 1 &&
	[ "$(ls "$srv")" = grpc ] && [ "$(mode "$srv")" = 755 ]
ok "init refuses a directory with other files, and changes nothing" $?
mkdir -p "$W/n1/data/lost+found" && as_node 1 init || exit 1
token=$(token_in "$W/said1")
refuses 'other files' on 2 join --data-dir "$srv" $n1 "$token" &&
	refuses 'Not a directory' on 2 join --data-dir "$srv/grpc/server.go" $n1 "$token" && is_empty 2
ok "so does join, also for a path that cannot be a directory" $?
crash 1
chmod 777 "$W"/n1/{data,run} && wait_until 10 as_node 1 init &&
	[ "$(mode "$W/n1/data") $(mode "$W/n1/run")" = '700 755' ]
ok "the supervisor knows all files of a node, and lost+found" $?

old=$W/new/parent/data
as_node 3 init --data-dir "$old" && halt 3 && [ "$(mode "$W/new")" = 755 ]
ok "the daemons' user can pass through new parents" $?
cp -r "$srv/grpc" "$old" && touch "$old/members-list" && chmod 755 "$old"
sed '$a supervisor { user = nobody }' "$W/n3/raftfs.conf" >"$W/nobody.conf"
refuses 'may not write there' in_node 3 timeout 100 "$B/raftfs-supervisor" -c "$W/nobody.conf" &&
	chown root: "$W"/n3/{node.key,run} && as_node 3 init && [ "$(stat -c %U:%a "$old")" = root:755 ]
ok "a directory that a node shares already keeps its owner and mode" $?
as_node 3 join --replace $n1 "$(on 1 invite -q)" && [ -d "$old/raftd" ]
ok "join --replace stays on that disk" $?
quietly on 3 leave && [ "$(find "$old" -mindepth 1 -name 'old-*' -prune -o -printf '%P\n' | sort | xargs)" = \
	'grpc grpc/server.go members-list' ]
ok "leave moves all files of the node, and no others" $?

# --- small disks; an empty node needs 112 MiB
disk "$W/n2" 8m || exit 1
refuses 'too small' on 2 init && is_empty 2
ok "init names a disk that is too small" $?
head -c 12M /dev/urandom | quietly on 1 put - /large && resize "$W/n2" 118m &&
	refuses "$W/n2/data is too small" on 2 join $n1 "$token" && is_empty 2 &&
	omits learner on 1 members
ok "join does too, and counts the cluster's data" $?
resize "$W/n2" 8m && refuses "$W/n2/data is full" on 2 join --no-space-check --name n2 $n1 "$token"
ok "it ends when the disk fills up" $?
adopt 2
resize "$W/n2" 200m && wait_until 30 as_node 2 join $n1 "$token"
ok "with more room, the node votes" $?

# --- keys
fails_as 1 'No space' "$B/raftfs" keygen "$W/key" >/dev/full && quietly "$B/raftfs" keygen "$W/key"
ok "keygen can be repeated if its line was lost" $?
halt 2 && wait_until 20 refuses '' on 1 -t 1s client list || exit 1
refuses '' on 1 -t 1s client add late /late && refuses '' on 1 -t 1s rekey && [ ! -e "$W/n1/node.key.rekey" ]
ok "without a majority, rekey does not begin" $?
quietly on 2 rekey
ok "a stopped node renews its key without help" $?
adopt 2
quietly on 1 client list && ! grep late "$W/out"
ok "a command that has failed without a majority has no effect later" $?

# --- mounts. The program is run directly, because the modes change the source.
stays_for_mount() { # N arguments of the mount...
	local status
	in_node "$1" "$B/raftfs-mount" "${@:2}" "$W/m" || return
	refuses "$W/m is mounted" on "$1" leave
	status=$?
	umount "$W/m" && return $status
}
if [ -c /dev/fuse ]; then
	mkdir "$W/m" && mounts+=("$W/m") && ln -s n2/run "$W/link"
	stays_for_mount 2 "$W/n2/raftfs.conf" && stays_for_mount 2 -o "config=$W/n2/raftfs.conf" n1,n2:/ &&
		stays_for_mount 2 -o fsname=other "$W/n1/run/files.sock,$W/link/files.sock"
	ok "leave finds a node's mounts under any name" $?
	quietly on 3 join $n1 "$(on 1 client add ci /ci -q)" &&
		stays_for_mount 3 -o "config=$W/n3/raftfs.conf" n1:/ci
	ok "and those of a client" $?
	"$BESIDE" "$B/raftfs-mount" "$W/n2/raftfs.conf" "$W/m" &&
		{ umount -il "$W/m" && refuses 'umount -l' on 2 leave; } 7<"$W/m/large"
	ok "and one that the mount table lacks" $?
	"$B/raftfs-mount" "$W/n1/raftfs.conf" "$W/m" && wait_until 10 on 3 leave
	ok "the mount of another node does not count" $?
else
	skip "leave finds mounts" "no /dev/fuse"
fi

# --- a full disk
inodes_in_use() { df --output=iused "$1" | tail -n 1 | tr -d ' '; }
halt 2 && mount -o "remount,nr_inodes=$(inodes_in_use "$W/n2")" "$W/n2" || exit 1
refuses 'No space' on 2 rekey && quietly on 2 leave --force && [ ! -e "$W/n2/data/raftd" ]
ok "on a full disk, rekey does not begin, and leave works" $?
