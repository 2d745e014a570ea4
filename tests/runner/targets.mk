# What people call: install what is missing, run, check.

help:
	@echo 'make                build everything under $B/; `make deps` installs what that needs'
	@echo 'make run            three nodes on loopback, with a tour (ONCE=1: then stop them)'
	@echo 'make check          unit tests, a short simulation, and real clusters and mounts'
	@echo 'make lint           all linters, on what differs from the baseline'
	@echo 'make format         format new C files'
	@echo 'make check-release  the checks of CI, and then a sample of each other kind; it resumes'
	@echo 'make campaign       all remaining checks and new seeds, for MINUTES=N'
	@echo 'make bench-NAME     figures beside the peers: fs, lan, raft, clock and others'
	@echo 'make install        by the FHS (DESTDIR, PREFIX); `make uninstall` undoes it'
	@echo 'make portable       a tar, a deb and an rpm for Linux 5.10 and glibc 2.34, or later'
	@echo 'make package        native Debian packages'
	@echo 'make clean          remove $B/'
	@echo 'docs/internals/HACKING.md has the other targets.'

deps:
	@sh tests/runner/deps.sh $(ALL_DEPS)

.PHONY: deps-run deps-lint deps-system
deps-lint:
	@sh tests/runner/deps.sh $(BUILD_DEPS) $(BPF_DEPS) $(LINT_DEPS)
deps-system:
	@sh tests/runner/deps.sh $(ALL_DEPS) $(LINT_DEPS) $(SYSTEM_DEPS)
deps-run:
	@sh tests/runner/deps.sh $(RUN_DEPS)

# Sub-makes, because a package installed by deps may change what the Makefile
# finds.
run: deps-run
	@$(MAKE) --no-print-directory -j2 installable $B/tests/system/programs/writer \
		$B/skew.so $B/unplug.so
	@B=$B ONCE='$(ONCE)' bash contrib/tour.sh

# tests/runner/catalog.py has the jobs, and ONLY chooses among them by name.
# .ci/run sets TIER=ci. ALSO names more parts, to run in one order with the quick tests.
CHECK = B=$B SEEDS='$(SEEDS)' ONLY='$(ONLY)' bash tests/runner/check.sh
check: deps $(if $(TIER)$(ALSO),deps-lint)
	@$(CHECK) $(or $(TIER),quick) $(ALSO)

CHECK_PARTS := check-long check-builds check-real check-deep
.PHONY: $(CHECK_PARTS) check-release campaign deps-soak deps-real version-seed
$(CHECK_PARTS): check-%: deps-system
	@$(CHECK) $*

deps-soak:
	@RUNLEVEL=1 sh tests/runner/deps.sh $(RUN_DEPS) $(SOAK_DEPS)
deps-real: objects-server deps-soak
	@ONLY_COMPOSE=1 sh tests/real/containers/install.sh $(IMAGE_DEPS) $(DOCKER_DEPS) \
		$(HOSTS_DEPS) $(PACKAGE_DEPS) $(PORTABLE_DEPS) busybox-static sqlite3

check-release check-full: deps-system
	@$(if $(ONLY),,bash .ci/run)
	@$(CHECK) release

campaign: deps-system
	@B=$B python3 tests/runner/campaign.py --only '$(ONLY)' -- '$(MINUTES)'

# Each version soaks another seed: 1.2.3 has 10203.
VERSION_SEED = $(shell echo $(VERSION) | awk -F. '{ print 10000 * $$1 + 100 * $$2 + $$3 }')
version-seed:
	@echo $(VERSION_SEED)

# Bare Debian roots under real systemd. The tests make keys with this build's raftfs.
.PHONY: check-hosts
check-hosts: objects-server
	@sh tests/runner/deps.sh $(BUILD_DEPS) $(HOSTS_DEPS) \
		$(if $(filter kernel clock,$(or $(PARTS),kernel)),$(KERNEL_DEPS))
	@$(MAKE) --no-print-directory -j2 $B/raftfs
	@B=$B bash tests/real/hosts/run.sh

# The portable packages of this architecture, on a bare Debian 13 and on the oldest supported libraries.
.PHONY: check-portable
check-portable:
	@sh tests/runner/deps.sh $(HOSTS_DEPS)
	@$(MAKE) --no-print-directory -j2 $B/raftfs
	@$(MAKE) --no-print-directory portable ARCHES=$(MACHINE)
	@B=$B bash tests/real/portable/run.sh

# Debian's kernels in qemu, with this build. tests/real/kernels/run.sh lists the variables.
.PHONY: check-kernels
check-kernels: deps-system
	@sh tests/runner/deps.sh $(KERNEL_DEPS)
	@$(MAKE) --no-print-directory -j2 all
	@B=$B bash tests/real/kernels/run.sh

