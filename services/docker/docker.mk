# raftfs-docker, the volume plugin for Docker and podman.

all: $B/raftfs-docker
$B/client-docker.a: $(filter-out %/main.o,$(call objs,services/docker))
$B/raftfs-docker: $B/services/docker/main.o $B/client-docker.a $(VOLUME_LIBS)
	$(call say,LINK)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group \
		$(filter %.a,$^) -Wl,--end-group $(LIBS) -lmicrohttpd -ljansson

$(filter $B/tests/unit/services/docker/%,$(TEST_BIN)): $B/client-docker.a $(VOLUME_LIBS)
$(filter $B/tests/unit/services/docker/%,$(TEST_BIN)): LIBS += -ljansson
