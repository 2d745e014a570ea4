#!/usr/bin/env bash
# GNU tar and bsdtar unpack a backup as the mount shows it: names, contents,
# holes, owners, modes, times, links, ACLs and extended attributes.
# shellcheck source=tests/system/lib/small.sh
. "$(dirname "$0")/../lib/small.sh"
PORT=$((18900 + $$ % 10 * 10))

if [ "$(id -u)" != 0 ] || [ ! -c /dev/fuse ]; then
	skip "backup_tar_test" "needs root and /dev/fuse"
	exit
fi

before_end() { umount -l "$W/mnt" 2>/dev/null; }

# A line for each name. The tars disagree about fractions of a time before 1970.
describe() { # directory
	python3 - "$1" <<-'PY'
		import hashlib, os, stat, sys
		def content(path, size):
		    with open(path, "rb") as file:
		        file.seek(max(0, size - (4 << 20)))
		        return hashlib.sha256(file.read()).hexdigest()
		os.chdir(sys.argv[1])
		for at, dirs, files in sorted(os.walk(b".")):
		    for path in [at] + [at + b"/" + name for name in sorted(files)]:
		        st = os.lstat(path)
		        line = [path, oct(st.st_mode), st.st_uid, st.st_gid, st.st_rdev, st.st_mtime_ns]
		        if stat.S_ISREG(st.st_mode):
		            line += [st.st_nlink, st.st_size, content(path, st.st_size)]
		        if stat.S_ISLNK(st.st_mode):
		            line += [os.readlink(path)]
		        for key in sorted(os.listxattr(path, follow_symlinks=False)):
		            line += [key, os.getxattr(path, key, follow_symlinks=False)]
		        print(ascii(line))
	PY
}

make_tree() {
	python3 - <<-'PY'
		import os
		def write(path, size, *parts):
		    with open(path, "wb") as file:
		        for at, data in parts:
		            file.seek(at)
		            file.write(data)
		        file.truncate(size)
		for name in ("holes", "names", "team/old", "team/sub", "frozen", "later"):
		    os.makedirs(name)
		write("holes/records", 100004, (0, b"head"), (100000, b"tail"))
		write("holes/close", 5000, (1, b"a"), (510, b"bcd"), (1023, b"e"), (2048, b"f"))
		write("holes/many", 400000, *((i * 3001, b"x" * i) for i in range(1, 120)))
		write("holes/across", 3 << 20, ((1 << 20) - 7, os.urandom(1100000)))
		write("holes/far", 9 << 30, ((9 << 30) - 777, b"far"))
		write("holes/only", 70001)
		write("holes/gr\xfc\xdfe", 9999, (5000, b"x"))
		for name in (b"gr\xc3\xbcn", b"gru\xcc\x88n", b"not\xffUTF-8", b"line\nbreak",
		             b"n" * 89, b"n" * 90, b"n" * 100, b"n" * 255, b"\xc3\xa9" * 120):
		    write(b"names/" + name, len(name), (0, name))
		os.symlink("t" * 101, "names/long-target")
		os.symlink(b"gru\xcc\x88n", "names/target")
		os.link(b"names/" + b"n" * 255, "later/second-name")
		for name in ("team/old/plain", "team/shared", "frozen/file", "attrs"):
		    write(name, 4, (0, b"text"))
		for key, value in (("empty", b""), ("bytes", bytes(range(256))),
		                   ("a space/slash", b"1"), ("gr\xfcn", b"2"), ("100%", b"3")):
		    os.setxattr("attrs", "user." + key, value)
		os.setxattr("holes/records", "user.sparse", b"too")
		os.setxattr("team", "trusted.note", b"dir")
	PY
	mkfifo fifo
	mknod device c 300 70000
	cp /bin/true program
	chown 3000000:4000000000 program
	chmod 6755 program
	setcap cap_net_raw=ep program
	setfacl -m u:1001:rw,g:1002:r,g::-,m::rwx team/shared
	setfacl -m u:1001:rwx,d:u:1001:rwx,d:g:3000000:rx team
	chmod 555 frozen
	touch -d '1960-01-02 03:04:05' fifo
	touch -d '2250-01-02 03:04:05.000000007' team/old
}

unpacks() { # program, options...
	local into=$W/$1.$LC_ALL
	mkdir "$into" && "$@" -C "$into" -xpf "$W/b.tar" tree 2>"$W/err" &&
		describe "$into/tree" >"$W/got" && diff "$W/want" "$W/got" >"$W/err" &&
		[ "$(du -sk "$into/tree/holes/far" | cut -f 1)" -lt 1024 ]
}

export LC_ALL=C.UTF-8
mkdir "$W/mnt"
raftfs cluster up --nodes 1 --dir "$W/a" --base-port "$PORT" >/dev/null 2>"$W/err" &&
	raftfs-mount "$W/a" "$W/mnt" 2>"$W/err" &&
	(cd "$W/mnt" && make_tree) 2>"$W/err" && describe "$W/mnt" >"$W/want" &&
	[ "$(grep -c posix_acl "$W/want")" = 2 ] &&
	raftfs -d "$W/a" backup "$W/b.tar" 2>"$W/err"
ok "a tree with holes, ACLs and odd names is backed up" $?

touch "$W/probe"
if ! setfacl -m u:1:r "$W/probe" || ! setfattr -n user.x -v 1 "$W/probe"; then
	skip "unpacking" "$W has no ACLs or no extended attributes"
	exit
fi
for LC_ALL in C.UTF-8 C; do
	unpacks tar --acls --xattrs --xattrs-include='[ut]*' --xattrs-include='security.*'
	ok "GNU tar unpacks all of it in the locale $LC_ALL" $?
	unpacks bsdtar --acls --xattrs
	ok "bsdtar unpacks all of it in the locale $LC_ALL" $?
done
