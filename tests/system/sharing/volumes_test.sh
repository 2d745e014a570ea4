#!/usr/bin/env bash
# services/volume against a cluster: copies, drivers that die or compete, and mounts.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
world 3 1
extra_conf="client c2 { $(cat "$W/n2/key.line") allow = rw:/ squash = none }
client c3 { $(cat "$W/n3/key.line") allow = rw:/ }"
node_conf 1 >"$W/n1/raftfs.conf"
for n in 2 3; do
	node_conf 1 | sed "s/^self.*/self = c$n/; s|$W/n1/|$W/n$n/|" >"$W/n$n/raftfs.conf"
done
start 1
wait_until 30 serving 1
# No process has the id 0, so the mounts make no cgroup on this host.
export RAFTFS_SOCKET=$W/n1/run/files.sock RAFTFS_CGROUP_OF=0 PATH=$B:$PATH
VOLUMES=$B/tests/system/programs/volumes
T=$W/tree V=$W/tree/volumes
mounts=("$T" "$W/bound" "$W/at")
mkdir "$T" && raftfs-mount "$RAFTFS_SOCKET" "$T" || exit

vol() { "$VOLUMES" "$@" >"$W/said" 2>>"$W/driver.log" || { cat "$W/said" && false; }; }
gives() { # pattern argument...
	vol "${@:2}" >/dev/null 2>&1
	grep -q "$1" "$W/said" || { cat "$W/said" && false; }
}
remotely() { RAFTFS_SOCKET=$W/n$1/raftfs.conf in_node "$1" "$VOLUMES" "${@:2}"; } # N argument...
is_empty() { [ -d "$1" ] && [ -z "$(ls -A "$1")" ]; }
has_no_moment() { rfs 1 snapshot list >"$W/moments" && ! grep volume-copy "$W/moments"; }
is_tidy() { is_empty "$V/.work" && is_empty "$V/.trash" && has_no_moment; }
stored_kib() { du -sk --exclude='*.mdb' --exclude=raftd "$W/n1/data" | awk '{ print $1 }'; }

# Two drivers run until all remains are gone.
tidy_up() {
	local n pids=() status
	for n in 1 2; do
		"$VOLUMES" list '' then=stay abandoned_s=1 >>"$W/driver.log" 2>&1 &
		pids+=($!)
	done
	wait_until 15 is_tidy
	status=$?
	kill "${pids[@]}"
	wait "${pids[@]}"
	return $status
}

picture() ( # directory
	cd "$1" || exit
	find . -printf '%p %y %m %U:%G %n %T@ %l\n' -type f -printf '%p %s %b\n' | sort
	find . -print0 | sort -z | xargs -0 getfattr -hd -m - -e hex
	find . -type f -size -99M -exec cksum {} + | sort
	stat -c %t:%T device
	dd if=sparse bs=1 skip=5G count=6 status=none
)
is_copy() { picture "$1" | diff "$W/picture" -; } # directory

# --- requests

vol create a bytes=0x10000000 && first=$(cat "$W/said") && gives "$first" create a bytes=1000 &&
	gives ^EXIST create a bytes=0x20000000
ok "a repeated request gives the same volume, and a larger one is refused" $?
gives bytes=536870912 expand a bytes=0x20000000 && gives bytes=536870912 expand a bytes=1000
ok "a quota only grows" $?
vol create b && vol create c && gives '^a b more' list '' most=2 && gives '^c end' list b most=1
ok "a listing has pages" $?
vol claim b host=h1 && vol claim b host=h1 && vol claim b host=h2 && gives '^NOTEMPTY.*h1, h2' delete b &&
	vol release b host=h1 && vol release b host=h1 && gives ^NOTEMPTY delete b &&
	vol release b host=h2 && vol delete b && vol delete b && gives ^NOENT claim b host=h1
ok "a volume is deleted only after its last claim" $?

