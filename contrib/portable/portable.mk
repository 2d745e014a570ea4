# make portable: packages for Linux 5.10 and glibc 2.34, or later. raftfs-packages(7) describes them.
ARCHES   ?= x86_64 aarch64
FORMS    ?= tar deb rpm
REVISION ?= 1

.PHONY: portable deps-portable
portable: deps-portable
	@set -e; for arch in $(ARCHES); do \
		bash contrib/portable/tree.sh $$arch $B/portable/$$arch \
			$(filter %-dev,$(BUILD_DEPS) $(BPF_DEPS)); \
		bash contrib/portable/pack.sh $$arch $B/portable/$$arch $(VERSION) $(REVISION) $(FORMS); \
	done

# A quick form of the check in tree.sh. Later headers than Debian 12's choose later symbols by themselves.
.PHONY: check-symbols
check-symbols: installable
	@if grep -qs '^12' /etc/debian_version; then \
		bash contrib/portable/check-symbols.sh $(PROGRAMS) $(DAEMON_BINS) $(SHARED) \
			$(if $(HAVE_BPF),$B/raftfs-bpf); \
	else echo 'off: only Debian 12 has the headers of the portable packages; "make portable" checks those'; fi

deps-portable:
	$(if $(filter-out x86_64 aarch64,$(ARCHES)),$(error ARCHES may have x86_64 and aarch64))
	$(if $(filter-out tar deb rpm,$(FORMS)),$(error FORMS may have tar, deb and rpm))
	@sh tests/runner/deps.sh $(RUN_DEPS) $(PORTABLE_DEPS) $(filter rpm,$(FORMS)) \
		$(patsubst %,gcc-%-linux-gnu,$(subst _,-,$(filter-out $(shell uname -m),$(ARCHES))))
