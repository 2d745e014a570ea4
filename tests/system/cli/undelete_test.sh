#!/usr/bin/env bash
# raftfs undelete: what comes back, for whom, and by which paths. All cases share their waits for the next step of the
# window: the test first makes all trees, and then deletes them.
# shellcheck source=tests/system/lib/undelete.sh
. "$(dirname "$0")/../lib/undelete.sh"

ann() { setpriv --reuid 1000 --regid 1000 --clear-groups "$@"; }
fill() { for name; do mkdir -p "$(dirname "$name")" && echo "$name" >"$name" || return; done; } # files
sql() { python3 -c 'import os, sqlite3, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None)
for statement in sys.argv[2:]:
    if statement == "crash":
        os._exit(0)
    for row in db.execute(statement):
        print(row[0], flush=True)
db.close()' "$@"; } # database statements...

# --- without a window

cd "$M" && fill kept/file && r snapshot create monday >/dev/null && fill unseen && rm -r kept unseen || exit 1
ends 0 'files 1, directories 1' undelete "$M/kept" && [ "$(<kept/file)" = kept/file ]
ok "a tree comes back from a snapshot" $?
ends 1 'the cluster has no window' undelete unseen
ok "without a window, the error says how to get one" $?
ends 2 'PATH is missing' undelete && ends 2 'PATH is empty' undelete '' && ends 2 expected undelete --since soon x &&
	ends 2 either undelete --all --since -1h x && ends 2 'not on a mount' undelete ../x
ok "wrong arguments are refused" $?
r snapshot remove monday && wait_until 20 r snapshot window default || exit 1

# --- the trees

mkdir "$W/sub" "$W/bound" "$W/far" "$W/fast" && mounts+=("$W/bound" "$W/far" "$W/sub" "$W/fast") &&
	fill tree/{a,sub/b,sub/deep/c} slow/{1,2,x/3,x/4,y/5} live/{gone,stays,again,sub/gone} up/a/b/{one,two} \
		moves/{old,leaves,dir/f,stays} repo/{.git/index,.git/index.lock,Gemfile,Gemfile.lock} full/{1,2,3,4} \
		web/{by-sub,site/by-bind,by-far,by-link,cwd/f} home/ann/{mine/f,note} shared/{of-ann,of-root} links/a \
		drop/private/secret shared/roots/f team/{of-ann,of-root} grouped/f exists tight/d/{1..4} && r quota set /tight files=6 &&
	ln tree/a tree/sub/hard && ln -s a tree/soft && mkfifo tree/pipe && head -c 3000000 /dev/urandom >tree/large &&
	truncate -s 1M tree/holes && chown -Rh 7:8 tree/sub tree/soft && chmod 2750 tree/sub &&
	chmod 4711 tree/large && chmod 500 tree/sub/deep && setfacl -m u:9:rx,d:u:10:rwx tree/sub &&
	setfattr -n user.tag -v draft tree/a tree && r quota set /tree/sub/deep files=50 && ln slow/1 slow/y/hard &&
	ln links/a links/b && chown 7 up/a && chmod 710 up/a && chown -R 1000:1000 home/ann shared/of-ann &&
	chown 1000:1000 team/of-ann && chmod 777 team && mv team grouped && chown 1000:7 grouped/f && chmod 640 grouped/f &&
	chmod 777 grouped && chmod 711 home && chmod 1777 shared drop && mkdir db many && ln -s "$M/web" "$W/link" &&
	sql db/crashed 'pragma journal_mode=wal' 'create table t(x)' 'insert into t values(1)' crash >/dev/null &&
	sql named 'pragma journal_mode=wal' 'create table t(x)' 'insert into t values(1)' crash >/dev/null &&
	sql db/closed 'pragma journal_mode=wal' 'create table t(x)' 'insert into t values(1)' crash >/dev/null &&
	"$MOUNT" -o subdir=/web,fsname=other "$SOCKET" "$W/sub" && mount --bind "$W/sub/site" "$W/bound" &&
	wait_until 20 in_node 2 "$MOUNT" "$W/far.conf" "$W/far" && "$MOUNT" -o fast "$SOCKET" "$W/fast" &&
	(cd "$W/fast/many" && mkdir d{1..20} && touch d{1..20}/{1..50} && sync .) || exit 1
for name in tree slow up many; do describe $name >"$W/$name"; done
next_step
rm slow/{1,x/3} repo/.git/index.lock && mv moves/old moves/new && mv moves/dir moves/dir2 && mv moves/leaves left &&
	sql db/closed 'insert into t values(2)' || exit 1
next_step
# A step may have ended between the checkpoint and the removal of the WAL, which would then still match.
touch db/closed && rm -r slow/{2,x} live/{again,gone} db/crashed-wal || exit 1
next_step
rm -r tree slow live/sub up moves repo full/* web/{by-*,site/by-bind} home/ann/{mine,note} shared/* \
	named* grouped/* links/b db many drop/private && echo new >live/again && echo new >exists && chmod 750 live || exit 1

# --- what comes back

ends 0 'would create /tree/sub/deep/c' undelete --dry-run tree && grep -q 'files 8, directories 3' "$W/said" && [ ! -e tree ]
ok "a dry run lists the names, and makes none" $?
ends 0 'files 8, directories 3' undelete tree && diff "$W/tree" <(describe tree) && [ tree/a -ef tree/sub/hard ] &&
	[ "$(r quota list | grep -c /tree)" = 1 ] && r quota list | grep -q ' 50 .*/tree/sub/deep$'
ok "a tree that was deleted just now has its owners, modes, times, ACLs, attributes, links and quota again" $?
chmod 700 tree && ends 0 'files 0, directories 0' undelete tree tree/a && [ "$(stat -c %a tree)" = 700 ]
ok "a second run changes nothing" $?
ends 0 /tree/large r history /tree
ok "the history of a directory that was made again has the names of the deleted one" $?
ends 0 'files 6' undelete slow && diff "$W/slow" <(describe slow)
ok "after a slow rm -r, all is as it was before its first removal" $?
ends 0 'other files have their names now: 1' undelete live &&
	has_names live 'again gone stays sub sub/gone' && [ "$(<live/again)" = new ] && [ "$(stat -c %a live)" = 750 ]
ok "a directory that exists gets only what is missing" $?
ends 1 'overwrites nothing' undelete exists && [ "$(<exists)" = new ] && ends 1 'the window begins' undelete never/was &&
	ends 1 'this is the past' undelete .raftfs/at
ok "a file that exists, one that never did, and a path into the past are errors" $?
ends 0 'files 1, directories 3' undelete up/a/b/one && has_names up 'a a/b a/b/one' &&
	[ "$(stat -c %u:%a up/a)" = 7:710 ] && ends 0 'files 1, directories 0' undelete up && [ -e up/a/b/two ]
ok "missing directories above a file come back, and the rest of their names later" $?
ends 0 '' undelete moves && has_names moves 'dir2 dir2/f new stays' && ends 1 'renamed, not deleted' undelete moves/leaves
ok "a renamed file comes back once, and not at all if it has left the tree" $?
ends 0 '' undelete links/b && [ links/a -ef links/b ]
ok "a removed hard link is a link again" $?
ends 0 '' undelete repo && has_names repo '.git .git/index Gemfile Gemfile.lock' &&
	ends 0 'files 1' undelete repo/.git/index.lock
ok "git's lock comes back only if it is named" $?
ends 0 '' undelete db && has_names db 'closed crashed crashed-wal' && [ "$(sql db/crashed 'select sum(x) from t')" = 1 ] &&
	[ "$(sql db/closed 'select sum(x) from t')" = 3 ]
ok "SQLite gets the WAL that matches its database, and no stale one" $?
ends 0 'files 2,' undelete named && [ "$(sql named 'select sum(x) from t')" = 1 ]
ok "so does a database that is named alone" $?

# --- quotas and interruptions

r quota set /full files=3 && ends 1 'raise the quota' undelete full && [ "$(find full -type f | wc -l)" = 2 ] &&
	r quota clear /full && ends 0 'files 2' undelete full && has_names full '1 2 3 4'
ok "a quota stops it, and the next run brings the rest" $?
rm -r tight/d && ends 0 'files 4' undelete tight
ok "files that had filled their quota come back right after their removal" $?
"$B/raftfs" undelete many >/dev/null &
until r stat /many/d1/1 &>/dev/null || ! kill -0 $!; do :; done
{ kill -KILL $! && wait $!; } 2>/dev/null
left=$((1000 - $(find many -type f | wc -l)))
ends 0 '' undelete many && diff "$W/many" <(describe many)
ok "after a kill with $left of 1000 files left, the next run completes the tree" $?

# --- users

ends 0 'files 2, directories 1' inside home/ann ann "$W/raftfs" undelete . &&
	[ "$(stat -c %u home/ann/{mine,mine/f,note} | xargs)" = '1000 1000 1000' ]
ok "a user brings back her files" $?
ends 0 'files 1,' ann "$W/raftfs" undelete shared && has_names shared of-ann &&
	ends 1 'for this user' ann "$W/raftfs" undelete shared/of-root
ok "but not those of others" $?
ends 0 'belong to other users: 1' ann "$W/raftfs" undelete shared && ends 0 '' undelete shared/roots && [ -e shared/roots/f ]
ok "nor their directories, which root can still bring back" $?
ends 0 'raftfs chown 1000:7 /grouped/f && raftfs chmod 640' ann "$W/raftfs" undelete grouped &&
	[ "$(stat -c %g:%a grouped/f)" = 1000:600 ]
ok "a file that cannot get its group is named, and closed to the user's own group" $?
r chown 0:0 /grouped/team && ends 0 'files 1,' undelete grouped && has_names grouped/team 'of-ann of-root'
ok "after the chown that the message gives, root completes a directory that a user has brought back" $?
ann mkdir drop/private && ends 1 'user 1000 has made a directory' undelete drop/private && has_names drop private
ok "a user who takes the name of a deleted directory does not get its files" $?

# --- paths

mount -o remount,bind,ro "$W/bound" && ends 1 'read-only mount' undelete "$W/bound/by-bind" && mount -o remount,bind,rw "$W/bound"
ok "a path on a read-only mount is refused" $?
ends 0 'files 1,' undelete "$W/sub/by-sub" && ends 0 'files 1,' inside "$W/bound" undelete by-bind &&
	ends 0 'files 1,' undelete "$W/link/by-link" && ends 0 'files 1,' in_node 2 "$B/raftfs" undelete "$W/far/by-far" &&
	has_names web 'by-far by-link by-sub cwd cwd/f site site/by-bind'
ok "paths work on a mount of a subdirectory, a bind mount, a link to a mount and a remote mount" $?
(cd web/cwd && rm -r ../cwd && ends 0 'files 1, directories 1' undelete .) && [ -e web/cwd/f ]
ok "so does a working directory that was deleted" $?
next_step
rm -r web/site && ends 0 'files 1, directories 1' undelete "$W/bound" && rm web/by-sub &&
	ends 0 'files 1,' inside / r undelete /web/by-sub
ok "and the deleted directory of a bind mount, and a path of the cluster" $?

# --- a fast mount

cd "$W/fast" && fill photos/{1..30} photos/{a,b}/{1..5} && sleep 1 && rm -r photos &&
	ends 0 'files 40, directories 3' undelete photos && [ "$(<photos/b/5)" = photos/b/5 ]
ok "on a fast mount, a folder that was made and deleted without a sync comes back at once" $?
cd / || exit
