#!/usr/bin/env bash
# The first step of `make run` on Ubuntu 24.04 and on a host without dpkg. Stand-ins
# play the package tools, so nothing is installed.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"

mkdir -p "$W"/{bin,include,usr/sbin}
for program in as cc chmod cp dirname echo find flock gcc grep make mkdir pkg-config protoc \
	protoc-gen-c sed sh touch uname; do
	ln -s "/usr/bin/$program" "$W/bin"
done
stand_in() { printf '#!/bin/sh\n%s\n' "$2" >"$W/$1" && chmod +x "$W/$1"; } # path script
host_make() {
	env -i PATH="$W/bin" TMPDIR="$W" BPFTOOL_ROOT="$W" CPATH="$W/include" \
		make -s B="$W/build" "$@" >"$W/err" 2>&1
}
stand_in bin/id 'echo 0'

# --- without dpkg
echo '#error absent' | tee "$W"/include/{ev,lmdb}.h >"$W/include/uthash.h"
mv "$W/bin/protoc" "$W"
! host_make run && ! grep -q 'apt-get\|make deps' "$W/err" &&
	[ "$(sed -n '/^Optional/q; s/^  \([^,]*\).*/\1/p' "$W/err" | xargs)" = \
		"the program protoc libev lmdb uthash" ]
ok "without dpkg, make run names all that is missing" $?
rm "$W"/include/*
mv "$W/protoc" "$W/bin"
host_make deps-run "$W/build/common/blocksum.o"
ok "and compiles if all is there" $?

# --- Ubuntu
TOOLS=$W/usr/lib/linux-tools/6.8.0-31-generic
stand_in usr/sbin/bpftool 'echo "WARNING: bpftool not found for kernel 6.17.0" >&2; exit 2'
stand_in bpftool 'echo "Usage: bpftool gen object OUTPUT_FILE INPUT_FILE" >&2'
stand_in bin/clang true
stand_in bin/dpkg-query 'case $* in *bpftool | *linux-tools*) exit 1 ;; esac; printf installed'
stand_in bin/apt-cache "grep -x \"Package: \$2\" $W/packages"
stand_in bin/apt-get "case \$* in
	*bpftool*) exit 100 ;;
	*linux-tools-generic) mkdir -p $TOOLS && cp $W/bpftool $TOOLS ;;
	esac"
# shellcheck disable=SC2016 # variables of make
probes_use() { host_make --eval 'show: ; @echo $(and $(HAVE_BPF),$(BPFTOOL))' show && [ "$(<"$W/err")" = "$1" ]; }

probes_use ""
ok "with only a wrapper that fails, the probes are left out" $?

stand_in bin/id 'echo 1000'
printf 'Package: %s\n' bpftool linux-tools-generic >"$W/packages"
! host_make deps-run && grep -q 'apt-get install .* bpftool$' "$W/err"
ok "a user is told to install bpftool where that is a real package" $?
echo 'Package: linux-tools-generic' >"$W/packages"
! host_make deps-run && grep -q 'apt-get install .* linux-tools-generic$' "$W/err"
ok "and the kernel's tools where it is virtual" $?

stand_in bin/id 'echo 0'
host_make deps-run && probes_use "$TOOLS/bpftool"
ok "root gets them, and the build uses the bpftool of another kernel" $?
stand_in bin/apt-get false
host_make deps-run
ok "the next run installs nothing" $?

! host_make CC='gcc -nostdinc' B="$W/other" "$W/other/deps-found" && grep -q 'Run: make deps' "$W/err"
ok "with apt, make names the command that installs the libraries" $?
