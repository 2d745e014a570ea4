# The programs of earlier releases, from the history of this tree.
# shellcheck shell=bash

releases() { awk '!/^#/ { print $1 }' tests/releases.txt; }
OLDEST_PEER=83b299d # RAFTFS_OLDEST_PEER of common/version.h
: "${EARLIER:=$OLDEST_PEER}"

need_earlier_commit() {
	if ! git rev-parse --quiet --verify "$EARLIER^{commit}" >/dev/null 2>&1; then
		skip "$TEST" "needs the commit $EARLIER from the history of this tree"
		exit 0
	fi
}

# Builds $EARLIER once, into $earlier/build. The test ends here if that fails.
build_earlier() {
	earlier=$B/earlier/$EARLIER
	need_earlier_commit
	mkdir -p "$B/earlier"
	B=$B bash tests/runner/earlier.sh "$EARLIER" >>"$earlier.log" 2>&1
	ok "the earlier version builds" $?
	[ -e "$earlier/built" ] || { tail -n 20 "$earlier.log"; exit 1; }
}

# This release does not start on the stopped node, names the reason, and changes no file.
refuses_start() { # N
	local before
	before=$(tar -C "$W/n$1" -c data | cksum)
	in_node "$1" timeout 30 "$B/raftfs-supervisor" -c "$W/n$1/raftfs.conf" 2>"$W/refusal"
	[ $? = 1 ] && grep 'runs a release before 0.15.1' "$W/refusal" &&
		[ "$(tar -C "$W/n$1" -c data | cksum)" = "$before" ]
}
