/* The files on which a program has locks, each with the session of these locks.
 *
 * Every change of such a file is bound to that session (exchange_bind()), and
 * the state machine refuses commands of a session that has ended. So no change
 * lands after the locks have passed to another program: rule F19.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_FENCES_H
#define RAFTFS_CLIENT_LIB_CORE_FENCES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/table.h"

/* A value in place of a session, with which no change of the file passes. */
#define FENCES_SHUT   UINT64_MAX
#define FENCES_REASON "the locks of the file ended with their session"

/* A zeroed struct has no fences. */
struct fences {
	struct table files;  /* by inode number */
	uint64_t latest;     /* the highest session so far */
	size_t latest_count; /* number of fences of that session */
};

void fences_fini(struct fences *fences);

/* May return NOMEM, but never for a file that has a fence already. */
RFS_MUST_USE enum rfs_err fences_set(struct fences *fences, uint64_t ino,
				     uint64_t session);
void fences_remove(struct fences *fences, uint64_t ino);

/* Call when a later session has got the file's locks back. Moves the file's
 * fence, if it has one, to that session. */
void fences_move(struct fences *fences, uint64_t ino, uint64_t session);

/* Returns the session of the file's fence, or 0 if it has no fence. */
uint64_t fences_get(const struct fences *fences, uint64_t ino);

/* Returns true if any file has a fence of another session than `session`, the
 * one in use. */
bool fences_any_shut(const struct fences *fences, uint64_t session);

#endif
