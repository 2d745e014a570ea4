#!/usr/bin/env bash
# mount -o remount revives a stopped mount in place (M12).
# shellcheck source=tests/system/lib/helpers.sh
. "$(dirname "$0")/../lib/helpers.sh"
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

world 2 1
install_helpers
extra_conf="client far { $(cat "$W/n2/key.line") allow = rw:/ squash = none }"
node_conf 1 >"$W/n1/raftfs.conf"
node_conf 1 | sed 's/^self.*/self = far/; s|/n1/node.key|/n2/node.key|' >"$W/far.conf"
start 1
wait_until 60 serving
node=$W/n1/raftfs.conf
mounts+=("$P/"{bound,far,near,owner,heir})
mkdir "$P/"{bound,far,near,owner,heir} && rfs 1 mkdir /sub /owned || exit

# The Python program runs these too.
there() { "$ON" 2 "$BESIDE" "$@"; }
ask() { "$ON" 1 "$B/raftfs" -c "$node" "$@"; }
session_of() { ask sessions | awk -v path="$1" '{ for (i = 2; i <= NF; i++) if ($i == path) last = $1 } END { print last }'; }
is_stopped() { LC_ALL=C stat "$1" 2>&1 | grep -q Input/output; }
halt() {
	ask sessions end --force "$(session_of "$1")" >/dev/null &&
		timeout 60 bash -c "until is_stopped '$1'; do sleep 0.1; done"
}
export -f there ask session_of is_stopped halt
export ON BESIDE B node

pid_of() { pgrep -nf "raftfs-mount .* $W/far.conf $1\$"; }
says() { grep -q "$1" "$W/said" || ! cat "$W/said"; }
refuses() { ! there "${@:2}" 2>"$W/said" && says "$1"; } # message command...
revive() { there mount -o remount "$@" 2>"$W/said"; }
is_cleared() { rfs 1 status >"$W/status.1" && ! grep -q _STOPPED "$W/status.1"; }
has_session() { touch "$1/probe" && sync "$1" && [ -n "$(session_of "$1")" ]; }
use() { # mount-point directory command
	mkdir "$1/$2" && timeout 200 python3 tests/system/mount/revival.py "$1/$2" "halt $1" "there $3" >"$W/results"
	count_results "$W/results"
	[ "$(rfs 1 cat "$4/$2/file" | head -c 8)" = xxxxnewx ] && [ "$(rfs 1 cat "$4/$2/log" | tr -d x)" = "" ]
	ok "$2: the cluster has no write of an old descriptor" $?
}

M=$P/far
# A shorter session would shorten the delegation's lease (H8).
there mount -t raftfs -o fast,commit=300,session=12s,nosuspend,subdir=/sub "$W/far.conf" "$M" &&
	there "$B/raftfs-mount" "$node" "$P/near" || exit
use "$M" first "mount -o remount $M" /sub
use "$P/near" default "$B/raftfs-mount -o remount $P/near" ""
# RHEL has no mount.fuse.
[ ! -e /usr/sbin/mount.fuse ] || mount --bind /bin/false /usr/sbin/mount.fuse
[ ! -e /dev/loop-control ] || mv /dev/loop-control /dev/hidden # for the type fuse.raftfs
there "$B/raftfs-mount" "$node" "$P/owner" && has_session "$P/owner" && halt "$P/owner" &&
	grep -qE " $P/owner .* - fuse\.raftfs " /proc/self/mountinfo && revive "$P/owner" && has_session "$P/owner" &&
	there umount "$P/owner" 2>/dev/null
ok "a remount needs no helper of FUSE's package" $?
[ ! -e /dev/hidden ] || mv /dev/hidden /dev/loop-control

