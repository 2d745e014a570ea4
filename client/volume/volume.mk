# The volume code. A driver links $(VOLUME_LIBS).

VOLUME_LIBS := $B/client-volume.a $B/client/volume-core.a $B/client-lib.a $(BASE_LIBS)
pure: $B/client/volume-core.pure
$B/client/volume-core.a: $(call objs,client/volume/core)
$B/client-volume.a: $(call objs,client/volume)

$(filter $B/tests/volume/%,$(TEST_BIN)): $(VOLUME_LIBS)
$B/tests/system/programs/volumes: $(VOLUME_LIBS)
