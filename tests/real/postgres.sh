# Debian's PostgreSQL with its data in a mount, for tests and benchmarks. It listens only
# on a unix socket in the directory $PGHOST. To be sourced by root.
# shellcheck shell=bash

postgres_program() { # name
	printf '%s\n' /usr/lib/postgresql/*/bin/"$1" | sort -V | tail -n 1
}

# The working directory is the data's, because the user may lack access to its parents.
postgres_run() { # data program arguments...
	(cd "$1" && setpriv --reuid=postgres --regid=postgres --clear-groups \
		--inh-caps=+dac_read_search --ambient-caps=+dac_read_search \
		"$(postgres_program "$2")" -D "$1" "${@:3}")
}

postgres_make() { # data
	install -d -o postgres -m 700 "$1" && postgres_run "$1" initdb --no-sync --data-checksums -A trust
}

postgres_start() { # data
	install -d -o postgres "$PGHOST" && postgres_run "$1" pg_ctl start -w -t 300 \
		-l "$PGHOST/log" -o "-k $PGHOST -c listen_addresses="
}

postgres_stop() { # data
	postgres_run "$1" pg_ctl stop -w -m fast && rm -r "$PGHOST"
}

postgres_client() { # program arguments...
	PGUSER=postgres PGDATABASE=postgres "$(postgres_program "$1")" "${@:2}"
}
