# The programs of earlier releases, from the history of this tree.
# shellcheck shell=bash disable=SC2154 # variables of lib.sh

PREVIOUS=$(awk 'END { print $1 }' tests/releases.txt) # it may run beside this release
# shellcheck disable=SC2034 # for the tests of refusals
TOO_OLD=b257006 # the last release before RAFTFS_OLDEST_PEER of common/version.h
: "${EARLIER:=$PREVIOUS}"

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
	[ $? = 1 ] && grep 'runs a release before 0.25.0' "$W/refusal" &&
		[ "$(tar -C "$W/n$1" -c data | cksum)" = "$before" ]
}

old_rfs() { "$earlier/build/raftfs" -s "$W/n$1/run/files.sock" "${@:2}"; } # N argument...

# Three stopped nodes with the programs of $EARLIER, and the remote client of $W/far.conf.
earlier_world() {
	local n
	extra_conf='supervisor { bpf = false }' # the earlier build has no probes
	world 3
	extra_conf+=$'\n'"client far { $("$B/raftfs" keygen "$W/far.key" | grep 'key *=') allow = rw:/ squash = none }"
	for n in 1 2 3; do
		# shellcheck disable=SC2004,SC2034 # an associative array of lib.sh
		programs[$n]=$earlier/build
		node_conf $n >"$W/n$n/raftfs.conf"
	done
	{
		printf '%s\n' 'self = far' 'cluster { id = system-test }' "key_file = \"$W/far.key\""
		sed -n '/^node /,/^}/p; /^client far /p' "$W/n1/raftfs.conf"
	} >"$W/far.conf"
}
far_rfs() { in_node 1 timeout 60 "$1/raftfs" -c "$W/far.conf" "${@:2}"; } # program-directory argument...
