/* Orphans: inodes without a name, which are kept as long as a session has them
 * open.
 *
 * A pin records that a session has an inode open, and how many times. Tracking
 * sessions open files without a pin (orphan_acks.h). An orphan is "unsettled"
 * until they all have had the chance to pin it:
 *
 *	last name goes --> unsettled --> settled, pinned --> gone
 *				    \__________________________^
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_ORPHANS_H
#define RAFTFS_STORAGED_CORE_SESSION_ORPHANS_H

#include "storaged/core/apply.h"

/* The most settled orphans that one entry deletes: BUSY for an entry with a
 * command, and IDLE for one without. Both are above 1, so that a series of
 * removals never piles up. */
#define ORPHANS_REAP_BUSY 4u
#define ORPHANS_REAP_IDLE 32u

/* COMMAND_REAP has up to this many parts, and each does the work of an entry
 * without a command. So one entry deletes as many files as a batch can
 * remove. */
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

/* orphans_open() applies COMMAND_OPEN, and returns NOENT if the inode does not
 * exist. orphans_pin() only adds the pin, as for a CREATE with COMMAND_PIN. */
enum rfs_err orphans_open(struct apply *a);
void orphans_pin(struct apply *a, struct inode *inode);

/* Applies COMMAND_RELEASE. Returns NOENT if the session has no pin on the
 * inode. */
enum rfs_err orphans_release(struct apply *a);

/* Removes all pins of a session that ends. */
void orphans_end_session(struct apply *a, uint64_t session);

/* Removes pins of the session until *budget is used up. A pin costs 1 if its
 * file stays, and ORPHANS_COST if the file is deleted. Returns true if the
 * session has no pins left. */
#define ORPHANS_COST 16u
bool orphans_let_go(struct apply *a, uint64_t session, uint32_t *budget);

/* Deletes up to `limit` orphans that every tracking session has acknowledged
 * and nobody has pinned. */
void orphans_reap(struct apply *a, uint32_t limit);

/* Returns true if the key is a KEY_UNSETTLED key, and gets its log index and
 * part of a batch. */
bool orphans_key(struct bytes key, uint64_t *index, uint64_t *part);

/* Gets the inode number from the value of a KEY_UNSETTLED record. Returns false
 * if the value is corrupt. */
RFS_MUST_USE bool orphans_decode(struct kv *kv, struct bytes value,
				 uint64_t *ino);

/* Returns true if orphans_reap() has work to do. */
bool orphans_can_reap(struct kv *kv);

#endif
