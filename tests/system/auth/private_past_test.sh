#!/usr/bin/env bash
# The default window of `raftfs init` shows nobody anything new, and can forget.
# Alice and Bob are in one group. They ask through the command, local mounts and remote clients.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh

needs_fuse
empty_world 5
alice() { setpriv --reuid 1001 --regid 1001 --groups 2000 "$@"; }
bob() { setpriv --reuid 1002 --regid 1002 --groups 2000 "$@"; }
cli=("$B/raftfs" -s "$W/n1/run/files.sock")
denied() { refuses '[Pp]ermission denied' "$@"; }
prints() { # text command...
	local said
	said=$("${@:2}" | xargs)
	[ "$said" = "$1" ] || ! echo "${*:2}: $said"
}
mount_at() { # host source name options
	mkdir "$W/$3" && in_node "$1" "$B/raftfs-mount" -o "$4" "$2" "$W/$3" && mounts+=("$W/$3")
}
mount_client() { # host name mount-options options-of-client-add...
	on "$1" join 10.77.7.1 "$(on 1 client add -q "$2" / "${@:4}")" >/dev/null &&
		mount_at "$1" "$W/n$1/raftfs.conf" "$2" "$3"
}
# Prints the present time. Only the window keeps its tree afterwards.
mark() {
	local ns
	ns=$(on 1 snapshot create --json mark | sed -E 's/.*"time_ns": *([0-9]+).*/\1/') &&
		on 1 snapshot remove mark && date -u -d "@${ns:0:-9}.${ns: -9}" +%FT%T.%NZ
}

as_node 1 init && grep -q 'A window keeps' "$W/said1" &&
	on 1 snapshot window --json | jq -e '.default and .window_ns == 7 * 86400e9' >/dev/null
ok "init turns the default window on, and says so" $?
m=$W/plain
mount_at 1 "$W/n1/run/files.sock" plain window,suid,dev && mount_at 1 "$W/n1/run/files.sock" fast window,fast,suid,dev &&
	mount_at 1 "$W/n1/run/files.sock" cached window,attr_timeout=60s,suid,dev &&
	mount_at 1 "$W/n1/run/files.sock" usual rw &&
	mount_client 2 trusted window,fast,suid,dev --squash none && mount_client 3 squashed window &&
	mount_client 4 kiosk window,dev --squash all --anon-uid 1002 --anon-gid 2000 || exit 1

mkdir -m 1777 "$m/tmp" && install -d -g 2000 -m 770 "$m/team" "$m/closed" &&
	alice sh -ec "umask 022; cd '$m'
		for name in tmp/gone tmp/stays tmp/taken team/gone closed/own; do echo secret >\$name; done
		ln -s secret tmp/link; setfattr -n user.note -v secret tmp/stays" &&
	bob sh -c "echo mine >'$m/tmp/bobs'" && at=$(mark) &&
	rm "$m"/tmp/{gone,link,bobs} "$m/team/gone" && echo public >"$m/tmp/stays" &&
	setfattr -x user.note "$m/tmp/stays" && chown 1002 "$m/tmp/taken" && chmod 700 "$m/closed" || exit 1

# --- the command
prints 'secret secret' alice "${cli[@]}" cat --at "$at" /tmp/gone /team/gone 2>/dev/null &&
	prints secret "${cli[@]}" cat --at "$at" /closed/own 2>/dev/null
ok "the owner reads deleted files in shared directories, and root reads all" $?
denied bob "${cli[@]}" cat --at "$at" /tmp/gone && denied bob "${cli[@]}" cat --at "$at" /tmp/stays &&
	prints 'bobs stays taken' bob "${cli[@]}" ls --at "$at" /tmp 2>/dev/null
ok "another user reads no old content, and lists no deleted names" $?
denied bob "${cli[@]}" cat --at "$at" /tmp/taken && denied alice "${cli[@]}" cat --at "$at" /tmp/taken &&
	denied alice "${cli[@]}" cat --at "$at" /closed/own && denied bob "${cli[@]}" ls --at "$at" /closed
ok "a later chown of a file and a later chmod of a directory count" $?
denied bob "${cli[@]}" snapshot restore --to /tmp/stolen "$at" /tmp/stays && ! grep -qs secret "$m/tmp/stolen" &&
	alice "${cli[@]}" snapshot restore --to /tmp/back "$at" /tmp/gone >/dev/null 2>&1 && prints secret cat "$m/tmp/back"
ok "a restore copies only the user's own files" $?
rm -f "$m/tmp/stolen"
echo changed >"$m/tmp/back"
bob sh -c "echo new >'$m/tmp/bobs'" && bob "${cli[@]}" snapshot restore "$at" /tmp/bobs >/dev/null 2>&1 &&
	point=$(on 1 snapshot list --undo | grep -o '\.undo-1002-[0-9]*' | tail -n 1) && rm "$m/tmp/back" &&
	prints new bob "${cli[@]}" cat --at "$point" /tmp/bobs 2>/dev/null &&
	denied bob "${cli[@]}" cat --at "$point" /tmp/back && denied bob cat "$m/.raftfs/snapshots/$point/tmp/back"
