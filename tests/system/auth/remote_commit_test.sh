#!/usr/bin/env bash
# A remote mount with -o commit: its users get the answers of a mount without the
# option, its hold survives a node, and a revoked one reports its loss.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
# shellcheck source=tests/system/lib/fails.sh
. tests/system/lib/fails.sh

needs_fuse
world 4 3
conf=$W/n4/raftfs.conf
m=$W/m plain=$W/plain
mkdir "$m" "$plain" "$m.all" "$plain.all"
mounts+=("$m" "$plain" "$m.all" "$plain.all")

"$B/raftfs" keygen "$W/all.key" | grep 'key *=' >"$W/all.line"
for n in 1 2 3; do
	extra_conf="client far { $(cat "$W/n4/key.line") allow = rw:/ci }
		client all { $(cat "$W/all.line") allow = rw:/ci squash = all }" node_conf $n >"$W/n$n/raftfs.conf"
done
sed 's/^self.*/self = far/; s|/n1/node.key|/n4/node.key|' "$W/n1/raftfs.conf" >"$conf"
sed 's/^self.*/self = all/; s|/n1/node.key|/all.key|' "$W/n1/raftfs.conf" >"$W/all.conf"
start 1 2 3
wait_until 60 serving
mount_tree "$(sockets_from 1)" "$W/node" commit=0
install -d -m 1777 "$W/node/ci"
record_log 3
recorder=$!
"$ON" 4 "$MOUNT" -f -o commit=300 "$conf" "$m" 2>"$W/mount.log" &
pid=$!
in_node 4 "$MOUNT" -o commit=0 "$conf" "$plain"
in_node 4 "$MOUNT" -o commit=300 "$W/all.conf" "$m.all"
in_node 4 "$MOUNT" -o commit=0 "$W/all.conf" "$plain.all"
wait_until 20 mountpoint -q "$m"

as() { setpriv --reuid "$1" --regid "$1" --groups "$2" sh -c "$3"; } # uid groups commands
# Prints what three users are told; root is squashed.
# shellcheck disable=SC2016 # for the inner shell
work() { # directory
	burst "$1" && cd "$1" || return 1
	as 1000 50 'mkdir -m 700 own; echo a >own/f; mkdir -m 2770 staff; chgrp 50 staff
		chmod 2770 staff; echo a >staff/f; chmod 664 staff/f; echo a >suid; chmod 4777 suid
		(umask 222; echo a >object; exec 3>short; echo abc >&3); ln object link; mkfifo fifo
		for i in $(seq 50); do echo "$i" >own/"$i"; done; mv own/1 own/2; rm own/3'
	as 1001 50 'echo b >>staff/f; touch staff/f; ln staff/f staff/g; mkdir staff/d; rm object
		ls own; chmod 777 staff; install -m 2755 /dev/null staff/x'
	as 1002 51 'ls staff; ln object mine'
	as 0 0 'echo c >roots; chown 0 roots; mknod device c 1 3; cat own/f; ls own; rm link
		echo c >>staff/f; chmod 600 object; echo c >>object; mkdir -m 500 shut; touch shut/f'
}
results() { # directory on a node
	(cd "$1" && find . -printf '%p %M %U:%G %n %s\n' | sort &&
		find . | sort | xargs getfacl -n && grep -rD skip . . | sort)
}
is_held() { # new directory
	local before
	before=$(entries 'hold directory')
	mkdir -p "$1" && burst "$1" &&
		[ "$(entries 'hold directory')" -gt "$before" ]
}
take() { D=d$((++taken)) && mkdir -m 777 "$W/node/ci/$D" && is_held "$m/$D"; }
taken=0

wait_until 30 take
ok "a directory is held" $?
is_same_work() { # name [end of the mount points]
	local here=$W/node/ci/$1
	(work "$plain${2:-}/$1.sync") >"$W/$1.sync" 2>&1
	(work "$m${2:-}/$1.held") >"$W/$1.held" 2>&1
	diff "$W/$1."{sync,held} && grep -q 'device.*not permitted' "$W/$1.held" &&
		diff <(results "$here.sync") <(results "$here.held") && sync "$m${2:-}"
}
install -d -m 1777 "$W/node/ci/"{acl,all}.{held,sync}
setfacl -m u:1002:rwx,d:u:1002:r,d:g:50:rwx "$W/node/ci/acl."{held,sync}
# On a busy host a hold can lapse. Only then is correct work repeated.
lapses() { grep -c 'not confirmed' "$W/mount.log"; }
creates() { entries ' create "[^.]'; } # without those of burst
work_as_root() {
	local lapsed before name=root$((++taken))
	lapsed=$(lapses)
	install -d -m 1777 "$W/node/ci/$name".{held,sync}
	before=$(creates)
	is_same_work "$name"
	status=$?
	made=$(($(creates) - before))
	[ $status != 0 ] || [ "$made" -lt 90 ] || [ "$(lapses)" = "$lapsed" ]
}
wait_until 30 work_as_root
[ "$status" = 0 ]
ok "users get the same answers and make the same tree with and without a hold" $?
[ "$made" -lt 90 ]
ok "ordinary users make files under the hold: $made entries for twice 57 files" $?
is_same_work acl
ok "also below a default ACL" $?
is_same_work all .all
ok "also if all users are squashed" $?

# Its users may make files there, but not list them.
is_explained() {
	mkdir -m 733 "$W/node/ci/drop$((++taken))" && touch "$m/drop$taken/"w{1..70} &&
		[ "$(grep -c 'commit= has no effect.*may not read' "$W/mount.log")" = 1 ]
}
wait_until 30 is_explained && is_explained
ok "the log says once why a directory is not held" $?

wait_until 30 take
exec 3>"$m/$D/open"
touch "$m/$D/"f{1..20}
n=$(in_node 4 ss -Htnp state established | grep "pid=$pid," | grep -om 1 '[123]:7102' | head -c 1)
kill "$recorder"
crash "${n:=1}"
echo text >&3 && sync "$m/$D/open" && [ "$(rfs $((n % 3 + 1)) ls "/ci/$D" | wc -l)" = 21 ]
ok "the hold survives the node that gave it" $?
n=$((n % 3 + 1))
echo more >&3 && [ "$(rfs $n cat "/ci/$D/open" | xargs)" = "text more" ] && echo end >&3 &&
	[ "$(stat -L -c %s /dev/fd/3)" = 14 ]
ok "a file that was made under the hold stays open after it" $?
exec 3>&-

revoke() {
	local n
	for n in "${!supervisor_pid[@]}"; do
		node_conf "$n" >"$W/n$n/raftfs.conf"
	done
	kill -HUP "${supervisor_pid[@]}"
}
record_log $n
cut_client() { cut 4 "$1"; }
# On a busy host the hold can lapse during the cuts, and touch then waits for the cluster.
leave_unsent() {
	take && (cd "$m/$D" && for_each cut_client 1 2 3 && timeout 5 touch unsent) && return
	heal
	return 1
}
wait_until 30 leave_unsent && revoke && heal &&
	! sync "$m" 2>/dev/null && wait_until 10 grep -qE 'changes are lost|not confirmed' "$W/mount.log" &&
	finds_no_file rfs $n stat "/ci/$D/unsent"
ok "a client that is revoked says that it has lost its hold" $?
