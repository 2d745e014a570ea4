/* Walks the table of STORAGE.md, V13: what gives way when room is short. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/units.h"
#include "storaged/core/snapshot/give_way.h"

/* A fifth of the disk is 200 GiB, and its margin ends at 51 GiB. */
#define TOTAL_BYTES   (1000 * GIB)
#define RESERVE_BYTES GIB
#define NODE	      7u

#define REFUSED .writer = GIVE_WAY_WRITER_IS_REFUSED
#define NEAR	.writer = GIVE_WAY_WRITER_IS_NEAR
#define PAST	.has_past = true
#define BUCKET	.has_past = true, .has_bucket = true
/* The free space and the window's part of a server's disk, in MiB. */
#define DISK(free, past)                                                       \
	.free_bytes = (free) * MIB, .past_bytes = (past) * MIB,                \
	.holds_data = true
#define CACHE(free, past) DISK(free, past), .kind = GIVE_WAY_UNSENT

static const struct row {
	const char *what;
	struct give_way_disk disk;
	struct give_way_facts facts;
	enum give_way_step step;
	bool frees_room;
} rows[] = {
	/* clang-format off */
	{"over a fifth is free", {DISK(205000, 790000)}, {PAST},
	 GIVE_WAY_NOTHING, false},
	{"less", {DISK(204000, 30000)}, {PAST}, GIVE_WAY_COARSER, false},
	{"less, but the past is next to nothing", {DISK(204000, 20000)}, {PAST},
	 GIVE_WAY_NOTHING, false},
	{"the margin is free", {DISK(52300, 30000)}, {PAST, NEAR},
	 GIVE_WAY_COARSER, false},
	{"less than the margin", {DISK(52200, 30000)}, {PAST},
	 GIVE_WAY_SHORTER, true},
	{"less, but enough is about to be free",
	 {DISK(52200, 30000), .leaving_bytes = GIB}, {PAST},
	 GIVE_WAY_COARSER, true},
	{"less, and an undo point stays", {DISK(52200, 0)},
	 {.has_undo_point = true}, GIVE_WAY_NOTHING, false},
	{"less, and a pin stays", {DISK(52200, 30000)},
	 {PAST, .is_pinned = true}, GIVE_WAY_COARSER, true},

	{"a small disk has a fifth free within its margin",
	 {DISK(1400, 900), .total_bytes = 4 * GIB}, {PAST},
	 GIVE_WAY_NOTHING, false},
	{"a writer would wait there", {DISK(1400, 900), .total_bytes = 4 * GIB},
	 {PAST, NEAR}, GIVE_WAY_SHORTER, true},

	{"a writer is refused", {DISK(1024, 1)}, {PAST, REFUSED},
	 GIVE_WAY_SHORTER, true},
	{"an fallocate gains nothing from the window", {DISK(300000, 100000)},
	 {PAST, REFUSED, .wanted_bytes = 500 * GIB}, GIVE_WAY_NOTHING, false},
	{"but from an undo point", {DISK(300000, 0)},
	 {REFUSED, .wanted_bytes = 500 * GIB, .has_undo_point = true},
	 GIVE_WAY_UNDO_POINTS, true},
	{"the past cannot free what is lacking", {DISK(100, 10)},
	 {PAST, REFUSED}, GIVE_WAY_NOTHING, false},
	{"the window goes before an undo point", {DISK(1024, 0)},
	 {PAST, REFUSED, .has_undo_point = true}, GIVE_WAY_SHORTER, true},
	{"so does a pin", {DISK(1024, 1)},
	 {PAST, REFUSED, .is_pinned = true, .has_undo_point = true},
	 GIVE_WAY_PINS, true},
	{"also the pin of an administrator's window", {DISK(1024, 0)},
	 {REFUSED, .is_pinned = true}, GIVE_WAY_PINS, true},
	{"then the undo point goes", {DISK(1024, 0)},
	 {REFUSED, .has_undo_point = true}, GIVE_WAY_UNDO_POINTS, true},
	{"without a writer only if it is older than the full disk",
	 {DISK(1024, 0)}, {.has_undo_point = true, .has_old_undo_point = true},
	 GIVE_WAY_UNDO_POINTS, true},
	{"not if it is newer", {DISK(1024, 0)}, {.has_undo_point = true},
	 GIVE_WAY_NOTHING, false},

	{"a full witness holds few records",
	 {.free_bytes = 900 * MIB, .past_bytes = MIB},
	 {PAST, REFUSED, .has_undo_point = true}, GIVE_WAY_NOTHING, false},
	{"or many", {.free_bytes = 900 * MIB, .past_bytes = 400 * MIB}, {PAST},
	 GIVE_WAY_SHORTER, true},

	{"the administrator's limit", {DISK(900000, 11)},
	 {PAST, .data_bytes = 11 * MIB, .limit_bytes = 10 * MIB},
	 GIVE_WAY_SHORTER, false},
	{"the records' limit", {DISK(900000, 4000)},
	 {PAST, .record_bytes = GIB + 1}, GIVE_WAY_SHORTER, false},
	{"below it", {DISK(900000, 4000)}, {PAST, .record_bytes = GIB},
	 GIVE_WAY_NOTHING, false},
	{"within a small map", {DISK(900000, 4000)},
	 {PAST, .record_bytes = 200 * MIB, .map_bytes = GIB},
	 GIVE_WAY_SHORTER, false},

	{"a cache fills its disk", {CACHE(3000, 1000)},
	 {BUCKET, NEAR, .data_bytes = GIB, .present_bytes = GIB},
	 GIVE_WAY_NOTHING, false},
	{"the past exceeds the present", {CACHE(3000, 0)},
	 {BUCKET, .data_bytes = GIB + 1, .present_bytes = GIB},
	 GIVE_WAY_COARSER, false},
	{"the bucket is full", {CACHE(3000, 0)},
	 {BUCKET, .data_bytes = GIB, .bucket_is_short = true},
	 GIVE_WAY_SHORTER, false},
	{"unsent past slows writers", {CACHE(2000, 1000), .slows_writers = true},
	 {BUCKET, .unsent_bytes = 4 * GIB}, GIVE_WAY_SHORTER, true},
	{"an import slows them", {CACHE(2000, 1000), .slows_writers = true},
	 {BUCKET, .unsent_bytes = 900 * GIB}, GIVE_WAY_NOTHING, false},
	{"and would be refused", {CACHE(1024, 1000), .slows_writers = true},
	 {BUCKET, REFUSED, .unsent_bytes = 900 * GIB}, GIVE_WAY_SHORTER, true},
	/* clang-format on */
};

/* The row's disk is between two that have room. */
static struct give_way choose(const struct row *row)
{
	const struct give_way_disk roomy = {DISK(900000, 1000),
					    .total_bytes = TOTAL_BYTES};
	struct give_way_disk disks[] = {roomy, row->disk, roomy};
	struct give_way_facts facts = row->facts;

	disks[1].node = NODE;
	disks[1].reserve_bytes = RESERVE_BYTES;
	if (disks[1].total_bytes == 0)
		disks[1].total_bytes = TOTAL_BYTES;
	if (disks[1].kind == 0)
		disks[1].kind = GIVE_WAY_CHUNK_DIR;
	if (facts.map_bytes == 0)
		facts.map_bytes = 64 * GIB;
	facts.disks = disks;
	facts.disk_count = 3;
	return give_way_choose(&facts);
}

static void each_row_has_its_step(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct give_way way = choose(&rows[i]);

		if (way.step != rows[i].step ||
		    way.frees_room != rows[i].frees_room)
			fail_msg("%s: step %d, frees room: %d", rows[i].what,
				 way.step, way.frees_room);
		if (way.step >= GIVE_WAY_SHORTER)
			assert_int_equal(way.node, way.frees_room ? NODE : 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_row_has_its_step),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
