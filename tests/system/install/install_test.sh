#!/usr/bin/env bash
# What `make install` leaves is complete: programs that find each other there,
# libraries other programs can be built with, manuals that refer to pages that
# exist. Needs neither root nor this tree, once installed.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
D=$W/root
PORT=$((12500 + $$ % 2000))
up=

before_end() {
	[ -n "$up" ] || return
	"$D/usr/bin/raftfs" cluster down --dir "$W/c" >/dev/null
	ok "and stops" $?
}

mkdir -p "$W/opt/usr/sbin"
echo "of another project" >"$W/opt/usr/sbin/umount.fuse"

make B="$B" DESTDIR="$D" PREFIX=/usr install >"$W/install.log" 2>&1
ok "make install DESTDIR=" $?
[ "$failed" -eq 0 ] || { tail -n 20 "$W/install.log"; exit 1; }

# --- programs
"$D/usr/sbin/raftfs-supervisor" -V
ok "raftfs-supervisor -V" $?
"$D/usr/bin/raftfs" --help | grep -q '^usage: raftfs'
ok "raftfs --help" $?
for program in supervisor timesyncd raftd storaged monitor; do
	[ -x "$D/usr/sbin/raftfs-$program" ]
	ok "raftfs-$program is there" $?
done

for helper in mount.raftfs umount.fuse.raftfs; do
	"$D/usr/sbin/$helper" -V | grep -q "^$helper [0-9]" &&
		grep -q '"/usr/bin/raftfs-mount"' "$D/usr/sbin/$helper"
	ok "$helper is where util-linux looks, and knows its program" $?
done
[ "$D/usr/sbin/mount.fuse.raftfs" -ef "$D/usr/sbin/mount.raftfs" ] &&
	[ "$D/usr/sbin/mount.fuseblk.raftfs" -ef "$D/usr/sbin/mount.raftfs" ] &&
	[ "$D/usr/sbin/umount.fuseblk.raftfs" -ef "$D/usr/sbin/umount.fuse.raftfs" ]
ok "a mount on a loop device has the same helpers" $?
[ ! -e "$D/usr/sbin/umount.fuse" ]
ok "other FUSE file systems get no helper" $?
hook=$D/usr/lib/systemd/system-sleep/raftfs
[ -x "$hook" ] && grep -q '"/usr/bin/raftfs-mount"' "$hook"
ok "the sleep hook is where systemd looks, and knows its program" $?

# --- the gRPC server, where it was built, and what its clients compile
if [ -x "$B/raftfs-grpc" ]; then
	"$D/usr/sbin/raftfs-grpc" --help | grep -q '^usage: raftfs-grpc'
	ok "raftfs-grpc --help" $?
fi
protoc --proto_path="$D/usr/share/raftfs" --descriptor_set_out=/dev/null \
	time_sync.proto raft_status.proto health.proto
ok "the .proto files need nothing but one another" $?

# --- libraries, as a program far from here finds them
export PKG_CONFIG_PATH=$D/usr/lib/pkgconfig PKG_CONFIG_SYSROOT_DIR=$D
export LD_LIBRARY_PATH=$D/usr/lib
read -ra cc <<<"${CC:-gcc}" # may be several words
for example in "clock raftfs-clock" "put raftfs"; do
	read -r name package <<<"$example"
	# shellcheck disable=SC2046 # several words
	(cd "$W" && "${cc[@]}" -Wall -Wextra -Werror -o "$name" \
		"$D/usr/share/doc/raftfs/examples/$name.c" \
		$(pkg-config --cflags --libs "$package"))
	ok "examples/$name.c builds by pkg-config $package" $?
done
for header in raftfs.h rfsclock.h; do
	for language in c c++; do
		# shellcheck disable=SC2046 # several words
		echo "#include <$header>" | clang -x "$language" -Wall -Wextra \
			-Wno-unused-const-variable -Werror -fsyntax-only \
			$(pkg-config --cflags raftfs) -
		ok "<$header> stands alone in $language" $?
	done
done

# What the library shows is what its header declares.
shown() {
	nm -D --defined-only "$D/usr/lib/$1.so.0" |
		awk '$2 == "T" { sub("@.*", "", $3); print $3 }' | sort
}
declared() { # headers
	local header
	for header in "$@"; do
		gcc -E "$D/usr/include/raftfs/$header"
	done | tr '\n' ' ' | grep -oE '\b(raftfs|rfsclock|rfs_err)_[a-z_]+ ?\(' |
		tr -d ' (' | sort -u
}
diff <(declared rfsclock.h) <(shown libraftfs-clock)
ok "libraftfs-clock shows what rfsclock.h declares, no more" $?
diff <(declared raftfs.h) <(shown libraftfs)
ok "libraftfs shows what raftfs.h declares, no more" $?
for lib in libraftfs libraftfs-clock; do
	readelf -d "$D/usr/lib/$lib.so" | grep -q "SONAME.*\[$lib.so.0\]"
	ok "$lib.so is $lib.so.0" $?
