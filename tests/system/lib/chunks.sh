# Finds chunks in a node's files, also in bundles (storaged/disk/bundle.h).
# shellcheck shell=bash

chunk_slots() { # directory; prints "path offset bytes" for each, in the order of ids
	local path bytes offset tail=$((4 << 20)) lead=$((37 << 20)) slot=$((1028 << 10))
	find "$1" -name '*.chunk' -printf '%p %s\n' | sort | while read -r path bytes; do
		if ((bytes > lead)); then
			offset=$((lead + 16#${path: -8:2} * slot))
			if ((bytes > lead + 256 * slot)); then # mixed: the head has the length
				bytes=$((offset + 4096 + $(od -An -tu4 --endian=little -j $((offset + 16)) -N 4 "$path")))
			fi
			echo "$path $offset $((bytes - offset < slot ? bytes - offset : slot))"
		elif ((bytes > tail)); then
			bytes=$(((bytes - tail) / 32))
			echo "$path $((16#${path: -8:2} % 32 * (bytes + 4095 & ~4095))) $bytes"
		else
			echo "$path 0 $bytes"
		fi
	done
}
