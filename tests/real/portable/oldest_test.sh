#!/usr/bin/env bash
# The portable tar on the oldest programs and libraries that it accepts. The hosts are Debian 11,
# whose systemd 247, fuse3 and libmount are older than those of RHEL 9 and Ubuntu 22.04. They get
# glibc 2.34 from conda-forge, and OpenSSL 3 from Debian 12. `make check-kernels` has the kernel.
if [ "$(uname -m)" != x86_64 ] || ! command -v micromamba >/dev/null; then
	echo "off: glibc 2.34 needs x86-64 and micromamba"
	echo "0 passed, 0 failed, 1 skipped"
	exit
fi
RELEASE=bullseye
# shellcheck source=tests/real/portable/lib.sh
. "$(dirname "$0")/lib.sh"
ROOT=$HOSTS/oldest

# The root gets fusermount3 alone, because check_files needs a host without libfuse.
make_root() {
	local libs=$W/root/usr/lib/$ARCH-linux-gnu
	[ ! -d "$ROOT" ] || return 0
	cp -a "$HOSTS/bare" "$W/root" &&
		chroot "$W/root" sh -ec 'apt-get update; cd /tmp; apt-get download fuse3
			dpkg-deb -x fuse3_*.deb fuse3; install -m 4755 fuse3/bin/fusermount3 /usr/bin' &&
		micromamba create -q -y -p "$(realpath "$W")/glibc" -c conda-forge sysroot_linux-64=2.34 &&
		bash contrib/portable/sysroot.sh bookworm amd64 "$W/newer" libssl3 &&
		rm "$libs"/*-2.31.so &&
		cp --remove-destination "$W"/glibc/*/sysroot/lib64/* "$W/newer/usr/lib/$ARCH-linux-gnu"/lib{ssl,crypto}.so.3 \
			"$libs" &&
		cp "$W"/glibc/*/sysroot/usr/bin/ldd "$W/root/usr/bin" &&
		ln -sf "/usr/lib/$ARCH-linux-gnu/ld-linux-x86-64.so.2" "$W/root/usr/lib64" &&
		chroot "$W/root" ldconfig && mv "$W/root" "$ROOT"
}

! bash contrib/portable/check-symbols.sh "$PACKAGES/$ARCH/root/usr/lib/$ARCH-linux-gnu/libexpat.so.1" 2>"$W/err" &&
	grep -q 'GLIBC_2.36.* arc4random_buf' "$W/err"
ok "the check of symbols refuses Debian 12's shared libexpat" $?

must "a root with glibc 2.34" make_root
must "three hosts boot" boot_hosts tar "$PACKAGES/raftfs-$VERSION-$ARCH.tar.gz" "$ROOT"
must "they have glibc 2.34 and systemd 247" on 1 'getconf GNU_LIBC_VERSION | grep -x "glibc 2.34"
	systemctl --version | grep "^systemd 247"'
follow_readme ''
check_files
# This systemd-analyze does not search for a command without a path; systemd does.
on 1 'find /usr/lib/systemd/system -maxdepth 1 -type f -name "raftfs*[!@].*" | xargs systemd-analyze verify --man=no' \
	>"$W/verified" 2>&1
! grep -v 'Command systemctl is not executable' "$W/verified"
ok "this systemd knows each setting of the units" $?

must "a user mounts and unmounts by fusermount3 3.10" on 1 'fusermount3 --version | grep -F 3.10
	useradd -m -G raftfs user
	runuser -l user -c "mkdir m && raftfs-mount /run/raftfs/files.sock m && grep portable m/hello && fusermount3 -u m"'

# libexpat is compiled in, and takes the salt of its hash tables from libsodium.
in_node 1 timeout 60 python3 -c '
import http.server
class Refusing(http.server.BaseHTTPRequestHandler):
    def refuse(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(403)
        self.end_headers()
        self.wfile.write(b"<Error><Code>InvalidAccessKeyId</Code></Error>")
    do_GET = do_PUT = do_DELETE = refuse
http.server.HTTPServer(("127.0.0.1", 9000), Refusing).handle_request()' 2>/dev/null &
wait_until 10 eval 'in_node 1 ss -Hltn "sport = 9000" | grep -q .'
refuses 1 'printf "aws_%s = x\n" access_key_id secret_access_key | install -m 600 /dev/stdin /etc/raftfs/objects.credentials
	{ cat /etc/raftfs/raftfs.conf; echo "objects { endpoint = \"http://127.0.0.1:9000\" bucket = files }"; } >/tmp/conf
	raftfs-objectd --check --config /tmp/conf' InvalidAccessKeyId
ok "raftfs-objectd reads the XML of a store" $?

STATE=$(find "$W/host3/var/lib/raftfs" -name state.mdb)
on 3 'systemctl restart raftfs' && wait_until 15 is_healthy 3 && ! journal 3 | grep 'state: .*state.mdb'
ok "storaged's trial process accepts a sound state" $?
on 3 'systemctl stop raftfs' && tr '\0' '\377' </dev/zero | dd of="$STATE" bs=4096 seek=2 conv=notrunc \
	count=$(($(stat -c %s "$STATE") / 4096 - 2)) iflag=fullblock status=none && on 3 'systemctl start raftfs' &&
	wait_until 15 is_healthy 3 && journal 3 | grep -qE 'state.mdb (has failed its check|is damaged: LMDB crashes)'
ok "it finds a damaged state, and the node repairs itself" $?

must "n2 still has an earlier tar" leave_old_tar "$W/host2/root/next"
check_upgrade "$README_INSTALL"
for n in 1 2 3; do journal $n; done >"$W/journals"
grep -q raftfs-storaged "$W/journals" && ! grep -E 'sandbox refused|ordering cycle|dumped core|Failed at step' "$W/journals"
ok "each unit starts, and the sandboxes allow each system call of this glibc" $?
check_removal raftfs-uninstall "$README_INSTALL"
