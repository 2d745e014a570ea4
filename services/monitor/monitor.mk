# raftfs-monitor, with the files of its page compiled in.

all: $B/raftfs-monitor
$B/services/monitor/assets.o: $(wildcard services/monitor/page/*)
$B/monitor-shell.a: $(filter-out %/main.o,$(call objs,services/monitor))
$B/raftfs-monitor: $B/services/monitor/main.o $B/monitor-shell.a \
		$B/health.a $B/client-lib.a $(BASE_LIBS)
	$(call say,LINK)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group \
		$(filter %.a,$^) -Wl,--end-group $(LIBS) -lmicrohttpd

$(filter $B/tests/unit/services/monitor/%,$(TEST_BIN)): $B/monitor-shell.a

.PHONY: picture
picture: installable $B/tests/system/programs/volumes
	@sh tests/runner/deps.sh chromium e2fsprogs fonts-inter iproute2 nftables pngquant
	@B=$B bash tests/system/monitoring/picture.sh
# Link-time optimisation does not see the symbols that assembly defines.
$B/services/monitor/assets.o: ALL_CFLAGS += -fno-lto
