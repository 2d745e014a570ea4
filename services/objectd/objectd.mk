# raftfs-objectd, which talks to the object store.

all: $B/raftfs-objectd
$B/objectd-shell.a: $(filter-out %/main.o,$(call objs,services/objectd))
$B/raftfs-objectd: $B/services/objectd/main.o $B/objectd-shell.a $(BASE_LIBS)
$B/raftfs-objectd $B/tests/unit/services/objectd/outcome_test: LIBS += -lcurl -lexpat
$B/tests/unit/services/objectd/formats_test $B/tests/fuzz/objectd_fuzz: LIBS += -lexpat
