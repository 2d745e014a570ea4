# What each host has for itself, as a real machine does; a part of lib.sh. Host N has a network,
# the name hostN, a machine id, and steady clocks with an uptime of their own. The wall clock and
# the files are this machine's. The test itself has the name and the clocks of host 1.
# shellcheck shell=bash
#
#	"$ON" N COMMAND...    becomes COMMAND on host N; in_node is the same as a function
#	"$BESIDE" COMMAND...  becomes COMMAND, with the name and the clocks of the first node whose
#	                      directory $W/nN it names, or else of host 0. The network stays. A reader
#	                      of a clock page needs this; rfs, status_of and $MOUNT do it themselves
#	ahead_s N             by how many seconds the steady clocks of host N are ahead of the test's
#	mount_host N          the name of the host on which $MOUNT puts a mount of node N
#	pages_overlap N[=PPM]...  the clock pages of these nodes agree; PPM as for shim/skew.c
#
# Host 0 has no network of its own. It is for remote clients that use the network of a node.
#
# The test's name decides which host has which uptime; UPTIME_TURN=0 to 9 overrides that.
# A script whose hosts are containers or virtual machines sets OWN_HOSTS=1 before it
# reads lib.sh. Its hosts then get only their networks from here.

# Seconds. Any three neighbours have a young and an old host. Milliseconds overflow
# 31 bits after 25 days, and 32 bits after 50.
UPTIMES_S=(2 $((400 * 86400)) 180000 20 $((1100 * 86400)) $((26 * 86400)) 5 $((500 * 86400)) 90 $((51 * 86400)))

has_time_namespaces() { unshare --time --fork true 2>/dev/null; }

uptime_s() { echo "${UPTIMES_S[($1 + UPTIME_TURN) % ${#UPTIMES_S[@]}]}"; } # N: at the start of the test

# Sets `clocks` to options of unshare. An even host has also been suspended for an hour.
choose_clocks() { # N
	local offset_s
	clocks=()
	[ -n "$MACHINE_UP_S" ] || return 0
	offset_s=$(($(uptime_s "$1") - MACHINE_UP_S))
	clocks=(--time "--monotonic=$offset_s" "--boottime=$((offset_s + ($1 + 1) % 2 * 3600))")
}

ahead_s() { # N
	if [ -e "$HOST_FILES/$1.time" ]; then echo $(($(uptime_s "$1") - $(uptime_s 1))); else echo 0; fi
}

mount_host() { if in_mode remote; then echo host0; else echo "host$1"; fi; } # N

pages_overlap() { # N[=PPM]...
	local node page_words=()
	for node; do
		[[ $node = *=* ]] || node+='=0'
		page_words+=("$W/n${node%=*}/run/clock.page" "$(ahead_s "${node%=*}")" "${node#*=}")
	done
	"$B/tests/system/programs/overlap" "${page_words[@]}"
}

# Starts the test again, with the same pid, in a mount namespace of its own and on host 1.
move_to_first_host() { # script arguments...
	local clocks
	[ "${ON_FIRST_HOST:-}" != $$ ] || return 0
	export MACHINE_UP_S=
	[ -z "${OWN_HOSTS:-}" ] && [ "$(id -u)" = 0 ] || return 0
	! has_time_namespaces || MACHINE_UP_S=$(python3 -IS "${BASH_SOURCE[0]%/*}/machine_uptime.py") || exit 2
	: "${UPTIME_TURN:=$(($(cksum <<<"${1##*/}" | awk '{ print $1 }') % ${#UPTIMES_S[@]}))}"
	choose_clocks 1
	ON_FIRST_HOST=$$ UPTIME_TURN=$UPTIME_TURN exec unshare --mount --uts "${clocks[@]}" bash "$@"
}

# Files in $HOST_FILES keep the namespaces of a host while no process runs there.
separate_host() { # N
	local clocks enter=()
	[ -z "${OWN_HOSTS:-}" ] || return 0
	choose_clocks "$1"
	[ "$1" = 1 ] || enter=(unshare --uts "${clocks[@]}" --fork)
	# shellcheck disable=SC2016 # for the inner shell
	"${enter[@]}" sh -ec '
		echo "host$1" >/proc/sys/kernel/hostname
		printf "ad%030x" "$1" >/proc/sys/kernel/domainname
		for kind in uts ${2:+time}; do
			: >"$HOST_FILES/$1.$kind"
			mount -n --bind "/proc/self/ns/$kind" "$HOST_FILES/$1.$kind"
		done' - "$1" "$MACHINE_UP_S"
}

# A mount namespace for each host would hide the test's later mounts from it. So the machine
# id is the NIS domain name, which the kernel takes from the UTS namespace of each reader.
separate_hosts() { # count
	[ -z "${OWN_HOSTS:-}" ] || return 0
	mkdir -p "$HOST_FILES" && mount -n -t tmpfs -o mode=755 hosts "$HOST_FILES" &&
		for_each separate_host $(seq 0 "$1") || return
	[ ! -e /etc/machine-id ] || mount -n --bind /proc/sys/kernel/domainname /etc/machine-id || return
	# Some programs look up the name of their host.
	[ -e /etc/hosts ] || return 0
	{ cat /etc/hosts && echo && seq -f '127.0.1.1 host%g' 0 "$1"; } >"$HOST_FILES/names" &&
		mount -n --bind "$HOST_FILES/names" /etc/hosts
}

remove_hosts() {
	[ ! -d "$HOST_FILES" ] || { umount -nl "$HOST_FILES" && rmdir "$HOST_FILES"; }
}
