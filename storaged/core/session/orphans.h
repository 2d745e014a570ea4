/* Orphans: inodes without a name, which are kept as long as a session has them
 * open.
 *
 * A "pin" records that a session has an inode open, and how many times. The
 * sessions of mounts open files without a pin (orphan_acks.h). So an orphan is
 * "unsettled" until all those sessions have had the chance to pin it:
 *
 *	last name goes --> unsettled --> settled, pinned --> gone
 *				    \__________________________^
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_ORPHANS_H
#define RAFTFS_STORAGED_CORE_SESSION_ORPHANS_H

#include "storaged/core/apply.h"

/* The most removed files that one log entry finally deletes: BUSY for an entry
 * with a command, and IDLE for one without. Both are above 1, so that a series
 * of removals never piles up. */
#define ORPHANS_REAP_BUSY 4u
#define ORPHANS_REAP_IDLE 32u

/* COMMAND_REAP runs in up to this many steps ("parts"), and each deletes up to
 * ORPHANS_REAP_IDLE removed files. So one log entry deletes as many files as a
 * batch of changes can remove. */
#define ORPHANS_REAP_PARTS (COMMAND_PARTS_MAX / ORPHANS_REAP_IDLE)
enum rfs_err orphans_reap_on(struct apply *a);

/* Call this when the inode has lost its last name (nlink is 0). Saves it as an
 * orphan if a session may have it open, and otherwise deletes it. */
void orphans_drop(struct apply *a, struct inode *inode);

/* orphans_begin() registers a new inode without a name, which the command's
 * session has open. Call orphans_name() when such an inode (INODE_IS_UNNAMED)
 * gets its first name. The caller saves the inode. */
void orphans_begin(struct apply *a, struct inode *inode);
void orphans_name(struct apply *a, struct inode *inode);

/* orphans_pin() records that the command's session has the inode open, as for a
 * CREATE with COMMAND_PIN. orphans_open() applies COMMAND_OPEN: it also checks
 * permissions and saves the inode. It returns NOENT if the inode does not
 * exist. */
enum rfs_err orphans_open(struct apply *a);
void orphans_pin(struct apply *a, struct inode *inode);

/* Applies COMMAND_RELEASE, which closes a file once. Returns NOENT if the
 * session does not have the inode open. */
enum rfs_err orphans_release(struct apply *a);

/* Removes all records of open files (pins) of a session that ends. */
void orphans_end_session(struct apply *a, uint64_t session);

/* Removes the session's records of open files (pins) until *budget is used up.
 * A pin costs 1 if its file stays, and ORPHANS_COST if the file is deleted.
 * Returns true if the session has no pins left. */
#define ORPHANS_COST 16u
bool orphans_let_go(struct apply *a, uint64_t session, uint32_t *budget);

/* Deletes up to `limit` files without a name that no session has open, once
 * every mount has acknowledged their removal. */
void orphans_reap(struct apply *a, uint32_t limit);

/* Returns true if the key is a KEY_UNSETTLED key. Such a key stands for the
 * removal of a file that some mount has not acknowledged. In that case, *index
 * gets the removal's log index, and *part its position in a batch (0 if it is
 * in none). */
bool orphans_key(struct bytes key, uint64_t *index, uint64_t *part);

/* Gets the inode number from the value of a KEY_UNSETTLED record. Returns false
 * if the value is corrupt. */
RFS_MUST_USE bool orphans_decode(struct kv *kv, struct bytes value,
				 uint64_t *ino);

/* Returns true if orphans_reap() has work to do. */
bool orphans_can_reap(struct kv *kv);

#endif
