#!/usr/bin/env bash
# Undo points give way before a writer gets ENOSPC. Writes need both nodes, and only n2's disk is small.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

extra_conf='raft {
	segment = 8MiB
}
storage {
	reserve = 16MiB
	map = 1GiB
}'
world 2
mount -t tmpfs -o size=160m,mode=700 raftfs-test "$W/n2/data" || exit 1
mounts+=("$W/n2/data")
start 1 2

put() { head -c "$2" /dev/urandom | rfs 1 put - "$1"; } # path bytes
points() { rfs 1 snapshot list --undo | grep -o '\.undo-.*'; }
has_ended() { ! points | grep -qxF "$1"; }
job() { put /job/out "$1" && rfs 1 --json snapshot restore --undo-for "$2" clean /job | jq -r .undo_point; }
leave_free() { fallocate -l $(($(df --output=avail -B1M "$W/n2/data" | tail -n 1) - $1))M "$(mktemp "$W/n2/data/ballastXXXX")"; }
wait_until 60 serving && rfs 1 mkdir /job && rfs 1 snapshot create clean >/dev/null &&
	oldest=$(job 32M 2h) && newest=$(job 8M 1h) && wait_until 20 test -e "$W/n2/data/raftd/wal/spare" || exit 1

leave_free 24 && put /letter 16M
ok "a writer waits for the space of undo points" $?
grep -h 'ended early' "$W"/n[12]/log | grep -qF "$oldest:" &&
	rfs 1 snapshot restore "$oldest" /job 2>&1 | grep -q "for a full disk"
ok "the oldest point has ended, although it would expire last, and its undo says why" $?
echo "# left: $(points)"
# On a slow host, the writer's wait may have ended that point too.
! has_ended "$newest" || { rm "$W/n2/data/ballast"* && newest=$(job 8M 1h); } || exit 1
# The space of the oldest point may still arrive, so the disk is filled again and again.
ends_by_filling() { has_ended "$newest" || ! { leave_free 14 2>/dev/null || true; }; }
wait_until 60 ends_by_filling && put /note 100
ok "a disk that fills ends points without a writer, too" $?

space() { rfs 2 --json df | jq ".$1_bytes"; }
# The space of the points that have ended may still arrive. A new segment of the log may instead fill the disk, and
# end this point too.
only_a_point_has_room() {
	! has_ended "$point" || { rm -f "$W/n2/data/ballast"* && point=$(job 32M 1h); } || return
	leave_free 24
	(($(space free) < 16 << 20 && $(space snapshot) >= 32 << 20))
}
rm "$W/n2/data/ballast"* && rfs 1 backup "$W/full.tar" 2>/dev/null && point=$(job 32M 1h) &&
	wait_until 30 only_a_point_has_room && rfs 2 restore --into /back "$W/full.tar"
ok "the restore of a backup counts on the space of undo points" $?
