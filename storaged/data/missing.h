/* Counts the files with data that this disk lacks, for the status report.
 *
 * A count walks over all extents in short steps, with a twentieth of the event
 * loop's time. It begins only when somebody asks while chunks remain to be
 * fetched (backfill.h).
 */
#ifndef RAFTFS_STORAGED_DATA_MISSING_H
#define RAFTFS_STORAGED_DATA_MISSING_H

#include <stdint.h>

#include "storaged/core/record/kv.h"
#include "storaged/runtime.h"

struct missing;

struct missing_deps {
	const struct runtime *rt;
	struct state *state;
	struct backfill *backfill;
};

/* Returns NULL if out of memory. */
struct missing *missing_new(const struct missing_deps *deps);
void missing_free(struct missing *missing); /* may be NULL */

/* Returns the number of files with data that this disk lacks. The number is
 * from the last count, or from the running count if that is higher. The call
 * may begin a new count in the read transaction `kv`; a small tree is counted
 * at once. */
uint64_t missing_files(struct missing *missing, struct kv *kv);

#endif
