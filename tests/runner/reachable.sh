# Some tests run programs as other users, who cannot enter a directory such as /root.
# The hosts of the container tests have their own /etc, /run, /var and /mnt.
# shellcheck shell=bash

# Call it at the top of the tree. If some test cannot get there, it runs the script
# again where all can, in a mount namespace of its own, and exits.
run_where_reachable() { # script arguments...
	local place status
	[ "$(id -u)" = 0 ] && [ -z "${RAFTFS_TREE_BOUND:-}" ] || return 0
	[[ $(pwd -P) =~ ^/(etc|run|var|mnt)/ ]] ||
		! setpriv --reuid=65534 --regid=65534 --clear-groups test -x "$PWD" || return 0
	unshare --mount true 2>/dev/null && place=$(mktemp -d /tmp/raftfs.XXXXXX) || return 0
	# shellcheck disable=SC2016 # for the inner shell
	RAFTFS_TREE_BOUND=1 unshare --mount sh -ec \
		'mount --bind . "$0"; cd "$0"; exec bash "$@"' "$place" "$@"
	status=$?
	rmdir "$place"
	exit $status
}
