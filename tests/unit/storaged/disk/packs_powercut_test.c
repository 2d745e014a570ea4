/* Indexes, the spare and the note of the packs, over a disk that loses what was
 * not synced. RAFTFS_SEEDS=N runs so many seeds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "common/units.h"
#include "storaged/disk/packs.h"
#include "tests/unit/storaged/packload.h"
#include "tests/unit/storaged/scratch.h"
#include "tests/unit/storaged/shadowcalls.h"

#define SEEDS	   30u
#define STEPS	   150u
#define IDS	   4096u
#define DATA_MAX   6000u
#define PACK_BYTES (96 * KIB)

static struct world {
	char dir[64];
	char image[64]; /* as a power cut left it; "": none */
	unsigned int seed;
	struct packs *packs;
	fsblkcnt_t free_mib;
	uint64_t next_id;
	enum { ABSENT, PUT, DURABLE } ids[IDS];
} w;

int fstatvfs(int fd, struct statvfs *space)
{
	(void)fd;
	*space = (struct statvfs){.f_frsize = MIB, .f_bavail = w.free_mib};
	return 0;
}

static uint32_t draw(uint32_t below)
{
	return (uint32_t)rand_r(&w.seed) % below;
}

static uint32_t content(uint64_t id, uint8_t data[DATA_MAX])
{
	const uint32_t bytes = (uint32_t)(id * 977 % DATA_MAX + 1);

	for (uint32_t i = 0; i < bytes; i++)
		data[i] = (uint8_t)(id * 31 + i + (i >> 8));
	return bytes;
}

static void put(uint64_t id)
{
	uint8_t data[DATA_MAX];

	assert_int_equal(packs_replace(w.packs, id, data, content(id, data)),
			 RFS_ERR_OK);
	if (w.ids[id] == ABSENT)
		w.ids[id] = PUT;
}

static void drop(uint64_t id)
{
	packs_delete(w.packs, id);
	w.ids[id] = ABSENT;
}

static bool holds(uint64_t id)
{
	uint8_t want[DATA_MAX], got[DATA_MAX];
	uint32_t bytes;

	return packs_load(w.packs, id, got, sizeof(got), &bytes) ==
		       RFS_ERR_OK &&
	       bytes == content(id, want) && memcmp(got, want, bytes) == 0;
}

static void make_dir(char dir[64])
{
	snprintf(dir, 64, "/dev/shm/raftfs-test-XXXXXX");
	if (!mkdtemp(dir))
		scratch_make(dir);
}

/* With 2 MiB, the packs keep a spare and write no index. */
static void set_free(fsblkcnt_t mib)
{
	w.free_mib = mib;
	assert_int_equal(packs_tick(w.packs, 0, mib == 0), RFS_ERR_OK);
}

/* Afterwards the log brings the lost records, and a sweep deletes garbage. */
static void start(void)
{
	assert_int_equal(packs_open(w.dir, PACK_BYTES, &w.packs), RFS_ERR_OK);
	set_free(w.free_mib);
	for (uint64_t id = 0; id < w.next_id; id++) {
		if (w.ids[id] == ABSENT)
			drop(id);
		else if (holds(id))
			continue;
		else if (w.ids[id] == DURABLE ||
			 !id_spans_has(&packs_note(w.packs)->unproven, id))
			fail_msg("record %" PRIu64 " is lost", id);
		else
			put(id);
	}
}

static void keep_image(void)
{
	make_dir(w.image);
	shadowdisk_cut(w.image);
}

static void cut_power(void)
{
	if (w.image[0] == '\0')
		keep_image();
	packs_close(w.packs);
	shadowdisk_end();
	scratch_remove(w.dir);
	memcpy(w.dir, w.image, sizeof(w.dir));
	w.image[0] = '\0';
	shadowdisk_begin(w.dir, draw(1000000));
	start();
}

