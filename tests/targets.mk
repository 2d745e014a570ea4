# What people call: install what is missing, run, check, install.

help:
	@echo 'make            build everything under $B/'
	@echo 'make run        a three-node cluster on loopback that holds real'
	@echo '                files, with a tour; stays up (ONCE=1: tour, exit)'
	@echo 'make check      all tests of a commit; last line counts them'
	@echo 'make check-full check, and ThreadSanitizer, more seeds, fuzzing'
	@echo 'make check-arm64  a cross build, tested under emulation'
	@echo 'make unit sim system pure tidy lint    parts of check'
	@echo 'make format                             for new C files'
	@echo 'make sim SEEDS=N                       more of the simulator'
	@echo 'make sim-soak MINUTES=N                 new seeds, that long or to a failure'
	@echo 'make sim-speed                          simulated time per time of one core'
	@echo 'make mutants                            each rule deleted must be noticed'
	@echo 'make replay                            its traces, judged by a second model'
	@echo 'make conform SUITES=NAMES               public suites on two mounts'
	@echo 'make fuzz SECONDS=N                     each fuzz target that long'
	@echo 'make bench-clock bench-raft bench-fs   figures, beside their peers; bench-stack'
	@echo '                                       (part of bench-raft), bench-wal,'
	@echo '                                       bench-grpc, bench-put, bench-profile'
	@echo 'make bench-scale FILES=N GIB=N          very many files, and a very large one'
	@echo 'make bench-storm MINUTES=N              elections while the host is too busy'
	@echo 'make bench-idle                        cost and fail-over of an idle cluster'
	@echo 'make install DESTDIR=D PREFIX=/usr     by the FHS'
	@echo 'make uninstall DESTDIR=D PREFIX=/usr   the same files away again'
	@echo 'make package dist                      Debian packages, or a source tarball'
	@echo 'make picture                           of the status page, for README.md'
	@echo 'make deps clean'

deps:
	@sh tests/deps.sh $(ALL_DEPS)

.PHONY: deps-run
deps-run:
	@sh tests/deps.sh $(RUN_DEPS)

# Sub-makes, because a package installed by deps may change what the Makefile
# finds.
run: deps-run
	@$(MAKE) --no-print-directory -j2 installable $B/tests/system/writer
	@B=$B ONCE='$(ONCE)' bash contrib/tour.sh

check: deps
	@B=$B SEEDS='$(SEEDS)' bash tests/check.sh

check-full: deps
	@B=$B SEEDS='$(SEEDS)' FULL=1 bash tests/check.sh

.PHONY: check-arm64
check-arm64:
	@sh tests/deps.sh $(BUILD_DEPS) $(ARM64_DEPS)
	@B=$B bash tests/arm64/run.sh $(filter %-dev,$(BUILD_DEPS))

tidy:
	@python3 tests/tidy.py

.PHONY: lint lint-c lint-format lint-sh lint-man lint-py lint-symbols
lint: lint-c lint-format lint-sh lint-man lint-py lint-symbols
# Tests that are older than their linting.
LINT_OLD := $(wildcard tests/bench/wal/*.c) $(addprefix tests/, \
	bench/raft/faults.c bench/raft/figures.c bench/raft/lone.c \
	client/metrics_test.c client/thread_test.c fuzz/config_fuzz.c \
	fuzz/hardstate_fuzz.c fuzz/mount_fuzz.c fuzz/snapfile_fuzz.c \
	raftd/repair_test.c \
	replay/model_test.c storaged/rename_test.c storaged/store_test.c \
	system/history.c system/reread.c system/writer.c system/written.c \
	timesyncd/peers_test.c)
LINT_C := $(filter-out $(GRPC_OFF) $(LINT_OLD),$(wildcard common/*.c \
	common/os/*.c shm/*.c proto/*.c */core/*.c supervisor/*.c timesyncd/*.c \
	raftd/*.c storaged/*.c */store/*.c client/*/*.c tests/*/*.c tests/*/*/*.c))

# Messages come from clang-tidy and cppcheck as file:line; silence is good.
# check-full looks deep.
LINT_DEPTH ?= shallow
lint-c: $(PROTO_HDR)
	@printf '%s\n' $(LINT_C) | xargs -P 2 -n 12 sh tests/lint-c.sh $B $(LINT_DEPTH)
	@cppcheck --quiet --error-exitcode=1 --enable=warning,portability \
		--inline-suppr --std=c11 -j 2 -I. -I$B -I$B/proto \
		--suppress=missingIncludeSystem --suppress=normalCheckLevelMaxBranches \
		--suppressions-list=tests/cppcheck.txt $(LINT_C)

lint-format:
	@sh tests/lint-format.sh $B

# Format what lint-format complains of.
.PHONY: format
format:
	@sh tests/lint-format.sh $B -i

# Types are checked where they are annotated.
lint-py:
	@pyflakes3 $(filter-out run/%,$(wildcard *.py */*.py */*/*.py))
	@mypy --no-error-summary --ignore-missing-imports --scripts-are-modules \
		$(wildcard contrib/*/*.py tests/*.py tests/*/*.py)

