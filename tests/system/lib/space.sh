# Compares df with what a writer can write, for scripts that have read lib.sh and far.sh.
# shellcheck shell=bash disable=SC2154 # variables of lib.sh
#
#	sized_disk DIR MIB      a new file system there
#	mount_all N...          a mount $W/mN of each, and the remote mount $W/far
#	df_is_true N DIR        all figures agree; a writer in DIR of mount N gets that much; then all are 0

LESS_MIB=10 # a segment of the log
MORE_MIB=18 # half of the reserve (D21), on a data node and on a witness

sized_disk() { mkdir -p "$1" && mount -t tmpfs -o "size=$2m,mode=700" raftfs-test "$1" && mounts+=("$1"); }

mount_all() {
	local n
	for n; do mount_tree "$W/n$n/run/files.sock" "$W/m$n" || return; done
	mkdir "$W/far" && (far_mount 1 "$W/far") && mounts+=("$W/far")
}

# In bytes, from all that show the free space.
figures() { # directory
	local n
	for n in "${!supervisor_pid[@]}"; do
		[ ! -d "$W/m$n" ] || df -B1 --output=avail "$W/m$n/$1" | tail -n 1
		rfs "$n" df --json "/$1" | jq .free_bytes
		[ -n "$1" ] || timeout 10 "$BESIDE" "$B/raftfs" -c "$W/n$n/raftfs.conf" metrics |
			awk '/^raftfs_free_bytes/ { print $2 }'
	done
	df -B1 --output=avail "$W/far/$1" | tail -n 1
}

figures_agree() { # directory; sets shown_mib
	figures "$1" | awk '{ print int($1 / 1048576) }' | sort -n >"$W/figures"
	shown_mib=$(tail -n 1 "$W/figures")
	(($(wc -l <"$W/figures") > ${#supervisor_pid[@]} && shown_mib - $(head -n 1 "$W/figures") <= 1))
}

# Freed chunks leave the disks in the background.
has_settled() { # directory
	local before_mib
	figures_agree "$1" && before_mib=$shown_mib && sleep 1 && figures_agree "$1" && ((shown_mib == before_mib))
}

is_at_end() { figures_agree "$1" && ((shown_mib <= 1)); } # directory

df_is_true() { # N directory; sets promised_mib
	local file written_mib
	wait_until 30 has_settled "$2" || { xargs <"$W/figures" && return 1; }
	promised_mib=$shown_mib
	file=$(mktemp "$W/m$1/$2/fillXXXX")
	if dd if=/dev/zero of="$file" bs=1M count=1000 conv=fsync 2>"$W/dd" || ! grep -qE 'No space|quota' "$W/dd"; then
		cat "$W/dd"
		return 1
	fi
	written_mib=$(($(stat -c %s "$file") >> 20))
	wait_until 10 is_at_end "$2"
	echo "# df showed $promised_mib MiB; $written_mib were written; it then shows $(xargs <"$W/figures")"
	((shown_mib <= 1 && written_mib >= promised_mib - LESS_MIB && written_mib <= promised_mib + MORE_MIB))
}
