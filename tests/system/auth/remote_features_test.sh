#!/usr/bin/env bash
# Watches, snapshots and quotas of remote clients, which stay in their directories.
# Client a has /a and is trusted; b has /b and its root is squashed; r reads /b.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
TOP= # the test chooses the directories of its clients
world 2 1
declare -A rights=([a]='rw:/a squash = none' [b]=rw:/b [r]='ro:/b squash = all')
for name in a b r; do
	extra_conf+="client $name { $("$B/raftfs" keygen "$W/$name.key" | grep 'key *=')"
	extra_conf+=" allow = ${rights[$name]} }"$'\n'
done
node_conf 1 >"$W/n1/raftfs.conf"
for name in a b r; do
	sed "s/^self.*/self = $name/; s|/n1/node.key|/$name.key|" "$W/n1/raftfs.conf" >"$W/$name.conf"
done
start 1
wait_until 60 serving

client() { in_node 2 timeout 120 "$B/raftfs" -c "$W/$1.conf" "${@:2}"; } # name args...
mount_client() { # name directory options
	mkdir "$2" && in_node 2 "$MOUNT" -o "$3" "$W/$1.conf" "$2" && mounts+=("$2")
}
put() { echo "$2" | rfs 1 put - "$1"; } # path text
fails_with() { # text command...
	! "${@:2}" >"$W/out" 2>&1 && grep -q "$1" "$W/out" && return 0
	cat "$W/out"
	return 1
}
prints() { # text command...
	local said
	said=$("${@:2}" | xargs)
	[ "$said" = "$1" ] || ! echo "${*:2}: $said"
}
position() { client "$1" watch --no-wait / 2>&1 | awk '{ print $NF }'; } # name
changes() { client "$1" watch --no-wait --since "$2" / 2>/dev/null | command cut -d' ' -f2-; }
snapshots() { client "$1" snapshot list | awk '{ print $NF }'; }
quotas() { client "$@" | awk 'NR > 1 { print $NF }'; }

mount_tree "$W/n1/run/files.sock" "$W/all"
mkdir "$W/all/a" && rfs 1 snapshot create early && mkdir -m 777 "$W/all/b" &&
	wait_until 20 client b ls /
ok "the clients are served" $?

# --- watches
since_a=$(position a) since_b=$(position b)
mkdir -m 700 "$W/all/b/private" && put /b/private/x 1 && put /secret 1 &&
	client a mkdir /dir && rfs 1 mv /a/dir /b/dir && rfs 1 mv /secret /a/file &&
	prints "create /dir remove /dir create /file" changes a "$since_a" &&
	prints "create /private create /dir" changes b "$since_b" &&
	prints "create /private create /dir" changes r "$since_b"
ok "each client watches its own directory, with the rights of its user" $?
fails_with "another directory" client a watch --no-wait --since "$since_b" /
ok "a position belongs to one directory" $?

crossings_are_reported() { # mounted-directory the-same-on-a-node a-path-outside
	PYTHONPATH=tests/system/sessions python3 -B - "$@" <<-'EOF'
		import os, sys
		from notified import events_until, watch
		here, there, outside = sys.argv[1:]
		fd = watch(here, ["."])
		os.makedirs(f"{outside}/content", exist_ok=True)
		os.rename(outside, f"{there}/guest")
		assert events_until(fd, there, "in") == [(1, "create", "guest", True)]
		held = os.open(f"{here}/guest", os.O_PATH)
		os.rename(f"{there}/guest", outside)
		assert events_until(fd, there, "out") == [(1, "delete", "guest", True)]
		os.rename(outside, f"{there}/guest")
		assert os.stat("content", dir_fd=held)
	EOF
}
install -d -o 1000 -m 711 "$W/all/b/home" && mount_client b "$W/b" inotify &&
	crossings_are_reported "$W/b/home" "$W/all/b/home" "$W/all/guest"
ok "inotify reports renames across the border, also where squashed root cannot list" $?
mkdir "$W/all/b/part" && mount_client r "$W/part" inotify,subdir=/part &&
	crossings_are_reported "$W/part" "$W/all/b/part" "$W/all/b/guest"
ok "and across the border of subdir" $?

