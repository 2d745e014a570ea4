#!/usr/bin/env bash
# Unpacks Debian packages of any release and architecture, with their dependencies.
# It runs none of their programs, and needs no root.
#
#   sysroot.sh SUITE DEBIAN-ARCH DIR PACKAGE...
#
# DIR/packages/NAME has the version of a package, its source package, and then its files.
set -euo pipefail
suite=$1 arch=$2 root=$(realpath -m "$3") recipe="$1 $2 ${*:4}"
FRESH_DAYS=7 # an older root is made again, for Debian's security updates

private_apt() { # arguments of apt-get
	apt-get -qq -o APT::Architecture="$arch" -o APT::Architectures="$arch" \
		-o Dir::Etc::SourceList="$root/apt/sources.list" -o Dir::Etc::SourceParts=/dev/null \
		-o Dir::State="$root/apt" -o Dir::State::status=/dev/null -o Dir::Cache="$root/apt" \
		-o Acquire::Languages=none -o Acquire::Retries=3 -o APT::Default-Release= \
		-o Debug::NoLocking=1 "$@"
}

download() { # package...
	local main security
	main=$(sh tests/runner/mirror.sh)
	security=$(sh tests/runner/mirror.sh security)
	mkdir -p "$root"/apt/{lists,archives}/partial
	printf 'deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] %s main\n' \
		"$main $suite" "$security $suite-security" >"$root/apt/sources.list"
	private_apt update --error-on=any
	private_apt install --download-only --no-install-recommends "$@"
}

unpack() { # file
	local name=${1##*/}
	{
		# shellcheck disable=SC2016 # fields of dpkg
		dpkg-deb --show --showformat='${Version}\n${source:Package}=${source:Version}\n' "$1"
		dpkg-deb --fsys-tarfile "$1" | tar -xv --keep-directory-symlink -C "$root"
	} >"$root/packages/${name%%_*}"
}

if grep -qsxF "$recipe" "$root/recipe" && [ -n "$(find "$root/recipe" -mtime -$FRESH_DAYS)" ]; then
	exit
fi
echo "fetching packages of Debian $suite for $arch"
rm -rf "$root"
download "${@:4}"
# Debian 12 ships some files outside of /usr.
for dir in bin sbin lib lib64; do
	mkdir -p "$root/usr/$dir" "$root/packages"
	ln -s usr/$dir "$root/$dir"
done
for file in "$root"/apt/archives/*.deb; do unpack "$file"; done
rm -r "$root/apt"
# An absolute link would lead the linker to this host's library.
find "$root" \( -lname '/lib/*' -o -lname '/usr/lib/*' \) | while read -r link; do
	ln -sfnr "$root$(readlink "$link")" "$link"
done
echo "$recipe" >"$root/recipe"
