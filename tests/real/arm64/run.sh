#!/usr/bin/env bash
# Builds raftfs for arm64 and runs it under emulation: unit tests by
# qemu-user, and a cluster on Debian's arm64 kernel. Only the latter tests the
# lists of system calls, because qemu-user has no seccomp.
#
#   B=build JOBS=2 bash tests/real/arm64/run.sh LIBRARY-PACKAGE...
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../../system/lib/small.sh"
OUT=$B/arm64
ROOT=$OUT/root
LIBS=$ROOT/usr/lib/aarch64-linux-gnu:$ROOT/lib/aarch64-linux-gnu
PROGRAMS=("$OUT"/raftfs{,-mount,-supervisor,-timesyncd,-raftd,-storaged,-monitor})
# Tests that depend on the processor: byte layouts, checksums, atomics, arithmetic.
UNITS=${UNITS:-tests/unit/(common|shm)/}

# apt with a state of its own: the host gets no second architecture.
apt_arm64() { # get|cache arguments...
	"apt-$1" -o APT::Architecture=arm64 -o APT::Architectures=arm64 \
		-o Dir::State="$W/apt" -o Dir::State::status=/dev/null \
		-o Dir::Cache="$W/apt" -o Debug::NoLocking=1 "${@:2}"
}

unpack_packages() { # package...
	local deb kernel
	rm -rf "$ROOT"
	mkdir -p "$W"/apt/{lists,archives}/partial "$ROOT"
	apt_arm64 get -qq update &&
		apt_arm64 get -qq install --download-only --no-install-recommends "$@" &&
		kernel=$(apt_arm64 cache depends linux-image-cloud-arm64 |
			awk '/Depends/ { print $2; exit }') &&
		(cd "$W/apt/archives" && apt_arm64 get -qq download "$kernel") || return 1
	# Debian 12 ships files in /bin and /lib that Debian 13 ships below /usr.
	mkdir -p "$ROOT"/usr/{bin,lib} && ln -sfn usr/bin "$ROOT/bin" &&
		ln -sfn usr/lib "$ROOT/lib" || return 1
	for deb in "$W"/apt/archives/*.deb; do
		dpkg --fsys-tarfile "$deb" | tar -x --keep-directory-symlink -C "$ROOT" ||
			return 1
	done
	find "$ROOT" -lname '/lib/*' | while read -r link; do
		ln -sfr "$ROOT$(readlink "$link")" "$link"
	done
	touch "$ROOT/unpacked"
}

build() { # target...
	env -u MAKEFLAGS make -j"${JOBS:-2}" B="$OUT" CFLAGS=-O2 AR=aarch64-linux-gnu-ar \
		CC="aarch64-linux-gnu-gcc --sysroot=$ROOT" \
		LDFLAGS="-L${LIBS/:/ -L} -Wl,-rpath-link,$LIBS" "$@"
}

# A kernel has FUSE built in, or as a module that may be compressed.
copy_fuse_module() {
	local module
	grep -qx CONFIG_FUSE_FS=y "$ROOT"/boot/config-* && return
	module=$(find "$ROOT/lib/modules/" -name 'fuse.ko*')
	xz -dcf "$module" >"$W/guest/fuse.ko"
}

# By -icount the guest's clock counts instructions: a slow host causes no timeout.
boot() {
	mkdir -p "$W"/guest/{bin,lib} &&
		cp "${PROGRAMS[@]}" "$ROOT/bin/busybox" "$W/guest/bin" &&
		cp -a "$ROOT"/usr/lib/aarch64-linux-gnu/*.so.* "$W/guest/lib" &&
		copy_fuse_module &&
		install tests/real/arm64/init.sh "$W/guest/init" &&
		(cd "$W/guest" && find . | cpio --quiet -o -H newc -R 0:0) >"$W/initrd" &&
		timeout 900 qemu-system-aarch64 -M virt -cpu cortex-a72 -m 2048 \
			-icount shift=0,sleep=off \
			-nographic -nic none -no-reboot -initrd "$W/initrd" \
			-kernel "$ROOT"/boot/vmlinuz-* -append 'quiet panic=-1' </dev/null
}

mapfile -t units < <(find tests -name '*_test.c' | sort | sed 's/\.c$//' |
	grep -E "$UNITS")
[ ${#units[@]} -gt 0 ] || ok "UNITS=$UNITS names a test" 1
{ [ -e "$ROOT/unpacked" ] || unpack_packages libc6-dev busybox "$@"; } >"$W/err" 2>&1 &&
	build "${PROGRAMS[@]}" "${units[@]/#/$OUT/}" >"$W/err" 2>&1
ok "raftfs builds for arm64" $?
[ "$failed" = 0 ] || exit

boot 2>&1 | tee "$OUT/console.log" >"$W/err"
grep -q '^guest: all is well' "$W/err"
ok "confined daemons and a mount serve files on an arm64 kernel" $?

for unit in "${units[@]}"; do
	timeout 900 qemu-aarch64 -L "$ROOT" "$OUT/$unit" >"$W/err" 2>&1
	ok "$unit" $?
done
