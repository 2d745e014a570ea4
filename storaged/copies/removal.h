/* The evidence that `raftfs members remove` needs (STORAGE.md E4).
 *
 * If the node answers, all others read their copies back and repair them while
 * it is still there. If it does not, their bad-chunk lists decide. The caller
 * begins once, and then asks until the verdict is not COPY_COUNT_WAIT.
 */
#ifndef RAFTFS_STORAGED_COPIES_REMOVAL_H
#define RAFTFS_STORAGED_COPIES_REMOVAL_H

#include "storaged/copies/bad_chunks_collect.h"

/* is_replaced: a new node takes its place, and votes only when it has all data.
 * Then no copy needs to be read back. */
void removal_begin(struct bad_chunks_collect *collect, uint32_t leaving,
		   bool is_replaced);

/* is_unlinked: the leader has no link to the node, as after the loss of its
 * log.
 */
struct copy_count_removal removal_judge(struct bad_chunks_collect *collect,
					struct kv *kv, uint32_t leaving,
					bool is_replaced, bool is_unlinked);

#endif
