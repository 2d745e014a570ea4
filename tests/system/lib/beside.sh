#!/bin/sh
# $BESIDE of hosts.sh: becomes the command, with the name and the clocks of the first node
# that its arguments name, or else with those of host 0.
set -eu
unset PWD # see lib.sh
for word; do
	case $word in *"$HOST_DIRS"/n[0-9]/*)
		word=${word#*"$HOST_DIRS"/n}
		exec "${0%/*}/on-host.sh" --same-network "${word%%/*}" "$@"
		;;
	esac
done
exec "${0%/*}/on-host.sh" --same-network 0 "$@"
