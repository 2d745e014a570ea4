/* Walks through the table "The ways of a write" of STORAGE.md: when each way is
 * chosen, and what it costs a node. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <limits.h>
#include <stdatomic.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/units.h"
#include "storaged/core/copies/write_way.h"
#include "tests/unit/storaged/trio.h"

#define SMALL (64 * KIB) /* storage.inline_max, also of the trio */
#define LARGE (200 * KIB)
#define TRIES 8

static atomic_uint sync_count;

int fsync(int fd)
{
	sync_count++;
	return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd)
{
	sync_count++;
	return (int)syscall(SYS_fdatasync, fd);
}

/* What keeps data out of the log. */
enum obstacle {
	NONE,
	FULL,
	WITNESS,
	SLOW_WITNESS,
	SLOW_LOG,
	OTHER_COMMAND,
	NO_INLINE,
};

enum { SYNCED = 1, STREAM = 2, DEPOSIT = 4 };

static const struct row {
	uint64_t bytes;
	unsigned int flags;
	enum obstacle obstacle;
	enum write_way way;
	/* The node's syncs besides that of the log. They are counted for the
	 * rows without an obstacle. */
	unsigned int syncs;
} table[] = {
	{LARGE, DEPOSIT, NONE, WRITE_WAY_DEPOSIT, 2},
	{LARGE, DEPOSIT | SYNCED, NONE, WRITE_WAY_DEPOSIT, 1},
	{1, DEPOSIT, SLOW_WITNESS, WRITE_WAY_DEPOSIT, 0},

	{SMALL, 0, SLOW_WITNESS, WRITE_WAY_DIVERTED, 0},
	{SMALL, SYNCED | STREAM, SLOW_WITNESS, WRITE_WAY_DIVERTED, 0},

	{SMALL, 0, NONE, WRITE_WAY_INLINE, 0},
	{SMALL, SYNCED, NONE, WRITE_WAY_INLINE, 0},
	{SMALL, STREAM, NONE, WRITE_WAY_INLINE, 0},
	{SMALL, 0, WITNESS, WRITE_WAY_INLINE, 0},
	{KIB, 0, SLOW_WITNESS, WRITE_WAY_INLINE, 0},
	{0, 0, FULL, WRITE_WAY_INLINE, 0},

	{LARGE, STREAM, NONE, WRITE_WAY_STAGED, 1},
	{LARGE, STREAM | SYNCED, NONE, WRITE_WAY_STAGED, 1},
	{SMALL, STREAM, FULL, WRITE_WAY_STAGED, 0},

	{SMALL + 1, SYNCED, NONE, WRITE_WAY_SLICES, 0},

	{LARGE, SYNCED, FULL, WRITE_WAY_STAGED, 0},
	{LARGE, SYNCED, WITNESS, WRITE_WAY_STAGED, 0},
	{LARGE, SYNCED, SLOW_WITNESS, WRITE_WAY_STAGED, 0},
	{LARGE, SYNCED, SLOW_LOG, WRITE_WAY_STAGED, 0},
	{LARGE, SYNCED, OTHER_COMMAND, WRITE_WAY_STAGED, 0},
	{1, SYNCED, NO_INLINE, WRITE_WAY_STAGED, 0},

	{LARGE, 0, NONE, WRITE_WAY_CHUNK, 2},
	{SMALL, 0, FULL, WRITE_WAY_CHUNK, 0},
	{SMALL, SYNCED, FULL, WRITE_WAY_CHUNK, 0},
	{1, 0, NO_INLINE, WRITE_WAY_CHUNK, 0},
};

static enum write_way way_of(const struct row *row)
{
	const enum obstacle obstacle = row->obstacle;

	return write_way_choose(&(struct write_facts){
		.bytes = row->bytes,
		.is_deposit = row->flags & DEPOSIT,
		.is_synced = row->flags & SYNCED,
		.in_stream = row->flags & STREAM,
		.inline_max_bytes = obstacle == NO_INLINE ? 0 : SMALL,
		.witness_bytes = obstacle == SLOW_WITNESS ? KIB : UINT64_MAX,
		.log_bytes = obstacle == SLOW_LOG ? LARGE - 1 : LARGE,
		.has_room = obstacle != FULL,
		.has_witness = obstacle == WITNESS || obstacle == SLOW_WITNESS,
		.takes_slices = obstacle != OTHER_COMMAND,
	});
}

static void assert_entry_fits(const struct trio *trio, const struct row *row)
{
	const bool is_logged =
		row->way == WRITE_WAY_INLINE || row->way == WRITE_WAY_SLICES;
	const uint64_t index = trio->reply->raft_index;
	struct command command;

	if (row->way == WRITE_WAY_DEPOSIT) {
		assert_int_equal(index, 0);
		assert_int_not_equal(trio->reply->data.len, 0);
		return;
	}
	assert_int_equal(command_decode(trio->log[index].data,
					trio->log[index].bytes, &command),
			 RFS_ERR_OK);
	assert_int_equal(command.data.bytes, is_logged ? row->bytes : 0);
	assert_int_equal(command.piece_count, !is_logged);
	assert_int_equal(command.slice_hashes.bytes > 0,
			 row->way == WRITE_WAY_SLICES);
}

/* Returns the syncs of one write. The trio's log is in memory. */
static unsigned int write_once(struct trio *trio, const struct row *row,
			       uint64_t ino)
{
	static uint8_t data[LARGE];
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	const unsigned int before = sync_count;

	request.op = DISTRIBUTED_FS__FILE_OP__OP_WRITE;
	request.ino = ino;
	request.data = (ProtobufCBinaryData){row->bytes, data};
	request.is_synced = row->flags & SYNCED;
	request.shares_syncs = row->flags & STREAM;
	if (row->flags & DEPOSIT)
		request.flags = DISTRIBUTED_FS__WRITE_FLAG__WRITE_STORE;
	assert_int_equal(trio_ask(trio, 1, &request), RFS_ERR_OK);
	assert_entry_fits(trio, row);
	return sync_count - before;
}

/* Work in the background and a node's first bundles add syncs, so the least
 * count is the way's own. Only a node's first synced write is sure to take
 * slices: later ones depend on measured times. */
static unsigned int count_syncs(const struct row *row)
{
	const int write_count = row->way == WRITE_WAY_SLICES ? 1 : TRIES;
	unsigned int least = UINT_MAX;

	for (int i = 0; i < TRIES && least > row->syncs; i++) {
		struct trio *trio = trio_new(1);

		assert_int_equal(trio_put(trio, 1, "f", "1", 1), RFS_ERR_OK);
		const uint64_t ino = trio->reply->attr->ino;

		for (int j = 0; j < write_count; j++) {
			const unsigned int count = write_once(trio, row, ino);

			least = MIN(least, count);
		}
		trio_free(trio);
	}
	return least;
}

static void each_write_takes_the_way_of_the_table(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		const struct row *row = &table[i];

		if (way_of(row) != row->way)
			fail_msg("row %zu takes way %d", i, way_of(row));
		if (row->obstacle == NONE && count_syncs(row) != row->syncs)
			fail_msg("row %zu does not take %u syncs", i,
				 row->syncs);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_write_takes_the_way_of_the_table),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
