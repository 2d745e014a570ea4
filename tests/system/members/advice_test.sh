#!/usr/bin/env bash
# A sample of advice_all_test.sh: the advice of `raftfs status` repairs a disaster of each kind.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/members/disasters.sh
. tests/system/members/disasters.sh

make_hosts
try_disaster witness empty 2
try_disaster hdd ssd 1
try_disaster three rekeyed 2
try_disaster three majority 2
try_disaster witness all-old 3
