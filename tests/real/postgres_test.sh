#!/usr/bin/env bash
# PostgreSQL runs on a node's mount while that node's disk dies and is replaced.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../system/lib/lib.sh"
# shellcheck source=tests/system/lib/enroll.sh
. tests/system/lib/enroll.sh
# shellcheck source=tests/system/lib/sickdisk.sh
. tests/system/lib/sickdisk.sh
# shellcheck source=tests/real/postgres.sh
. tests/real/postgres.sh

export PGHOST=/run/raftfs-postgres.$$
data=$W/m/postgres
before_end() {
	disk 1 heal
	[ ! -d "$PGHOST" ] || postgres_run "$data" pg_ctl stop -t 5 -m immediate
	rm -rf "$PGHOST"
}
sql() { postgres_client psql -Atc "$1"; }
has_rows() { [ "$(sql 'select count(*) from pgbench_history')" -ge "$1" ]; }
goes_on() { wait_until 10 has_rows $(($(sql 'select count(*) from pgbench_history') + 50)); }
is_home() { grep -E 'going on through|node again' "$W/mount.log" | tail -n 1 | grep -q again; }
bench() {
	until [ -e "$W/enough" ]; do
		postgres_client pgbench -n -c 2 -R 50 -T 2 -l --log-prefix="$W/latency" >>"$W/pgbench" 2>&1 || return
	done
}

empty_world 3
mkdir "$W/n1/data" "$W/m" && sick_disk 1 1G && as_node 1 init &&
	as_node 2 join 10.77.7.1 "$(token_in "$W/said1")" &&
	as_node 3 join 10.77.7.1 "$(token_in "$W/said2")" || exit 2
mounts+=("$W/m")
in_node 1 "$B/raftfs-mount" -f -o "config=$W/n1/raftfs.conf" n1,n2,n3:/ "$W/m" 2>"$W/mount.log" &
disown
{
	wait_until 10 mountpoint "$W/m" && postgres_make "$data" && postgres_start "$data" &&
		postgres_client pgbench -iq
} >"$W/setup" 2>&1 || { cat "$W/setup" && exit 2; }
bench &
load=$!

goes_on && disk 1 freeze 3600 && goes_on
ok "PostgreSQL goes on while the disk hangs" $?
disk 1 die && disk 1 freeze 0 && goes_on
ok "and when it fails every request" $?
kill -TERM "${supervisor_pid[1]}"
wait_until 10 process_ended "${supervisor_pid[1]}" && wait_until 10 umount "$W/n1/data" &&
	as_node 1 join --replace 10.77.7.2 "$(on 2 invite -q)" && goes_on
ok "and while the node is replaced, with a new disk and a new key" $?
wait_until 20 is_home && goes_on
ok "the mount returns to the new node" $?
pause 1 && goes_on && ! is_home
ok "it fails over again, with the new key" $?
resume 1

touch "$W/enough"
wait $load && ! grep -E 'ERROR|FATAL|PANIC|WARNING' "$PGHOST/log" "$W/pgbench" &&
	[ "$(sql 'select sum(delta) = (select sum(abalance) from pgbench_accounts) from pgbench_history')" = t ] &&
	postgres_stop "$data" >/dev/null && postgres_run "$data" pg_checksums >/dev/null
ok "no transaction has failed, the balances agree, and all pages are sound" $?
awk '$3 > most { most = $3 } END { printf "%d transactions; the slowest took %d ms\n", NR, most / 1000 }' "$W"/latency.*
