#!/bin/sh
# Install the Debian packages named as arguments that are missing: by apt when
# root, by sudo when that works without a question; else print the one line.
set -eu

if ! command -v dpkg-query >/dev/null || ! command -v apt-get >/dev/null; then
	echo "this host lacks dpkg or apt; going on with the packages that it has" >&2
	exit 0
fi

# Two tests may ask at once.
exec 9>"${TMPDIR:-/tmp}/raftfs-deps-$(id -u).lock"
flock 9

is_installed() { [ "$(dpkg-query -W -f='${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }
is_real() { apt-cache show "$1" 2>/dev/null | grep -q '^Package:'; }

# On Ubuntu 24.04 the package bpftool is virtual, and brings only a wrapper.
KERNEL_TOOLS=linux-tools-generic
has_bpftool() {
	is_installed $KERNEL_TOOLS || sh "$(dirname "$0")/../../bpf/find-bpftool.sh" >/dev/null
}
real_names() {
	for package in $missing; do
		if [ "$package" = bpftool ] && ! is_real bpftool && is_real $KERNEL_TOOLS; then
			package=$KERNEL_TOOLS
		fi
		printf ' %s' "$package"
	done
}

missing=
for package in "$@"; do
	is_installed "$package" || { [ "$package" = bpftool ] && has_bpftool; } ||
		missing="$missing $package"
done
[ -n "$missing" ] || exit 0

if [ "$(id -u)" = 0 ]; then
	as_root=
elif sudo -n true 2>/dev/null; then
	as_root=sudo
else
	echo "raftfs needs Debian packages that are not installed. Run:" >&2
	echo "  sudo apt-get install --no-install-recommends$(real_names)" >&2
	exit 1
fi

export DEBIAN_FRONTEND=noninteractive
$as_root apt-get update -qq
missing=$(real_names)
echo "installing:$missing"
install_missing() { # more options
	# shellcheck disable=SC2086 # a list of package names
	$as_root apt-get install -y "$@" --no-install-recommends $missing
}
# It may take minutes: people see apt's progress, logs do not.
if [ -t 1 ]; then install_missing; else install_missing -qq >/dev/null; fi

# Debian starts these servers on all interfaces when they are installed. The tests run
# their own.
[ -d /run/systemd/system ] || exit 0
for package in $missing; do
	case $package in
	samba) $as_root systemctl disable --now --quiet smbd nmbd ;;
	nfs-ganesha) $as_root systemctl disable --now --quiet nfs-ganesha ;;
	rpcbind) $as_root systemctl disable --now --quiet rpcbind.socket rpcbind ;;
	esac
done
