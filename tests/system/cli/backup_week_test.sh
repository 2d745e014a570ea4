#!/usr/bin/env bash
# A week of backups: damage costs only the files that it hits, gaps fail verify,
# files can be searched, and compression is named. SEED and DRAWS vary the damage.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
PORT=$((24520 + $$ % 5 * 10))

if [ "$(id -u)" != 0 ]; then
	skip "backup_week_test" "needs root"
	exit
fi

before_end() { umount -l "$W/scheduled" 2>/dev/null; }
a() { raftfs -d "$W/a" "$@" >"$W/out" 2>"$W/err"; }
fails() { ! a "${@:2}" && grep -q "$1" "$W/err"; }
fresh() { rm -rf copy && mkdir copy && cp -a "$@" copy; }
states() { a backup list --json "$@" && jq -r '.[].state' out | xargs; }

cd "$W" && mkdir scheduled plain && mount -t tmpfs disk scheduled &&
	raftfs cluster up --nodes 1 --dir "$W/a" --base-port $PORT >/dev/null && a backup schedule "$W/scheduled" || exit 1
python3 -B "$TOP/tests/system/cli/backup_week.py" "${SEED:-1}" "${DRAWS:-24}" "$B/badblock.so" >err 2>&1 &&
	tail -n 1 err
ok "each file that is not hit comes back, and verify names the others" $?

# --- copies without index files
fresh scheduled/*.tar && a backup verify copy/*.tar && rm copy/000006-* && fails 'has a gap' backup verify copy/*.tar &&
	a backup verify copy/000007-* && fails 'NOT RESTORED' restore --into /gap copy &&
	rm copy/000001-* && fails 'has a gap' backup verify copy/00000[23]-* &&
	fails 'has a gap' backup verify plain/[02].tar && a backup verify plain/[23].tar
ok "verify fails for files with a gap, but not for the later part of a chain" $?
fresh plain/[012].tar && truncate -s 1024 copy/1.tar && fails 'day1-1: content damaged' restore --into /bare copy/*.tar &&
	a stat /bare/large /bare/dir/day2-0
ok "a plain chain needs only its last index" $?
fresh plain/. && rm copy/3.tar && fails '2.tar: older, but whole' restore --only /dir/day3-0 --into /gap/dir/new copy &&
	a restore --only /large --into /one copy && truncate -s 2000 copy/6.tar && fails 'not continued' backup --since copy/6.tar more.tar
ok "a loss names an older backup that is whole, and a cut backup is not continued" $?
fresh plain/. && rm copy/6.tar && a restore --only /diary --into /older copy && grep -q '6.tar: this newer backup is missing' err
ok "the absence of the newest manual backup is named" $?

# --- searching
for dir in scheduled plain; do
	[ "$(states --find 'deleted.*' $dir)" = 'deleted deleted' ] && [ "$(states --find /diary $dir/*.tar)" = 'current older older older older older' ] &&
		a backup list --files $dir && [ "$(grep -c ' /large$\|^-.* /link$\|deleted .* /dir/day0-0$' out)" = 3 ] &&
		a backup list --find dir/ "$(printf '%s\n' $dir/*.tar | tail -n 1)" && [ "$(grep -c /dir/day out)" = 19 ] &&
		fails 'no file matches' backup list --find /day0-1 $dir
	ok "the files of $dir backups are listed and found" $?
done

# --- compression
for tool in gzip zstd xz bzip2 lz4; do
	command -v $tool >/dev/null || continue
	$tool <plain/1.tar >$tool.packed && fails "compressed.*$tool -d" backup verify $tool.packed && ! grep damaged err &&
		sh -c "$(sed 's/.*first: //' err)" && a backup verify $tool.packed.unpacked.tar
	ok "a backup in $tool is named, with a command that works" $?
done
fresh scheduled/. && gzip copy/000007-* && [[ $(states copy) == *'restorable compressed' ]] &&
	fails 'gzip -d' restore --into /packed copy && fails . ls /packed && fails 'gzip -d' backup verify copy &&
	mkdir two && a backup two/1.tar && a mkdir '/a[1]' && a backup two/2.tar && a backup verify two/*.idx two/*.tar &&
	a backup list --find './a[1]' two && gzip two/2.tar && fails 'is packed' restore --into /packed two
ok "a compressed backup in a directory is not passed over" $?
