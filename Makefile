# raftfs: folders in, programs out.  A new source file needs no line here; a
# new daemon needs one word in DAEMONS.
#
#   make            build everything under $B (default build/)
#   make run        a three-node cluster on loopback that holds real files
#   make check      the quick tests; last line counts
#   make help       the usual targets

DAEMONS := supervisor timesyncd raftd storaged
B       ?= build
CC      ?= gcc
CLANG   ?= clang
CFLAGS  ?= -O2 -g
SAN     ?=
# `make check` passes -Werror. A new compiler's warning must not stop a user's build.
WERROR  ?=
SEEDS   ?= 200
PREFIX  ?= /usr
DESTDIR ?=

.DEFAULT_GOAL := all
.SECONDEXPANSION:
.DELETE_ON_ERROR:
MAKEFLAGS += --no-builtin-rules

# One word and a name a step; V=1 shows the commands.
V ?=
Q := $(if $(V),,@)
say = $(if $(V),,@printf '  %-6s %s\n' $(1) $(patsubst $B/%,%,$@);)

include tests/deps.mk

SAN_FLAGS  = $(if $(SAN),-fsanitize=$(SAN) -fno-omit-frame-pointer \
	-fno-sanitize-recover=all,)
WARN       = -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes \
	-Wpointer-arith -Wundef -Wvla $(WERROR)
# gnu2x is C23; Debian 12's compilers know only this name. Messages and records need `{0}` to
# clear a whole union. GCC 15 and later do that only with ZERO_ALL, which older compilers refuse.
ZERO_ALL  := -fzero-init-padding-bits=all
LANGUAGE  := -std=gnu2x -D_GNU_SOURCE \
	$(shell $(CC) $(ZERO_ALL) -E -x c /dev/null >/dev/null 2>&1 && echo $(ZERO_ALL))
ALL_CFLAGS = $(LANGUAGE) $(WARN) -I. -I$B -I$B/proto -pthread -fPIC \
	-MMD -MP $(SAN_FLAGS) $(CFLAGS) $(EXTRA_CFLAGS)
ALL_LDFLAGS = -pthread $(SAN_FLAGS) $(LDFLAGS)
LIBS       = -lprotobuf-c -lconfuse -lev -lsodium -lssl -lcrypto -llmdb \
	-lisal -lseccomp -lnettle -lcares -lmount -lm

