#!/bin/sh
# Install the S3 server that server.sh chooses: from Debian, or from conda-forge into $B.
set -eu
# shellcheck source=tests/objects/server.sh
. tests/objects/server.sh

if [ "$SERVER" = radosgw ]; then
	exec sh tests/deps.sh ceph-mon ceph-osd radosgw
fi
# check-hosts and check-objects may ask at once.
exec 9<"$0"
flock 9
[ ! -x "$weed" ] || exit 0
if [ -n "${WEED:-}" ] || ! command -v micromamba >/dev/null; then
	echo "$weed is not a program: set WEED, install micromamba, or use SERVER=radosgw" >&2
	exit 1
fi
rm -rf "${weed%/bin/weed}"
micromamba create -q -y -p "${weed%/bin/weed}" -c conda-forge 'seaweedfs>=4.18'
