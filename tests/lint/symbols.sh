#!/bin/sh
# Compare the functions that the libraries export with debian/libraftfs0.symbols:
# a new one is added there, and none may ever go.
#
#   sh tests/lint/symbols.sh LIBRARY...
set -eu
listed=debian/libraftfs0.symbols
exported=$(nm -D --defined-only --without-symbol-versions "$@" |
	awk '$2 == "T" { print $3 }' | sort)
known=$(sed -n 's/^ \([a-z_0-9]*\)@.*/\1/p' "$listed" | sort)
[ "$exported" = "$known" ] && exit 0
echo "$listed and the functions that the libraries export differ:" >&2
{
	echo "$exported" | sed 's/^/exported /'
	echo "$known" | sed 's/^/listed /'
} | sort -k 2 | uniq -u -f 1 >&2
exit 1
