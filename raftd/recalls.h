/* Answers the raft's recalls from the disk, beside the loop. Each peer has a
 * reader of its own, which is freed when it has been idle for a while. */
#ifndef RAFTFS_RAFTD_RECALLS_H
#define RAFTFS_RAFTD_RECALLS_H

#include "raftd/store/backlog.h"

struct recalls;

/* Called on the loop, never from within recalls_begin(). False: not now; the
 * entries are read again. */
typedef bool recalls_done(void *ctx, const struct raft_recalled *recalled);

/* dir, of the segments, is copied; the rest is borrowed. NULL: out of memory.
 */
struct recalls *recalls_new(struct work_pool *worker,
			    const struct backlog *backlog, const char *dir,
			    recalls_done *done, void *ctx);
/* Free the worker first. recalls may be NULL. */
void recalls_free(struct recalls *recalls);

void recalls_begin(struct recalls *recalls, const struct raft_recall *recall);
/* The lowest previous_index that is not known to fail. */
uint64_t recalls_first_index(const struct recalls *recalls);
/* Call it every few seconds at least. */
void recalls_free_idle(struct recalls *recalls, int64_t now_raw_ns);

#endif
