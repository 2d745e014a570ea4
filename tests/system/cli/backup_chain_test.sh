#!/usr/bin/env bash
# A compact backup stores shared data once, and then only what changed. Both
# forms restore it shared, and give back random trees. SEED and ROUNDS vary those.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
PORT=$((24400 + $$ % 5 * 20))

if [ "$(id -u)" != 0 ] || [ ! -c /dev/fuse ]; then
	skip "backup_chain_test" "needs root and /dev/fuse"
	exit
fi

before_end() { umount -l "$W/m" "$W/n" "$W/small" 2>/dev/null; }
a() { raftfs -d "$W/a" "$@" 2>"$W/err"; }
b() { raftfs -d "$W/b" "$@" 2>"$W/err"; }
fails() { ! "${@:2}" && grep -q "$1" "$W/err"; }
is_below_kib() { [ "$(stat -c %s "$1")" -lt $(($2 * 1024)) ]; }
overwrite() { dd if=/dev/urandom of="$1" bs=4k seek="$2" count=1 conv=notrunc status=none; }
on_terminal() { script -qec "raftfs -d $W/a $*" /dev/null >"$W/err" </dev/null; }

cd "$W" && mkdir m n small away || exit 1
raftfs cluster up --nodes 1 --dir "$W/a" --base-port $PORT >/dev/null &&
	raftfs cluster up --nodes 1 --dir "$W/b" --base-port $((PORT + 10)) >/dev/null &&
	raftfs-mount -o noatime "$W/a" m && raftfs-mount -o noatime "$W/b" n || exit 1

mkdir m/many && touch m/many/{1..200}
head -c 4M /dev/urandom >image && a put image /image
for clone in 1 2 3; do
	cp m/image m/clone$clone && overwrite m/clone$clone $((clone * 256 + 7))
done
a backup plain && a backup --compact full && is_below_kib full 8000
ok "a compact backup stores clones once" $?
for form in plain full; do
	b restore --into /$form $form && grep -q 'files, [4-7]\.. MiB' err && diff -r m n/$form
	ok "a restore of $form writes shared data once" $?
done
b restore --only /clone3 --into /one full && cmp m/clone3 n/one/clone3
ok "a clone is restored without its source" $?
mv m/many m/moved && overwrite m/image 3 && a backup --since full next &&
	is_below_kib next 1100 && [ "$(tar -xOf next raftfs-inventory | wc -c)" -lt 4000 ]
ok "an increment has only the changed data and records" $?
on_terminal backup verify full && grep -q 'verify: .* of .*MiB.*ETA' err
ok "verify shows its progress in bytes" $?

b mkdir /tight && b quota set /tight bytes=9MiB &&
	fails 'not enough space' b restore --into /tight/in full && [ ! -e n/tight/in ]
ok "a restore without room does not begin" $?
mv full away && fails 'same directory' a backup --since next last && mv away/full renamed &&
	a backup --since next last
ok "the earlier files of a chain are found under any name" $?
fails 'begin with a full one' a backup --compact --since plain mixed
ok "a plain backup is not continued as a compact one" $?
mount -t tmpfs -o size=16k tmpfs small &&
	TMPDIR=$W/small a backup --since next roomless && a backup verify roomless &&
	TMPDIR=$W/absent fails 'set TMPDIR' a backup --since next cut && [ ! -e cut ]
ok "a full temporary directory stops no backup, and a wrong one is named" $?

dd if=/dev/zero of=renamed bs=4k seek=100 count=1 conv=notrunc status=none
fails 'damaged content' a backup verify renamed &&
	fails 'clone2: content damaged' b restore --into /damaged renamed next &&
	[ ! -e n/damaged/clone2 ] && [ -e n/damaged/moved/200 ] &&
	fails 'clone2: content damaged' a backup export next rest && ! tar -tf rest | grep clone2
ok "all files with damaged data are named and left out" $?

rm -r m/*
python3 -B "$TOP/tests/system/cli/backup_chain.py" "$W" "${SEED:-1}" "${ROUNDS:-4}" >err 2>&1
ok "random changes come back from both forms, and from their exports" $?