ok "a user's undo point is no way round" $?
! bob "${cli[@]}" log >"$W/out" 2>&1 && ! grep -q gone "$W/out" &&
	! bob "${cli[@]}" backup - >"$W/out" 2>&1 && ! grep -q secret "$W/out"
ok "the log and backups are not for ordinary users" $?

# --- mounts; the owner goes first, so that the kernel has all in its caches
hides_from_bob() { # directory of the moment
	denied bob cat "$1/tmp/gone" && denied bob cat "$1/tmp/stays" && denied bob cp "$1/tmp/stays" /dev/null &&
		denied bob stat "$1/tmp/gone" && denied bob readlink -v "$1/tmp/link" && denied bob ls "$1/closed" &&
		prints 'bobs stays taken' bob ls "$1/tmp" && prints '' bob getfattr --absolute-names -d "$1/tmp/stays" &&
		refuses 'No such attribute' bob getfattr -n user.note "$1/tmp/stays" && prints mine bob cat "$1/tmp/bobs"
}
for name in plain fast cached trusted squashed; do
	past=$W/$name/.raftfs/at/$at
	prints 'secret secret secret' alice cat "$past"/{tmp/gone,tmp/stays,team/gone} &&
		prints secret alice readlink "$past/tmp/link" && alice ls -l "$past/tmp" >/dev/null &&
		prints secret alice getfattr --absolute-names --only-values -n user.note "$past/tmp/stays" &&
		prints 644 alice stat -c %a "$past/tmp/gone" && hides_from_bob "$past" && denied alice cat "$past/closed/own"
	ok "the $name mount shows the past only to its owners" $?
done
hides_from_bob "$W/kiosk/.raftfs/at/$at" && denied alice cat "$W/kiosk/.raftfs/at/$at/tmp/stays" &&
	denied cat "$W/squashed/.raftfs/at/$at/tmp/stays" && prints secret cat "$W/trusted/.raftfs/at/$at/tmp/stays"
ok "a squashed user has the rights of the anonymous one" $?
mkdir -m 1777 "$W/fast/many" && (cd "$W/fast/many" && seq 4200 | xargs touch) && bob touch "$W/fast/many/last" &&
	crowded=$(mark) && rm -r "$W/fast/many" && sync "$W/fast" && prints last bob ls "$m/.raftfs/at/$crowded/many" &&
	prints last bob "${cli[@]}" ls --at "$crowded" /many 2>/dev/null
ok "a listing goes on after a page of hidden names" $?
bob "${cli[@]}" history /tmp >"$W/out" && ! grep -E 'gone|link' "$W/out" &&
	alice "${cli[@]}" history /tmp >"$W/out" && grep -q gone "$W/out"
ok "history names no deleted file of another user" $?
on 1 snapshot create open >/dev/null && echo later >"$m/tmp/stays" &&
	prints public bob cat "$m/.raftfs/snapshots/open/tmp/stays"
ok "a snapshot keeps its rules" $?
refuses 'No such file' cat "$W/usual/.raftfs/at/$at/tmp/gone" && refuses 'No such file' ls "$W/usual/.raftfs/snapshots/$point" &&
	prints public cat "$W/usual/.raftfs/snapshots/open/tmp/stays" &&
	prints secret alice "${cli[@]}" cat --at "$at" /tmp/gone 2>/dev/null
ok "without the option, the window and its undo points have no path" $?

# --- programs and devices
mkdir "$m/bin" && install -m 6755 /usr/bin/id "$m/bin/id" && install /bin/cat "$m/bin/cat" && install /bin/cat "$m/bin/nscat" &&
	setcap cap_net_raw+ep "$m/bin/cat" && setcap -n 1002 cap_net_raw+ep "$m/bin/nscat" && mknod -m 666 "$m/bin/zero" c 1 5 &&
	on 1 snapshot create armed >/dev/null || exit 1
gives_rights() { # directory; prints those that Bob gets
	[ "$(bob "$1/id" -u) $(bob "$1/id" -g)" = '1002 1002' ] || echo ids
	bob "$1/cat" /proc/self/status | grep -q '^CapEff:.0*$' || echo capability
	! bob head -c 1 "$1/zero" &>/dev/null || echo device
}
describe() { (cd "$1" && stat -c '%n %A %t:%T' -- * && find . -perm -6000 && getcap -n -- *); } # directory
for name in plain fast cached trusted; do
	past=$W/$name/.raftfs/snapshots/armed/bin
	prints 'ids capability device' gives_rights "$W/$name/bin" && diff <(describe "$m/bin") <(describe "$past") &&
		prints '' gives_rights "$past" && denied bob "$past/nscat" /dev/null &&
		bob bash -c "exec 3<'$past/id' && stat -L /dev/fd/3 >/dev/null && exec /dev/fd/3 -u" | grep -qx 1002
	ok "on the $name mount, a snapshot shows set-id bits, capabilities and devices, but gives no rights" $?
done
head -c 1 "$W/kiosk/bin/zero" >/dev/null && ! head -c 1 "$W/kiosk/.raftfs/snapshots/armed/bin/zero" &>/dev/null
ok "nor does a device on a mount whose kernel checks no modes" $?
cp -a "$m/.raftfs/snapshots/armed/bin" "$m/copied" && diff <(describe "$m/bin") <(describe "$m/copied") &&
	on 1 snapshot remove armed
