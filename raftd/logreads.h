/* Reads old entries from the disk on a worker thread, when the core asks for
 * them (a recall) because a peer lags. Each peer has a reader of its own, which
 * is freed when it has been idle for a while. */
#ifndef RAFTFS_RAFTD_LOGREADS_H
#define RAFTFS_RAFTD_LOGREADS_H

#include "raftd/disk/backlog.h"

struct logreads;

/* Delivers the entries that were read. It is called on the loop, never from
 * within logreads_begin(). Returns false if the callee cannot take the entries
 * now; they are then read again. */
typedef bool logreads_done(void *ctx, const struct raft_recalled *recalled);

/* `dir` is the directory of the segments, and is copied. The other arguments
 * are borrowed. Returns NULL if memory is short. */
struct logreads *logreads_new(struct work_pool *worker,
			      const struct backlog *backlog, const char *dir,
			      logreads_done *done, void *ctx);
/* Frees logreads, which may be NULL. Free the work pool given to logreads_new()
 * first. */
void logreads_free(struct logreads *logreads);

void logreads_begin(struct logreads *logreads,
		    const struct raft_recall *recall);
/* Returns the lowest index that may still be read from the disk. A recall with
 * a lower previous_index fails. */
uint64_t logreads_first_index(const struct logreads *logreads);
/* Frees the readers that have not been used for a while. Call it every few
 * seconds at least. */
void logreads_free_idle(struct logreads *logreads, int64_t now_raw_ns);

#endif
