/* Decides for `raftfs members remove` whether the other nodes have enough
 * copies of all chunks, so that a node may leave (STORAGE.md E4).
 *
 * If the leaving node answers, all other nodes first read their copies back,
 * and repair them while that node is still there. Otherwise the decision rests
 * on the bad chunks that they already know. Call removal_begin() once, and then
 * removal_judge() until the verdict is not COPY_COUNT_WAIT.
 */
#ifndef RAFTFS_STORAGED_COPIES_REMOVAL_H
#define RAFTFS_STORAGED_COPIES_REMOVAL_H

#include "storaged/copies/bad_chunks_collect.h"

/* is_replaced says that a new node takes the place of the leaving node, and
 * votes only when it has all data. In that case no copy needs to be read
 * back. */
void removal_begin(struct bad_chunks_collect *collect, uint32_t leaving,
		   bool is_replaced);

/* Decides whether the node `leaving` may be removed. is_unlinked is true if the
 * leader has no connection to that node, as happens after the node has lost its
 * log. */
struct copy_count_removal removal_judge(struct bad_chunks_collect *collect,
					struct kv *kv, uint32_t leaving,
					bool is_replaced, bool is_unlinked);

#endif
