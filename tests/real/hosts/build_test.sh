#!/usr/bin/env bash
# On a bare Debian: a clone by a git URL, "make run ONCE=1" and "make package".
# The other tests use the roots and packages that this one leaves in $HOSTS.
# shellcheck source=tests/real/hosts/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/real/hosts/roots.sh
. tests/real/hosts/roots.sh

# This repository, with changes that are not committed as one more commit.
publish() { # directory
	local git=(git --git-dir="$1" --work-tree=. -c user.name=test -c user.email=test@invalid)
	git clone --quiet --bare --no-local . "$1" && "${git[@]}" read-tree HEAD &&
		"${git[@]}" add --all -- . && "${git[@]}" commit --quiet --allow-empty -m 'work tree'
}

rm -rf "$W" "$HOSTS"/{new,fresh,builder}
mkdir -p "$W"
must "a bare Debian $RELEASE" make_bare_root
cp -a "$HOSTS/bare" "$W/host0"
must "the repository is published" publish "$W/host0/srv/raftfs.git"
cp /etc/resolv.conf "$W/host0/etc"
must "the host boots" boot 0
must "git clone" on 0 'apt-get update; apt-get install --no-install-recommends git make
	git clone file:///srv/raftfs.git'

# The host shares this machine's network, where the usual ports may be in use.
must "make run ONCE=1" on 0 "cd raftfs; PORT=$((14600 + $$ % 40 * 40)) make run ONCE=1"
mv "$STEP_LOG" "$W/tour"
grep -q '^ok: the copy of /usr/include: every file' "$W/tour" &&
	grep -q '^ok: gcc on the mount' "$W/tour"
ok "it stores and verifies a real tree, and mounts it" $?
grep -q '^ok: raftfs probes' "$W/tour" && grep -q '^ok: bpftool shows rtt_sync' "$W/tour" &&
	grep -q '^ok: bpftool shows sync_cost' "$W/tour"
ok "it shows the probes" $?
grep -E '^no (probes|sync overhead):' "$W/tour"

must "make package" on 0 'cd raftfs; make package'
on 0 'lintian --allow-root raftfs/build/package/*.changes' >"$W/lintian" 2>&1 && [ ! -s "$W/lintian" ]
ok "lintian finds nothing" $?
cat "$W/lintian"
must "the packages are there" keep_packages raftfs new
must "apt finds what they need" fill_cache "$HOSTS/fresh"
must "make portable" on 0 "cd raftfs; make portable ARCHES=$(uname -m) FORMS=deb \
	SECURITY_MIRROR=$(sh tests/runner/mirror.sh security)"
cp "$W"/host0/root/raftfs/build/portable/*.deb "$HOSTS/portable.deb"

must "the host powers off" shut_down 0 poweroff
mv "$W/host0" "$HOSTS/builder"
