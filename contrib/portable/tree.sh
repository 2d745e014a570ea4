#!/usr/bin/env bash
# Makes DIR/files, the tree that all portable packages of one architecture install.
# It builds against Debian 12 on any host, and check-symbols.sh then proves that older hosts will do.
#
#   tree.sh x86_64|aarch64 DIR DEVELOPMENT-PACKAGE...
set -euo pipefail
umask 022
arch=$1 dir=$(realpath -m "$2") triplet=$1-linux-gnu
root=$dir/root files=$dir/files
libs=$root/usr/lib/$triplet notices=$files/usr/share/doc/raftfs/libraries
PRIVATE=/usr/lib/raftfs
# These libraries come from the host. Its OpenSSL may need its own zlib and zstd, and
# libmount shares files with its mount(8). pack.sh names them as dependencies.
OF_HOST='^(ld-linux-.*|lib(c|m|dl|pthread|resolv|rt|gcc_s|ssl|crypto|z|zstd|mount))\.so'

build() {
	local headers="--sysroot=$root -isystem $root/usr/include/$triplet -isystem $root/usr/include"
	# The static libarchive gives its tar reader alone; the shared one needs libxml2 and ICU.
	rm -f "$libs/libarchive.so" "$dir/build/raftfs"
	# libexpat calls arc4random_buf() of glibc 2.36. The static one can call libsodium's equivalent.
	rm -f "$libs/libexpat.so" "$dir/build/raftfs-objectd"
	"$triplet-objcopy" --redefine-sym arc4random_buf=randombytes_buf "$libs/libexpat.a"
	env -u MAKEFLAGS make -s -j"$(nproc)" B="$dir/build" PREFIX=/usr LIBDIR=/usr/lib DESTDIR="$files" \
		CC="$triplet-gcc $headers" AR="$triplet-ar" MACHINE="$arch" BPF_HEADERS="$headers" \
		CFLAGS='-O2 -D_FORTIFY_SOURCE=2 -fstack-protector-strong -fstack-clash-protection' \
		LDFLAGS="-B$libs -Wl,-S,-z,relro,-z,now,-rpath,$PRIVATE,-rpath-link,$libs" \
		HAVE_GRPC=yes HAVE_BPF=yes install
}

# Debian 12's libisal for arm64 has text relocations, which the units' sandbox forbids.
take_newer_isal() {
	bash contrib/portable/sysroot.sh trixie arm64 "$dir/newer" libisal2
	(cd "$dir/newer" && cp --parents "usr/lib/$triplet/libisal.so.2" packages/libisal2 \
		usr/share/doc/libisal2/copyright "$root")
}

credit() { # the name of a file in the root
	local list
	list=$(grep -l "/$1\$" "$root"/packages/*)
	cp "$root/usr/share/doc/${list##*/}/copyright" "$notices/${list##*/}.copyright"
	printf '%-22s %-20s %-36s %s\n' "$1" "${list##*/}" "$(sed -n 1p "$list")" "$(sed -n 2p "$list")"
}

# A RUNPATH holds for one file alone, so the host's libraries never search our directory.
carry_libraries() { # ELF file
	local name names
	names=$(patchelf --print-needed "$1")
	for name in $names; do
		[[ ! $name =~ $OF_HOST && ! -e $files$PRIVATE/$name ]] || continue
		install -m 644 "$libs/$name" "$files$PRIVATE"
		patchelf --set-rpath $PRIVATE "$files$PRIVATE/$name"
		carry_libraries "$libs/$name"
	done
}

list_libraries() {
	local file
	cat <<-EOF
		These files come from Debian 12, except libisal for arm64, which is Debian 13's.
		The shared libraries are in $PRIVATE, and only their search path was changed.
		The last three are compiled into the programs; libexpat gets its random bytes from libsodium.
		PACKAGE.copyright has the licence, and common-licenses the texts that it refers to.
		On Debian, "apt-get source SOURCE" fetches the source code.

	EOF
	printf '%-22s %-20s %-36s %s\n' FILE PACKAGE VERSION SOURCE
	for file in "$files$PRIVATE"/* libarchive.a libexpat.a uthash.h; do credit "${file##*/}"; done
}

declare -A DEBIAN_ARCH=([x86_64]=amd64 [aarch64]=arm64)
bash contrib/portable/sysroot.sh bookworm "${DEBIAN_ARCH[$arch]}" "$root" base-files libc6-dev "${@:3}"
[ "$arch" != aarch64 ] || take_newer_isal
rm -rf "$files"
build
mkdir "$files$PRIVATE" "$notices"
for file in "$files"/usr/{bin,sbin}/raftfs* "$files"/usr/lib/libraftfs*.so.0; do
	carry_libraries "$file"
done
bash contrib/portable/check-symbols.sh "$files"/usr/{bin,sbin}/raftfs* "$files"/usr/lib/lib*.so.0 "$files$PRIVATE"/*
list_libraries >"$notices/README"
cp -r "$root/usr/share/common-licenses" "$notices"

# Red Hat's pkg-config does not search /usr/lib.
mv "$files/usr/lib/pkgconfig" "$files/usr/share"
install -D -m 644 debian/raftfs.sysusers "$files/usr/lib/sysusers.d/raftfs.conf"
install -D -m 644 debian/raftfs.tmpfiles "$files/usr/lib/tmpfiles.d/raftfs.conf"
install contrib/portable/package-hook "$files/usr/libexec/raftfs"
