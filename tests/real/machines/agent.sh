#!/bin/bash
# A service of each guest: it runs the host's commands, and needs no network for that.
# A request is "ID COMMANDS", and its answer "ID STATUS OUTPUT". A null byte ends each.
PORT=/dev/virtio-ports/agent

answer() { # id commands
	(set -e; eval "$2") >"/run/agent/$1" 2>&1 </dev/null 3>&-
	printf '%s %d %s\0' "$1" $? "$(<"/run/agent/$1")" >&3
}

until [ -e $PORT ]; do sleep 0.5; done
exec 3<>$PORT
while read -rd '' id commands <&3; do
	if [ "$commands" = clock ]; then
		printf '%s 0 %s\0' "$id" "${EPOCHREALTIME/./}" >&3 # a fork would blur the reading
	else
		answer "$id" "$commands" &
	fi
done
