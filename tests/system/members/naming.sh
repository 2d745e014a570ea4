# Helpers for tests of host names.
# shellcheck shell=bash
# shellcheck source=tests/system/members/moving.sh
. "$(dirname "${BASH_SOURCE[0]}")/moving.sh"

name_server=
before_end() { [ -z "$name_server" ] || { kill -KILL "$name_server" && wait "$name_server"; } 2>/dev/null; }

# A node with its own /etc would mount this in its own mount namespace, where the test cannot read its probes.
mountpoint -q /sys/fs/bpf || mount -n -t bpf -o mode=700 bpf /sys/fs/bpf 2>/dev/null

# The whole directory is mounted, so that a rename replaces a file in it.
own_etc() { # N
	local etc=$W/n$1/etc
	mkdir -p "$etc"
	cp /etc/{passwd,group,ld.so.cache} "$etc"
	echo 'hosts: files dns' >"$etc/nsswitch.conf"
	echo 'nameserver 10.77.7.4' >"$etc/resolv.conf"
	: >"$etc/hosts"
	echo "mount --bind '$etc' /etc && exec \"\$@\"" >"$W/n$1/isolated"
	prefix[$1]="unshare --mount sh $W/n$1/isolated"
}

use_names() { # N, whose file it is; the names of n1, n2, ...
	local m=0 host
	own_etc "$1"
	for host in "${@:2}"; do
		set_address "$1" $((++m)) "$host"
	done
	sed -i '/_port = /d' "$W/n$1/raftfs.conf"
}

# The old date is that of a file which a tool has prepared earlier.
hosts() { # N lines...
	printf '%s\n' "${@:2}" >"$W/n$1/etc/hosts.new"
	touch -d 2020-01-01 "$W/n$1/etc/hosts.new"
	mv "$W/n$1/etc/hosts.new" "$W/n$1/etc/hosts"
}

zone() { # lines...
	printf '%s\n' "$@" >"$W/zone"
	[ -z "$name_server" ] || kill -HUP "$name_server"
}

start_name_server() { # N
	sh tests/runner/deps.sh dnsmasq-base || exit 1
	(exec "$ON" "$1" dnsmasq --no-daemon --conf-file=/dev/null \
		--no-resolv --no-hosts --local=/#/ --addn-hosts="$W/zone") >"$W/dnsmasq.log" 2>&1 &
	name_server=$!
	wait_until 10 grep -q "read $W/zone" "$W/dnsmasq.log"
}

# raftd and storaged have dialled that address.
talks_to() { # N address
	[ "$(in_node "$1" ss -Htn state established "dst $2 and ( dport = 7101 or dport = 7102 )" |
		grep -o ':710[12]\b' | sort -u | wc -l)" = 2 ]
}
