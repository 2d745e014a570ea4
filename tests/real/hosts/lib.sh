# Debian hosts that boot real systemd, for the scripts beside this file.
# shellcheck shell=bash
#
#	boot N              start $W/hostN in the network of node N (0: this machine's)
#	start_host N        the same, without a wait for the end of its boot
#	on N COMMANDS       as root, in a scope unit like that of a login session
#	shut_down N VERB    systemctl reboot or poweroff; returns when the host is off
#	restart_host N      a reboot, until the host is up again
#	must WHAT CMD...    a step without which the test cannot go on
#
# RELEASE names the Debian release. tests/system/lib/lib.sh has the other helpers.
OWN_HOSTS=1
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../system/lib/lib.sh"

HOSTS=$B/hosts/${RELEASE:?} # build_test.sh leaves roots and packages here
W=$HOSTS/$TEST
STEP_LOG=$HOSTS/$TEST.log # output of the latest "must"
CGROUP=$(findmnt -rnf -t cgroup2 -o TARGET)/raftfs-hosts-$$
declare -A nspawn_pid=()
mkdir -p "$HOSTS"

must() { # what, command...
	"${@:2}" >"$STEP_LOG" 2>&1 && ok "$1" 0 && return
	ok "$1" $?
	tail -n 30 "$STEP_LOG"
	exit 1
}

# Copies the product's objects from $B, but only if the compiler of the packages has made them.
# Debian's linker turns some instructions of a newer assembler into wrong ones, without an error.
copy_objects() { # directory
	local dir
	[ "$(command -v "${CC:-cc}")" -ef "$(command -v "$(uname -m)-linux-gnu-gcc")" ] || return 0
	for dir in */; do
		[ "$dir" = tests/ ] || [ ! -d "$B/$dir" ] || cp -a "$B/$dir" "$1"
	done
}

init_pid() { tr -d ' ' <"/proc/${nspawn_pid[$1]}/task/${nspawn_pid[$1]}/children"; } # N

on() ( # N commands
	echo 0 >"$CGROUP/$1/payload/init.scope/cgroup.procs" &&
		exec nsenter -t "$(init_pid "$1")" --all env -i -C /root HOME=/root \
			PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive \
			systemd-run --quiet --scope --collect sh -e <<-EOF
				{ $2
				} </dev/null
			EOF
)

is_booted() { on "$1" 'systemctl is-system-running' | grep -qxE 'running|degraded'; } # N

remove_cgroup() { [ ! -d "$1" ] || find "$1" -depth -type d -exec rmdir {} +; } # directory

# The host gets a cgroup2 tree, a BPF file system and /dev/fuse of its own, so
# this machine may have any init and any layout of cgroups.
start_host() { # N
	local network=(nsenter --net="/run/netns/$NS-n$1")
	[ "$1" != 0 ] || network=()
	remove_cgroup "$CGROUP/$1"
	mkdir -p "$CGROUP/$1"
	(
		echo 0 >"$CGROUP/$1/cgroup.procs"
		# shellcheck disable=SC2016 # for the inner shell
		exec "${network[@]}" unshare --mount sh -ec '
			umount -acil -t fuse.raftfs,fuseblk.raftfs # copies would keep other mounts alive
			mount -t tmpfs -o mode=755 run /run
			mount -t cgroup2 cgroup /sys/fs/cgroup
			mkdir /run/bpf
			mount -t bpf -o mode=700 bpf /run/bpf
			mknod -m 666 /run/fuse c 10 229
			exec systemd-nspawn --directory="$0" --boot --register=no --keep-unit \
				--console=read-only --resolv-conf=off --link-journal=no \
				--capability=CAP_BPF,CAP_PERFMON,CAP_NET_ADMIN --drop-capability=CAP_SYS_TIME \
				--system-call-filter="bpf perf_event_open landlock_create_ruleset" \
				--system-call-filter="landlock_add_rule landlock_restrict_self" \
				--bind=/run/fuse:/dev/fuse --bind=/run/bpf:/sys/fs/bpf' "$W/host$1"
	) >>"$W/console$1" 2>&1 </dev/null &
	nspawn_pid[$1]=$!
}

boot() { start_host "$1" && wait_until 15 is_booted "$1"; } # N

shut_down() { # N verb
	on "$1" "systemctl $2" 2>/dev/null # the shutdown may end this command
	wait_until 20 process_ended "${nspawn_pid[$1]}" || return 1
	wait "${nspawn_pid[$1]}"
	unset "nspawn_pid[$1]"
}

restart_host() { shut_down "$1" reboot && boot "$1"; } # N

journal() { on "$1" "journalctl --no-pager --quiet ${*:2}"; } # N options...

before_end() {
	local n
	for n in "${!nspawn_pid[@]}"; do
		[ "$failed" = 0 ] || { echo "--- journal of host $n"; journal "$n" -n 15; }
		kill -KILL "$(init_pid "$n")"
		wait "${nspawn_pid[$n]}"
		# A guarded mount point stays immutable, and the next run could not remove it.
		find "$W/host$n" -xdev -type d -exec chattr -f -i {} +
	done
	wait_until 5 remove_cgroup "$CGROUP"
	[ "$failed" != 0 ] || rm -rf "$W"/host?
}
