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

#define FENCES_SHUT   UINT64_MAX /* in place of a session: no change passes */
#define FENCES_REASON "the locks of the file ended with their session"

/* Zeroed: there are none. */
struct fences {
	struct table files;  /* by inode number */
	uint64_t latest;     /* the highest session so far */
	size_t latest_count; /* fences of that one */
};

void fences_fini(struct fences *fences);

/* NOMEM, but not for a file that has a fence. */
RFS_MUST_USE enum rfs_err fences_set(struct fences *fences, uint64_t ino,
				     uint64_t session);
void fences_remove(struct fences *fences, uint64_t ino);

/* A later session has got back the locks of the file, if it has a fence. */
void fences_move(struct fences *fences, uint64_t ino, uint64_t session);

/* The session; 0: the file has no fence. */
uint64_t fences_get(const struct fences *fences, uint64_t ino);

/* Has any file a fence of another session than this one, which is in use? */
bool fences_any_shut(const struct fences *fences, uint64_t session);

#endif
