/* An in-memory index of the names that an inode had at a position of the change
 * journal, and of the permissions that a directory had there.
 *
 * The replicated state leads only from names to inodes. This index leads back,
 * and exists while clients watch for changes. The journal supplies all names
 * that it has seen change. Listings of the watched trees supply the rest. Every
 * renamed directory is listed too, because it may have entered or left a
 * watched tree.
 *
 * "At a position" means just before the change with that position. kv is always
 * the state at journal_index().
 */
#ifndef RAFTFS_STORAGED_CORE_JOURNAL_NAMEINDEX_H
#define RAFTFS_STORAGED_CORE_JOURNAL_NAMEINDEX_H

#include "storaged/core/journal/journal.h"
#include "storaged/core/record/kv.h"

struct nameindex;

/* The journal is borrowed. Returns NULL if memory runs out. */
struct nameindex *nameindex_new(const struct journal *journal,
				size_t bytes_max);
void nameindex_free(struct nameindex *index);

/* Do a bounded part of the work to index the tree below `dir`. If `name` is not
 * empty, index only that name in `dir`.
 *
 * Returns OK if the index is complete for that tree or name; this holds until
 * the journal changes. Returns BUSY if the caller must call again. Returns
 * LIMIT if the tree does not fit into bytes_max; the index then starts over.
 */
RFS_MUST_USE enum rfs_err nameindex_cover(struct nameindex *index,
					  struct kv *kv, uint64_t dir,
					  struct bytes name);

struct nameindex_name {
	uint64_t dir;
	struct bytes name;
	/* Where nameindex_next() continues; set it to NULL before the first
	 * call. */
	const void *cursor;
};

/* Get the next name that the inode had at the position, in no order. Returns
 * false if there is no further name. */
bool nameindex_next(struct nameindex *index, uint64_t ino, uint64_t position,
		    struct nameindex_name *name);

/* Returns the JOURNAL_RIGHTS record with the permissions that `dir` had at this
 * journal position. Returns NULL if its permissions have not changed since. */
const struct journal_record *nameindex_rights(struct nameindex *index,
					      uint64_t dir, uint64_t position);

/* Returns the newest JOURNAL_RIGHTS record of `dir`, or NULL. For a directory
 * that is gone, that record is from its removal. */
const struct journal_record *nameindex_last_rights(struct nameindex *index,
						   uint64_t dir);

/* Counts the steps of all searches, so that callers can bound their work. */
uint64_t nameindex_steps(const struct nameindex *index);

#endif