# Three guests in qemu, with systemd. tests/real/machines/run.sh lists the variables.
.PHONY: check-machines
check-machines:
	@sh tests/runner/deps.sh $(RUN_DEPS) $(MACHINES_DEPS)
	@$(if $(PACKAGES),,$(MAKE) --no-print-directory -j2 installable)
	@B=$B bash tests/real/machines/run.sh

# A node on LVM-thin and on OpenZFS, in qemu. tests/real/pools/run.sh lists the variables.
.PHONY: check-pools
check-pools:
	@sh tests/runner/deps.sh $(RUN_DEPS) $(POOLS_DEPS)
	@$(MAKE) --no-print-directory -j2 installable
	@B=$B bash tests/real/pools/run.sh

# A guest in qemu whose disk is an image on a mount.
.PHONY: check-guests
check-guests:
	@sh tests/runner/deps.sh $(RUN_DEPS) $(KERNEL_DEPS) qemu-utils iproute2 mount nftables perl-base python3 util-linux
	@$(MAKE) --no-print-directory -j2 installable $B/tests/real/guests/rounds
	@B=$B bash tests/real/guests/run.sh

$B/tests/real/guests/rounds: $B/tests/real/guests/rounds.o
	$(call say,LINK)$(CC) -static -o $@ $<

# Real programs under faults: docs/internals/HACKING.md.
.PHONY: soak
soak: deps-soak $(if $(filter-out 0,$(OBJECTS)),objects-server)
	@$(if $(FROM),,$(MAKE) --no-print-directory -j2 installable)
	@$(MAKE) --no-print-directory -j2 $B/tests/system/programs/sickdisk $B/wallclock.so
	@B=$B bash tests/real/soak/run.sh $(if $(FROM),--programs '$(FROM)') \
		--seeds $(if $(filter file,$(origin SEED)),$(VERSION_SEED),$(SEED)) --minutes $(MINUTES) \
		--jobs $(or $(AT_ONCE),1) --judges '$(JUDGES)' --kinds '$(KINDS)' --faults '$(FAULTS)' \
		$(if $(filter-out 0,$(WITNESS)),--witness) --witness-mbit $(or $(WITNESS_MBIT),0) \
		$(if $(filter-out 0,$(CHUNK_DISK)),--chunk-disk) $(if $(filter 0,$(WINDOW)),--no-window) \
		$(if $(filter-out 0,$(OBJECTS)),--objects)

.PHONY: soak-asan
soak-asan:
	@RUNLEVEL=1 sh tests/runner/deps.sh $(RUN_DEPS)
	@$(MAKE) --no-print-directory -j2 B=$B/asan SAN=address,undefined CFLAGS='-O1 -g1' \
		$B/asan/raftfs $(addprefix $B/asan/raftfs-,mount monitor $(DAEMONS))
	@SOAK_SLOWDOWN=3 $(MAKE) --no-print-directory soak FROM=$B/asan

# A real S3 server: docs/OBJECTS.md.
.PHONY: check-objects objects-server
check-objects: objects-server
	@$(MAKE) --no-print-directory -j2 installable $B/tests/system/programs/volumes
	@B=$B bash tests/real/objects/run.sh $(TESTS)

bench-objects bench-thin: objects-server
objects-server:
	@sh tests/runner/deps.sh $(RUN_DEPS) $(OBJECTS_DEPS)
	@B=$B sh tests/real/objects/install.sh

.PHONY: check-containers container-tools
check-containers: container-tools
	@$(MAKE) --no-print-directory image
	@B=$B bash tests/real/containers/run.sh

.PHONY: bench-containers
bench-containers: container-tools
	@sh tests/runner/deps.sh fio
	@$(MAKE) --no-print-directory image
	@B=$B bash tests/bench/containers.sh

.PHONY: check-image
check-image:
	@ONLY_COMPOSE=1 sh tests/real/containers/install.sh $(RUN_DEPS) $(IMAGE_DEPS) $(DOCKER_DEPS)
	@$(MAKE) --no-print-directory image
	@B=$B PARTS=image bash tests/real/containers/run.sh

container-tools:
	@sh tests/real/containers/install.sh $(RUN_DEPS) $(CONTAINERS_DEPS)

.PHONY: check-arm64
check-arm64: $B/raftfs $B/raftfs-monitor $(DAEMONS:%=$B/raftfs-%)
	@sh tests/runner/deps.sh $(BUILD_DEPS) $(ARM64_DEPS)
	@$(MAKE) --no-print-directory portable ARCHES=aarch64
	@B=$B VERSION=$(VERSION) FORMS='$(FORMS)' bash tests/real/arm64/run.sh

system: deps-system all
	@B=$B bash tests/system/run.sh

# The mount's tests in the modes of tests/system/lib/modes.sh.
MOUNT_MODES := default commit attr_timeout remote remote-commit \
	lease lease-commit remote-lease subdir remote-lease-commit-subdir \
	asan tsan asan-commit tsan-commit asan-lease tsan-lease asan-lease-commit
