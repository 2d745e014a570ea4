# For the tests of undelete: one node with the default window, and its tree at $M.
# The remote client has the directory /web.
# shellcheck shell=bash
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=tests/system/lib/space.sh
. tests/system/lib/space.sh

needs_fuse
TOP= # the test chooses the directories of its mounts
world 2 1
# undelete tells deletions apart by pauses of fractions of a second. A sync on a busy disk would add such pauses.
sized_disk "$W/n1/data" 2048 || exit 2
extra_conf+="client far { $("$B/raftfs" keygen "$W/far.key" | grep 'key *=') allow = rw:/web squash = none }"
node_conf 1 >"$W/n1/raftfs.conf"
sed "s/^self.*/self = far/; s|/n1/node.key|/far.key|" "$W/n1/raftfs.conf" >"$W/far.conf"
start 1
wait_until 60 serving

M=$W/m SOCKET=$W/n1/run/files.sock
unset RAFTFS_SOCKET
r() { timeout 120 "$B/raftfs" -s "$SOCKET" "$@"; }
undelete() { timeout 120 "$B/raftfs" undelete "$@"; } # it finds the cluster by the path
inside() { (cd "$1" && "${@:2}"); }                   # directory command...
next_step() { sleep 0.6; }
ends() { # status text command...
	"${@:3}" >"$W/said" 2>&1
	[ $? = "$1" ] && [[ $(<"$W/said") == *"$2"* ]] && return
	echo "${*:3}: $(<"$W/said")"
	return 1
}
has_names() { # directory names
	local names
	outwait_kernel
	names=$(find "$1" -mindepth 1 -printf '%P\n' | LC_ALL=C sort | xargs)
	[ "$names" = "$2" ] || ! echo "$1 has: $names"
}
describe() { # path
	outwait_kernel
	{ find "$1" -printf '%p %M %U:%G %n %T@ %l\n' -type f -exec cksum {} + && getfattr -RhPdm- --absolute-names "$1"; } | sort
}

cp "$B/raftfs" "$W" && chmod 755 "$W" "$W/n1" "$W/n1/run" && mount_tree "$SOCKET" "$M" || exit 1
