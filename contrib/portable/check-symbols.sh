#!/usr/bin/env bash
# Fails if a program or library needs more of the host's libraries than RHEL 9 and Ubuntu 22.04 have.
# It names each such symbol. For a system call that glibc 2.34 does not wrap, use syscall(2).
#
#   check-symbols.sh ELF-FILE...
set -euo pipefail
[ $# -gt 0 ] || { echo "usage: check-symbols.sh ELF-FILE..." >&2 && exit 2; }
# The newest version of symbols that both systems have, for each library of the host.
declare -A NEWEST=([GLIBC]=2.34 [GCC]=7.0.0 [MOUNT]=2.37 [OPENSSL]=3.0.0 [ZLIB]=1.2.9)

# A version without a number, such as GLIBC_PRIVATE or GLIBC_ABI_DT_RELR, sorts last.
is_too_new() { # version
	local newest=${NEWEST[${1%%_*}]:-}
	[ -n "$newest" ] && ! printf '%s\n' "${1#*_}" "$newest" | sort -C -V
}

status=0
for file; do
	versions=$(LC_ALL=C readelf --wide --version-info "$file" | awk '$2 == "Name:" { print $3 }')
	for version in $versions; do
		is_too_new "$version" || continue
		symbols=$(readelf --wide --dyn-syms "$file" | sed -n "s/.* \([^ @]*\)@$version .*/\1/p" | xargs)
		echo "$file needs $version, which RHEL 9 or Ubuntu 22.04 lacks${symbols:+, for: $symbols}" >&2
		status=1
	done
done
exit $status
