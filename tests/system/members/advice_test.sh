#!/usr/bin/env bash
# The advice of `raftfs status` repairs a sample of the disasters. With LAYOUT, it repairs all
# of that layout; DISASTERS and VICTIMS then choose some.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/members/disasters.sh
. tests/system/members/disasters.sh

W+=${LAYOUT:+-$LAYOUT-${VICTIMS// /}}
HOST_FILES=$W.hosts
make_hosts
if [ -n "${LAYOUT:-}" ]; then
	try_all_disasters "$LAYOUT"
else
	try_disaster three dead 1
	try_disaster witness empty 2
	try_disaster hdd ssd 1
	try_disaster witness ssd 2
	try_disaster three rekeyed 2
	try_disaster three majority 2
	try_disaster hdd all-old 3
fi
