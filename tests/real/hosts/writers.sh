# Services that write to a host's mount, and the proof that their files are kept.
# shellcheck shell=bash

# Services differ in what they tell systemd about the mount.
declare -A WRITER_KINDS=([needs]=RequiresMountsFor=/mnt [after]=After=remote-fs.target
	[silent]=Description=writer)

start_writers() { # N round
	local kind
	install tests/real/hosts/writer.sh "$W/host$1/usr/local/bin"
	for kind in "${!WRITER_KINDS[@]}"; do
		on "$1" "systemd-run --quiet --unit=writer-$kind -p KillMode=mixed \
			-p ${WRITER_KINDS[$kind]} /usr/local/bin/writer.sh /mnt $2-$kind" &&
			wait_until 10 grep -qx 5 "$W/host$1/var/tmp/$2-$kind" || return 1
	done
}

# Each file that a writer saw succeed is there, with its content; none failed.
all_is_kept() { # writers' N, round, reader's N, directory in the cluster
	local kind log
	on "$3" 'rm -rf copy; mkdir copy' || return 1
	for kind in "${!WRITER_KINDS[@]}"; do
		log=$W/host$1/var/tmp/$2-$kind
		on "$3" "raftfs get -r $4/$2-$kind copy/$kind" &&
			[ "$(tail -n 1 "$log")" = last ] &&
			diff <(sort "$log") <(sort "$W/host$3/root/copy/$kind"/*) && continue
		echo "the writer \"$kind\" lost files; its last lines:"
		tail -n 3 "$log"
		return 1
	done
}

is_mounted() { on "$1" 'ls /mnt; findmnt --types fuse.raftfs,fuseblk.raftfs /mnt' >/dev/null; } # N

reboot_during_writes() { # N round what [directory in the cluster]
	local began=$EPOCHREALTIME
	start_writers "$1" "$2" && restart_host "$1" && wait_until 15 is_healthy $(($1 % 3 + 1)) &&
		all_is_kept "$1" "$2" $(($1 % 3 + 1)) "${4:-}"
	ok "a reboot during writes loses nothing: $3" $?
	journal "$1" --since="@$began" >"$W/journal" && grep -q 'Stopped.*writer' "$W/journal" &&
		! grep -E 'ordering cycle|(raftfs|mnt)[^ ]*: Failed with result|Failed unmounting.*mnt' "$W/journal"
	ok "and systemd found no fault in that shutdown and boot" $?
}
