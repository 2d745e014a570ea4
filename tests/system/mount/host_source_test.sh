#!/usr/bin/env bash
# mount -t raftfs n1,n2:/dir on a remote client, on a node, and on a new host.
# shellcheck source=tests/system/lib/helpers.sh
. "$(dirname "$0")/../lib/helpers.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh

world 2 1
install_helpers
extra_conf="client web { $(cat "$W/n2/key.line") allow = rw:/ci squash = none }"
node_conf 1 >"$W/n1/raftfs.conf"
conf=$W/n2/raftfs.conf
node_conf 1 | sed "s/^self.*/self = web/; s|$W/n1/|$W/n2/|" >"$conf"
m=$W/m
mkdir "$m"
mounts+=("$m")

# Names come from this file, or from a name server whose packets are dropped.
echo "10.77.7.1 files.test" >"$W/hosts"
echo "nameserver 10.77.7.1" >"$W/resolv.conf"
mount --bind "$W/hosts" /etc/hosts && mount --bind "$W/resolv.conf" /etc/resolv.conf || exit 2
in_node 1 nft add rule inet cut input udp dport 53 drop || exit 2

client() { in_node 2 timeout 60 "$@"; }
# The source of a mount on a loop device cannot end with a slash.
shows() { # file source configuration [options]
	client mount -t raftfs -o "config=$3${4:+,$4}" "$2" "$m" &&
		[[ $(findmnt -no SOURCE "$m") = "${2%/}"?(/) ]] && [ "$(ls "$m")" = "$1" ] &&
		client umount "$m"
}
fails_with() { # text source [options]
	! client mount -t raftfs -o "${3:-config=$conf}" "$2" "$m" 2>"$W/out" &&
		grep -q "$1" "$W/out" && return 0
	cat "$W/out"
	return 1
}

start 1
wait_until 60 serving 1
rfs 1 mkdir /ci && rfs 1 mkdir /ci/below && rfs 1 put "$SELF" /ci/below/file 2>/dev/null

shows below n1,silent.test:/ci "$conf"
ok "a member's name needs no name server, and the source is shown as typed" $?
shows file n1://ci/./below/ "$conf"
ok "a directory below the client's" $?
fails_with "may mount only /ci" n1:/ && fails_with "may mount only /ci" n1:/cider
ok "another directory is refused, and the right one named" $?
fails_with "expected up to" n1,:/ci && fails_with "expected up to" n1:0x:/ci &&
	fails_with '"\.\."' n1:/ci/../etc && fails_with "needs a source" "$conf" &&
	fails_with "cannot be combined" n1:/ci "config=$conf,subdir=/below"
ok "malformed sources and options are refused" $?
sed "s|node.key|no.key|" "$conf" >"$W/keyless.conf"
fails_with "raftfs join" n1:/ci "config=$W/none.conf" &&
	fails_with "raftfs join" n1:/ci "config=$W/keyless.conf"
ok "a host that has not joined is told how to" $?

sed 's/"10.77.7.1"/"10.77.7.2"/' "$conf" >"$W/moved.conf"
fails_with "cannot connect" n1:/ci "config=$W/moved.conf" &&
	shows below silent.test,files.test:7102:/ci "$W/moved.conf"
ok "a listed host leads to a node whose known address is wrong" $?
sed 's/"10.77.7.1"/"files.test"/' "$conf" >"$W/named.conf"
client "$B/raftfs" -c "$W/named.conf" ls / >/dev/null
ok "a node section may have a host name" $?
"$B/raftfs" keygen "$W/other.key" | grep 'key *=' >"$W/other.line"
sed "s|$(xargs <"$W/n1/key.line" | awk '{ print $NF }')|$(xargs <"$W/other.line" | awk '{ print $NF }')|" \
	"$W/moved.conf" >"$W/other.conf"
fails_with "key of a member" 10.77.7.1:/ci "config=$W/other.conf"
ok "a listed host must prove a member's key" $?
shows file n1,n2:/ci/below "$W/n1/raftfs.conf"
ok "a node's configuration takes the same source" $?

for type in raftfs fuse.raftfs; do
	echo "n1,n2:/ci/below $m $type _netdev,x-systemd.automount,config=$conf 0 0" >"$W/fstab"
	client mount -T "$W/fstab" -a && client mount -T "$W/fstab" -a &&
		[ "$(grep -c "^n1,n2:/ci/below $m " /proc/mounts)" = 1 ] &&
		client mount -T "$W/fstab" -o remount,ro "$m" && fails_as 1 Read-only touch "$m/file" &&
		client mount -o remount,rw "$m" && touch "$m/file" && client umount "$m"
	ok "fstab with the type $type: mount -a twice, remount, umount" $?
done

echo "n1,n2:/ $m raftfs config=$W/n1/raftfs.conf 0 0" >"$W/fstab"
client mount -T "$W/fstab" -a && client mount -T "$W/fstab" -a 2>"$W/out" && [ ! -s "$W/out" ] &&
	client mount -T "$W/fstab" "$m" 2>/dev/null && client umount n1,n2:/ && ! is_mounted "$m"
ok "mount and umount know a source that ends with a slash" $?
