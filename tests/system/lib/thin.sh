# Links of a limited rate.
# shellcheck shell=bash
#
#	thin N RATE      limit the link of host N in both directions: thin 3 10mbit
#	widen N          remove the limit
#	carried_bytes N  since `thin`, in the busier direction
#	keeps_mib N MIB  the node has so much in chunk files

thin() { # N rate
	local limit=(root tbf rate "$2" burst 32k latency 50ms)
	tc -n "$NS-hub" qdisc replace dev "p$1" "${limit[@]}" &&
		in_node "$1" tc qdisc replace dev eth0 "${limit[@]}"
}

widen() { tc -n "$NS-hub" qdisc del dev "p$1" root && in_node "$1" tc qdisc del dev eth0 root; }

carried_bytes() { # N
	{ tc -s -n "$NS-hub" qdisc show dev "p$1" && in_node "$1" tc -s qdisc show dev eth0; } |
		awk '$1 == "Sent" { print $2 }' | sort -n | tail -n 1
}

# shellcheck source=tests/system/lib/chunks.sh
. tests/system/lib/chunks.sh
keeps_mib() { # N mib
	chunk_slots "$W/n$1/data" |
		awk -v mib="$2" '{ sum += int($3 / 65536) } END { exit sum < mib * 16 }'
}
