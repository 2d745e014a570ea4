# The programs of earlier releases, from the history of this tree.
# shellcheck shell=bash

releases() { awk '!/^#/ { print $1 }' tests/releases.txt; }
: "${EARLIER:=$(releases | tail -n 1)}"

# Builds $EARLIER once, into $earlier/build. The test ends here if that fails.
build_earlier() {
	earlier=$B/earlier/$EARLIER
	if ! git rev-parse --quiet --verify "$EARLIER^{commit}" >/dev/null 2>&1; then
		skip "$TEST" "needs the commit $EARLIER from the history of this tree"
		exit 0
	fi
	mkdir -p "$earlier"
	(
		flock 9
		[ ! -e "$earlier/built" ] || exit 0
		git archive "$EARLIER" | tar -C "$earlier" -xf - && cd "$earlier" || exit 1
		goals=(build/raftfs build/raftfs-{supervisor,timesyncd,raftd,storaged,mount})
		! compgen -G '*/monitor/main.c' || goals+=(build/raftfs-monitor)
		env -u B -u MAKEFLAGS make -j2 CFLAGS='-O0 -w' "${goals[@]}" && touch built
	) 9>"$earlier.lock" >"$earlier.log" 2>&1
	ok "the earlier version builds" $?
	[ -e "$earlier/built" ] || { tail -n 20 "$earlier.log"; exit 1; }
}
