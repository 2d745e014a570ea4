#!/bin/sh
# Check that what `make` needs is installed, by any means; else name what is missing
# and the command that installs it.
set -eu
CC=${CC:-gcc}
missing=

for tool in ${CC%% *} protoc protoc-gen-c pkg-config; do
	command -v "$tool" >/dev/null || missing="$missing $tool"
done
for header in protobuf-c/protobuf-c.h confuse.h ev.h sodium.h openssl/ssl.h \
	lmdb.h isa-l.h seccomp.h fuse3/fuse.h archive.h microhttpd.h sys/sdt.h \
	ares.h nettle/siv-cmac.h uthash.h curl/curl.h expat.h jansson.h libmount/libmount.h; do
	[ -z "$missing" ] || break
	# shellcheck disable=SC2086 # a compiler may be several words
	echo "#include <$header>" |
		$CC -E -DFUSE_USE_VERSION=31 -D_FILE_OFFSET_BITS=64 - >/dev/null 2>&1 ||
		missing=" <$header>"
done
[ -n "$missing" ] || exit 0
echo "raftfs cannot be built yet: missing$missing. Run: make deps" >&2
exit 1