# --- changes that never reached the cluster
there "$B/raftfs-mount" "$W/far.conf" "$P/heir" && has_session "$P/heir" && halt "$P/heir" && record_log 1 || exit
mkdir "$M/desk" && mount --bind "$M/desk" "$P/bound" && delegate "$M/desk" && mkdir "$M/desk/"{gone,moved,old} &&
	echo short >"$M/desk/file" && echo inside >"$M/desk/moved/file" && sync "$M" || exit
exec 5<"$M/desk/gone" 6<"$M/desk/old"
# The lease may end 5 s after the cut, so the program for the changes starts before the cut.
coproc changer {
	cd "$M/desk" && python3 -uc 'import os
print(); input()
os.mkdir("lost"); lost = os.open("lost", os.O_RDONLY)
with open("file", "a") as file: file.write("longer and lost\n")
os.rmdir("gone"); os.rename("moved", "renamed"); os.mkdir("new"); os.rename("new", "old")
print(f"/proc/{os.getpid()}/fd/{lost}"); input()'
}
read -ru "${changer[0]}" && cut 1 2 && echo >&"${changer[1]}" && read -ru "${changer[0]}" lost && exec 7<"$lost" &&
	echo >&"${changer[1]}"
ok "a mount that is cut off accepts changes" $?
refuses 'stays stopped: cannot reach the cluster' mount -o remount "$P/heir" && is_stopped "$P/heir" &&
	there umount "$P/heir" 2>/dev/null
ok "without the cluster a remount fails, and says so" $?
rfs 1 mkdir /sub/desk/intruder && heal && wait_until 60 is_stopped "$M" &&
	wait_until 10 status_says 1 "mount $M .* has stopped" || exit

revive -o noexec "$M" && says 'changes its flags' && is_stopped "$M" && refuses 'has stopped' mount -o remount,ro "$M" &&
	refuses 'cannot be set' mount -o remount,hard "$M" && is_stopped "$M"
ok "a remount that changes options revives no mount" $?
returns() { rfs 1 log --since -1h | grep -c 'under hold .*, which ends'; }
before=$(returns)
revive "$P/bound" && says 'serves again.*had stopped' && logged 'serves again' && wait_until 10 is_cleared &&
	there "$B/raftfs" -c "$W/far.conf" status >/dev/null
