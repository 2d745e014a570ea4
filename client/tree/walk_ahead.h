/* Reads directories before an ordered walk reaches them, so that many listings
 * share one round trip (walk_verb.reads_ahead).
 *
 * When the walk must ask for a listing, it also asks for the first pages of the
 * next directories that it knows. Each page is attached to the directory's
 * entry in its parent's listing (listing_entry.ahead). So the walk takes about
 * one round trip for each level, and one for each WALK_AHEAD_DIRS directories.
 *
 * A directory that cannot be read at once is left to the walk, which waits for
 * it or reports the error. Only for a walk with one thread.
 */
#ifndef RAFTFS_CLIENT_TREE_WALK_AHEAD_H
#define RAFTFS_CLIENT_TREE_WALK_AHEAD_H

#include "client/tree/walk_item.h"

#define WALK_AHEAD_DIRS 120u
/* No more names are read ahead of the walk, apart from those made meanwhile. */
#define WALK_AHEAD_NAMES 65536u

/* Reads the whole listing of item->to, a directory of the cluster, into
 * item->to_names. *ahead_names counts the walk's names that were read ahead and
 * are not yet used. Fails like handle_ops.list(). */
RFS_MUST_USE enum rfs_err walk_ahead_list(struct walk_item *item,
					  size_t *ahead_names);

#endif
