#!/usr/bin/env bash
# -o fast: a program that changes or removes the files of an old tree waits for the start of its
# burst, and then for at most one commit in 20 files, also after another mount has read them. It has
# the result that it has on a local disk. Other work takes no directory that it does not change.
# shellcheck source=tests/system/lib/lib.sh
. "$(dirname "$0")/../lib/lib.sh"
. tests/system/lib/attempts.sh

needs_fuse

FILES=800
BURST_START=64 # DELEG_BURST_CERTAIN
# Entries that the passing of time causes are left out, such as renewals.
COUNTED=' (hold directory|inode numbers|room in the quota|create'
COUNTED+='|unlink|rmdir|rename|setattr|write|write-set|write-ranges|copy|fallocate|setxattr|set-acl)\b'
# Batches count beyond those that the timer may send.
BATCH=' [1-9][0-9]* bytes of changes'
TIMED_BATCHES_PER_S=10
OPTIONS=lease,commit=300

as_user() { setpriv --reuid 1001 --regid 1001 --clear-groups "$@"; }

# Ten files in a directory; a symbolic link, and a hard link to another directory.
make_tree() { # directory
	python3 - "$1" $FILES <<-'END'
		import os, sys
		for n in range(int(sys.argv[2]) // 10):
		    path = f'{sys.argv[1]}/a{n // 10}/b{n % 10}'
		    os.makedirs(path)
		    for i in range(8):
		        with open(f'{path}/f{i}', 'w') as file:
		            file.write(f'line {n}\n' * (i + 1))
		    os.symlink('f0', f'{path}/symbolic')
		    os.link(f'{path}/../b0/f1', f'{path}/hard')
	END
}

describe() { # directory
	(cd "$1" && find . ! -type d -printf '%p %M %U %n %s\n' | sort &&
		grep -r '' a0 a7 | sort && getfacl -n a3/b3/f3) 2>&1
}

# Prints how many commits the program needs. A command that waits for a lease is
# repeated until that is returned, and counts once.
count() { # mount program
	local before
	before=$(entries "$COUNTED")
	(cd "$1/top/tree" && as_user sh -c "$2" && sync .) || return 1
	entries "$COUNTED" >/dev/null
	grep -oE "$COUNTED.*" "$W/entries" | tail -n +$((before + 1)) |
		awk '!seen[$0]++' | tee "$W/counted" | wc -l
}

renew() {
	rm -rf "$W"/{reader,local}/top/tree && cp -a "$W/source" "$W/local/top/tree" &&
		cp -a "$W/source" "$W/reader/top/tree" && sync "$W/reader"
}

run_program() { # mount program
	local batches start_s
	if [ -n "$commits" ]; then
		renew && sleep 10 || return # the longest pause after a recall
	fi
	batches=$(entries "$BATCH") start_s=$SECONDS
	commits=$(count "$@") || return
	batches=$(($(entries "$BATCH") - batches - (SECONDS - start_s) * TIMED_BATCHES_PER_S))
	((batches < 0)) || commits=$((commits + batches))
	echo "# $commits commits: $2"
	(cd "$W/local/top/tree" && as_user sh -c "$2") &&
		diff <(describe "$W/local/top/tree") <(describe "$W/reader/top/tree")
}
has_waited_little() { [ "$commits" -le $((BURST_START + FILES / 20)) ] || ! head -60 "$W/counted"; }
is_cheap() { # mount program
	commits=
	each_attempt 1 run_program has_waited_little "$@"
}

mount_logged() { # N where directory
	mkdir -p "$3" && mounts+=("$3")
	"$ON" "$1" "$MOUNT" -f -o $OPTIONS "$2" "$3" 2>>"$W/mount.log" &
	wait_until 20 mountpoint -q "$3"
}

world 4 3
for n in 1 2 3; do
	extra_conf="client far { $(cat "$W/n4/key.line") allow = rw:/ }" node_conf $n >"$W/n$n/raftfs.conf"
done
sed 's/^self.*/self = far/; s|/n1/node.key|/n4/node.key|' "$W/n1/raftfs.conf" >"$W/n4/raftfs.conf"
start 1 2 3
wait_until 60 serving
record_log 3
chmod 755 "$W"
mkdir -p "$W/local/top"
cat >"$W/edit.py" <<-'END'
	import os, sys
	for path in sys.argv[1:]:
	    file = os.open(path, os.O_RDWR)
	    os.pwrite(file, b'L', 0)
	    end = os.lseek(file, 0, os.SEEK_HOLE)
	    os.posix_fallocate(file, 0, end + 3)
	    os.pwrite(file, os.pread(file, 999, 0).replace(bytes(3), b'-\n'), end)
	    os.close(file)
END
make_tree "$W/source" && chown -hR 1001:1001 "$W/source"
rfs 1 mkdir /top && rfs 1 quota set /top files=100000 bytes=1GiB &&
	mount_logged 1 "$(sockets_from 1)" "$W/node" &&
	mount_tree "$(sockets_from 2)" "$W/reader" $OPTIONS &&
	mount_logged 4 "$W/n4/raftfs.conf" "$W/remote" && renew
ok "a mount has made a tree under a quota" $?

is_cheap "$W/node" 'chmod -R g+w .'
ok "chmod -R on a node" $?
# shellcheck disable=SC2016 # for the inner shell
is_cheap "$W/remote" 'for file in */*/f? */*/hard; do echo more >>$file; done'
ok "appends on a remote client" $?
# shellcheck disable=SC2016 # for the inner shell
is_cheap "$W/node" 'for file in */*/f?; do echo again >>$file; done'
ok "appends on a node" $?
is_cheap "$W/remote" "python3 $W/edit.py */*/f?"
ok "a program that allocates, overwrites, seeks and reads back" $?
is_cheap "$W/node" 'cp -r ../../../source/. .'
ok "cp -r over the old files" $?
is_cheap "$W/remote" 'setfacl -R -m u:1002:r .'
ok "setfacl -R" $?
is_cheap "$W/node" 'sed -i s/line/row/ */*/f?'
ok "sed -i of files with ACLs" $?
is_cheap "$W/remote" 'rm -r a?'
ok "rm -r" $?

# Each work has projects of its own, and a process of its own.
cat >"$W/few.py" <<-'END'
	import os, sys
	from burst import burst
	def save(path):
	    with open(f'{path}.new', 'w') as file:
	        file.write('new')
	    os.chmod(f'{path}.new', 0o640)
	    os.rename(f'{path}.new', path)
	os.chdir(sys.argv[1])
	burst("p9/sub")  # so that the following changes may take directories
	exec(sys.argv[2])
END
mkdir -p "$W"/reader/few/{1..5}/p{0..9}/sub && touch "$W"/reader/few/{1..5}/{,p{0..9}/}{a,b,c} && sync "$W/reader"
takes_nothing_ahead() { # number, Python
	local before
	before=$(entries 'and others around it')
	PYTHONPATH=${BURST%/*} python3 -B "$W/few.py" "$W/node/few/$1" "$2" && sync "$W/node" &&
		[ "$(entries 'and others around it')" = "$before" ]
}
takes_nothing_ahead 1 'for n in range(30): save(f"p{n // 3}/" + "abc"[n % 3])'
ok "saves in ten projects take no other directory" $?
takes_nothing_ahead 2 'for n in range(5): os.listdir(); os.listdir(f"p{n}"); os.stat("a"); save(f"p{n}/a")'
ok "nor do saves after listings" $?
takes_nothing_ahead 3 'os.listdir(); os.stat("c"); os.remove("a"); os.remove("b"); save("c")'
ok "nor do removals at the top after a listing" $?
takes_nothing_ahead 4 'os.system("ls . p1 >/dev/null; rm p1/a")'
ok "nor does rm after ls" $?
# shellcheck disable=SC2016 # for the inner shell
takes_nothing_ahead 5 'os.system("for p in p1 p2 p3 p4; do touch $p/a $(seq -f $p/%g 60); done")'
ok "nor do programs that each change many files of one project" $?

# The kernel has pages from before a change on another node.
mkdir "$W/node/pages" && echo old | tee "$W/node/pages/"{a,b,c} >/dev/null &&
	cat "$W/reader/pages/c" >/dev/null && touch -r "$W/reader/pages/c" "$W/time" &&
	echo new >"$W/node/pages/c" && touch -r "$W/time" "$W/node/pages/c" &&
	burst "$W/reader/pages" && chmod 600 "$W/reader/pages/"{a,b,c} && [ "$(cat "$W/reader/pages/c")" = new ] &&
	echo end >>"$W/reader/pages/c" && [ "$(xargs <"$W/reader/pages/c")" = 'new end' ]
ok "a file that is changed under a delegation shows no old pages" $?

# The mount always has a poll in flight while it holds a directory. With the
# configuration, it can fail over, so its node sends it signs of life meanwhile.
is_freed() {
	burst "$W/busy/pages" && (($(df --output=iused "$W/reader/top" | tail -n 1) < 5))
}
mkdir "$W/busy" && mounts+=("$W/busy")
in_node 1 "$MOUNT" -o $OPTIONS "$W/n1/raftfs.conf" "$W/busy" && burst "$W/busy/"{pages,top} &&
	touch "$W/busy/top/"{1..9} && rm "$W/busy/top/"? && sync "$W/busy" && wait_until 60 is_freed
ok "removed files are freed while a mount holds a directory" $?
