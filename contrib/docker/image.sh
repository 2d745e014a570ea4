#!/usr/bin/env bash
# Builds the Dockerfile for `make image`, without a registry or a daemon.
#
#   [MIRROR=URL] image.sh DIR [NAME ARCHIVE]
#
# DIR/context/installed has the programs. They were linked on this host, so the base is
# this host's Debian release. It is kept as DIR/base.tar. Without NAME, only it is made.
set -euo pipefail
here=$(dirname "$0") dir=$(realpath "$1") name=${2:-} archive=${3:-}
BASE_DAYS=7 # an older base is made again, for Debian's security updates

release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
packages=$(sed -n '/^ARG PACKAGES=/,/"$/p' "$here/Dockerfile" | tr -d '\\\n' | cut -d '"' -f 2 | xargs)
recipe="$release ${MIRROR:-} $packages"

has_base() {
	[ -e "$dir/base.tar" ] && grep -qsxF "$recipe" "$dir/base.recipe" &&
		[ -n "$(find "$dir/base.tar" -mtime -$BASE_DAYS)" ]
}

# The image keeps neither this host's name nor its settings for apt and DNS.
make_base() {
	local line options=()
	echo "making a base from the packages of Debian $release"
	while read -r line; do
		options+=(--aptopt="$line")
	done < <(apt-config dump | grep -E '^Acquire::(https?::Proxy|Check-)')
	# shellcheck disable=SC2016 # for the hook's shell
	mmdebstrap --quiet --variant=apt --include="$packages" "${options[@]}" \
		--aptopt='Acquire::Retries "3"' \
		--dpkgopt='path-exclude=/usr/share/'{doc,info,locale,man}'/*' \
		--dpkgopt='path-include=/usr/share/doc/*/copyright' \
		--customize-hook='cd "$1/etc" && rm -f hostname resolv.conf apt/apt.conf.d/99mmdebstrap' \
		"$release" "$dir/base.new.tar" ${MIRROR:+"$MIRROR"} </dev/null
	mv "$dir/base.new.tar" "$dir/base.tar"
	echo "$recipe" >"$dir/base.recipe"
}

# The engine's store and mounts last only for this build.
build() {
	local base driver=overlay
	store=$(mktemp -d)
	trap 'umount -l "$store/root/overlay" 2>/dev/null || :; rm -rf "$store"' EXIT
	engine() { buildah --root "$store/root" --runroot "$store/run" --storage-driver $driver "$@"; }
	engine images >/dev/null 2>&1 || driver=vfs
	base=$(engine pull --quiet "tarball:$dir/base.tar")
	engine build --quiet --isolation chroot --pull=never --format docker \
		--build-arg BASE="$base" --file "$here/Dockerfile" --tag "$name" "$dir/context" >/dev/null
	rm -f "$archive"
	engine push --quiet "$name" "docker-archive:$archive:$name"
}

has_base || make_base
[ -n "$name" ] || exit 0
mkdir -p "$dir/context/contrib"
cp -r "$here" "$dir/context/contrib"
chmod -R a+rX "$dir/context"
as_root=()
[ "$(id -u)" = 0 ] || as_root=(--map-root-user --map-auto)
export here dir name archive
export -f build
unshare "${as_root[@]}" --mount --net bash -euc build
echo "$archive has the image $name"