done

# --- manuals
diff <(declared raftfs.h rfsclock.h) <(find -L "$D/usr/share/man/man3" -type f \
	-name '*_*.3' -printf '%f\n' | sed 's/\.3$//' | sort)
ok "each function of the libraries has a manual under its name" $?
for page in "$D"/usr/share/man/man*/*; do
	[[ $page != */man[13]/* || ! -L $page ]] || continue
	section=${page##*.}
	[ "$(basename "$(dirname "$page")")" = "man$section" ] &&
		mandoc -T utf8 "$page" >"$W/page" && [ -s "$W/page" ]
	status=$?
	ok "$(basename "$page") is a manual of section $section" "$status"
	while read -r _ name number _; do
		[ -f "$D/usr/share/man/man$number/$name.$number" ]
		status=$?
		ok "$(basename "$page"): $name($number) exists" "$status"
	done < <(grep -hE '^\.Xr (raftfs|rfsclock)' "$page" | sort -u)
done
! grep -oP '\{"\K[a-z]+(?=", command_)' client/cli/commands.c | while read -r name; do
	[ -f "$D/usr/share/man/man1/raftfs-$name.1" ] || [ -f "$D/usr/share/man/man7/raftfs-$name.7" ] || echo "$name"
done | grep .
ok "each command has the manual that its help names" $?
for program in "$D"/usr/bin/* "$D"/usr/sbin/*; do
	ls "$D"/usr/share/man/man*/"$(basename "$program")".[0-9] >/dev/null
	status=$?
	ok "$(basename "$program") has a manual" "$status"
done
bash -n "$D/usr/share/bash-completion/completions/raftfs"
ok "the completion is shell" $?
offered=$(bash -c '. "$0"; COMP_WORDS=(raftfs-mount -o ro,le) COMP_CWORD=2; _raftfs_mount
	echo "${COMPREPLY[*]}"' "$D/usr/share/bash-completion/completions/raftfs-mount")
[ "$offered" = ro,lease ]
ok "it completes a list of mount options" $?
grep -rlE '@[A-Z]+@' "$D/usr/lib/pkgconfig" "$D/usr/lib/systemd" \
	"$D/usr/share"
[ $? -eq 1 ]
ok "nothing is left to fill in" $?

# --- another place, and away again
make B="$B" DESTDIR="$W/opt" PREFIX=/opt/raftfs install >>"$W/install.log" 2>&1
grep -q 'ExecStart=/opt/raftfs/sbin' "$W/opt/etc/systemd/system/raftfs.service"
ok "PREFIX=/opt/raftfs: systemd finds the unit, and it the program" $?
grep -q -- '-rpath,/opt/raftfs/lib' "$W/opt/opt/raftfs/lib/pkgconfig/raftfs.pc"
ok "programs find the libraries there" $?
echo "mine" >"$W/opt/opt/raftfs/bin/mine"
make B="$B" DESTDIR="$W/opt" PREFIX=/opt/raftfs uninstall >>"$W/install.log" 2>&1
rm "$W/opt/usr/sbin/umount.fuse" && [ "$(find "$W/opt" -type f)" = "$W/opt/opt/raftfs/bin/mine" ]
ok "make uninstall removes what it installed, and nothing else" $?

# --- a cluster of what was installed, and programs that use it
"$D/usr/bin/raftfs" cluster up --nodes 3 --dir "$W/c" --base-port "$PORT"
ok "a cluster starts from the installed place" $?
up=1
[ "$("$W/put" "$W/c" /hello 'some text')" = 'some text' ]
ok "examples/put.c writes and reads a file" $?
page=$W/c/n1/run/clock.page
synced() { "$W/clock" "$page" | grep -q '^quality synced'; }
for _ in $(seq 600); do
	synced && break
	sleep 0.2
done
"$W/clock" "$page"
synced
ok "examples/clock.c reads cluster time" $?
said=$(python3 "$D/usr/share/doc/raftfs/examples/clock.py" "$page")
ok "examples/clock.py runs" $?
first=$("$W/clock" "$page" | sed -n 's/^latest //p')
earliest=$(sed -n 's/^earliest //p' <<<"$said")
latest=$(sed -n 's/^latest //p' <<<"$said")
echo "$said"
[ -n "$earliest" ] && [ "$earliest" -le "$latest" ] &&
	[ "$earliest" -le "$first" ]
ok "and both agree on what time it is" $?
