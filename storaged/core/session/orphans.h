/* Inodes without a name: kept while a session has them open, else gone.
 *
 * A pin is one (session, inode) pair, with how often it was opened. Sessions
 * that open files without a pin (orphan_acks.h) are given time to make one:
 *
 *	last name goes --> unsettled --> settled, pinned --> gone
 *				    \__________________________^
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_ORPHANS_H
#define RAFTFS_STORAGED_CORE_SESSION_ORPHANS_H

#include "storaged/core/apply.h"

/* At most so many settled orphans are taken apart by one entry, with and
 * without a command of its own. More than one, so that removals which follow
 * one another never pile up. */
#define ORPHANS_REAP_BUSY 4u
#define ORPHANS_REAP_IDLE 32u

/* COMMAND_REAP: each part does the work of an entry without a command. So one
 * entry takes apart as many files as a batch can remove. */
#define ORPHANS_REAP_PARTS (COMMAND_PARTS_MAX / ORPHANS_REAP_IDLE)
enum rfs_err orphans_reap_on(struct apply *a);

/* The inode lost its last name (nlink is 0): keep it for whoever has it open,
 * or take it apart. Saves it, or erases it. */
void orphans_drop(struct apply *a, struct inode *inode);

/* A new inode without a name, opened by the command's session; and an inode
 * that gets its first name (INODE_IS_UNNAMED). The inode is not saved. */
void orphans_begin(struct apply *a, struct inode *inode);
void orphans_name(struct apply *a, struct inode *inode);

/* COMMAND_OPEN; and what CREATE with COMMAND_PIN adds to its own.
 * NOENT: no such inode. */
enum rfs_err orphans_open(struct apply *a);
void orphans_pin(struct apply *a, struct inode *inode);

/* COMMAND_RELEASE. NOENT: this session does not hold it. */
enum rfs_err orphans_release(struct apply *a);

/* The session ends: let go of everything it holds. */
void orphans_end_session(struct apply *a, uint64_t session);

/* Let go of some of it: a file that stays costs 1 of the budget, one that
 * goes with it ORPHANS_COST. True: the session holds nothing any more. */
#define ORPHANS_COST 16u
bool orphans_let_go(struct apply *a, uint64_t session, uint32_t *budget);

/* Take apart what every keeping session has settled and nobody pinned. */
void orphans_reap(struct apply *a, uint32_t limit);

/* Is it a key of KEY_UNSETTLED? Then the log index in it, and the part of a
 * batch. */
bool orphans_key(struct bytes key, uint64_t *index, uint64_t *part);

/* The inode in a record of KEY_UNSETTLED. False: corrupt. */
RFS_MUST_USE bool orphans_decode(struct kv *kv, struct bytes value,
				 uint64_t *ino);

/* Is there something to reap? */
bool orphans_can_reap(struct kv *kv);

#endif
