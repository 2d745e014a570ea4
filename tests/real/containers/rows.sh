#!/bin/sh
# The program of a pod: adds rows to a SQLite database in WAL mode, and notes each
# acknowledged one in /out/POD.rows. After an error it opens the database again, until
# /out/POD.last exists.
pod=$(hostname) run=0

statements() {
	echo '.timeout 500'
	echo 'PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA wal_autocheckpoint = 50;'
	echo 'CREATE TABLE IF NOT EXISTS t (name TEXT PRIMARY KEY, data BLOB);'
	n=0
	while row=row-$pod-$run-$((n += 1)) &&
		echo "INSERT INTO t VALUES ('$row', randomblob(900)); SELECT '$row';"; do
		sleep 0.05
	done
}

until [ -e "/out/$pod.last" ]; do
	run=$((run + 1))
	statements | sqlite3 -bail /data/db >>"/out/$pod.rows" 2>>"/out/$pod.errors"
	echo "sqlite3 ended with $?" >>"/out/$pod.errors"
	sleep 0.1
done