restore() { rfs 1 snapshot restore --undo-for 0 "$@" >/dev/null; }
keeps_users() { # path
	touch "$V/b/data/new" && restore used "$1" && [ ! -e "$V/b/data/new" ] &&
		[ "$(ls "$V/b/claims")" = now ] && getfattr -n trusted.volume.mount.1.1 "$V/b" >/dev/null 2>&1
}
vol create b && vol claim b host=before && mkdir "$V/b/data/claims" && touch "$V"/b/data/{record,claims/kept} &&
	rfs 1 snapshot create used >/dev/null && vol release b host=before && vol claim b host=now &&
	setfattr -n trusted.volume.mount.1.1 -v now "$V/b" && for_each keeps_users /volumes/b /volumes /
ok "a restore does not change which hosts use a volume" $?
restore --to /volumes/b2 used /volumes/b && is_empty "$V/b2/claims" && [ -e "$V/b2/data/claims/kept" ] &&
	rm -r "$V"/{b,b2} && rfs 1 snapshot remove used
ok "a restored copy has no claims, but its data may have that name" $?

# --- ids and paths

mkdir -p "$T/outside/data" "$V/foreign/data" && cp "$V/a/record" "$T/outside" &&
	ln -s ../outside "$V/link" && ln -s volumes "$T/alias" && rfs 1 snapshot create old >/dev/null
is_no_id() { gives ^NOENT find "$1" && gives ^NOENT create x "from=$1" && vol delete "$1"; }
for_each is_no_id '' . .. ../outside /outside a/data .work foreign && gives ^CORRUPT delete link &&
	gives ^EXIST create foreign && [ -d "$T/outside/data" ] && [ -d "$V/foreign/data" ] &&
	gives '^a c end' list ''
ok "no id reaches a directory that is no volume" $?
gives '^outside+' create ../outside && gives ^INVALID claim a host=../x && gives ^INVALID release a host=../record
ok "nor does a name or a host" $?
is_no_path() { gives '^INVALID\|^NOENT' create x "path=$1"; }
for_each is_no_path / outside /volumes //volumes/./a /outside/../volumes /alias/a /volumes/.trash \
	/outside/record /.raftfs/snapshots/old/volumes
ok "no existing directory shows the records" $?
rfs 1 snapshot remove old
vol create x path=/outside/ && gives ^INVALID expand x bytes=1 && vol delete x && [ -d "$T/outside/data" ]
ok "an existing directory outlasts its volume" $?

# --- copies

(
	set -e
	cd "$V/a/data"
	mkdir -p deep/{1,2}/below many
	head -c 64M /dev/urandom >large
	echo linked >deep/1/file && ln deep/1/file deep/2/below/same && ln deep/1/file third
	ln -s /outside absolute && ln -s ../../../outside relative && chown -h 5:6 relative
	truncate -s 1T sparse && echo island | dd of=sparse bs=1G seek=5 conv=notrunc status=none
	mkfifo fifo && mknod device c 1 3
	echo program >setid && chown 7:8 setid && chmod 6755 setid && setcap cap_net_raw=p setid
	setfattr -n user.note -v text third . && setfattr -n trusted.empty deep
	setfacl -m u:9:rw third && setfacl -m d:g:10:rx,u:11:x deep && chmod g+s deep
	ln third many/last && setfattr -n user.large -v "$(seq -s, 3000)" deep/2 setid
	chown 12:13 . && chmod 1770 .
	seq -f many/%g 300 | xargs -P 8 -n 20 touch
	touch -d 2001-02-03 deep/1 large
)
picture "$V/a/data" >"$W/picture"
before=$(stored_kib)
gives 'ready=1 bytes=536870912' create clone from=a && is_copy "$V/clone/data" &&
	[ "$V/clone/data/third" -ef "$V/clone/data/deep/1/file" ] && grep -q 'many/150' "$W/picture"
ok "a clone has the links, attributes, ACLs, holes and devices of its source" $?
(($(stored_kib) - before < 32000 && before > 64000)) && has_no_moment
ok "it shares the data, and keeps no snapshot of the cluster" $?
gives ^RANGE create tiny from=a bytes=1000 && vol create loose path=/volumes/a/data/deep/1 &&
	gives ^RANGE create tiny from=loose bytes=1 && gives ^NOENT find tiny
ok "a copy that does not fit is refused" $?
vol create a kind=snapshot from=clone && echo changed >"$V/clone/data/third" && vol delete clone &&
	vol create back from=a from_kind=snapshot && is_copy "$V/back/data" && is_copy "$V/a/data"
