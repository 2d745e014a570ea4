# The volume code. A driver links $(VOLUME_LIBS).

VOLUME_LIBS := $B/client-volume.a $B/services/volume-core.a $B/client-tree.a \
	$B/client-lib.a $(BASE_LIBS)
pure: $B/services/volume-core.pure
$B/services/volume-core.a: $(call objs,services/volume/core)
$B/client-volume.a: $(call objs,services/volume)

$(filter $B/tests/unit/services/volume/%,$(TEST_BIN)): $(VOLUME_LIBS)
$B/tests/system/programs/volumes: $(VOLUME_LIBS)
