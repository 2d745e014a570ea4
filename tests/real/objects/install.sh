#!/bin/sh
# Install the S3 server that server.sh chooses: from Debian, or from conda-forge into $B.
set -eu
# shellcheck source=tests/real/objects/server.sh
. tests/real/objects/server.sh

case $SERVER in
radosgw) exec sh tests/runner/deps.sh ceph-mon ceph-osd radosgw ;;
minio) program=$minio variable=MINIO given=${MINIO:-} package='minio-server>=2025' ;;
*) program=$weed variable=WEED given=${WEED:-} package='seaweedfs>=4.18' ;;
esac
# check-hosts and check-objects may ask at once.
exec 9<"$0"
flock 9
[ ! -x "$program" ] || exit 0
if [ -n "$given" ] || ! command -v micromamba >/dev/null; then
	echo "$program is not a program: set $variable, install micromamba, or use SERVER=radosgw" >&2
	exit 1
fi
rm -rf "${program%/bin/*}"
micromamba create -q -y -p "${program%/bin/*}" -c conda-forge "$package"