/* With `deletes`, a record goes while the worker runs. */
static void sync_packs(bool deletes)
{
	packs_note(w.packs)->unproven =
		(struct id_spans){1, {{w.next_id, UINT64_MAX}}};
	struct packs_sync *sync = packs_sync_begin(w.packs);
	const enum rfs_err err = packs_sync_run(sync);
	const uint64_t gone =
		deletes ? draw((uint32_t)w.next_id + 1) : w.next_id;

	drop(gone);
	packs_sync_end(w.packs, sync, err);
	assert_false(packs_has(w.packs, gone));
	for (uint64_t id = 0; !err && !w.image[0] && id < w.next_id; id++)
		if (w.ids[id] == PUT)
			w.ids[id] = DURABLE;
}

static void step(void)
{
	const uint32_t what = draw(100);

	if (what < 25) {
		for (uint32_t i = draw(12); i > 0; i--)
			put(w.next_id++);
	} else if (what < 45) {
		for (uint32_t i = draw(20); i > 0; i--)
			drop(draw((uint32_t)w.next_id));
	} else if (what < 50) {
		const uint64_t id = draw((uint32_t)w.next_id);

		if (w.ids[id] != ABSENT)
			put(id);
	} else if (what < 68) {
		packs_compact(w.packs, draw(100) * KIB);
	} else if (what < 80) {
		sync_packs(true);
	} else if (what < 86) {
		set_free(w.free_mib == 0 ? 1000 : w.free_mib / 500);
	} else if (what < 90) {
		shadowdisk_fail_sync(draw(2) * draw(6), EIO);
		sync_packs(true);
		shadowdisk_fail_sync(1000000, EIO);
	} else if (what < 93) {
		if (draw(2))
			packs_finish(w.packs);
		packs_close(w.packs);
		start();
	} else {
		shadowdisk_at_sync(draw(8), keep_image);
		sync_packs(true);
		cut_power();
	}
}

static void begin_world(unsigned int seed, uint64_t count)
{
	w = (struct world){.seed = seed, .free_mib = 1000};
	make_dir(w.dir);
	shadowdisk_begin(w.dir, seed);
	start();
	while (w.next_id < count)
		put(w.next_id++);
	sync_packs(false);
}

static void end_world(void)
{
	cut_power();
	packs_close(w.packs);
	shadowdisk_end();
	scratch_remove(w.dir);
}

static void no_cut_loses_a_record_that_is_synced_or_proven(void **state)
{
	const char *many = getenv("RAFTFS_SEEDS");
	const unsigned long count = many ? strtoul(many, NULL, 10) : SEEDS;

	(void)state;
	for (unsigned int seed = 0; seed < count; seed++) {
		print_message("seed %u\n", seed);
		begin_world(seed, 40);
		for (uint32_t i = 0; i < STEPS; i++)
			step();
		end_world();
	}
}

static void replaced_records_stay_if_the_sync_fails(void **state)
{
	(void)state;
	for (unsigned int seed = 0; seed < 4; seed++) {
		begin_world(seed, 0);
		set_free(2);
		while (w.next_id < 60)
			put(w.next_id++);
		sync_packs(false);
		for (uint64_t id = 0; id < 10; id++)
			put(id);
		set_free(1000);
		shadowdisk_fail_sync(0, EIO);
		sync_packs(false);
		end_world();
	}
}

static void dead_records_are_freed_without_any_room(void **state)
{
	struct packs_usage before, now;

	(void)state;
	begin_world(1, 120);
	set_free(2);
	set_free(0);
	for (uint64_t id = 0; id < 90; id += 10)
		drop(id);
	packs_usage(w.packs, &before);
	while (packs_compact(w.packs, MIB))
		sync_packs(false);
	packs_usage(w.packs, &now);
	assert_int_equal(now.packs, before.packs);
	assert_true(now.file_bytes < before.file_bytes);
	assert_true(now.file_bytes <=
		    now.live_bytes + now.records * packrecord_bytes(1));
	end_world();
}

int main(void)
{
	struct rlimit files;

	/* The shadow keeps every file open. */
	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max;
		setrlimit(RLIMIT_NOFILE, &files);
	}
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(replaced_records_stay_if_the_sync_fails),
		cmocka_unit_test(dead_records_are_freed_without_any_room),
		cmocka_unit_test(
			no_cut_loses_a_record_that_is_synced_or_proven),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