ok "a snapshot outlasts changes of its source, and its deletion" $?
gives '^end' list '' from=a && gives '^a end' list '' kind=snapshot from=clone
ok "a listing by source does not take a snapshot for the volume with its id" $?

mkdir "$T/team" && chgrp 20 "$T/team" && chmod g+s "$T/team" && setfacl -m d:u:21:rwx "$T/team" &&
	rfs 1 quota set /team bytes=1GiB >/dev/null
vol create a root=/team path=/volumes/a/data && vol create b root=/team from=a &&
	is_copy "$T/team/b/data" && vol create c root=/team && [ "$(stat -c %a:%g "$T/team/c/data")" = 755:0 ]
ok "volumes inherit no ACL or group from the root" $?
vol delete b root=/team && vol delete c root=/team && [ "$(ls "$T/team")" = a ]
ok "they can be deleted below a quota" $?

# --- drivers that die or compete

gives ready=0 create frozen kind=snapshot from=back wait_s=0 then=kill &&
	moment=$(grep -o 'created=.*' "$W/said") && gives "$moment" find frozen kind=snapshot &&
	rm -r "$V/back/data/deep" && echo later >>"$V/back/data/large" &&
	gives "ready=1.*$moment" create frozen kind=snapshot from=back && is_copy "$V/.snapshots/frozen/data"
ok "a copy keeps its moment when its driver is killed and its source changes" $?
gives ready=0 create mixed from=a from_kind=snapshot wait_s=0 then=kill && touch "$V/a/data/new" &&
	vol create mixed from=a && [ -e "$V/mixed/data/new" ]
ok "a copy of another source does not take that moment" $?
gives ready=0 create cancelled from=a wait_s=0 then=kill && vol delete cancelled && is_empty "$V/.work"
ok "deleting cancels an unfinished copy" $?
vol delete back then=kill >/dev/null 2>&1
gives ready=0 create abandoned from=a wait_s=0 then=kill && gives ^NOENT find back && ! is_tidy && tidy_up &&
	[ -d "$T/outside/data" ]
ok "other drivers remove the work and the trash of dead ones, and follow no link" $?

half_delete() { vol create half && (cd "$V/half" && xargs rm -r <<<"$1"); } # names
ends_delete() { half_delete "$1" && gives ^NOENT claim half host=h && vol delete half && [ ! -e "$V/half" ]; }
creates_anew() { half_delete "$1" && vol create half && vol claim half host=h && vol release half host=h; }
for_each ends_delete claims 'claims data' 'claims data record'
ok "a repeated deletion ends one that died after any step" $?
for_each creates_anew 'claims data' 'claims data record'
ok "the name is free once the data is gone" $?

agree() { # argument...
	seq 4 | xargs -P 4 -I{} "$VOLUMES" "$@" >"$W/all" && [ "$(sort -u "$W/all" | wc -l)" -le 1 ] && return
	cat "$W/all"
	return 1
}
picture "$V/a/data" >"$W/picture"
agree create raced root=/fresh/root && agree create raced from=a && is_copy "$V/raced/data" &&
	agree delete raced && tidy_up
ok "four drivers at once create, copy and delete one volume" $?

# --- remote clients

echo kept >"$V/c/data/file" && vol create c kind=snapshot from=c &&
	remotely 2 create far from=c from_kind=snapshot >/dev/null && grep -q kept "$V/far/data/file" &&
	remotely 2 create sized bytes=1000 | grep -q ^PERM && remotely 2 delete far
ok "a remote client restores and deletes, but sets no quota" $?
mkdir -m 777 "$T/open" && remotely 3 create v root=/open | grep -q '^PERM.*squash none' && [ ! -e "$T/open/v" ]
ok "one whose root is squashed learns that, and leaves no volume" $?

# --- mounts

vol mount a at="$W/at" && vol mount a at="$W/at/" && [ "$(grep -c " $W/at " /proc/mounts)" = 1 ] &&
	gives total=536870912 check "$W/at" && gives ^EXIST mount c at="$W/at" && gives ^EXIST unmount "$T" &&
	gives ^INVALID mount c at="$W/other" options=subdir=/
