#!/bin/sh
# Install conda-forge's SeaweedFS into the directory $1, unless there is a server already.
set -eu
[ ! -x "${WEED:-$1/bin/weed}" ] || exit 0
if [ -n "${WEED:-}" ]; then
	echo "WEED=$WEED is not a program" >&2
	exit 1
fi
if ! command -v micromamba >/dev/null; then
	echo "These tests need the S3 server of SeaweedFS 4.18 or later. Install micromamba, which" \
		"fetches it from conda-forge, or name its program: WEED=/path/to/weed" >&2
	exit 1
fi
rm -rf "$1"
micromamba create -q -y -p "$(realpath -m "$1")" -c conda-forge 'seaweedfs>=4.18'