# --- the past
put /a/file old && put /b/file theirs && rfs 1 snapshot create one && put /a/file new &&
	put /a/added 1 && put /b/file later &&
	prints "early one" snapshots a && prints one snapshots r &&
	prints old client a cat --at one /../file && prints theirs client r cat --at one /file &&
	prints file client a ls --at one / &&
	fails_with "did not exist" client b ls --at early / &&
	fails_with "denied" client b ls --at one /private
ok "snapshots show the client's directory, where it existed" $?
mount_client a "$W/a" lease,commit=5 && mount_client r "$W/r" ro &&
	prints "early one" ls "$W/a/.raftfs/snapshots" && prints one ls "$W/r/.raftfs/snapshots" &&
	echo unsent >"$W/a/late" && rfs 1 snapshot create two &&
	prints "old unsent" cat "$W/a/.raftfs/snapshots/"{one/file,two/late} &&
	prints theirs cat "$W/r/.raftfs/snapshots/one/file" &&
	cp "$W/b/.raftfs/snapshots/one/file" "$W/b/copy" && prints theirs rfs 1 cat /b/copy &&
	fails_with "denied" ls "$W/b/.raftfs/snapshots/one/private"
ok "mounts have .raftfs, also with lease and commit" $?
mount_client a "$W/then" subdir=/.raftfs/snapshots/one && prints old cat "$W/then/"*
ok "a snapshot can be mounted" $?
client a snapshot restore one && prints file ls "$W/a" && prints old cat "$W/a/file" &&
	prints later rfs 1 cat /b/file && fails_with "only to read\|read-only" client r snapshot restore one /file
ok "restore changes only the directory of a client that may write" $?
rfs 1 snapshot window 1h && client r snapshot window | grep -q "window of 1h" &&
	wait_until 20 prints later client r cat --at -1s /file &&
	wait_until 20 prints old cat "$W/a/.raftfs/at/-1s/file"
ok "so does the window" $?
fails_with "on a node" client a snapshot create mine &&
	fails_with "on a node" client a snapshot remove one &&
	fails_with "on a node" client a snapshot window off
ok "snapshots are changed on nodes only" $?

# --- quotas
rfs 1 mkdir -p /a/sub/deep && rfs 1 quota set /a bytes=8MiB && rfs 1 quota set /b bytes=4MiB &&
	rfs 1 quota set /a/sub/deep bytes=2MiB && rfs 1 quota set /b/private files=9 &&
	rfs 1 quota set user=65534 files=99 && rfs 1 quota set user=1000 files=99 &&
	wait_until 20 prints "/ /sub/deep" quotas a quota &&
	wait_until 20 prints "/ user=nobody" quotas r quota list &&
	prints /sub/deep quotas a quota list /sub/deep &&
	client a df --json /sub/deep | grep -q '"total_bytes": *2097152' &&
	prints 4194304 expr $(($(stat -f -c '%b * %S' "$W/b")))
ok "a client sees its quotas and that of its user, and no others" $?
client a status | grep -qE '; [78]\.[0-9]+ MiB free$' &&
	client a status --json | jq -en 'input.available_bytes | . > 0 and . <= 8388608' >/dev/null
ok "its status has the room below its quota" $?
fails_with "on a node" client a quota clear / && fails_with "on a node" client a quota set /sub bytes=1GiB
ok "it changes none" $?

sed "s|^run_dir.*|run_dir = \"$W/n2/run\"|" "$W/a.conf" >"$W/alone.conf"
fails_with raftfs-follower client alone clock
ok "clock says what a client without a follower lacks" $?

# --- another directory takes the path
client b watch / >"$W/watched" 2>&1 &
watcher=$!
wait_until 20 grep -q "watching since" "$W/watched" && mkdir -m 777 "$W/all/next" &&
	put /next/unseen 1 && rfs 1 mv /b /old && rfs 1 mv /next /b
wait $watcher
[ $? = 1 ] && ! grep unseen "$W/watched" && prints "" snapshots b &&
	fails_with "did not exist" client b cat --at one /file && ! cat "$W/r/.raftfs/snapshots/one/file"
ok "the watch ends, and the past of the old directory is gone" $?
