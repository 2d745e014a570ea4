#!/usr/bin/env bash
# A node that is behind, or has another section, does not cost a client its changes.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

needs_fuse
empty_world 5
mkdir "$W/m4" "$W/m5"
mounts+=("$W/m4" "$W/m5")
as_node 1 init && as_node 2 join 10.77.7.1 "$(token_in "$W/said1")" &&
	as_node 3 join 10.77.7.1 "$(token_in "$W/said2")" && make_leader 1 || exit 1

enroll() { # N name path option...
	on "$1" join 10.77.7.1 "$(on 1 client add -q "${@:2}" --squash none)" >/dev/null 2>&1
}
# The host reaches only n3 for a while, and has a change to send.
writes_beside_n3() { # N path
	rm -f "$W/apart$1"
	in_node "$1" "$MOUNT" -o "config=$W/n$1/raftfs.conf,hard" "n1,n2,n3:$2" "$W/m$1" || exit 1
	lines "$1" | dd of="$W/m$1/f$1" bs=4 oflag=dsync status=none &
	writers[$1]=$!
	wait_until 60 has_lines "$2/f$1" old && in_node "$1" nft 'flush set inet cut in; flush set inet cut out' &&
		cut "$1" 1 && cut "$1" 2 && touch "$W/apart$1" || exit 1
}
lines() { # N
	echo old && wait_until 60 test -e "$W/apart$1" >&2 && echo new && mktemp -p "$W/m$1" >/dev/null && echo end
}
has_lines() { [ "$(on 1 cat "$1" | xargs)" = "$2" ]; } # path words

enroll 5 five /five && on 3 client list >/dev/null &&
	cut 3 1 && cut 3 2 || exit 1
enroll 4 four /four && on 1 mv /five /former && on 1 mkdir /five || exit 1
writes_beside_n3 4 /four
writes_beside_n3 5 /five
fails_as 4 'cannot connect to n[123] .*(timed out|without a majority)' on 4 -t 12s ls /
ok "a node without a majority does not call a client unknown" $?
heal
wait "${writers[4]}" && has_lines /four/f4 'old new end'
ok "a mount outlasts a node that has missed its addition" $?
wait "${writers[5]}" && has_lines /five/f5 'old new end'
ok "a mount outlasts a node that has its former directory" $?

# Replaces an added client by sections, with these rights on n1, n2 and so on.
by_sections() { # N name rights...
	local key rights n=0
	umount "$W/m$1" && on 1 client remove "$2" >/dev/null || exit 1
	key=$(on "$1" ls / 2>&1 | grep -o 'the key [^,]*')
	for rights in "${@:3}"; do
		n=$((n + 1))
		echo "client $2 { key = \"${key##* }\" allow = \"$rights:/$2\" squash = none }" >>"$W/n$n/raftfs.conf"
		"$B/raftfs-supervisor" --reload "${supervisor_pid[$n]}"
	done
	cut "$1" 3 && wait_until 10 on "$1" rm "/f$1" || exit 1
}
by_sections 4 four rw rw
by_sections 5 five rw rw ro
writes_beside_n3 4 /four
writes_beside_n3 5 /five
sleep 12
heal
wait "${writers[4]}" && has_lines /four/f4 'old new end'
ok "a mount outlasts a node that lacks its section" $?
wait "${writers[5]}" && has_lines /five/f5 'old new end'
ok "a mount outlasts a node whose section gives it fewer rights" $?
