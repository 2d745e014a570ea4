#!/usr/bin/env bash
# A cluster of the previous release is upgraded node by node, and then its mounts, while
# programs write through them. A node can go back.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/releases.sh
. tests/system/lib/releases.sh
# shellcheck source=tests/system/lib/held.sh
. tests/system/lib/held.sh

needs_fuse
build_earlier
kinds=(rw fast)

# One descriptor stays open through the whole upgrade.
write_lines() { # kind
	local dir=$W/$1/$1 count=0
	mkdir "$dir" && exec 3>>"$dir/lines" || return
	until [ -e "$W/stop" ]; do
		echo $((++count)) >&3 && echo $count >"$dir/new" && mv "$dir/new" "$dir/last" &&
			echo $count >>"$W/$1.lines" || return
		((count % 10)) || sync "$dir/lines" || return
		sleep 0.02
	done
	sync "$dir"/{lines,last,}
}
has_written() { [ "$(wc -l <"$W/$1.lines")" -ge "$2" ]; } # kind count
goes_on() { wait_until 10 has_written "$1" $(($(wc -l <"$W/$1.lines") + 20)); } # kind

earlier_world
start 1 2 3
lists() { old_rfs "$1" ls /; } # N
wait_until 30 for_each lists 1 2 3 && old_rfs 1 put "$B/raftfs" /large 2>/dev/null
ok "a cluster of $EARLIER stores a file" $?
mkdir "$W/backups" && mount -t tmpfs disk "$W/backups" && mounts+=("$W/backups") &&
	old_rfs 1 backup schedule "$W/backups" >/dev/null && old_rfs 1 backup schedule run &>/dev/null
ok "and makes a scheduled backup" $?
earlier_version=$("$earlier/build/raftfs" --version)
number=${earlier_version##* }
# n3 will call itself 0.24.0. old_nodes_test.sh has the real programs of such releases.
mkdir "$W/aged" && cp "$earlier"/build/raftfs-* "$W/aged" &&
	LC_ALL=C sed -i "s/${number//./[.]}/0.24.0/g" "$W/aged/raftfs-raftd" &&
	stop 1 3 && programs[3]=$W/aged && start 3 && wait_until 30 lists 3 && refuses_start 1
ok "this release does not start beside a node that calls itself 0.24.0" $?
stop 3
programs[3]=$earlier/build
start 1 3
wait_until 30 for_each lists 1 2 3

declare -A writer=()
for kind in "${kinds[@]}"; do
	mkdir "$W/$kind" && mounts+=("$W/$kind") && touch "$W/$kind.lines" &&
		"$earlier/build/raftfs-mount" -o "$kind" "$(sockets_from 1)" "$W/$kind"
	ok "$kind: it is mounted" $?
	write_lines "$kind" &
	writer[$kind]=$!
done
for_each goes_on "${kinds[@]}"
ok "programs write" $?

use() { # N program-directory
	stop "$1"
	programs[$1]=$2
	start "$1"
	wait_until 30 lists "$1" && for_each goes_on "${kinds[@]}"
}
upgrade() { # N...
	local n
	for n; do
		use "$n" "$B"
		ok "n$n is upgraded, and they go on" $?
	done
}
says() { grep -q "$1" <<<"$(rfs 1 status)"; } # pattern
in_top() { rfs "$1" top -n 1 -i 100ms | grep "^$2" >/dev/null; } # N row

far_rfs "$B" put "$B/raftfs" /far && rfs 3 cat /far | cmp - "$B/raftfs"
ok "upgraded clients use the nodes of $EARLIER" $?
upgrade 1 2
if [ "$earlier_version" = "$("$B/raftfs" --version)" ]; then
	skip "status tells which node has which version" "both are $earlier_version"
else
	wait_until 30 says 'upgrade:.* on n1 n2, .* on n3'
	ok "status tells which node has which version" $?
fi
wait_until 30 in_top 1 'n3 ' && wait_until 30 in_top 3 'n3  *storaged'
ok "top shows a node of the earlier version, and works there" $?
make_leader 1
common=$(sed -n 's/^#define COMMAND_VERSION \([0-9]*\)u/\1/p' "$earlier/storaged/core/command.h")
wait_until 30 says "cluster version ${common:?}"
ok "the cluster has the version of both releases" $?
for_each goes_on "${kinds[@]}" && use 2 "$earlier/build"
ok "n2 goes back after an upgraded node has led, and they go on" $?
upgrade 2
upgrade 3
has_one_version() { ! says upgrade: && says ', version .*, cluster version 33'; }
wait_until 30 has_one_version && for_each goes_on "${kinds[@]}"
ok "all nodes run one version, and the earlier mounts go on" $?
far_rfs "$earlier/build" rm /far
ok "so does a remote client of $EARLIER" $?
runs_new_program() { # kind
	local pid
	pid=$(pgrep -of "raftfs-mount .*$W/$1\$") && [ "/proc/$pid/exe" -ef "$B/raftfs-mount" ]
}
"$B/raftfs-mount" --upgrade "${kinds[@]/#/$W/}" && for_each runs_new_program "${kinds[@]}" &&
	for_each goes_on "${kinds[@]}"
ok "the mounts are upgraded in place, and they go on" $?

touch "$W/stop"
is_whole() { # N
	rfs "$1" cat "/$kind/lines" | cmp - "$W/$kind.lines" && rfs "$1" cat /large | cmp - "$B/raftfs" &&
		[ "$(rfs "$1" cat "/$kind/last")" = "$(tail -n 1 "$W/$kind.lines")" ]
}
for kind in "${kinds[@]}"; do
	wait "${writer[$kind]}"
	ok "$kind: no call has failed" $?
	for_each is_whole 1 2 3
	ok "$kind: each node has each line once" $?
done

rfs 1 backup schedule run &>"$W/said" && rfs 1 backup verify "$W"/backups/000002-*-incr.tar >/dev/null &&
	rfs 1 restore --into /back "$W/backups" 2>"$W/said" && rfs 1 cat /back/large | cmp - "$B/raftfs" &&
	rfs 1 cat /back/rw/lines | cmp - "$W/rw.lines"
ok "the schedule continues the earlier release's chain, which restores" $?

stop 3 2 && start 2 && wait_until 60 lists 2 && make_leader 2 && rfs 2 quota set user=1001 bytes=1GiB &&
	wait_until 30 says 'cluster version 33'
ok "the version stays after a restart while a node is away" $?
stop 1
programs[3]=$W/aged
start 3 1
wait_until 30 says 'n3 runs a release before 0.25.0' && wait_until 30 lists 1 && rfs 1 mkdir /after
ok "a node that is too old is refused when it returns" $?

# --- a new cluster takes the place of this one (M10)
mkdir "$W/old" && mounts+=("$W/old") && make_logs 1 /logs &&
	"$earlier/build/raftfs-mount" "$W/n1/run/files.sock" "$W/old" && hold old mount "$W/old/logs" &&
	goes_on_with old && stop 1 2 3 && rm -r "$W/n1/data" && mkdir "$W/n1/data" &&
	FOUNDERS=1 node_conf 1 >"$W/n1/raftfs.conf" && start 1 && wait_until 60 serving 1 && make_theses 1 &&
	wait_until 10 gets_eio old && theses_are_sound 1
ok "a new cluster refuses the earlier release's mount" $?
"$B/raftfs-mount" "$W/n1/run/files.sock" "$W/old" && cmp "$W/old/ann/ch1" "$W/theses/ch1"
ok "and a mount command replaces it" $?
