#!/usr/bin/env bash
# Backups through pipes: the recipe for age in docs/BACKUPS.md, and streams that are not whole.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
# shellcheck source=tests/system/lib/manual.sh
. tests/system/lib/manual.sh
PORT=$((18950 + $$ % 10 * 4))

if ! hash age age-keygen 2>/dev/null; then
	skip "backup_stream_test" "needs age"
	exit
fi
mkdir -p "$W"/{backup,tmp,home/ann,small}
export TMPDIR=$W/tmp
before_end() { umount "$W/small" 2>/dev/null; }
a() { raftfs -d "$W/a" "$@"; }

follow() { # number
	local lines
	lines=$(manual_block BACKUPS.md 'Encrypt a backup with age' "$1") || return 1
	lines=${lines//raftfs /raftfs -d $W/a }
	env -C "$W" bash -eo pipefail -c "${lines// \/backup/ $W/backup}" >"$W/err" 2>&1 </dev/null
}
has_home() { rm -rf "$W/copy" && a get -r "$1" "$W/copy" 2>"$W/err" && diff -r "$W/home" "$W/copy"; } # path
decrypt() { age -d -i "$W/backup.key" "$@"; }

# Each command that reads a backup must refuse the output of a command, and make nothing.
is_refused() { # pattern command...
	local words
	for words in 'restore --into /bad -' 'restore --at now --only /home/ann/notes --into /bad -' \
		'backup verify -' 'backup list -' "backup export - $W/bad.tar" "backup --since - $W/bad.tar"; do
		# shellcheck disable=SC2086 # several words
		"${@:2}" 2>/dev/null | a $words >"$W/err" 2>&1
		[ $? = 1 ] && grep -q "$1" "$W/err" && [ ! -e "$W/bad.tar" ] && ! a stat /bad 2>/dev/null || return 1
	done
}
flip() { # file offset
	python3 -c 'import sys
data = bytearray(open(sys.argv[1], "rb").read())
data[int(sys.argv[2])] ^= 1
sys.stdout.buffer.write(data)' "$@"
}

echo 'the secret of ann' >"$W/home/ann/notes"
head -c 3000000 /dev/urandom >"$W/home/ann/large"
{ raftfs cluster up --nodes 1 --dir "$W/a" --base-port "$PORT" && a put -r "$W/home" /home; } >"$W/err" 2>&1
ok "a cluster has files" $?
sealed=$W/backup/full.tar.age plain=$W/plain.tar
follow 1 && [ -s "$sealed" ] && ! grep -qa 'secret of' "$sealed"
ok "the recipe makes an encrypted backup, and verifies it" $?
a rm -r /home/ann 2>"$W/err" && follow 2 && has_home /home && [ -z "$(ls -A "$TMPDIR")" ]
ok "the recipe restores from it, and leaves no copy" $?

echo later >"$W/home/ann/new" && a put "$W/home/ann/new" /home/ann/new 2>"$W/err" &&
	decrypt "$sealed" | a backup --since - - 2>"$W/err" | age -e -i "$W/backup.key" -o "$W/more.age" &&
	a backup verify <(decrypt "$sealed") <(decrypt "$W/more.age") >"$W/err" 2>&1 &&
	a restore --into /chain <(decrypt "$sealed") <(decrypt "$W/more.age") 2>"$W/err" && has_home /chain/home
ok "an incremental backup is made and restored through pipes" $?
decrypt "$sealed" >"$plain" && decrypt "$sealed" | a backup list --files - 2>"$W/err" | grep -q ann/notes &&
	decrypt "$sealed" | a backup export - - 2>"$W/err" | tar -xO tree/home/ann/notes | grep -q secret &&
	decrypt "$sealed" | a restore --at now --into /dated - 2>"$W/err" && a stat /dated/home/ann/notes >/dev/null
ok "list, export and restore --at read a stream" $?
TMPDIR=$W/none a backup --since - "$W/none.tar" <"$plain" 2>"$W/err"
! grep -q 'cannot copy' "$W/err" && a restore --into /file - <"$plain" 2>"$W/err"
ok "a file on standard input is not copied" $?

for bytes in 512 1500000 -2048 -1; do
	is_refused 'cut off' head -c $bytes "$plain"
	ok "a stream is refused after head -c $bytes" $?
done
for offset in 100 1500000 -3000 -1; do
	is_refused damaged flip "$plain" $offset
	ok "a stream is refused with a wrong bit at $offset" $?
done
flip "$sealed" 2000000 >"$W/damaged.age"
is_refused 'cut off' decrypt "$W/damaged.age"
ok "so is the part that age gives of a damaged file" $?
age-keygen -o "$W/other.key" 2>"$W/err" && is_refused 'is empty' age -d -i "$W/other.key" "$sealed"
ok "a wrong key is no success" $?
is_refused 'encrypted: unpack' cat "$sealed" && is_refused 'compressed: unpack' gzip -c "$plain"
ok "a stream that is still packed is named so" $?
if mount -t tmpfs -o size=1m small "$W/small" 2>/dev/null; then
	TMPDIR=$W/small is_refused 'No space.*set TMPDIR' cat "$plain"
	ok "a lack of room for the copy names TMPDIR" $?
else
	skip "a lack of room for the copy" "needs root"
fi
