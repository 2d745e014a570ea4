/* Answers the raft's recalls from the disk, beside the loop. Each peer has a
 * reader of its own, which is freed when it has been idle for a while. */
#ifndef RAFTFS_RAFTD_LOGREADS_H
#define RAFTFS_RAFTD_LOGREADS_H

#include "raftd/store/backlog.h"

struct logreads;

/* Called on the loop, never from within logreads_begin(). False: not now; the
 * entries are read again. */
typedef bool logreads_done(void *ctx, const struct raft_recalled *recalled);

/* dir, of the segments, is copied; the rest is borrowed. NULL: out of memory.
 */
struct logreads *logreads_new(struct work_pool *worker,
			      const struct backlog *backlog, const char *dir,
			      logreads_done *done, void *ctx);
/* Free the worker first. logreads may be NULL. */
void logreads_free(struct logreads *logreads);

void logreads_begin(struct logreads *logreads,
		    const struct raft_recall *recall);
/* The lowest previous_index that is not known to fail. */
uint64_t logreads_first_index(const struct logreads *logreads);
/* Call it every few seconds at least. */
void logreads_free_idle(struct logreads *logreads, int64_t now_raw_ns);

#endif