lint-sh:
	@shellcheck -x .ci/run contrib/mount.raftfs contrib/systemd/raftfs-generator \
		$(wildcard tests/*.sh tests/*/*.sh contrib/*.sh contrib/*/*.sh)

lint-man:
	@sh tests/lint-man.sh $(wildcard man/*.[0-9])

lint-symbols: $B/libraftfs.so $B/libraftfs-clock.so
	@sh tests/symbols.sh $^

system: all
	@B=$B bash tests/system/run.sh

# Public suites and real programs on two mounts: docs/CONFORMANCE.md.
.PHONY: conform
conform:
	@sh tests/deps.sh $(RUN_DEPS) $(CONFORM_DEPS)
	@$(MAKE) --no-print-directory installable
	@B=$B bash tests/conform/run.sh $(SUITES)

# Fuzzing: each tests/fuzz/X_fuzz.c for SECONDS, built with clang's libFuzzer
# in a build directory of its own. What breaks is kept under $B/fuzz/found.
SECONDS  ?= 20
FUZZ_BIN := $(patsubst %.c,$B/%,$(filter-out $(GRPC_OFF),$(wildcard tests/fuzz/*_fuzz.c)))
FUZZ_MAKE = $(MAKE) --no-print-directory B=$B/fuzz CC=$(CLANG) \
	SAN=fuzzer-no-link,address,undefined CFLAGS='-O1 -g'

.PHONY: fuzz fuzz-build
fuzz:
	@sh tests/deps.sh $(FUZZ_DEPS)
	@$(FUZZ_MAKE) fuzz-build
	@B=$B EACH=$(SECONDS) bash tests/fuzz/run.sh

fuzz-build: $(FUZZ_BIN)
$B/tests/fuzz/helpers.a: $(patsubst %.c,$B/%.o,$(filter-out \
	%_fuzz.c,$(wildcard tests/fuzz/*.c)))
$(FUZZ_BIN): $B/%: $B/%.o $B/tests/fuzz/helpers.a $B/tests/storaged/helpers.a \
		$(TEST_LIBS)
	$(call say,LINK)$(CC) $(ALL_LDFLAGS) -fsanitize=fuzzer -o $@ $< \
		-Wl,--start-group $(filter %.a,$^) -Wl,--end-group -lcmocka \
		-lfuse3 -larchive $(LIBS)

# The native client of etcd needs HTTP/2.
$B/tests/bench/etcdload: LIBS += -lnghttp2

bench-%: all
	@B=$B bash tests/bench/$*.sh

# Installing, by the FHS. What is installed is what was built: nothing is
# looked for in this tree afterwards.
VERSION    := 0.2.0
INSTALL    := install
LIBDIR     ?= $(PREFIX)/lib
D_MAN      = $(DESTDIR)$(PREFIX)/share/man
D_SHARE    = $(DESTDIR)$(PREFIX)/share/raftfs
D_DOC      = $(DESTDIR)$(PREFIX)/share/doc/raftfs
D_INCLUDE  = $(DESTDIR)$(PREFIX)/include/raftfs
D_COMPLETE = $(DESTDIR)$(PREFIX)/share/bash-completion/completions
# mount(8) looks for its helpers there, whatever the prefix.
D_HELPERS  = $(DESTDIR)/usr/sbin
# systemd reads units, and ld.so libraries, from some prefixes only.
IN_USR    := $(filter /usr /usr/local,$(PREFIX))
D_SYSTEMD  = $(DESTDIR)$(if $(IN_USR),$(PREFIX)/lib/systemd/system,/etc/systemd/system)

EXTRA_CFLAGS += -DRAFTFS_VERSION='"$(VERSION)"' \
	-DRAFTFS_SBINDIR='"$(PREFIX)/sbin"'
PROGRAMS    := $(addprefix $B/,raftfs raftfs-mount raftfs-bench)
DAEMON_BINS := $(DAEMONS:%=$B/raftfs-%) $B/raftfs-monitor \
	$(if $(HAVE_GRPC),$B/raftfs-grpc)
PUBLIC_PROTO := $(addprefix proto/,time_sync.proto raft_status.proto health.proto)
SHARED      := $(addprefix $B/,libraftfs.so libraftfs-clock.so)
comma       := ,
in_place     = sed 's|@PREFIX@|$(PREFIX)|; s|@LIBDIR@|$(LIBDIR)|; \
	s|@VERSION@|$(VERSION)|; s|/usr/sbin|$(PREFIX)/sbin|; \
	s| @RPATH@|$(if $(IN_USR),, -Wl$(comma)-rpath$(comma)$(LIBDIR))|'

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
	$(INSTALL) -d $(D_HELPERS)
	$(in_place) contrib/mount.raftfs >$(D_HELPERS)/mount.raftfs
	chmod 755 $(D_HELPERS)/mount.raftfs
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

install-man:
	for page in man/*.[0-9]; do \
		$(INSTALL) -D -m 644 $$page \
			$(D_MAN)/man$${page##*.}/$${page#man/} || exit 1; \
	done
	ln -sf raftfs-mount.8 $(D_MAN)/man8/mount.raftfs.8

# The unit goes where systemd looks; those of other inits are for copying.
install-doc:
	$(INSTALL) -d $(D_DOC)/examples $(D_DOC)/init $(D_COMPLETE) $(D_SYSTEMD)
	$(INSTALL) -m 644 README.md NEWS LICENSE docs/*.md $(D_DOC)
	$(INSTALL) -m 644 contrib/raftfs.conf contrib/examples/*.c \
		contrib/examples/*.py $(D_DOC)/examples
	$(INSTALL) -m 644 contrib/monitoring/* $(D_DOC)/examples
	for kind in openrc/raftfs s6/run sysv/raftfs; do \
		$(in_place) contrib/$$kind \
			>$(D_DOC)/init/$$(echo $$kind | tr / -) || exit 1; \
	done
	$(in_place) contrib/systemd/raftfs.service >$(D_SYSTEMD)/raftfs.service
	$(INSTALL) -d $(D_SYSTEMD)-generators
	$(in_place) contrib/systemd/raftfs-generator >$(D_SYSTEMD)-generators/raftfs-generator
	chmod 755 $(D_SYSTEMD)-generators/raftfs-generator
	$(INSTALL) -m 644 contrib/completion/raftfs.bash $(D_COMPLETE)/raftfs

# A tarball of what git knows, and Debian packages built from it.
DIST := raftfs-$(VERSION)
.PHONY: dist package uninstall
dist:
	@mkdir -p $B
	git ls-files -z | tar --null -T - --owner=0 --group=0 --sort=name \
		--transform='s|^|$(DIST)/|' -cJf $B/$(DIST).tar.xz

package: dist
	@sh tests/deps.sh $(BUILD_DEPS) $(BPF_DEPS) $(PACKAGE_DEPS)
	rm -rf $B/package
	mkdir -p $B/package
	cp $B/$(DIST).tar.xz $B/package/raftfs_$(VERSION).orig.tar.xz
	tar -C $B/package -xf $B/$(DIST).tar.xz
	cd $B/package/$(DIST) && env -u CC -u MAKEFLAGS -u MAKELEVEL dpkg-buildpackage -us -uc -b -j2
	@ls $B/package/*.deb

# The files that install would write; directories only if they are empty then.
uninstall:
	rm -rf $B/installed
	$(MAKE) --no-print-directory DESTDIR=$B/installed install >/dev/null
	cd $B/installed && find . ! -type d -exec rm -f $(DESTDIR)/{} \;
	cd $B/installed && find . -depth -mindepth 2 -type d -path '*raftfs*' \
		-exec rmdir --ignore-fail-on-non-empty $(DESTDIR)/{} \; 2>/dev/null || true
	rm -rf $B/installed

# This test starts the real program, beside stand-ins for its children.
$B/tests/supervisor/loop_test: | $B/raftfs-supervisor

# The system tests' recorder of histories, judged by the simulator's checker.
$B/tests/system/history: $B/tests/system/record/helpers.a $B/tests-sim.a
$B/tests/system/record/helpers.a: $(call objs,tests/system/record)

# Judges the simulator's traces by a model that shares no line with the core.
all: $B/raftfs-sim-replay
$B/tests-replay.a: $(filter-out %/main.o %_test.o,$(call objs,tests/replay))
$(filter $B/tests/replay/%,$(TEST_BIN)): $B/tests-replay.a
$B/raftfs-sim-replay: $B/tests/replay/main.o $B/tests-replay.a $B/common.a
	$(call say,LINK)$(CC) $(ALL_LDFLAGS) -o $@ $^

# A dozen seeds, traced and replayed through it.
.PHONY: replay
replay: $B/raftfs-sim $B/raftfs-sim-replay
	@mkdir -p $B/trace && rm -f $B/trace/seed.*
	@$B/raftfs-sim --seeds 12 --minutes 2 --trace $B/trace/seed
	@$B/raftfs-sim-replay $B/trace/seed.* && rm -f $B/trace/seed.*

# New seeds for so long, or until one fails; the first is printed at once and
# all follow it.
MINUTES ?= 10
.PHONY: sim-soak sim-speed
sim-soak: $B/raftfs-sim
	@$B/raftfs-sim --soak $(MINUTES)

# What an idle cluster costs: simulated time per time of one core.
sim-speed: $B/raftfs-sim
	@$B/raftfs-sim --scenario idle --nodes 3 --seeds 2 --minutes 60 --jobs 1 \
		| grep -E '^(figure|[0-9]+ passed)'

# The clock simulator: the clock core alone, on the same oscillators.
all: $B/raftfs-clocksim
$B/tests-clocksim.a: $(filter-out %/main.o %_test.o,$(call objs,tests/clocksim))
$(filter $B/tests/clocksim/%,$(TEST_BIN)): $B/tests-clocksim.a $B/tests-sim.a
$B/raftfs-clocksim: $B/tests/clocksim/main.o $B/tests-clocksim.a \
		$B/tests-sim.a $B/raftd-core.a $B/timesyncd-core.a $B/common.a
	$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group \
		$(filter %.a,$^) -Wl,--end-group -lisal -lm
