/* Writes the journal records of the command that is being applied. Without a
 * journal these functions do nothing. */
#ifndef RAFTFS_STORAGED_CORE_JOURNAL_JOURNAL_WRITE_H
#define RAFTFS_STORAGED_CORE_JOURNAL_JOURNAL_WRITE_H

#include "storaged/core/apply.h"

/* Adds the journal record of a->command, if that command needs one.
 * COMMAND_FORGET empties the journal. Call it after each command that
 * succeeded. */
void journal_write_command(struct apply *a);

/* Adds the journal record of a RENAME that has succeeded. `other` is the inode
 * that had the new name, or NULL. */
void journal_write_rename(struct apply *a, const struct inode *moved,
			  const struct inode *other);

/* Adds a journal record with a directory's present permissions; does nothing
 * for other inodes. Call it before the inode is removed, or gets another mode,
 * owner or ACL. */
void journal_write_rights(struct apply *a, const struct inode *inode);

#endif
