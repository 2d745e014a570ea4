#!/bin/sh
# Check that what `make` needs is installed, by any means; else name all that is missing.
set -eu
CC=${CC:-gcc}

missing_programs() {
	for program in "$@"; do
		command -v "$program" >/dev/null || echo "  the program $program"
	done
}

missing_libraries() { # library:header...
	if ! command -v "${CC%% *}" >/dev/null; then
		echo "  (libraries cannot be checked without the compiler)"
		return
	fi
	for library in "$@"; do
		# shellcheck disable=SC2086 # a compiler may be several words
		echo "#include <${library#*:}>" |
			$CC -E -DFUSE_USE_VERSION=31 -D_FILE_OFFSET_BITS=64 - >/dev/null 2>&1 ||
			echo "  ${library%:*}, with <${library#*:}>"
	done
}

needed=$(
	missing_programs "${CC%% *}" protoc protoc-gen-c pkg-config
	missing_libraries c-ares:ares.h expat:expat.h fuse3:fuse3/fuse.h isa-l:isa-l.h \
		jansson:jansson.h libarchive:archive.h libconfuse:confuse.h libcurl:curl/curl.h \
		libev:ev.h libmicrohttpd:microhttpd.h libmount:libmount/libmount.h \
		libseccomp:seccomp.h libsodium:sodium.h lmdb:lmdb.h nettle:nettle/siv-cmac.h \
		openssl:openssl/ssl.h protobuf-c:protobuf-c/protobuf-c.h systemtap-sdt:sys/sdt.h \
		uthash:uthash.h
)
[ -n "$needed" ] || exit 0
optional=$(
	missing_libraries libnghttp2:nghttp2/nghttp2.h libbpf:bpf/libbpf.h
	missing_programs clang
	sh bpf/find-bpftool.sh >/dev/null || echo "  the program bpftool"
)

exec >&2
printf '%s\n' "raftfs cannot be built yet. Not found:" "$needed"
[ -z "$optional" ] || printf '%s\n' "Optional, for gRPC and the probes:" "$optional"
if command -v apt-get >/dev/null; then
	echo "Run: make deps"
else
	echo "Install them; the package with a library's header is usually NAME-devel."
fi
exit 1
