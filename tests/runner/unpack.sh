#!/bin/sh
# Unpack a Debian package into a directory, once. For a package whose
# installation would start a service.
#
#   sh tests/runner/unpack.sh PACKAGE DIR
set -eu
[ ! -d "$2" ] || exit 0
scratch=$(realpath "$(mktemp -d "$2.XXXXXX")")
trap 'rm -rf "$scratch"' EXIT

download() { (cd "$scratch" && apt-get download -qq -o Acquire::Retries=3 "$@"); }

# The host's package lists may be old or missing; private ones need no lock.
if ! download "$1"; then
	mkdir -p "$scratch/lists/partial"
	apt-get update -qq -o "Dir::State::Lists=$scratch/lists" -o "Dir::Cache=$scratch"
	download -o "Dir::State::Lists=$scratch/lists" -o "Dir::Cache=$scratch" "$1"
fi
dpkg-deb -x "$scratch"/*.deb "$scratch/files"
mv -T "$scratch/files" "$2"
