#!/usr/bin/env bash
# The blocks of docs/BACKUPS.md that get files back, keep a copy at another site, and rescue a node.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh

empty_world 3
disk=$W/disk
mkdir "$disk" && mount -t tmpfs -o size=16m disk "$disk" || exit 1
mounts+=("$disk")

follow() { # heading number: all these blocks are for n1
	manual_block BACKUPS.md "$1" "$2" |
		sed "s| /backup| $disk|; s|/etc/raftfs|$W/n1|; s|=sftp:.*|=$W/restic RESTIC_CACHE_DIR=$W/cache|
			s|^raftfs|$B/raftfs -c $W/n1/raftfs.conf|" >"$W/recipe" &&
		grep -qx '# on n1' "$W/recipe" && in_node 1 timeout 100 bash -e "$W/recipe" >"$W/out" 2>&1 </dev/null && return
	cat "$W/out"
	return 1
}
has_home() { rm -rf "$W/copy" && on 1 get -r "$1" "$W/copy" 2>/dev/null && diff -r "$W/home" "$W/copy"; } # path

mkdir -p "$W"/home/{ann/thesis,ann/photos,bob}
for name in ann/thesis/ch1 ann/photos/{cat,dog} bob/notes; do echo "the secret of $name" >"$W/home/$name"; done
{
	as_node 1 init && as_node 2 join 10.77.7.1 "$(token_in "$W/said1")" &&
		as_node 3 join 10.77.7.1 "$(token_in "$W/said2")" && on 1 put -r "$W/home" /home &&
		on 1 backup schedule "$disk" && on 1 backup schedule run &&
		on 1 rm -r /home/ann/thesis /home/bob/notes /home/ann/photos/cat
} >"$W/out" 2>&1 || { cat "$W/out" && exit 1; }

follow 'Get files back' 1 && grep -q '/home/ann/thesis/ch1' "$W/out" && has_home /home
ok "deleted paths are found and restored" $?

site='An encrypted copy at another site'
export RESTIC_REPOSITORY=$W/restic RESTIC_PASSWORD_FILE=$W/n1/restic.password RESTIC_CACHE_DIR=$W/cache
echo test >"$RESTIC_PASSWORD_FILE" && restic -q init && follow "$site" 1 && ! grep -rqa secret "$W/restic" &&
	on 1 status | grep -q 'the copy at another site is [0-9]* s old' && find "$disk" -mindepth 1 -delete && follow "$site" 2 &&
	on 1 restore --only /home --into /fetched 2>/dev/null && has_home /fetched
ok "the copy at another site is encrypted, and gives the files back" $?

crash 2 && crash 3
is_offered() { on 1 members rescue | grep -q -e '--give-up n2,n3'; }
wait_until 20 is_offered && { follow 'A majority is lost' 1 >/dev/null; grep -q 'Nothing was changed' "$W/out"; } &&
	follow 'A majority is lost' 2 && has_home /home && on 1 backup status >/dev/null && [ -n "$(token_in "$W/out")" ]
ok "the last node goes on alone, with its files and its backups" $?
