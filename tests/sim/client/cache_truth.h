/* The expected content of a few shared files, and their delegations' holders.
 *
 * A file is a row of cells. Each mount writes only its own stripe of them, and
 * numbers the writes to each cell. So a higher number is a later write.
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
/* A full stripe is too large to go inline. */
#define CACHE_CELL_BYTES 160u
#define CACHE_FILE_BYTES (CACHE_CELLS * CACHE_CELL_BYTES)

struct cache_truth_file {
	uint64_t ino;	 /* 0 until the file is made */
	uint64_t holder; /* the session with its delegation, or 0 */
	/* The last holder if its delegation was broken, otherwise 0. */
	uint64_t loser;
	uint32_t break_count;
	struct cache_cell {
		uint32_t written;
		/* The highest number that a read has shown since the last break
		 * of the delegation. */
		uint32_t shown;
		uint32_t durable;
	} cells[CACHE_CELLS];
};

/* The truth has a state machine of its own, which applies each entry when the
 * first node does. */
struct cache_truth {
	struct world *world;
	struct cache_truth_file files[CACHE_FILES];
	/* Called after each entry. */
	void (*applied)(void *ctx, const struct machine_result *result);
	void *ctx;

	uint64_t index;
	struct machine *machine;
	struct kv kv; /* a transaction that is always open */
};

/* Call it before any entry is applied. *truth must be zero except for `applied`
 * and `ctx`. */
void cache_truth_start(struct cache_truth *truth, struct world *world);

/* Fills in CACHE_CELL_BYTES for the next write to this cell. */
void cache_truth_write(struct cache_truth_file *file, uint32_t cell,
		       uint8_t *data);

void cache_truth_synced(struct cache_truth_file *file, uint32_t stripe);

/* A read of a whole file, by the mount that writes this stripe. */
struct cache_read {
	uint32_t stripe;
	struct cache_truth_file before; /* the truth at the read's start */
	bool is_overlaid;
	uint8_t data[CACHE_FILE_BYTES]; /* zero beyond the end */
};

void cache_truth_check(struct world *world, struct cache_truth_file *file,
		       const struct cache_read *read);

#endif
