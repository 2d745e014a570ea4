# The works of `make bench-fs` whose programs write into the middle of files. Each prints
# how often a second it was done, and its time ends when its data is durable. To be
# sourced by fs.sh.
# shellcheck shell=bash disable=SC2154 # D and EACH are the caller's
# shellcheck source=tests/real/postgres.sh
. tests/real/postgres.sh

# The command writes the file; then the file is synced.
time_until_durable() { # file command...
	local start
	start=$(now_us)
	"${@:2}" >>"$D/setup.log" 2>&1 || return
	sync "$1"
	per_second "$start" 1
	rm "$1"
}

program_bulk() { # 200,000 rows with a random key, and a cache of 2 MiB
	time_until_durable "$1/bulk.db" sqlite3 "$1/bulk.db" '
		create table rows (key, text); create index by_key on rows (key);
		insert into rows select random(), randomblob(100) from generate_series(1, 200000)'
}

program_mke2fs() {
	[ -d "$D/tree" ] || { mkdir "$D/tree" && tar -C "$D/tree" -xf "$D/tree.tar"; }
	time_until_durable "$1/disk.img" mke2fs -q -t ext4 -d "$D/tree" "$1/disk.img" 128M
}

program_link() { # all of libcrypto, statically
	[ -e "$D/main.o" ] || cc -x c -c -o "$D/main.o" - <<<'int main(void) { return 0; }'
	time_until_durable "$1/linked" cc -static -o "$1/linked" "$D/main.o" \
		-Wl,--whole-archive -lcrypto -Wl,--no-whole-archive
}

program_qcow2() { # 8,000 writes of 4 KiB, with gaps between them
	qemu-img create -q -f qcow2 "$1/disk.qcow2" 1G
	time_until_durable "$1/disk.qcow2" qemu-img bench -w -f qcow2 -t writeback -c 8000 \
		-s 4k -S 12k "$1/disk.qcow2"
}

fio_write() { # directory name options...
	fio --name="$2" --directory="$1" --bs=4k --fallocate=none --group_reporting \
		--output-format=terse "${@:3}"
}

program_random() { # 64 MiB in random pieces of 4 KiB
	time_until_durable "$1/random.0.0" fio_write "$1" random --rw=randwrite --size=64m
}

program_sync8() { # writes of eight processes, each followed by fsync
	fio_write "$1" sync8 --rw=write --size=16m --numjobs=8 --fsync=1 --time_based \
		--runtime="$(awk -v s="$EACH" 'BEGIN { print int(s * 1000) }')ms" | cut -d';' -f49
	rm "$1"/sync8.*
}

# A server for each system, started at its first use. Its socket is on the local disk.
use_postgres() { # directory
	local place=${1%/bench}
	export PGHOST=/tmp/raftfs-bench-$$-${place##*/}
	[ -d "$PGHOST" ] || { postgres_make "$1/pg" && postgres_start "$1/pg"; } >>"$D/setup.log"
}

stop_postgres() {
	local sockets
	for sockets in "/tmp/raftfs-bench-$$-"*; do
		[ ! -d "$sockets" ] ||
			PGHOST=$sockets postgres_stop "$D/mnt/${sockets##*-}/bench/pg" >>"$D/setup.log"
	done
}

program_pg_init() {
	local start
	use_postgres "$1"
	start=$(now_us)
	postgres_client pgbench -q -i -s 5 2>>"$D/setup.log"
	postgres_client psql -qc checkpoint
	per_second "$start" 1
}

program_pg_clients() { # transactions of eight clients
	use_postgres "$1"
	postgres_client psql -qc 'select from pgbench_branches' &>/dev/null ||
		program_pg_init "$1" >/dev/null
	postgres_client pgbench -c 8 -T 3 2>>"$D/setup.log" | awk '$1 == "tps" { print $3 }'
}
