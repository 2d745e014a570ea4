#!/usr/bin/env bash
# With -o attr_writeback, attributes of an open file are committed with its data.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"

needs_fuse
not_promised attr_timeout "FUSE does not tell chmod from fchmod" "a chmod by path"
world 4 3
extra_conf="client far { $(cat "$W/n4/key.line") allow = rw:/ squash = none }"
for n in 1 2 3; do node_conf $n >"$W/n$n/raftfs.conf"; done
node_conf 1 | sed 's/^self.*/self = far/; s|/n1/node.key|/n4/node.key|' >"$W/far.conf"
start 1 2 3
wait_until 60 serving
mkdir "$W/local" "$W/m1" "$W/m2" "$W/remote"
mounts+=("$W/m1" "$W/m2" "$W/remote")
"$MOUNT" -o attr_writeback "$W/n1/run/files.sock" "$W/m1" &&
	in_node 4 "$MOUNT" -o attr_writeback "$W/far.conf" "$W/remote" &&
	"$MOUNT" "$W/n2/run/files.sock" "$W/m2"
ok "the tree is mounted three times" $?

with_new_file() { # NAME PYTHON: fd has waiting data
	python3 -c "import os, time
fd = os.open('$W/m1/$1', os.O_CREAT | os.O_WRONLY, 0o600)
os.write(fd, b'data')
$2"
}
shows() { [ "$(stat -c '%a %u %s %Y' "$W/m2/$1" 2>&1)" = "$2" ]; }

# The calls of tar. On a busy host the write-back can come between them.
takes_two_entries() {
	local name=few$RANDOM ino
	with_new_file $name \
		'os.utime(fd, (5, 5)); os.fchown(fd, 7, 7); os.fchmod(fd, 0o644)'
	ino=$(stat -c %i "$W/m1/$name")
	shows $name "644 7 4 5" &&
		[ "$(rfs 1 log | grep -cE "create \"$name\"|(write|setattr) $ino:")" = 2 ]
}
wait_until 10 takes_two_entries
ok "create, write, utimens, chown, chmod and close take two entries" $?

with_new_file open "os.fchmod(fd, 0o640); os.utime(fd, (5, 5))
while not os.path.exists('$W/seen'): time.sleep(0.05)" &
wait_until 20 shows open "640 0 4 5"
ok "attributes of a file that stays open are written back" $?
touch "$W/seen"
wait $!

with_new_file path "os.chmod('$W/m1/path', 0o604)
assert os.stat('$W/m2/path').st_mode & 0o777 == 0o604"
ok "a chmod by path is committed at once" $?

rfs 1 quota set user=7 files=1 >/dev/null
refused() {
	{ with_new_file "over$RANDOM" 'os.fchown(fd, 7, 7); os.close(fd)' 2>&1 || true; } |
		grep -q "quota exceeded"
}
wait_until 5 refused
ok "the program learns of a chown that the cluster refuses" $?

for mount in m1 remote; do
	for uid in 0 1; do
		mkdir -m 777 "$W"/{local,m2}/$mount-$uid
		python3 tests/system/mount/attr_writeback.py "$W"/{local,$mount,m2}/$mount-$uid $uid
		ok "random calls of user $uid on $mount give the results of a local disk" $?
	done
done
