#!/bin/sh
# $ON of hosts.sh: becomes the command on host N, with the same pid.
#
#	on-host.sh [--same-network] N COMMAND...
set -eu
network=yes
[ "$1" != --same-network ] || { network= && shift; }
host=$1
shift
set -- -- "$@"
[ ! -e "$HOST_FILES/$host.uts" ] || set -- --uts="$HOST_FILES/$host.uts" "$@"
[ ! -e "$HOST_FILES/$host.time" ] || set -- --time="$HOST_FILES/$host.time" "$@"
[ -z "$network" ] || set -- --net="/run/netns/$HOST_NETS-n$host" "$@"
[ "$1" != -- ] || { shift && exec "$@"; }
exec nsenter "$@"
