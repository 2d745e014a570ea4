# The CSI driver. Like raftfs-grpc, it needs libnghttp2.

all: $(if $(HAVE_GRPC),$B/raftfs-csi)
$B/raftfs-csi: $(call objs,services/csi) $B/grpc-shell.a $(VOLUME_LIBS)
	$(call say,LINK)$(CC) $(ALL_LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group \
		$(filter %.a,$^) -Wl,--end-group $(LIBS) -lnghttp2
