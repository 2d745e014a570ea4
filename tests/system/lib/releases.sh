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
	mkdir -p "$B/earlier"
	B=$B bash tests/runner/earlier.sh "$EARLIER" >>"$earlier.log" 2>&1
	ok "the earlier version builds" $?
	[ -e "$earlier/built" ] || { tail -n 20 "$earlier.log"; exit 1; }
}