# The sources of folders, and of folders with their subfolders; and their objects.
sources   = $(wildcard $(addsuffix /*.c,$(1)))
tree      = $(call sources,$(1) $(addsuffix /*,$(1)) $(addsuffix /*/*,$(1)))
objs      = $(patsubst %.c,$B/%.o,$(call sources,$(1)))
tree_objs = $(patsubst %.c,$B/%.o,$(call tree,$(1)))
PROTO_GEN := $(patsubst proto/%.proto,$B/proto/%.pb-c.c,$(wildcard proto/*.proto))
PROTO_HDR := $(PROTO_GEN:.c=.h)

# These sources are left out without libnghttp2 (services/grpc/grpc.mk).
HAVE_GRPC := $(shell pkg-config --exists libnghttp2 2>/dev/null && echo yes)
GRPC_OFF  := $(if $(HAVE_GRPC),,services/grpc/% services/csi/% tests/unit/services/grpc/% \
	tests/fuzz/h2_fuzz.c tests/bench/etcdload.c)

# Every archive a program or a test may want, upper layers first.
BASE_LIBS := $B/shm.a $B/proto.a $B/common-os.a $B/common.a

$B/common.a:    $(call objs,common)
$B/common-os.a: $(call objs,common/os common/config common/output)
$B/shm.a:       $(call objs,shm)
$B/proto.a:     $(call objs,proto) $(PROTO_GEN:.c=.o)

# A daemon is a folder: its I/O at the top, its pure core in core/.
define daemon
all: $B/raftfs-$(1)
pure: $(if $(wildcard $(1)/core),$B/$(1)-core.pure)
$B/$(1)-core.a: $(call tree_objs,$(1)/core)
$B/$(1)-shell.a: $(filter-out %/main.o $B/$(1)/core/%,$(call tree_objs,$(1)))
$B/raftfs-$(1): $B/$(1)/main.o $B/$(1)-shell.a $B/$(1)-core.a $(BASE_LIBS)
endef
$(foreach d,$(DAEMONS),$(eval $(call daemon,$(d))))
$B/supervisor-shell.a $B/client-cli.a: $B/bpf/pins.o

# What a person touches: the library, the command, the mount.
all: $B/raftfs $B/raftfs-mount $B/raftfs-bench $B/libraftfs.so $B/libraftfs-clock.so
$B/client-lib.a:  $(call tree_objs,client/lib)
pure: $B/client/lib-core.pure $B/client/mount-core.pure
$B/client/lib-core.a:   $(call tree_objs,client/lib/core)
$B/client/mount-core.a: $(call tree_objs,client/mount/core)
$B/client/mount-core.pure: $B/client/lib-core.a $B/storaged-core.a
$B/client-tree.a: $(call objs,client/tree)
$B/health.a:      $(call objs,health)
$B/client-cli.a:  $(filter-out %/main.o,$(call tree_objs,client/cli))
$B/client-mount.a: $(filter-out %/main.o,$(call tree_objs,client/mount))
$B/client-bench.a: $(filter-out %/main.o,$(call objs,client/bench))
$B/raftfs:       $B/client/cli/main.o $B/client-cli.a $B/client-tree.a $B/health.a $B/client-lib.a \
	$B/storaged-core.a $(BASE_LIBS)
$B/raftfs:       LIBS += -larchive
$B/raftfs-mount: $B/client/mount/main.o $B/client-mount.a $B/client-lib.a $B/storaged-core.a $(BASE_LIBS)
$B/raftfs-mount: LIBS += -lfuse3
$B/raftfs-bench: $B/client/bench/main.o $B/client-bench.a $B/client-lib.a $(BASE_LIBS)
$B/libraftfs.so: $(call tree_objs,client/lib) $(BASE_LIBS)
$B/libraftfs-clock.so: $(call objs,shm) $B/common-os.a $B/common.a

# Pattern rules for objects, archives and programs.
$B/%.o: %.c | $(PROTO_HDR)
	@mkdir -p $(@D)
	$(call say,CC)$(CC) $(ALL_CFLAGS) -c -o $@ $<

$B/proto/%.pb-c.o: $B/proto/%.pb-c.c | $(PROTO_HDR)
	$(call say,CC)$(CC) $(ALL_CFLAGS) -Wno-error -w -c -o $@ $<

# Everything else is built after this: say what to do if the packages are missing.
$B/deps-found:
	@mkdir -p $(@D)
	@CC='$(CC)' sh tests/runner/deps-found.sh
	@touch $@

$B/proto/%.pb-c.c $B/proto/%.pb-c.h: proto/%.proto | $B/deps-found
	@mkdir -p $(@D)
	$(call say,PROTO)protoc --proto_path=proto --c_out=$B/proto $<

$B/%.a:
	@mkdir -p $(@D)
	@rm -f $@
	$(Q)$(AR) rcs $@ $(filter %.o,$^)

$B/raftfs $B/raftfs-mount $B/raftfs-bench $B/raftfs-objectd $(DAEMONS:%=$B/raftfs-%):
	$(call say,LINK)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group \
		$(filter %.a,$^) -Wl,--end-group $(LIBS)

$B/libraftfs.so $B/libraftfs-clock.so:
	$(call say,LINK)$(CC) $(ALL_LDFLAGS) -shared -Wl,-soname,$(@F).0 -o $@ $(filter %.o,$^) \
		-Wl,--start-group $(filter %.a,$^) -Wl,--end-group $(LIBS)

# Link a core with nothing but common/ and lower cores; whatever is still undefined is I/O.
PURE := memcpy|memmove|memset|memcmp|memchr|strlen|strcmp|strncmp|strchr|strnlen|qsort|bsearch|snprintf|vsnprintf|malloc|calloc|realloc|free|abort|__assert_fail|__stack_chk_fail|__memcpy_chk|__memset_chk|__memmove_chk|__snprintf_chk|__vsnprintf_chk|sqrt|cbrt|exp|log|erfc|fmin|fmax|fabs|floor|ceil|llround|lround|round|crc32_iscsi|SHA256|strtoll|strtoull|strtod|__errno_location|__divti3|__udivti3|__modti3|__umodti3|__popcountdi2|_GLOBAL_OFFSET_TABLE_
$B/%-core.pure: $B/%-core.a $B/common.a
	@$(LD) -r -o $@ --whole-archive $< --no-whole-archive \
		--start-group $(filter-out $<,$^) --end-group
	@if nm -u $@ | awk '{print $$2}' | grep -vxE '$(PURE)'; then \
		echo "$*/core reaches outside common/ (names above)"; \
		rm -f $@; exit 1; fi
	@echo "pure: $*/core"

# Tests: each X_test.c below tests/unit/PART or tests/sim is one cmocka program; what the
# other files in tests/unit/PART define is linked with it where it is used.
TEST_SRC  := $(filter-out $(GRPC_OFF),$(filter %_test.c,$(call tree,tests/unit/* tests/sim)))
TEST_BIN  := $(TEST_SRC:%.c=$B/%)
TEST_LIBS := $(DAEMONS:%=$B/%-shell.a) $(DAEMONS:%=$B/%-core.a) $B/objectd-shell.a \
	$B/client-cli.a $B/client-tree.a $B/health.a $B/client-mount.a $B/client-lib.a $(BASE_LIBS)
# There are hundreds of these programs, and gold links one in a third of the time. It applies
# --wrap to shared libraries too, and would then miss their symbols.
GOLD := -fuse-ld=gold -Wl,--allow-shlib-undefined
TEST_LDFLAGS := $(shell $(CC) $(GOLD) -Wl,--version >/dev/null 2>&1 && echo $(GOLD))
helpers_of = $(if $(filter tests/unit/%,$(1)),$B/tests/unit/$(word 3,$(subst /, ,$(1)))/helpers.a)
$(foreach p,$(wildcard tests/unit/*),$(eval \
	$B/$(p)/helpers.a: $(filter-out %_test.o,$(call objs,$(p)))))
$(TEST_BIN): $B/%: $B/%.o $$(call helpers_of,$$*) $(TEST_LIBS)
	$(call say,LINK)$(CC) $(ALL_LDFLAGS) $(TEST_LDFLAGS) -o $@ $< -Wl,--start-group \
		$(filter %.a,$^) -Wl,--end-group -lcmocka -lfuse3 -larchive $(LIBS)

# To optimize a test takes longer than to run it, except for a few models.
TEST_MODELS := $B/tests/unit/storaged/core/record/% $B/tests/unit/timesyncd/core/%
$(filter-out $(TEST_MODELS),$(TEST_BIN:=.o)): private ALL_CFLAGS += $(if $(SAN),,-O0)
$B/tests/%.o: private ALL_CFLAGS += -U_FORTIFY_SOURCE

# It sees which options each command accepts.
$B/tests/unit/client/cli/usage_test: LIBS += -Wl,--wrap=getopt_long
# It cuts the power at a sync.
$B/tests/unit/client/tree/patience_test: LIBS += -Wl,--wrap=raftfs_read,--wrap=view_read_briefly,--wrap=clock_raw_ns
$B/tests/unit/storaged/log/checkpoint_test: LIBS += -Wl,--wrap=lmdbkv_copy
$B/tests/unit/storaged/data/salvage_test: LIBS += -Wl,--wrap=hash_bytes
$B/tests/unit/storaged/server/mutation_test: LIBS += -Wl,--wrap=cluster_version
$B/tests/unit/raftd/snapfile_test: LIBS += -Wl,--wrap=fdatasync
$B/tests/unit/supervisor/exits_test: LIBS += -Wl,--wrap=fopen
# These have larger pages than the host.
$B/tests/unit/common/sectors_test: LIBS += -Wl,--wrap=getpagesize,--wrap=pread,--wrap=posix_fadvise
$B/tests/unit/client/mount/file/record_test: LIBS += -Wl,--wrap=getpagesize
# This one has an older kernel than the host.
$B/tests/unit/client/mount/base/mountstate_test: LIBS += -Wl,--wrap=madvise
# These count what is allocated.
$B/tests/unit/common/table_test: LIBS += -Wl,--wrap=malloc,--wrap=calloc
$B/tests/unit/raftd/hotpath_test: LIBS += -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc
$B/tests/unit/storaged/data/putqueue_test: LIBS += -Wl,--wrap=cache_kept
$B/tests/unit/storaged/data/eviction_test: LIBS += \
	-Wl,--wrap=store_probe_is_good,--wrap=store_probe_confirm,--wrap=disk_free_bytes \
	-Wl,--wrap=store_probe_catalog,--wrap=store_probe_is_same_store,--wrap=store_probe_doubt \
	-Wl,--wrap=store_probe_is_trusted,--wrap=store_probe_is_current,--wrap=cluster_get_object \
	-Wl,--wrap=bucket_fault,--wrap=bucket_progress_raw_ns,--wrap=cluster_get_evidence \
	-Wl,--wrap=bucket_get,--wrap=clock_raw_ns,--wrap=submit_once
$B/tests/unit/storaged/objects/upload_job_test: LIBS += \
	-Wl,--wrap=clock_raw_ns,--wrap=work_submit,--wrap=readchunk_start,--wrap=submit_command \
	-Wl,--wrap=bucket_put,--wrap=bucket_get,--wrap=store_probe_admit_put \
	-Wl,--wrap=store_probe_is_same_store,--wrap=store_probe_refused
$B/tests/unit/storaged/data/chunk_disk_test: LIBS += -Wl,--wrap=chunk_label_store
$B/tests/unit/storaged/data/chunk_ids_test: LIBS += -Wl,--wrap=clock_raw_ns,--wrap=submit_command
$B/tests/unit/storaged/time/wallclocks_test: LIBS += -Wl,--wrap=clock_raw_ns
# This one runs the work of threads by itself.
$B/tests/unit/storaged/disk/powercut_test: LIBS += -Wl,--wrap=work_submit

# Load programs for benchmarks and system tests: one file, one program.
LOAD_BIN := $(patsubst %.c,$B/%,$(filter-out $(GRPC_OFF),\
	$(wildcard tests/bench/*.c tests/system/programs/*.c)))
all: $(LOAD_BIN)
$(LOAD_BIN): $B/%: $B/%.o $(TEST_LIBS)
	$(call say,LINK)$(CC) $(ALL_LDFLAGS) $(TEST_LDFLAGS) -o $@ $< -Wl,--start-group \
		$(filter %.a,$^) -Wl,--end-group -lfuse3 -larchive $(LIBS)

# The one load program that has parts.
$B/tests/bench/raftload: $B/tests/bench/raft/helpers.a
$B/tests/bench/raft/helpers.a: $(call objs,tests/bench/raft)

# Preloaded by system tests to give a process a bad clock or disk.
SHIMS := $(patsubst tests/system/shim/%.c,$B/%.so,$(wildcard tests/system/shim/*.c))
all: $(SHIMS)
$(SHIMS): $B/%.so: tests/system/shim/%.c | $B/deps-found
	@mkdir -p $(@D)
	$(call say,CC)$(CC) $(LANGUAGE) -O2 -fPIC -shared -Wall -Wextra $(WERROR) -o $@ $< -ldl

# The simulator: whole clusters of the same cores from one seed. Its parts are
# an archive, so that tests of them can link it.
all: $B/raftfs-sim
SIM_APART := $B/tests/sim/clock/% $B/tests/sim/replay/%
SIM_TESTS := $(filter-out $(SIM_APART),$(filter $B/tests/sim/%,$(TEST_BIN)))
$B/tests-sim.a: $(filter-out %/main.o %_test.o $(SIM_APART),$(call tree_objs,tests/sim)) \
		$B/tests/unit/storaged/memkv.o
$(SIM_TESTS): $B/tests-sim.a
$B/raftfs-sim: $B/tests/sim/main.o $B/tests-sim.a $B/raftd-shell.a $B/raftd-core.a \
		$B/timesyncd-core.a $B/storaged-shell.a $B/storaged-core.a \
		$B/client/mount-core.a $B/health.a $B/client-lib.a $(BASE_LIBS)
	$(call say,LINK)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group \
		$(filter %.a,$^) -Wl,--end-group $(LIBS)
# It takes the place of the loop, the network and the disk: tests/sim/daemon/replace.h.
$B/raftfs-sim $(SIM_TESTS): private LIBS += $(shell \
	sed -n 's/^REPLACE(\([a-z0-9_]*\), .*);$$/-Wl,--wrap=\1/p' tests/sim/daemon/*.c)

.PHONY: all deps unit sim pure tidy lint system check check-full run clean help
unit: $(TEST_BIN)
sim: $B/raftfs-sim
	$B/raftfs-sim --seeds $(SEEDS)

# Every rule deleted once: a test must notice each time. A second run resumes the first.
.PHONY: mutants check-mutants
mutants: $B/raftfs-sim unit
	@B=$B CC='$(CC)' python3 tests/sim/mutants.py

# A part of them, from every folder; the same for the same SEED.
SAMPLE ?= 48
SEED   ?= $(VERSION)
check-mutants:
	@B=$B CC='$(CC)' nice -n 10 python3 tests/sim/mutants.py --sample $(SAMPLE) $(SEED)

clean:
	rm -rf $B

-include services/volume/volume.mk services/docker/docker.mk services/objectd/objectd.mk
-include tests/runner/targets.mk tests/lint/lint.mk contrib/install.mk bpf/bpf.mk \
	services/grpc/grpc.mk services/monitor/monitor.mk services/csi/csi.mk \
	contrib/portable/portable.mk
# Only below the folders that mirror the sources: $B also holds other builds, which
# may be running.
-include $(shell find $(addprefix $B/,$(wildcard */)) -name '*.d' -type f 2>/dev/null)
