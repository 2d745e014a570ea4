# The suites of make conform. Each runs with set -e in $HERE, an empty directory
# that another node shows as $THERE. Its last line is its result. $SCRATCH is on
# a local disk, $SOURCE is this source tree, and $WORK has the nodes and the logs.
# shellcheck shell=bash

# shellcheck disable=SC2034 # for run.sh
ALL_SUITES=(fio stress git build postgres npm pjdfstest fsx xfstests)
SKIPPED=77

skip() {
	echo "$1"
	exit $SKIPPED
}

suite_fio() {
	local job options jobs=(
		"large --rw=write --bs=1m --size=64m"
		"random --rw=randwrite --bsrange=512-128k --size=16m --numjobs=2"
		"direct --rw=randwrite --size=8m --direct=1 --ioengine=libaio --iodepth=8"
		"mapped --rw=randwrite --size=8m --ioengine=mmap"
		"synced --rw=randwrite --size=4m --fsync=4"
	)
	for job in "${jobs[@]}"; do
		read -ra options <<<"--name=$job --verify=crc32c --verify_fatal=1"
		fio "${options[@]}" --directory="$HERE" --end_fsync=1
		fio "${options[@]}" --directory="$THERE" --verify_only
	done
	echo "${#jobs[@]} jobs verified on both mounts"
}

stress_in() { # directory stressor
	stress-ng --temp-path "$1" --verify --timeout 2 "--$2" 1 \
		--{hdd,fallocate,sync-file,readahead}-bytes=16m \
		--copy-file-bytes=128m --seek-size=16m --dir-dirs=256 --dentries=256 \
		--dirdeep-inodes=256
}

# Stressors that work on files in --temp-path.
suite_stress() {
	local name other bad=() names=(access chdir chmod chown copy-file dentry dir
		dirdeep dirmany dnotify fallocate fcntl file-ioctl filename flock
		fpunch fsize hdd inotify lease link locka lockf lockofd mknod
		open readahead rename seek symlink sync-file touch utime xattr)
	for name in "${names[@]}"; do
		stress_in "$THERE" "$name" &
		other=$!
		stress_in "$HERE" "$name" || bad+=("$name")
		wait $other || bad+=("$name")
	done
	echo "${#names[@]} stressors on both mounts at once, failed: ${bad[*]:-none}"
	[ ${#bad[@]} = 0 ]
}

copy_source() { # to
	mkdir "$1"
	tar -C "$SOURCE" -c Makefile bpf client common health proto services shm storaged tests |
		tar -C "$1" -x --no-same-owner
}

suite_git() {
	local path
	copy_source origin
	git -C origin init -q
	for path in origin/*; do
		git -C origin add "${path#*/}"
		git -C origin -c user.name=conform -c user.email=conform@invalid \
			commit -qm "$path"
	done
	git clone -q --no-local "$THERE/origin" "$THERE/clone"
	git -C "$THERE/origin" gc -q --aggressive --prune=now
	git -C origin fsck --full --strict
	git -C clone fsck --full --strict
	git -C clone diff --exit-code HEAD
	echo "$(git -C clone ls-files | wc -l) files committed, cloned and checked"
}

suite_build() {
	unset MAKEFLAGS MAKELEVEL
	copy_source tree
	make -C tree -j4 B=build CFLAGS=-O0 build/raftfs
	make -C "$THERE/tree" -q B=build build/raftfs
	"$THERE/tree/build/raftfs" --version
	echo "$(find tree -name '*.o' | wc -l) objects; the program runs on the other mount"
}

pg() { # program arguments...
	local dirs=(/usr/lib/postgresql/*/bin)
	PGHOST=$SCRATCH LC_ALL=C setpriv --reuid postgres --regid postgres \
		--clear-groups "${dirs[-1]}/$1" "${@:2}"
}

# The server stops without a checkpoint, and recovers on the other node.
suite_postgres() {
	local start=(start -t 600 -o "-k $SCRATCH -c listen_addresses=")
	chown postgres .
	trap 'pg pg_ctl -D db stop -m immediate &>/dev/null || true' EXIT
	pg initdb --data-checksums db
	pg pg_ctl -D db "${start[@]}"
	pg pgbench -i -s 2
	pg pgbench -c 4 -t 500
	pg pg_ctl -D db stop -m immediate
	pg pg_ctl -D "$THERE/db" "${start[@]}"
	[ "$(pg psql -XAtc 'select count(*), sum(delta) -
		(select sum(abalance) from pgbench_accounts) from pgbench_history')" = "2000|0" ]
	pg pg_amcheck --install-missing --heapallindexed postgres
	pg pg_ctl -D "$THERE/db" stop -t 600
	pg pg_checksums -D db
	echo "2000 transactions recovered on the other mount"
}

# Package N has 25 modules and needs package N - 1.
make_package() { # N
	local i dir=$SCRATCH/package needs=0
	mkdir -p "$dir/lib"
	[ "$1" = 1 ] || needs="require('p$(($1 - 1))')"
	echo "{\"name\": \"p$1\", \"version\": \"1.0.0\", \"bin\": \"index.js\"}" \
		>"$dir/package.json"
	echo "module.exports = $needs" >"$dir/index.js"
	for i in {1..25}; do
		echo "module.exports = 1" >"$dir/lib/$i.js"
		echo "+ require('./lib/$i')" >>"$dir/index.js"
	done
	tar -C "$SCRATCH" -czf "p$1.tgz" package
}

suite_npm() {
	local n options=(--offline --no-audit --no-fund --cache cache)
	for n in {1..40}; do make_package "$n"; done
	echo '{}' >package.json
	npm install "${options[@]}" ./p*.tgz
	cd "$THERE" || return
	[ "$(node -p "require('p40')")" = 1000 ]
	npm ci "${options[@]}"
	[ "$(node -p "require('$HERE/node_modules/p40')")" = 1000 ]
	echo "40 packages installed on each mount and loaded on the other"
}

suite_pjdfstest() {
	[ -n "${PJDFSTEST:-}" ] || skip "set PJDFSTEST to the directory where it is built"
	set -o pipefail
	prove -r "$PJDFSTEST/tests" | tee "$SCRATCH/proved"
	grep -o 'Files=[0-9]*, Tests=[0-9]*' "$SCRATCH/proved"
}

suite_fsx() {
	local other options=(-q -N 10000 -P "$SCRATCH")
	[ -n "${FSX:-}" ] || skip "set FSX to the directory where it is built"
	"$FSX/fsx" "${options[@]}" -S 1 "$THERE/small" &
	other=$!
	"$FSX/fsx" "${options[@]}" -S 2 -l 4194304 -o 262144 -c 20 large
	wait $other
	cmp small "$THERE/small"
	cmp large "$THERE/large"
	echo "10000 operations on each mount"
}

suite_xfstests() {
	[ -n "${XFSTESTS:-}" ] || skip "set XFSTESTS to the directory where it is built"
	exec unshare --mount --pid --kill-child --mount-proc \
		bash "$SOURCE/tests/real/conform/xfstests.sh"
}
