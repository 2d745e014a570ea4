#!/bin/sh
# Install the Debian packages that are named, and start none of their services. Then
# install Kubernetes, Nomad and Docker Compose from conda-forge into $TOOLS.
# With ONLY_COMPOSE=1, install only the last, and only if micromamba is there.
set -eu
# shellcheck source=tests/real/containers/tools.sh
. tests/real/containers/tools.sh

wanted=" $* "
is_installed() { [ "$(dpkg-query -W -f='${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }
is_new() { [ "${wanted#* "$1" }" != "$wanted" ] && ! is_installed "$1"; }
as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi; }

# A dockerd of the host would change the firewall and switch forwarding on. A masked
# unit cannot start, and RUNLEVEL=1 has that effect on an init script.
units=
! is_new etcd-server || units="$units etcd.service"
! is_new containerd || units="$units containerd.service"
! is_new docker.io || units="$units docker.service docker.socket"
! is_new podman || units="$units podman.service podman.socket podman-restart.service \
	podman-auto-update.service podman-auto-update.timer"
for other in docker-ce containerd.io; do
	is_installed $other || continue
	echo "Debian's docker.io and containerd would replace $other: use another machine" >&2
	exit 1
done
# shellcheck disable=SC2086 # a list of units
if [ -n "$units" ] && [ -d /run/systemd/system ]; then
	as_root systemctl mask --quiet $units
	echo "masked, so that they do not start:" $units
fi
RUNLEVEL=1 sh tests/runner/deps.sh "$@"

mkdir -p "${TOOLS%/*}"
exec 9>"$TOOLS.lock"
flock 9
programs=docker-compose packages=docker-compose
if [ -z "${ONLY_COMPOSE:-}" ]; then
	programs="$programs kube-apiserver kubelet kubectl nomad"
	packages="$packages kubernetes-server=1.34 kubernetes-node=1.34 kubernetes-client=1.34 nomad"
fi
missing=
for program in $programs; do
	[ -x "$TOOLS/bin/$program" ] || missing="$missing $program"
done
[ -n "$missing" ] || exit 0
if ! command -v micromamba >/dev/null; then
	[ -z "${ONLY_COMPOSE:-}" ] || exit 0 # the test says what it skips
	echo "$TOOLS/bin lacks$missing: install micromamba, or put them there" >&2
	exit 1
fi
action=create
[ ! -d "$TOOLS/conda-meta" ] || action=install
# shellcheck disable=SC2086 # a list of packages
micromamba $action -q -y -p "$TOOLS" -c conda-forge $packages
