#!/usr/bin/env bash
# Under systemd, the owner gets a mail from exim and a web hook for each disaster and each repair.
# shellcheck disable=SC2016 # for the shell of the host
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/book.sh
. tests/real/hosts/book.sh

WEB_SERVER='
import http.server, sys
class Hook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open(sys.argv[1], "ab") as out:
            out.write(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(204 if self.path == "/hook?a=[1]&b=$(2)" else 404)
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", 8080), Hook).serve_forever()'
DATA=var/lib/raftfs

make_office() {
	cp -a "$HOSTS/fresh" "$W/office" && printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$W/office/usr/sbin/policy-rc.d" &&
		DEBIAN_FRONTEND=noninteractive chroot "$W/office" sh -ec '
			apt-get install --no-install-recommends exim4-daemon-light curl; useradd -m admin; rm /usr/sbin/policy-rc.d'
}
sickdisk() { "$B/tests/system/programs/sickdisk" "$W/disk$1" "${@:2}"; } # N verb...
new_disk() { # N
	local data=$W/host$1/$DATA
	mkdir -p "$data" && truncate -s 600m "$W/disk$1" && mkfs.ext4 -q -b 4096 -m 0 "$W/disk$1" &&
		sickdisk "$1" mount "$data" errors=remount-ro,noinit_itable && mounts+=("$data") && rmdir "$data/lost+found"
}
set_up() { # N
	cp -a "$W/office" "$W/host$1" && offer_packages "$1" new && new_disk "$1" &&
		printf '127.0.0.1 localhost\n192.0.2.%s n%s\n' "$1" "$1" >"$W/host$1/etc/hosts" && boot_named "$1" || return
	setpriv --pdeathsig KILL "$ON" "$1" python3 -c "$WEB_SERVER" "$W/posts" 2>/dev/null &
	disown
}
power_off() { # N: its peers get no word
	ip -n "$NS-n$1" link set eth0 down && kill -KILL "$(init_pid "$1")"
	wait "${nspawn_pid[$1]}"
	unset "nspawn_pid[$1]"
}
power_on() { ip -n "$NS-n$1" link set eth0 up && boot "$1"; } # N

mails() { cat "$W"/host[123]/var/mail/admin 2>/dev/null; }
subjects() { mails | sed -n 's/^Subject: raftfs [^:]*: //p'; }
posts() { jq -r '.subject | sub("^raftfs [^:]*: "; "")' "$W/posts"; }
has_arrived() { subjects | grep -qx "$1" && posts | grep -qx "$1"; } # pattern
forget() { rm -f "$W"/host[123]/var/mail/admin && : >"$W/posts"; }
# Call it right after the event: it prints the time until both messages are there.
expect() { # pattern of the subject
	wait_until 90 has_arrived "$1"
	ok "\"$1\" arrives by mail and web hook after $((SECONDS - since)) s" $?
}
# A node whose raftd has died with its disk cannot hear that another has told.
is_expected() { awk '!/warning: DISK_FAILED/ || ++count != 2' | sort | diff "$W/expected" -; }
# Then the cluster is well again, and has said no more than this.
settle() { # subjects...
	printf '%s\n' "$@" | sed '/^$/d' | sort >"$W/expected"
	wait_until 60 is_healthy 1 >/dev/null && sleep 26 && subjects | is_expected && posts | is_expected
	ok "there were $# messages, and no others" $?
	mails >>"$W/all-mails"
	forget
}
is_logged() { journal "$1" -p warning -u raftfs | grep -c "$2" | grep -qx 1; } # N pattern

world 3
must "a root with exim and curl" make_office
must "three hosts boot" for_each set_up 1 2 3
run_block '# on each node
	apt install ./raftfs_*.deb ./raftfs-client_*.deb
	# on n1
	raftfs init --address 192.0.2.1
	mkdir /backup /disk; mount -t tmpfs disk /disk; mount --bind /disk /backup
	# on n2
	raftfs join 192.0.2.1 TOKEN
	# on n3
	raftfs join 192.0.2.1 TOKEN
	raftfs status'
# exim's default settings deliver only to local users.
run_block "$(block 'Before the first real data' 1 | sed 's/@example.org//')"
hook() { on "$1" "raftfs alarm webhook 'http://127.0.0.1:8080/hook?a=[1]&b=\$(2)'; raftfs alarm test"; } # N
must "each node gets a web hook too" for_each hook 1 2 3
since=$SECONDS && expect 'test from n3' && sleep 2 && forget

restart() { on "$1" 'systemctl restart raftfs' && wait_until 30 is_healthy "$1"; } # N
must "the nodes restart in turn" for_each restart 1 2 3
must "a muted node stops for 40 s" on 3 'raftfs mute NODE_DOWN n3; systemctl stop raftfs; sleep 40; systemctl start raftfs'
wait_until 30 on 1 'raftfs status; raftfs unmute NODE_DOWN' >/dev/null
settle

# n1 is the first in turn, and makes the backups.
on 2 'raftfs leader transfer n1' >/dev/null
since=$SECONDS && power_off 1 && expect 'warning: NODE_DOWN on n1'
mails | grep -A 1 '^effect: .' | grep -q '^next: .*raftfs '
ok "the mail has the effect and the next command" $?
must "the host boots again" power_on 1
on 1 'mount -t tmpfs disk /disk; mount --bind /disk /backup; raftfs backup schedule /backup; raftfs backup schedule run' >/dev/null 2>&1
since=$SECONDS && expect 'ended: NODE_DOWN on n1'
settle 'warning: NODE_DOWN on n1' 'ended: NODE_DOWN on n1'
is_logged 2 'NODE_DOWN on n1 has begun' && is_logged 3 'NODE_DOWN on n1 has begun' && is_logged 3 'NODE_DOWN on n1 has ended'
ok "the warnings of both other hosts have its beginning and its end" $?

on 1 'umount /backup; ! raftfs backup schedule run' 2>/dev/null
since=$SECONDS && expect 'warning: BACKUP_FAILING on n1'
must "the backup disk is back" on 1 'mount --bind /disk /backup; systemctl start raftfs-backup'
since=$SECONDS && expect 'ended: BACKUP_FAILING on n1'
settle 'warning: BACKUP_FAILING on n1' 'ended: BACKUP_FAILING on n1'

cat /dev/zero >"$W/host2/$DATA/filler" 2>/dev/null
on 1 'head -c 3000000 /dev/urandom >/mnt/more; sync /mnt/more'
since=$SECONDS && expect 'warning: DISK_FULL on n2'
rm "$W/host2/$DATA/filler"
since=$SECONDS && expect 'ended: DISK_FULL on n2'
settle 'warning: DISK_FULL on n2' 'ended: DISK_FULL on n2'

must "the disk of n3 dies" sickdisk 3 die
on 1 'echo more >/mnt/more; sync /mnt/more'
since=$SECONDS && expect 'warning: DISK_FAILED on n3'
replace_disk() { # the host stays on, so its disk is changed in its own namespace
	on 3 "systemctl stop raftfs; umount -l /$DATA; mount -t tmpfs -o mode=700 disk /$DATA" &&
		on 3 "raftfs join --replace --name n3 192.0.2.1 $(on 1 'raftfs invite -q')"
}
must "n3 gets a new disk" replace_disk
since=$SECONDS && expect 'ended: DISK_FAILED on n3'
settle 'warning: DISK_FAILED on n3' 'ended: DISK_FAILED on n3'

since=$SECONDS && power_off 2 && on 3 'systemctl stop raftfs' && expect 'critical: NO_QUORUM'
must "the majority returns" power_on 2
on 3 'systemctl start raftfs'
since=$SECONDS && expect 'ended: NO_QUORUM'
mails | grep -q '^fault: .*no answer from n2, n3'
ok "the mail names the lost nodes" $?
settle {critical,ended}': NO_QUORUM'
on 2 'grep -q more /mnt/more'
ok "the line of fstab has mounted at boot" $?

# All copies of a file are lost.
ODD_NAME=$'/it\'s "a"\n$(touch ran) `touch ran`'
printf %s "$ODD_NAME" >"$W/host1/root/name"
lose_chunk() { on "$1" "find /$DATA -path '*chunks*' -type f -size +680k -size -720k -print -delete | grep ."; } # N
must "a file with an odd name is written" on 1 'head -c 700k /dev/urandom | raftfs put - "$(cat name)"; raftfs scrub'
must "its copies are deleted" for_each lose_chunk 1 2 3
on 1 'raftfs scrub' >/dev/null 2>&1
since=$SECONDS && expect 'warning: DATA_LOST.*'
word=$(mails | sed -n 's/^files: *//p' | head -n 1)
[ "$(cd "$W" && bash -c "printf %s $word")" = "$ODD_NAME" ] && jq -r .files "$W/posts" | grep -qxF "$word" &&
	! find "$W" -xdev -maxdepth 3 -name ran | grep .
ok "its name arrives as text: $word" $?
