#!/usr/bin/env bash
# SQLite and PostgreSQL lose no acknowledged row and stay whole, while leaders and their
# mount are killed and another node reads their files. With FSX, the directory where fsx
# is built, that runs too. `make check-databases` runs this test.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/postgres.sh
. tests/postgres.sh

needs_fuse
PGHOST=$(mktemp -d)
export PGHOST
world 3
start 1 2 3
wait_until 60 serving
mkdir "$W/m1"
mounts+=("$W/m1")

mount_here() {
	"$MOUNT" -f "$(sockets_from 1)" "$W/m1" 2>>"$W/mount.log" &
	mount_pid=$!
	wait_until 30 mountpoint -q "$W/m1"
}

kill_leader() {
	local leader
	leader=$(await_leader 2)
	crash "$leader"
	sleep 1
	start "$leader"
	wait_until 60 serving
}

# Prints the number of each transaction after its commit. The cache is small, so that
# SQLite reads back what it wrote.
insert_rows() { # first
	local i
	for ((i = $1; ; i++)); do
		sqlite3 -bail -cmd '.timeout 120000' "$W/m1/rows.db" "pragma cache_size = 20;
			insert into rows select $i, random() from generate_series(1, 1000)" || return
		echo "$i"
	done
}

read_elsewhere() {
	while [ ! -e "$W/ended" ]; do
		find "$W/m2" -type f -newermt '-3 seconds' -exec cat {} + &>/dev/null
		sleep 1
	done
}

has_transactions() { [ "$(wc -l <"$W/acknowledged")" -ge "$1" ]; }
is_gone() { ! kill -0 "$1"; } # PostgreSQL takes a zombie for a running server

mount_here && mount_tree "$(sockets_from 2)" "$W/m2" &&
	sqlite3 "$W/m1/rows.db" 'create table rows (batch, key); create index by_key on rows (key)' &&
	postgres_make "$W/m1/pg" >"$W/pg.log" && postgres_start "$W/m1/pg" >>"$W/pg.log" &&
	postgres_client pgbench -q -i -s 1 2>>"$W/pg.log"
ok "both databases are made" $?
[ "$failed" = 0 ] || exit
read_elsewhere &

if [ -n "${FSX:-}" ]; then
	"$FSX/fsx" -q -N 20000 -l 4194304 -P "$W" "$W/m1/fsx" &
	fsx_pid=$!
	kill_leader
	wait $fsx_pid
	ok "fsx passes while the leader is killed" $?
fi

: >"$W/acknowledged"
for round in 1 2; do
	postgres_pid=$(head -n 1 "$W/m1/pg/postmaster.pid")
	insert_rows $((round * 100000)) >>"$W/acknowledged" 2>>"$W/sqlite.log" &
	sqlite_pid=$!
	postgres_client pgbench -n -c 4 -T 600 -l --log-prefix="$W/committed$round" &>>"$W/pg.log" &
	pgbench_pid=$!
	kill_leader
	wait_until 60 has_transactions $(($(wc -l <"$W/acknowledged") + 3))
	ok "round $round: SQLite goes on after the leader's death" $?
	kill_with_watcher "$mount_pid"
	wait "$mount_pid" $sqlite_pid $pgbench_pid 2>/dev/null
	kill -QUIT "$postgres_pid" 2>/dev/null
	wait_until 30 is_gone "$postgres_pid"
	umount -icl "$W/m1" && mount_here && postgres_start "$W/m1/pg" >>"$W/pg.log"
	ok "round $round: PostgreSQL recovers after the mount's death" $?
	postgres_client pg_amcheck --install-missing --heapallindexed
	ok "round $round: pg_amcheck finds nothing" $?
	rows=$(postgres_client psql -Atc 'select count(*) from pgbench_history')
	committed=$(cat "$W"/committed* | wc -l)
	((committed > 0 && rows >= committed))
	ok "round $round: PostgreSQL has $rows rows of $committed commits" $?
	[ "$(sqlite3 -cmd '.timeout 120000' "$W/m2/rows.db" 'pragma integrity_check')" = ok ]
	ok "round $round: SQLite's integrity check passes on another node" $?
	sqlite3 "$W/m2/rows.db" 'select batch from rows group by batch having count(*) = 1000' >"$W/found"
	committed=$(wc -l <"$W/acknowledged")
	! grep -vxFf "$W/found" "$W/acknowledged"
	ok "round $round: SQLite has all $committed acknowledged transactions" $?
done
touch "$W/ended"
postgres_stop "$W/m1/pg" >>"$W/pg.log"
