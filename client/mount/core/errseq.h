/* Errors of write-back, and which open files have been told of them. As in
 * Linux since 4.13 (errseq_t, lib/errseq.c), every open file description that
 * was there at the time is told once, by fsync(2) or close(2), whoever else has
 * been told.
 *
 * Only the latest failure is kept, and how many there were. A place is one
 * reader's position among them: one for each description.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_ERRSEQ_H
#define RAFTFS_CLIENT_MOUNT_CORE_ERRSEQ_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"

/* All zero: none yet. Not thread-safe. */
struct errseq {
	uint64_t count;
	enum rfs_err last;
	bool seen; /* somebody took the latest */
};

static inline void errseq_add(struct errseq *failures, enum rfs_err err)
{
	if (err == RFS_ERR_OK)
		return;
	failures->count++;
	failures->last = err;
	failures->seen = false;
}

/* The first position of a new description: after all failures, or before the
 * latest one if nobody has been told of it. */
static inline uint64_t errseq_begin(const struct errseq *failures)
{
	return failures->count - (failures->count > 0 && !failures->seen);
}

/* The failure that the reader at this position has not been told yet, or OK. */
static inline enum rfs_err errseq_look(const struct errseq *failures,
				       uint64_t place)
{
	return place == failures->count ? RFS_ERR_OK : failures->last;
}

/* The same, and it has been told now. */
static inline enum rfs_err errseq_take(struct errseq *failures, uint64_t *place)
{
	enum rfs_err err = errseq_look(failures, *place);

	*place = failures->count;
	if (err != RFS_ERR_OK)
		failures->seen = true;
	return err;
}

#endif
