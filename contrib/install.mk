# Installing, by the FHS. What is installed is what was built: nothing is
# looked for in this tree afterwards.
VERSION    := 0.26.0
INSTALL    := install
LIBDIR     ?= $(PREFIX)/lib
D_MAN      = $(DESTDIR)$(PREFIX)/share/man
D_LIBEXEC  = $(DESTDIR)$(PREFIX)/libexec/raftfs
D_SHARE    = $(DESTDIR)$(PREFIX)/share/raftfs
D_DOC      = $(DESTDIR)$(PREFIX)/share/doc/raftfs
D_INCLUDE  = $(DESTDIR)$(PREFIX)/include/raftfs
D_COMPLETE = $(DESTDIR)$(PREFIX)/share/bash-completion/completions
# mount(8) looks for its helpers there, whatever the prefix.
D_HELPERS  = $(DESTDIR)/usr/sbin
# systemd-sleep(8) has one directory of hooks, whatever the prefix.
D_SLEEP    = $(DESTDIR)/usr/lib/systemd/system-sleep
# systemd reads units, and ld.so libraries, from some prefixes only.
IN_USR    := $(filter /usr /usr/local,$(PREFIX))
D_SYSTEMD  = $(DESTDIR)$(if $(IN_USR),$(PREFIX)/lib/systemd/system,/etc/systemd/system)
D_SYSLIB   = $(DESTDIR)$(if $(IN_USR),$(PREFIX)/lib,/etc)
D_UDEV     = $(D_SYSLIB)/udev/rules.d

EXTRA_CFLAGS += -DRAFTFS_VERSION='"$(VERSION)"' \
	-DRAFTFS_SBINDIR='"$(PREFIX)/sbin"'
$(patsubst %.c,$B/%.o,$(shell grep -rl --include='*.c' RAFTFS_VERSION client common proto services $(DAEMONS))): \
	contrib/install.mk
PROGRAMS    := $(addprefix $B/,raftfs raftfs-mount raftfs-bench)
DAEMON_BINS := $(DAEMONS:%=$B/raftfs-%) $B/raftfs-objectd $B/raftfs-monitor $B/raftfs-docker \
	$(if $(HAVE_GRPC),$B/raftfs-grpc $B/raftfs-csi)
PUBLIC_PROTO := $(addprefix proto/,time_sync.proto raft_status.proto health.proto)
SHARED      := $(addprefix $B/,libraftfs.so libraftfs-clock.so)
comma       := ,
in_place     = sed 's|@PREFIX@|$(PREFIX)|; s|@LIBDIR@|$(LIBDIR)|; \
	s|@VERSION@|$(VERSION)|; s|/usr/sbin|$(PREFIX)/sbin|; \
	s| @RPATH@|$(if $(IN_USR),, -Wl$(comma)-rpath$(comma)$(LIBDIR))|'

