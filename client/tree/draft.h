/* A new file that gets its name only when it is complete.
 *
 *	draft_begin() -> write to draft.file, set its attributes
 *		      -> draft_publish() -> draft_end()
 *
 * A regular file has no name until then, so nobody else can open it, and it
 * disappears if the program is killed. Other types, and files where that is not
 * possible, have a random name that begins with DRAFT_PREFIX. SIGINT, SIGTERM
 * and SIGHUP wait up to two seconds for draft_end(): check
 * interrupt_is_pending() between writes.
 */
#ifndef RAFTFS_CLIENT_TREE_DRAFT_H
#define RAFTFS_CLIENT_TREE_DRAFT_H

#include "client/tree/handle.h"

#define DRAFT_PREFIX ".raftfs-new-"

struct draft {
	struct handle file;
	const struct handle *dir;	      /* borrowed until draft_end() */
	char name[sizeof(DRAFT_PREFIX) + 16]; /* the temporary name, or "" */
	bool delays_signals;
};

/* Creates the new file in `dir`. `as` gives its type and attributes, and
 * link_target the target of a symbolic link. A directory cannot be a draft.
 * After an error draft_end() is allowed, but not needed. */
RFS_MUST_USE enum rfs_err draft_begin(struct draft *draft,
				      const struct handle *dir,
				      const struct raftfs_new *as,
				      const char *link_target);

/* Like draft_begin(), but the draft is a new hard link to the existing `file`.
 */
RFS_MUST_USE enum rfs_err draft_begin_link(struct draft *draft,
					   const struct handle *dir,
					   const struct handle *file);

/* Gives the draft its name, atomically. A symbolic link of that name is
 * replaced, not followed. Errors: EXIST if the name exists and `replaces` is
 * false; ISDIR. */
RFS_MUST_USE enum rfs_err draft_publish(struct draft *draft, const char *name,
					bool replaces);

/* Close the file; remove it unless it was published. */
void draft_end(struct draft *draft);

#endif
