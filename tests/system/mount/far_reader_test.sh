#!/usr/bin/env bash
# Rules K8, K12 and K17 to K19: a distant mount pays no round trip for each file of a tree, and still sees each change.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. tests/system/lib/cable.sh
. tests/system/lib/far.sh

needs_fuse
TOP= # both mounts show the whole tree
world 2 1
near=$W/near far=$W/far source=$W/source
cable_start 20 'allow = rw:/ squash = none' && mount_tree "$(sockets_from 1)" "$near" commit=5 || exit 1
mounts+=("$far")
mkdir -p "$far" "$source"/d{1..8}
for file in "$source"/d{1..8}/f{1..50}; do echo "$file" >"$file"; done
setfattr -n user.a -v 1 "$source"/d[12]/* && for name in f{1..50}; do ln -s "$name" "$source/d3/$name.link"; done
cp -a "$source" "$near/t" && mkdir "$near/long" && touch "$near"/long/{1..6000} && sync "$near" || exit 1

mount_anew() { { ! mountpoint -q "$far" || umount "$far"; } && (far_mount 2 -o "fast,nosuspend${1:+,$1}" "$far"); }
# Like git and make, it knows the names without a listing, and looks for some that are absent.
look() { (cd "$1" && stat -c '%n %s %a' d{1..8}/f{1..50} && ! stat d{1..8}/none{1..20} 2>/dev/null); }
has_looked() { look "$near/t" | cmp - "$W/out"; }
pack() { tar --xattrs --acls --sort=name --pax-option=delete=atime,delete=ctime -cf - -C "$1" . | md5sum; }

mount_anew && takes_below 150 look "$far/t" && has_looked
ok "misses list their directories" $?
record_log 1
recorder=$!
returns=$(entries ' return-lease')
in_node 2 "$B/raftfs-mount" --sleep pre && (($(entries ' return-lease') > returns)) && in_node 2 "$B/raftfs-mount" --sleep post
ok "the mount returns its lease before a suspend" $?
kill "$recorder"
echo longer >>"$near/t/d4/f7" && chmod 600 "$near/t/d8/f50" && sync "$near" && takes_below 40 look "$far/t" && has_looked
ok "the next use regains the whole lease, and sees what has changed meanwhile" $?
mkdir "$far/own" && touch "$far"/own/{1..100} && sync "$far" && takes_below 40 look "$far/t" && has_looked
ok "a batch of the mount's own changes leaves the rest of its cache valid" $?

mount_anew && takes_below 120 pack "$far/t" && [ "$(<"$W/out")" = "$(pack "$near/t")" ]
ok "contents, link targets and extended attributes come ahead" $?
mount_anew && ls -lR "$far/t" >/dev/null && cat "$far"/t/d1/f{1..8} >/dev/null && for file in "$near"/t/d{1,2}/f{1..50}; do
	echo other | dd of="$file" conv=notrunc status=none
done && sync "$near" && diff -r "$near/t" "$far/t"
ok "a file that changes after it was fetched ahead is read anew" $?

# The cache has room for the attributes of 2,600 names.
mount_anew cache=2MiB && takes_below 200 ls -ln "$far/long" && [ "$(wc -l <"$W/out")" = 6001 ]
ok "a listing may be longer than the cache" $?