ok "a volume is mounted once, and other mounts are left alone" $?
! strace -f -o /dev/null -e trace=mount_setattr -e inject=mount_setattr:error=ENOSYS \
	"$VOLUMES" bind "$W/at" at="$W/bound" access=ro >"$W/said" && grep -q '^NOTSUP.*Linux 5.12' "$W/said" &&
	! mountpoint -q "$W/bound"
ok "an old kernel refuses a read-only bind, and leaves no writable one" $?
vol bind "$W/at" at="$W/bound" access=ro && vol bind "$W/at" at="$W/bound" access=ro &&
	gives ^EXIST bind "$W/at" at="$W/bound" && touch "$W/bound/x" 2>&1 | grep -q Read-only && touch "$W/at/x"
ok "a bind can be read-only" $?
mapfile -t pids < <(pgrep -f "fsname=test:.* $W/at\$")
mapfile -tO ${#pids[@]} pids < <(pgrep -P "${pids[0]}")
kill -STOP "${pids[@]}" && gives ^TIMEDOUT check "$W/at"
ok "a mount that hangs does not hold the driver" $?
kill -KILL "${pids[@]}" && wait_until 10 gives ^CLOSED check "$W/bound" && vol mount a at="$W/at" &&
	vol bind "$W/at" at="$W/bound" && [ -e "$W/bound/x" ]
ok "a dead mount and its bind are replaced" $?
vol delete a && tidy_up && wait_until 10 gives ^STALE check "$W/at" && vol create a &&
	vol mount a at="$W/at" options=commit=300 && is_empty "$W/at"
ok "so is the mount of a deleted volume" $?
burst "$W/at" && touch "$W"/at/{1..5} && vol unbind "$W/bound" && vol unbind "$W/bound" && [ ! -e "$W/bound" ] &&
	vol unmount "$W/at" && vol unmount "$W/at" && is_empty "$W/at" && [ -e "$V/a/data/5" ]
ok "unbinding and unmounting can be repeated, and lose nothing" $?

# --- no write arrives after an unmount (F40)

server_of() { pgrep -f "fsname=test:.* $1\$"; }
kill_mount() { # mount-point
	local server watcher
	server=$(server_of "$1") && watcher=$(pgrep -P "$server") &&
		kill -STOP "$server" "$watcher" && kill -KILL "$watcher" "$server"
}
mounts+=("$W/dirty" "$W/dead")
vol mount a at="$W/at" && vol own "$W/at" && vol own "$W/at" && vol mount a at="$W/dead" options=session=60s &&
	gives "^BUSY.*host $(uname -n) owns" own "$W/dead" && exec {held}>"$W/at/held" && vol unmount "$W/at" &&
	! echo late 2>/dev/null 1>&"$held" && vol own "$W/dead"
ok "a volume has one owner, and an unmount stops also a mount that is held open" $?
exec {held}>&-
vol mount c at="$W/at" && raftfs-mount --volume use "$W/at" && kill_mount "$W/dead" &&
	vol mount c at="$W/dirty" options=commit=300 && burst "$W/dirty"
umount "$T"
crash 1
touch "$W/dirty/20"
"$VOLUMES" unmount "$W/dirty" >"$W/dirty.said" 2>>"$W/driver.log" &
refused=$!
vol unmount "$W/at" && gives '^TIMEDOUT.*can still arrive' unmount "$W/dead" && ! wait $refused &&
	grep -q ^TIMEDOUT "$W/dirty.said"
ok "in an outage an idle mount is unmounted, but none that is dead or has changes" $?
start 1
wait_until 30 serving 1 && wait_until 30 vol unmount "$W/dirty" && rfs 1 stat /volumes/c/data/20 >/dev/null &&
	vol unmount "$W/dead" && vol mount a at="$W/at" options=exclusive && vol unmount "$W/at" &&
	! compgen -G "$W/.*.session"
ok "a later driver commits the one, and ends the session of the other" $?

stop 1
timeout 25 "$VOLUMES" unmount "$W/at" then=rest
ok "a driver stops in an outage before the 30 s of a request" $?
