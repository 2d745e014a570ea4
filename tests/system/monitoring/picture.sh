#!/usr/bin/env bash
# Makes the picture of the status page in README.md: a small cluster under load, with
# an invented week of growth. Run it by `make picture`, as root.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

fill() { head -c "$2M" /dev/urandom | rfs 1 put - "$1/file"; } # directory MiB
volume() { # name limit used, in MiB
	RAFTFS_SOCKET=$W/n1/run/files.sock "$B/tests/system/programs/volumes" create "$1" bytes=$(($2 << 20)) &&
		fill "/volumes/$1/data" "$3"
}
directory() { rfs 1 mkdir "$1" && rfs 1 quota set "$1" "bytes=$2MiB" && fill "$1" "$3"; } # path limit used

extra_conf='metrics { enabled = false interval = 2s }'
world 3
sed -i 's/system-test/demo/' "$W"/n?/raftfs.conf
for n in 1 2 3; do
	mounts+=("$W/n$n/data")
	truncate -s $((n == 2 ? 1600 : 2100))M "$W/disk$n" && mkfs.ext4 -q -m 0 "$W/disk$n" &&
		mount -o loop "$W/disk$n" "$W/n$n/data" && rm "$W/disk$n" && mkdir "$W/n$n/data/storaged" &&
		python3 tests/system/monitoring/growth.py "$W/n$n/data" 7 $((400 << 20)) || exit
done
start 1 2 3
{
	wait_until 30 serving && mkdir "$W/backups" && rfs 1 backup schedule --root-disk "$W/backups" &&
		rfs 1 backup schedule run && volume db 128 114 && volume web 256 120 && volume queue 128 22 &&
		directory /home 200 124 && directory /ci 100 31 && directory /logs 100 12 &&
		rfs 1 snapshot window default &&
		rfs 1 snapshot schedule hourly=24 daily=7 && rfs 1 snapshot run && fill /logs 9 && rfs 1 scrub
} >/dev/null || exit
before_end() { umount "$W"/mnt?; } # while the cluster can still end their sessions
for n in 1 2 3 4 5; do
	mounts+=("$W/mnt$n")
	mkdir "$W/mnt$n" && "$BESIDE" "$B/raftfs-mount" "$W/n$((n % 3 + 1))/run/files.sock" "$W/mnt$n" || exit
done
while [ ! -e "$W/page.png" ] && kill -0 $$; do
	rfs $((RANDOM % 3 + 1)) put -r man /
	for n in 1 2 3; do rfs $n get -r /man "$W"; done
	sleep 0.2
done >/dev/null 2>&1 &
# The charts begin now, without the peak of the preparation.
sed -i 's/enabled = false//' "$W/n1/raftfs.conf" && kill -HUP "${supervisor_pid[1]}"
sleep 60
in_node 1 python3 tests/system/monitoring/browser.py http://127.0.0.1:7103/ "$W/page.png" 1100 light 2>"$W/errors" &&
	pngquant --force --nofs --output docs/status-page.png 256 "$W/page.png"
ok "docs/status-page.png" $?
