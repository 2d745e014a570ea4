#!/usr/bin/env bash
# make bench-utc CLKNETSIM=DIR: requests, error and bound beside chronyd; see clknetsim.py.
# DIR holds a build of github.com/mlichvar/clknetsim.
# With PART=site_outage: NTP clients behind a server without an uplink; see site_outage.py.
set -eu
cd "$(dirname "$0")/../.."
if [ ! -x "${CLKNETSIM:-}/clknetsim" ] || [ ! -f "${CLKNETSIM:-}/clknetsim.so" ]; then
	echo "bench-utc: set CLKNETSIM to a directory with a build of" \
		"github.com/mlichvar/clknetsim" >&2
	exit 2
fi
sh tests/runner/deps.sh chrony python3
B=$(realpath "${B:-build}") CLKNETSIM=$(realpath "$CLKNETSIM")
export B CLKNETSIM PATH=$PATH:/usr/sbin
# In a user namespace no daemon can set this machine's clock, even if the simulator's
# library fails to load.
exec unshare --map-root-user --net --mount --pid --fork --kill-child \
	python3 -Bu "tests/bench/${PART:-clknetsim}.py"