ok "cp -a copies them" $?

# --- a later client; a fast mount has not yet sent the removal
join_late() { on 5 join --replace 10.77.7.1 "$1" >/dev/null; } # token
watched() { on 5 watch --since 1 --no-wait / 2>/dev/null | sed 's/^[^ ]* //'; }
mkdir -p "$W/fast/share/sub" && echo secret | tee "$W/fast/share/sub/early" >"$W/fast/share/kept" && sync "$W/fast" &&
	early=$(mark) && touch "$W/fast/share/sub/"{1..20} && rm "$W/fast/share/sub/"* &&
	join_late "$(on 1 client add -q late /share --squash none)" && mark >/dev/null && on 1 rm /share/kept &&
	refuses 'admitted after' on 5 cat --at "$early" /sub/early && on 5 history / >"$W/out" && ! grep early "$W/out" &&
	prints 'remove /kept' watched && on 5 undelete /kept >/dev/null && prints secret on 5 cat /kept
ok "a client sees the past only from its admission on" $?
since=$(mark) && on 1 rm /share/kept && join_late "$(on 1 rekey -q late)" &&
	prints secret on 5 cat --at "$since" /kept 2>/dev/null && watched | grep -q kept &&
	refuses 'admitted after' on 5 cat --at "$early" /sub/early
ok "a rekey is no new admission" $?
on 1 client remove late >/dev/null && join_late "$(on 1 client add -q late /share --squash none)" &&
	refuses 'admitted after' on 5 cat --at "$since" /kept && prints '' watched
ok "a client that is removed and added again is new" $?

# --- status, backups
sleep 1
on 1 status | grep -q '; window reaches back [0-9]* \(s\|min\)$' &&
	on 1 status --json | jq -e '.window_reach_ns > 1e9' >/dev/null &&
	on 1 metrics | grep -q '^raftfs_window_reach_seconds.* [1-9]'
ok "the status tells how far back the window reaches" $?
on 1 backup "$W/backup.tar" >/dev/null 2>&1 && on 1 restore --into /copy "$W/backup.tar" >"$W/out" 2>&1 &&
	! grep 'snapshot window' "$W/out"
ok "a restore does not make the default window an administrator's" $?

# --- forgetting
refuses 'not permitted' bob "${cli[@]}" snapshot forget && refuses 'on a node' on 2 snapshot forget &&
	prints secret cat "$m/.raftfs/at/$at/tmp/gone"
ok "only root on a node makes the cluster forget" $?
mkdir "$W/fast/keys" && echo secret >"$W/fast/keys/key" && sync "$W/fast/keys/key" && rm "$W/fast/keys/key" &&
	on 1 snapshot forget >"$W/forgot" && refuses 'window begins' on 1 cat --at "$at" /tmp/gone &&
	refuses 'No such file' cat "$m/.raftfs/at/$at/tmp/gone" &&
	ns=$(on 1 snapshot window --json | sed -E 's/.*"oldest_ns": *([0-9]+).*/\1/') &&
	first=$(date -u -d "@${ns:0:-9}.${ns: -9}" +%FT%T.%NZ) && on 1 ls --at "$first" /keys >"$W/out" 2>/dev/null &&
	[ ! -s "$W/out" ] && on 1 snapshot window --json | jq -e .default >/dev/null
ok "forget empties the window, which begins after the removal on a fast mount" $?
refuses 'journal begins' on 1 watch --since 1 --no-wait / && ! grep -aqs gone "$W"/n1/data/storaged/journal* &&
	[ -d "$W/n1/data/storaged" ]
ok "it empties the journal of watch, also on the disk" $?
for word in 'snapshot open' "undo point $point" backups log disks; do
	grep -q "^  $word: " "$W/forgot"
	ok "forget names what is left: ${word%% .*}" $?
done
keeps_nothing() { on 1 df --json | jq -e '.snapshot_bytes == 0' >/dev/null; }
# A mount that is cut off cannot tell whether it has the file open, so the removed file stays for a second.
on 1 snapshot list --undo | grep -o '\.undo-[-0-9]*' | xargs "${cli[@]}" snapshot remove open &&
	head -c 1M /dev/urandom | on 1 put - /key && mark >/dev/null && cut 1 2 && on 1 rm /key &&
	{ sleep 1 && heal & } && on 1 snapshot forget >"$W/forgot" && ! grep '^  window' "$W/forgot" &&
	wait_until 10 keeps_nothing && keeps_for 2 keeps_nothing
ok "the forgotten data goes, without a further change" $?

at=$(mark) && on 1 snapshot window 2d >/dev/null && later=$(mark) &&
	denied bob cat "$m/.raftfs/at/$at/tmp/stays" && prints later bob cat "$W/usual/.raftfs/at/$later/tmp/stays" &&
	refuses 'No such file' cat "$W/usual/.raftfs/at/$at/tmp/stays"
ok "an administrator's window opens only its own times, and gives them a path" $?
