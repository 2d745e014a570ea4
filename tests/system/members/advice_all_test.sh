#!/usr/bin/env bash
# The advice of `raftfs status` repairs each disaster on each host. LAYOUTS, DISASTERS and VICTIMS choose some.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/members/disasters.sh
. tests/system/members/disasters.sh

make_hosts
for each_layout in ${LAYOUTS:-three witness hdd}; do
	try_all_disasters "$each_layout"
done