ok "a remount of a bind mount revives the mount, and ends the fault" $?
(($(returns) == before + 1))
ok "it returns the lapsed delegation" $?
[ "$(cat "$P/bound/file" "$P/bound/moved/file")" = "short
inside" ] && [ -d "$P/bound/intruder" ] && [ ! -e "$P/bound/lost" ] && [ ! -e "$P/bound/renamed" ]
ok "the bind mount shows the cluster's state" $?
touch "$P/bound/"{gone,old}/file && rfs 1 ls /sub/desk/gone | grep -q file && [ "$(ls "$P/bound/old")" = file ]
ok "directories whose removal is lost work again, although programs had them" $?
mkdir "$M/desk/dir"{1..300} && sync "$M" && ! LC_ALL=C touch /proc/self/fd/7/file 2>"$W/said" && says 'Stale\|No such' &&
	[ -z "$(find "$M/desk/" -path '*/dir*/*')" ] && [ "$(rfs 1 cat /sub/desk/file)" = short ]
ok "a directory that never reached the cluster becomes no other one" $?
exec 5<&- 6<&- 7<&-

# --- later processes
exec 8<"$M/desk/file"
old_fails() { ! LC_ALL=C cat <&8 2>"$W/said" && says Input/output; }
echo "$W/far.conf $M raftfs fast,commit=300,session=12s,nosuspend,subdir=/sub,noexec,nofail,_netdev 0 0" >"$W/fstab"
halt "$M" && kill -KILL "$(pid_of "$M")" && is_stopped "$M" && there "$P/bin/raftfs-mount" --upgrade "$M" &&
	is_stopped "$M"
ok "neither a crash nor an upgrade revives a mount" $?
revive -T "$W/fstab" "$M" && exec 4<"$M/desk/file" && old_fails
ok "a remount by fstab revives it too" $?
kill -KILL "$(pid_of "$M")" && has_session "$M" && there "$P/bin/raftfs-mount" --upgrade "$M" && old_fails &&
	grep -qx short "$M/desk/file" && grep -qx short <&4
ok "after a crash and an upgrade, old descriptors fail and new ones work" $?
revive "$M" && [ ! -s "$W/said" ] && there "$B/raftfs-mount" -o remount "$M" &&
	grep -q " $M .*noexec" /proc/self/mountinfo && grep -qx short /proc/self/fd/4
ok "a remount leaves a mount alone that serves" $?
# bash would keep the second descriptor after an error of the first.
exec 4<&-
exec 8<&-
# systemctl reload runs this command.
halt "$M" && there mount "$W/far.conf" "$M" -o remount,fast,commit=300,session=12s,nosuspend,subdir=/sub,noexec -t raftfs 2>/dev/null &&
	has_session "$M"
ok "a mount unit's reload revives it" $?
umount "$P/bound" && there umount "$M"
ok "the lost changes do not fail the unmount" $?

# --- owners and volumes
own() { there "$B/raftfs-mount" -o exclusive,session=6s,subdir=/owned "$W/far.conf" "$P/$1"; }
own owner && has_session "$P/owner" && halt "$P/owner" && own heir && echo heir >"$P/heir/file" &&
	refuses 'stays stopped.*owns.*unmount it there first' mount -o remount "$P/owner" && is_stopped "$P/owner"
ok "a replaced owner stays stopped while the new one lives" $?
there umount "$P/heir" && revive "$P/owner" && grep -qx heir "$P/owner/file" && ! own heir 2>"$W/said" && says owns
ok "afterwards a remount makes it the owner again" $?
has_session "$P/owner" && halt "$P/owner" && rfs 1 rm -r /owned &&
	refuses 'directory no longer exists' mount -o remount "$P/owner" && there umount "$P/owner" 2>/dev/null
ok "a mount whose directory is gone stays stopped" $?
there "$B/raftfs-mount" "$node" "$P/heir" && there "$B/raftfs-mount" --volume use "$P/heir" && has_session "$P/heir" &&
	halt "$P/heir" && refuses 'restart the containers' mount -o remount "$P/heir" && there umount "$P/heir" 2>/dev/null
ok "a volume is left to its driver" $?

# --- a user's own mount
mkdir "$P/home" "$P/home/mnt" && chown -R 65534:65534 "$P/home" && mounts+=("$P/home/mnt") || exit
user() { in_node 1 setpriv --reuid=65534 --regid=65534 --clear-groups env -C "$P/home" PATH="$P/bin:$PATH" sh -ec "$1"; }
before_end() { user "raftfs cluster down --dir run" >/dev/null 2>&1; }
# shellcheck disable=SC2016 # the user's shell expands it
user 'raftfs cluster up --nodes 1 --dir run --base-port 7300 >/dev/null; raftfs-mount run mnt; echo one >mnt/file
	raftfs -d run sessions end --force "$(raftfs -d run sessions | awk "/mnt/ { print \$1 }")" >/dev/null' &&
	wait_until 60 user '! touch mnt/other 2>/dev/null && ! stat mnt >/dev/null 2>&1' &&
	user 'raftfs-mount -o remount mnt 2>/dev/null; echo two >>mnt/file; grep -q one mnt/file; umount mnt'
ok "a user revives their own mount" $?

# --- another cluster
has_session "$P/near" && halt "$P/near" && stop 1 && rm -r "$W/n1/data" && mkdir "$W/n1/data" && start 1 &&
	wait_until 60 serving && refuses 'cluster was replaced.*mount again' mount -o remount "$P/near" &&
	is_stopped "$P/near" && there umount "$P/near" 2>/dev/null
ok "a mount of a cluster that was replaced stays stopped" $?
