#!/usr/bin/env bash
# The kernel checks the sticky bit for the file that it has looked up. If another host
# replaces that file before the removal, the cluster checks the new one.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh
# shellcheck source=tests/system/lib/faults.sh
. tests/system/lib/faults.sh

needs_fuse
world 3
start 1 2 3
wait_until 60 serving && wait_until 60 status_says 1 'cluster version 33'
ok "the cluster has the version that checks the bit" $?
# The first kernel keeps its lookups, so each removal there meets the race.
mount_tree "$W/n1/run/files.sock" "$W/m1" attr_timeout=10min && mount_tree "$W/n2/run/files.sock" "$W/m2" &&
	mkdir -m 1777 "$W/m2/tmp"
ok "two mounts" $?
cd "$W/m1/tmp" || exit
as_user() { setpriv --reuid=1234 --regid=1234 --clear-groups "$@"; }
replace() { echo theirs >"$W/m2/tmp/new" && mv "$W/m2/tmp/new" "$W/m2/tmp/$1"; }
is_refused() { # name, command...
	as_user touch "$1" own && stat "$1" >/dev/null && replace "$1" &&
		fails_as 1 'not permitted' as_user "${@:2}" && grep -qx theirs "$W/m2/tmp/$1"
}

is_refused removed unlink removed
ok "a user cannot remove the file that has replaced its own" $?
is_refused moved mv -f moved elsewhere
ok "nor move it" $?
is_refused target mv -f own target
ok "nor replace it" $?
as_user mv own mine && as_user unlink mine && as_user --inh-caps=+fowner --ambient-caps=+fowner unlink removed
ok "its own files, and CAP_FOWNER, work as before" $?
cd "$OLDPWD" || exit
