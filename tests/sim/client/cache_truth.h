/* The checker's model of a few shared test files: their expected content, and
 * which session has each file's delegation (exclusive right).
 *
 * A file is a row of fixed-size cells. Each mount writes only its own range of
 * cells, its "stripe", and numbers the writes to each cell. So a higher number
 * is a later write. These invariants are checked:
 *
 *	phantom		a cell is whole, and has a number that was written
 *	own-write	a program reads its own latest writes (Q2)
 *	unseen		a read shows what another mount has shown before, unless
 *			that delegation was broken (Q5)
 *	durable		a read shows what fsync has confirmed, and what an
 *			earlier read has found in the cluster (Q7)
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_CACHE_TRUTH_H
#define RAFTFS_TESTS_SIM_CLIENT_CACHE_TRUTH_H

#include "storaged/core/machine.h"
#include "tests/sim/daemon/port.h"

#define CACHE_FILES	   3u
#define CACHE_MOUNTS_MAX   16u /* the most mounts in a whole run */
#define CACHE_STRIPE_CELLS 8u
#define CACHE_CELLS	   (CACHE_MOUNTS_MAX * CACHE_STRIPE_CELLS)
/* The size of a cell, the unit in which test files are written. It is chosen so
 * that CACHE_STRIPE_CELLS cells are too large to go inline in a log command. */
#define CACHE_CELL_BYTES 160u
#define CACHE_FILE_BYTES (CACHE_CELLS * CACHE_CELL_BYTES)

struct cache_truth_file {
	uint64_t ino; /* 0 until the file is made */
	/* the session that has the file's delegation (exclusive right), or 0 */
	uint64_t holder;
	/* The session that last had the delegation, if the cluster took it away
	 * by force; otherwise 0. */
	uint64_t loser;
	uint32_t break_count;
	struct cache_cell {
		uint32_t written;
		/* The writes to a cell are numbered in order. This is the
		 * highest number that a mount has read back from its own
		 * uncommitted data. It is reset to 0 when the cluster takes the
		 * file's delegation away by force. */
		uint32_t shown;
		uint32_t durable;
	} cells[CACHE_CELLS];
};

/* The checker's model of the files. It has its own copy of the state machine,
 * which applies each log entry when the first node does. */
struct cache_truth {
	struct world *world;
	struct cache_truth_file files[CACHE_FILES];
	/* Called after `machine` has applied each log entry. */
	void (*applied)(void *ctx, const struct machine_result *result);
	void *ctx;

	uint64_t index;
	struct machine *machine;
	struct kv kv; /* a transaction that is always open */
};

/* Call it before any entry is applied. *truth must be zero except for `applied`
 * and `ctx`. */
void cache_truth_start(struct cache_truth *truth, struct world *world);

/* Numbers the next write to this cell, and fills `data` with its
 * CACHE_CELL_BYTES of content. */
void cache_truth_write(struct cache_truth_file *file, uint32_t cell,
		       uint8_t *data);

void cache_truth_synced(struct cache_truth_file *file, uint32_t stripe);

/* One read of a whole file. `stripe` identifies the reading mount, by the range
 * of the file that this mount writes. */
struct cache_read {
	uint32_t stripe;
	/* the file's expected state when the read began */
	struct cache_truth_file before;
	bool is_overlaid;
	/* the bytes that were read; zeros beyond the end of the file */
	uint8_t data[CACHE_FILE_BYTES];
};

void cache_truth_check(struct world *world, struct cache_truth_file *file,
		       const struct cache_read *read);

#endif
