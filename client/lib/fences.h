/* The files on which a program has locks, each with the session of these locks.
 *
 * Every change of such a file is bound to that session (session_begin()), and
 * the state machine refuses commands of a session that has ended. So no change
 * lands after the locks have passed to another program: rule F19. Thread-safe.
 */
#ifndef RAFTFS_CLIENT_LIB_FENCES_H
#define RAFTFS_CLIENT_LIB_FENCES_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define FENCES_SHUT   UINT64_MAX /* in place of a session: no change passes */
#define FENCES_REASON "the locks of the file ended with their session"

struct fences {
	pthread_mutex_t lock;
	void *tree; /* of tsearch(3); one node for each locked file */
	size_t count;
	uint64_t latest;     /* the highest session so far */
	size_t latest_count; /* fences of that one */
};

void fences_init(struct fences *fences);
void fences_fini(struct fences *fences);

/* NOMEM, but not for a file that has a fence. */
RFS_MUST_USE enum rfs_err fences_set(struct fences *fences, uint64_t ino,
				     uint64_t session);
void fences_remove(struct fences *fences, uint64_t ino);

/* The session; 0: the file has no fence. */
uint64_t fences_get(struct fences *fences, uint64_t ino);

/* Has any file a fence of another session than this one, which is in use? */
bool fences_any_shut(struct fences *fences, uint64_t session);

#endif
