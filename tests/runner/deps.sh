#!/bin/sh
# Install the Debian packages named as arguments that are missing: by apt when
# root, by sudo when that works without a question; else print the one line.
set -eu

# Two tests may ask at once.
exec 9>"${TMPDIR:-/tmp}/raftfs-deps-$(id -u).lock"
flock 9

missing=
for package in "$@"; do
	status=$(dpkg-query -W -f='${db:Status-Status}' "$package" 2>/dev/null ||
		true)
	[ "$status" = installed ] || missing="$missing $package"
done
[ -n "$missing" ] || exit 0

if [ "$(id -u)" = 0 ]; then
	as_root=
elif sudo -n true 2>/dev/null; then
	as_root=sudo
else
	echo "raftfs needs Debian packages that are not installed. Run:" >&2
	echo "  sudo apt-get install --no-install-recommends$missing" >&2
	exit 1
fi

echo "installing:$missing"
export DEBIAN_FRONTEND=noninteractive
$as_root apt-get update -qq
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