modes = $(or $(MODES),$(MOUNT_MODES))
.PHONY: check-mount mount-asan mount-tsan
check-mount: deps-system all $(addprefix mount-,$(filter asan tsan,$(subst -, ,$(modes))))
	@B=$B MODES='$(modes)' bash tests/system/run.sh $(TESTS)

.PHONY: check-filesystems
check-filesystems: deps-system all
	@B=$B bash tests/real/filesystems.sh

mount-asan: SANITIZERS := address,undefined
mount-tsan: SANITIZERS := thread
mount-asan mount-tsan: mount-%:
	@$(MAKE) --no-print-directory B=$B/$* SAN=$(SANITIZERS) CFLAGS='-O1 -g1' $B/$*/raftfs-mount

# Public suites and real programs on two mounts: docs/internals/HACKING.md.
.PHONY: conform
conform:
	@sh tests/runner/deps.sh $(RUN_DEPS) $(CONFORM_DEPS) $(if $(XFSTESTS),$(XFSTESTS_DEPS))
	@$(MAKE) --no-print-directory installable
	@B=$B bash tests/real/conform/run.sh $(SUITES)

# Fuzzing: each tests/fuzz/X_fuzz.c for SECONDS, built with clang's libFuzzer
# in a build directory of its own. What breaks is kept under $B/fuzz/found.
SECONDS  ?= 20
FUZZ_BIN := $(patsubst %.c,$B/%,$(filter-out $(GRPC_OFF),$(wildcard tests/fuzz/*_fuzz.c)))
FUZZ_MAKE = $(MAKE) --no-print-directory B=$B/fuzz CC=$(CLANG) \
	SAN=fuzzer-no-link,address,undefined CFLAGS='-O1 -g'

.PHONY: fuzz fuzz-build
fuzz:
	@sh tests/runner/deps.sh $(FUZZ_DEPS)
	@+$(FUZZ_MAKE) -j2 fuzz-build
	@B=$B EACH=$(SECONDS) bash tests/fuzz/run.sh

fuzz-build: $(FUZZ_BIN)
$B/tests/fuzz/helpers.a: $(patsubst %.c,$B/%.o,$(filter-out \
	%_fuzz.c,$(wildcard tests/fuzz/*.c)))
$(FUZZ_BIN): $B/%: $B/%.o $B/tests/fuzz/helpers.a $B/tests/unit/storaged/helpers.a \
		$(TEST_LIBS)
	$(call say,LINK)$(CC) $(ALL_LDFLAGS) -fsanitize=fuzzer -o $@ $< \
		-Wl,--start-group $(filter %.a,$^) -Wl,--end-group -lcmocka \
		-lfuse3 -larchive $(LIBS)

# The native client of etcd needs HTTP/2.
$B/tests/bench/etcdload: LIBS += -lnghttp2

bench-%: all
	@B=$B bash tests/bench/$*.sh

# This test starts the real program, beside stand-ins for its children.
$B/tests/unit/supervisor/loop_test: | $B/raftfs-supervisor

# The system tests' recorder of histories, judged by the simulator's checker.
$B/tests/system/programs/history: $B/tests/system/record/helpers.a $B/tests-sim.a
$B/tests/system/record/helpers.a: $(call objs,tests/system/record)

# Judges the simulator's traces by a model that shares no line with the core.
all: $B/raftfs-sim-replay
$B/tests-replay.a: $(filter-out %/main.o %_test.o,$(call objs,tests/sim/replay))
$(filter $B/tests/sim/replay/%,$(TEST_BIN)): $B/tests-replay.a
$B/raftfs-sim-replay: $B/tests/sim/replay/main.o $B/tests-replay.a $B/common.a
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
SITE_OBJS := $(filter $B/tests/sim/clock/site% %/oracle.o,$(call objs,tests/sim/clock))
$B/tests-clocksim.a: $(filter-out %/main.o %_test.o $(SITE_OBJS),$(call objs,tests/sim/clock))
SITE_TESTS := $B/tests/sim/clock/policy_test $B/tests/sim/clock/recovery_test
$(filter-out $(SITE_TESTS),$(filter $B/tests/sim/clock/%,$(TEST_BIN))): $B/tests-clocksim.a $B/tests-sim.a
# Whole hosts on a simulated kernel: tests/sim/clock/site.h. They replace some of the
# functions that tests-sim.a replaces, so no program links both.
$B/tests-site.a: $(SITE_OBJS) $B/tests/unit/storaged/memkv.o
$(SITE_TESTS): $B/tests-site.a
$(SITE_TESTS): private LIBS += $(shell \
	sed -n 's/^REPLACE(\([a-z0-9_]*\), .*);$$/-Wl,--wrap=\1/p' tests/sim/clock/site*.c)
$B/raftfs-clocksim: $B/tests/sim/clock/main.o $B/tests-clocksim.a \
		$B/tests-sim.a $B/raftd-core.a $B/timesyncd-core.a $B/common.a
	$(call say,LINK)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group \
		$(filter %.a,$^) -Wl,--end-group -lisal -lm
