# The linters. The slow ones leave a stamp in $B/lint for each file that has passed.

# tests/runner/catalog.py runs each as a job.
.PHONY: lint lint-format lint-docs lint-man lint-js lint-py lint-tools lint-sh lint-c lint-objects
.PHONY: lint-symbols lint-links c-stamps sh-stamps
lint: deps-lint
	@B=$B bash tests/runner/check.sh lint
STAMPS = $(MAKE) --no-print-directory --silent --keep-going -j$(shell nproc)

# The slow ones read only what differs from the baseline, and the files that include it.
# LINT_FILES names others, by patterns of make: % is the whole tree.
to_lint = $(if $(LINT_FILES),$(filter $(LINT_FILES),$(1)),$(shell python3 tests/runner/changes.py $(1))$(if \
	$(filter-out 0,$(.SHELLSTATUS)),$(error cannot tell which files have changed)))

# Tests that are older than their linting.
LINT_OLD := $(wildcard tests/bench/wal/*.c) $(addprefix tests/, \
	bench/raft/faults.c bench/raft/figures.c bench/raft/lone.c \
	unit/health/metrics_test.c fuzz/config_fuzz.c \
	fuzz/hardstate_fuzz.c fuzz/mount_fuzz.c fuzz/snapfile_fuzz.c \
	unit/raftd/repair_test.c \
	sim/replay/model_test.c unit/storaged/core/tree/rename_test.c unit/storaged/core/machine_test.c \
	system/programs/history.c system/programs/reread.c system/programs/writer.c system/programs/written.c \
	unit/timesyncd/peers/peers_test.c)
LINT_C := $(filter-out $(GRPC_OFF) $(LINT_OLD),$(sort \
	$(call tree,common shm proto health $(DAEMONS) $(wildcard client/* services/* tests/* tests/unit/*))))

# Messages come from clang-tidy and cppcheck as file:line; silence is good.
# check-deep looks deep.
LINT_DEPTH ?= shallow
C_STAMPS := $(LINT_C:%=$B/lint/$(LINT_DEPTH)/%.ok)
# Both spend a seventh of their time in malloc() and page faults without these settings.
MALLOC := glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864:glibc.malloc.tcache_count=2000
lint-c:
	@GLIBC_TUNABLES=$(MALLOC) $(STAMPS) c-stamps
# clang-tidy also lists the headers, and the source by an absolute path, which may not last.
$(C_STAMPS): $B/lint/$(LINT_DEPTH)/%.ok: % .clang-tidy $(wildcard tests/lint/cppcheck.* \
		tests/lint/lint-c.sh /usr/bin/clang-tidy /usr/bin/cppcheck) | $(PROTO_HDR)
	@mkdir -p $(@D)
	@sh tests/lint/lint-c.sh $B $(LINT_DEPTH) --extra-arg=-Wp,-dependency-file,$@.new,-MP,-MT,$@ $<
	@sed 's| /.*/$<||' $@.new >$(@:.ok=.d)
	@sh tests/lint/cppcheck.sh $B $<
	@touch $@
ifneq ($(filter c-stamps,$(MAKECMDGOALS)),)
c-stamps: $(patsubst %,$B/lint/$(LINT_DEPTH)/%.ok,$(call to_lint,$(LINT_C)))
-include $(wildcard $(C_STAMPS:.ok=.d))
endif

lint-format:
	@sh tests/lint/lint-format.sh $B

# Format what lint-format complains of.
.PHONY: format
format:
	@sh tests/runner/deps.sh clang-format-19
	@sh tests/lint/lint-format.sh $B -i

# Types are checked where they are annotated.
lint-py:
	@pyflakes3 $(filter-out run/%,$(wildcard *.py */*.py */*/*.py tests/*/*/*.py))
	@mypy --no-error-summary --ignore-missing-imports --scripts-are-modules \
		$(wildcard contrib/*/*.py tests/*.py tests/*/*.py tests/*/*/*.py)

# Shell scripts are known by their name or their first line. OpenRC reads the variables
# of its script, so they look unused.
first_line = $(shell find contrib -type f -exec \
	awk 'FNR == 1 && /^.!.*[\/ ]($(1))( |$$)/ { print FILENAME }' {} +)
LINT_SH = $(sort .ci/run contrib/dhcp/client-hook \
	$(call first_line,(ba|da)?sh) $(wildcard tests/*.sh tests/*/*.sh \
	tests/*/*/*.sh contrib/*.sh contrib/*/*.sh contrib/*/*.bash \
	$(addprefix debian/*.,preinst postinst prerm postrm config)))
lint-sh:
	@$(STAMPS) sh-stamps
	@shellcheck -s sh -e SC2034 $(call first_line,openrc-run)
	@python3 tests/lint/verdicts.py $(filter tests/%,$(LINT_SH))
ifneq ($(filter sh-stamps,$(MAKECMDGOALS)),)
# A script is checked together with those that it reads in.
sourced = $(foreach file,$(shell grep -oP '(source=|^\s*\. )\Ktests/[\w/.-]+' $(1) | sort -u),\
	$(file) $(call sourced,$(file)))
SH_STAMPS := $(LINT_SH:%=$B/lint/%.ok)
sh-stamps: $(patsubst %,$B/lint/%.ok,$(call to_lint,$(LINT_SH)))
$(SH_STAMPS): $B/lint/%.ok: % $$(call sourced,$$*) $(wildcard .shellcheckrc /usr/bin/shellcheck)
	@mkdir -p $(@D)
	@shellcheck $(if $(filter %.bash,$<),-s bash,-x) $<
	@touch $@
endif

lint-js:
	@sh tests/lint/lint-js.sh

lint-man:
	@sh tests/lint/lint-man.sh $(wildcard man/*.[0-9])

# The tree and its documents agree, and each mutant still finds its line.
lint-docs:
	@python3 tests/lint/tidy.py
	@python3 tests/lint/docs.py
	@python3 tests/lint/options.py
	@python3 tests/sim/mutants.py --find

# The tests of our own linters, and of the runner.
lint-tools:
	@set -e; for test in tests/lint/*_test.py tests/runner/*_test.py; do python3 $$test; done

# These read compiled code. linkcheck.py runs a make of its own, so it waits for other
# goals that compile.
lint-objects: lint-links
lint-symbols: $B/libraftfs.so $B/libraftfs-clock.so
	@sh tests/lint/symbols.sh $^
lint-links: lint-symbols | $(filter all unit pure,$(MAKECMDGOALS))
	+@B=$B python3 tests/lint/linkcheck.py
tidy: lint-links
	@python3 tests/lint/tidy.py
