#!/bin/sh
# clang-format's findings in all C files below this folder, except for those of
# tests/lint/unformatted.txt, which are older than this check. $1 is the build
# directory; $2 is -i to format these files instead. Needs no git, so it also works
# in an unpacked archive. clang-format sometimes joins the star of a comment to
# the next word; -i separates them again.
build=$1
# Versions disagree about the same .clang-format. Debian 12 and 13 both have this one.
formatter=clang-format-19
if ! command -v $formatter >/dev/null; then
	echo "cannot check the format: missing $formatter. Run: make deps-lint" >&2
	exit 1
fi
old=$(awk '/^#/ { next }
	/^[^\t]/ { sub(":", ""); folder = $0; next }
	{ for (i = 1; i <= NF; i++) print folder "/" $i }' tests/lint/unformatted.txt)

for path in $old; do
	[ -f "$path" ] ||
		echo "note: no $path any more: take it out of tests/lint/unformatted.txt"
done
files() {
	# make run leaves users' files in run/.
	find . -xdev \( -path "./$build" -o -path ./build -o -path ./run -o -path './.*' \) \
		-prune -o -name '*.[ch]' -print |
		sed 's|^\./||' | grep -vxF "$old"
}
# shellcheck disable=SC2086 # two options
files | xargs -r $formatter ${2:---dry-run -Werror} || exit 1
[ "${2-}" != -i ] || files | xargs -r grep -l '^ \*[[:alnum:](]' |
	xargs -r sed -i 's/^ \*\([[:alnum:](]\)/ * \1/'