# The programs for alarms. "raftfs alarm" also finds them beside itself.
ALARM_PROGRAMS := $(patsubst contrib/alarm/%,$B/%,$(wildcard contrib/alarm/*))
$B/raftfs: | $(ALARM_PROGRAMS)
$(ALARM_PROGRAMS): $B/%: contrib/alarm/% contrib/install.mk
	@mkdir -p $(@D)
	@sed 's|@VERSION@|$(VERSION)|' $< >$@ && chmod 755 $@

# Only what the headers declare can be linked with.
$B/libraftfs.so: client/lib/libraftfs.map
$B/libraftfs.so: ALL_LDFLAGS += -Wl,--version-script=client/lib/libraftfs.map
$B/libraftfs-clock.so: shm/libraftfs-clock.map
$B/libraftfs-clock.so: ALL_LDFLAGS += -Wl,--version-script=shm/libraftfs-clock.map

.PHONY: install install-bin install-dev install-man install-doc help
install: install-bin install-dev install-man install-doc

# What is installed, and no test programs. HAVE_BPF is known only after bpf/bpf.mk.
.PHONY: installable
installable: $(PROGRAMS) $(DAEMON_BINS) $(SHARED) $$(if $$(HAVE_BPF),$B/raftfs-bpf)

install-bin: $(PROGRAMS) $(DAEMON_BINS) $(SHARED) $$(if $$(HAVE_BPF),$B/raftfs-bpf)
	$(INSTALL) -d $(DESTDIR)$(PREFIX)/bin $(DESTDIR)$(PREFIX)/sbin \
		$(DESTDIR)$(LIBDIR) $(DESTDIR)/etc/raftfs
	$(INSTALL) -m 755 $(PROGRAMS) $(DESTDIR)$(PREFIX)/bin
	$(INSTALL) -m 755 $(DAEMON_BINS) $(filter %/raftfs-bpf,$^) \
		$(DESTDIR)$(PREFIX)/sbin
	$(INSTALL) -D -m 755 -t $(D_LIBEXEC) $(ALARM_PROGRAMS)
	$(INSTALL) -d $(D_HELPERS)
	for helper in mount.raftfs umount.fuse.raftfs; do \
		$(in_place) contrib/$$helper >$(D_HELPERS)/$$helper && \
		chmod 755 $(D_HELPERS)/$$helper || exit 1; \
	done
	ln -sf mount.raftfs $(D_HELPERS)/mount.fuse.raftfs
	ln -sf mount.raftfs $(D_HELPERS)/mount.fuseblk.raftfs
	ln -sf umount.fuse.raftfs $(D_HELPERS)/umount.fuseblk.raftfs
	for lib in $(notdir $(SHARED)); do \
		$(INSTALL) -m 644 $B/$$lib \
			$(DESTDIR)$(LIBDIR)/$$lib.$(VERSION) && \
		ln -sf $$lib.$(VERSION) $(DESTDIR)$(LIBDIR)/$$lib.0 || exit 1; \
	done

install-dev: $(SHARED)
	$(INSTALL) -d $(DESTDIR)$(LIBDIR)/pkgconfig $(D_INCLUDE)/common
	$(INSTALL) -m 644 client/lib/raftfs.h shm/rfsclock.h $(D_INCLUDE)
	$(INSTALL) -m 644 common/err.h $(D_INCLUDE)/common
	$(INSTALL) -d $(D_SHARE)
	$(INSTALL) -m 644 $(PUBLIC_PROTO) $(D_SHARE)
	for lib in raftfs raftfs-clock; do \
		ln -sf lib$$lib.so.0 $(DESTDIR)$(LIBDIR)/lib$$lib.so && \
		$(in_place) contrib/$$lib.pc.in \
			>$(DESTDIR)$(LIBDIR)/pkgconfig/$$lib.pc || exit 1; \
	done

# Each name under NAME becomes a link to its page: a function, or a command of raftfs.
install-man:
	for page in man/*.[0-9]; do \
		$(INSTALL) -D -m 644 $$page \
			$(D_MAN)/man$${page##*.}/$${page#man/} || exit 1; \
	done
	for page in $(notdir $(wildcard man/*.3)); do \
		for name in $$(sed -n 's/^\.Nm \([a-z]*_[a-z_]*\).*/\1/p' man/$$page); do \
			ln -sf $$page $(D_MAN)/man3/$$name.3 || exit 1; \
		done; \
	done
	for page in $(notdir $(wildcard man/*.1)); do \
		for name in $$(sed -n 's/^\.Nm \(raftfs-[a-z]*\).*/\1/p' man/$$page); do \
			[ $$name.1 = $$page ] || ln -sf $$page $(D_MAN)/man1/$$name.1 || exit 1; \
		done; \
	done
	ln -sf raftfs-mount.8 $(D_MAN)/man8/mount.raftfs.8
	ln -sf raftfs-mount.8 $(D_MAN)/man8/mount.fuse.raftfs.8
	ln -sf raftfs-mount.8 $(D_MAN)/man8/umount.fuse.raftfs.8
	ln -sf raftfs-mount.8 $(D_MAN)/man8/mount.fuseblk.raftfs.8
	ln -sf raftfs-mount.8 $(D_MAN)/man8/umount.fuseblk.raftfs.8

# The scripts for other inits than systemd are for copying.
install-doc:
	$(INSTALL) -d $(D_DOC)/examples $(D_DOC)/init $(D_COMPLETE)
	$(INSTALL) -m 644 README.md NEWS LICENSE $(D_DOC)
	$(INSTALL) -D -m 644 -t $(D_DOC)/docs docs/*.md docs/*.png
	$(INSTALL) -D -m 644 -t $(D_DOC)/docs/internals docs/internals/*.md
	$(INSTALL) -m 644 contrib/raftfs.conf contrib/examples/*.c \
		contrib/examples/*.py $(D_DOC)/examples
	$(INSTALL) -m 644 contrib/monitoring/* $(D_DOC)/examples
	$(INSTALL) -D -m 644 -t $(D_DOC)/examples/samba contrib/samba/*
	$(INSTALL) -D -m 644 -t $(D_DOC)/examples/ganesha contrib/ganesha/*
	for file in $(wildcard contrib/kubernetes/* contrib/nomad/*); do \
		$(INSTALL) -D -m 644 $$file $(D_DOC)/examples/$${file#contrib/} || exit 1; \
	done
	$(INSTALL) -D -m 644 contrib/docker/podman.conf \
		$(DESTDIR)/etc/containers/containers.conf.d/50-raftfs.conf
	for kind in openrc/raftfs s6/run sysv/raftfs; do \
		$(in_place) contrib/$$kind \
			>$(D_DOC)/init/$$(echo $$kind | tr / -) || exit 1; \
	done
	$(INSTALL) -m 644 contrib/completion/raftfs.bash $(D_COMPLETE)/raftfs
	ln -sf raftfs $(D_COMPLETE)/raftfs-mount

.PHONY: install-systemd
install-doc: install-systemd
install-systemd:
	$(INSTALL) -d $(D_SYSTEMD) $(D_SYSTEMD)-generators $(D_LIBEXEC) $(D_SLEEP)
	for unit in raftfs.service raftfs-alarm.service raftfs-mounts.service raftfs-retry@.service \
		raftfs-mounts-pre.service raftfs-mounts-pre.target \
		raftfs-follower.service raftfs-time.service raftfs-time-set.service raftfs-time-wait.service \
		raftfs-docker.service raftfs-docker.socket raftfs-podman.service \
		raftfs-csi.service raftfs-metrics.service; do \
		$(in_place) contrib/systemd/$$unit >$(D_SYSTEMD)/$$unit || exit 1; \
	done
	$(INSTALL) -D -m 644 -t $(D_UDEV) contrib/systemd/*.rules
	$(INSTALL) -D -m 644 -t $(D_SYSLIB)/systemd/ntp-units.d contrib/systemd/40-raftfs.list
	$(INSTALL) -D -m 644 contrib/systemd/updatedb.conf \
		$(D_SYSTEMD)/plocate-updatedb.service.d/10-raftfs.conf
	$(INSTALL) -d $(D_SYSTEMD)/raftfs.service.wants $(D_SYSTEMD)/podman-restart.service.wants
	ln -sf ../raftfs-podman.service $(D_SYSTEMD)/podman-restart.service.wants
	ln -sf ../raftfs-alarm.service $(D_SYSTEMD)/raftfs.service.wants
	for job in raftfs-backup raftfs-snapshot; do \
		$(in_place) contrib/systemd/$$job.service >$(D_SYSTEMD)/$$job.service && \
		$(INSTALL) -m 644 contrib/systemd/$$job.timer $(D_SYSTEMD) && \
		ln -sf ../$$job.timer $(D_SYSTEMD)/raftfs.service.wants || exit 1; \
	done
	for script in raftfs-generator raftfs-fstab-generator raftfs-time-generator; do \
		$(in_place) contrib/systemd/$$script >$(D_SYSTEMD)-generators/$$script && \
		chmod 755 $(D_SYSTEMD)-generators/$$script || exit 1; \
	done
	$(INSTALL) -m 755 contrib/systemd/unmount-at-shutdown $(D_LIBEXEC)
	for script in retry-mount start-time-daemon start-podman-containers; do \
		$(in_place) contrib/systemd/$$script >$(D_LIBEXEC)/$$script && \
		chmod 755 $(D_LIBEXEC)/$$script || exit 1; \
	done
	$(in_place) contrib/systemd/sleep-hook >$(D_SLEEP)/raftfs
	chmod 755 $(D_SLEEP)/raftfs

# The DHCP clients have fixed directories of hooks, whatever the prefix.
D_DHCLIENT   = $(DESTDIR)/etc/dhcp/dhclient-exit-hooks.d
D_DHCPCD     = $(DESTDIR)/usr/lib/dhcpcd/dhcpcd-hooks
D_DISPATCHER = $(DESTDIR)/usr/lib/NetworkManager/dispatcher.d
.PHONY: install-dhcp
install-doc: install-dhcp
install-dhcp:
	$(INSTALL) -d $(D_LIBEXEC) $(D_DHCLIENT) $(D_DHCPCD) $(D_DISPATCHER)
	$(INSTALL) -m 755 contrib/dhcp/dhcp-servers $(D_LIBEXEC)
	$(in_place) contrib/dhcp/client-hook >$(D_DHCLIENT)/raftfs
	$(in_place) contrib/dhcp/client-hook >$(D_DHCPCD)/60-raftfs
	$(in_place) contrib/dhcp/networkmanager-hook >$(D_DISPATCHER)/60-raftfs
	chmod 755 $(D_DISPATCHER)/60-raftfs
	$(INSTALL) -D -m 644 contrib/dhcp/tmpfiles.conf $(D_SYSLIB)/tmpfiles.d/raftfs-dhcp.conf
	for unit in dhcpcd dhcpcd@; do \
		$(INSTALL) -D -m 644 contrib/dhcp/dhcpcd-unit.conf \
			$(D_SYSTEMD)/$$unit.service.d/raftfs.conf || exit 1; \
	done

# A tarball of what git knows, and Debian packages built from it. An unpacked
# release has no git.
LIST_SOURCES = $(if $(wildcard .git),git ls-files -z,find . \( -path ./$B -o -path ./build \
	-o -path ./run \) -prune -o -type f -printf '%P\0')
DIST := raftfs-$(VERSION)
.PHONY: dist package uninstall
dist:
	@sh tests/runner/deps.sh xz-utils
	@mkdir -p $B
	$(LIST_SOURCES) | tar --null -T - --owner=0 --group=0 --sort=name \
		--transform='s|^|$(DIST)/|' -cJf $B/$(DIST).tar.xz

# Tests pass objects of these sources in the directory COMPILED.
package: dist
	@sh tests/runner/deps.sh $(BUILD_DEPS) $(BPF_DEPS) $(PACKAGE_DEPS)
	rm -rf $B/package
	mkdir -p $B/package
	cp $B/$(DIST).tar.xz $B/package/raftfs_$(VERSION).orig.tar.xz
	tar -C $B/package -xf $B/$(DIST).tar.xz
	$(if $(COMPILED),cp -a $(COMPILED) $B/package/$(DIST)/debian/build)
	cd $B/package/$(DIST) && env -u CC -u MAKEFLAGS -u MAKELEVEL dpkg-buildpackage -us -uc -b -j2 \
		$(if $(COMPILED),--no-pre-clean --check-builddeps)
	@ls $B/package/*.deb

# The container image, in the format of `docker save`, with the programs of this build.
.PHONY: image image-base
image-base:
	@sh tests/runner/deps.sh $(IMAGE_DEPS)
	@mkdir -p $B/image
	@bash contrib/docker/image.sh $B/image

image:
	@sh tests/runner/deps.sh $(RUN_DEPS) $(IMAGE_DEPS)
	@rm -rf $B/image/context
	@$(MAKE) --no-print-directory -s -j2 PREFIX=/usr DESTDIR=$B/image/context/installed install-bin
	@bash contrib/docker/image.sh $B/image localhost/raftfs:$(VERSION) $B/raftfs-image.tar

# The files that install would write; directories only if they are empty then.
uninstall:
	rm -rf $B/installed
	$(MAKE) --no-print-directory DESTDIR=$B/installed install >/dev/null
	cd $B/installed && find . ! -type d -exec rm -f $(DESTDIR)/{} \;
	cd $B/installed && find . -depth -mindepth 2 -type d -path '*raftfs*' \
		-exec rmdir --ignore-fail-on-non-empty $(DESTDIR)/{} \; 2>/dev/null || true
	rm -rf $B/installed
