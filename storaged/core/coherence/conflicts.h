/* The conflict set: everything that unapplied commands may change. A reply that
 * depends on nothing in the set need not wait for those commands (rule G4,
 * CONSENSUS.md).
 *
 * A new leader that reads under an inherited lease knows that the log is
 * committed up to some index c. It also knows that nothing is committed after
 * L, the end of its log at the election. The entries between c and L are the
 * limbo region. The leader may answer from the state at c if the answer is the
 * same after every prefix of these entries. This module collects what the
 * entries may change, and tests a query against that set.
 *
 * The set is conservative: it may wrongly say "may change", but never misses a
 * change. A command that will be refused counts as if it succeeded, and two
 * names with equal hashes count as the same name. The less obvious cases:
 *
 * - Names are looked up in the state at c. An inode that the commands delete
 *   must lose every name that it had at c. So one of these lookups finds it,
 *   even if it gets other names in between.
 * - A new inode has a number that the state at c has not handed out yet.
 * - An orphan is deleted with the last session that pins it. Once the last
 *   tracking session has acknowledged it, any entry may delete it.
 * - Totals (statfs) and sync points depend on every command, so there is no
 *   query for them.
 */
#ifndef RAFTFS_STORAGED_CORE_COHERENCE_CONFLICTS_H
#define RAFTFS_STORAGED_CORE_COHERENCE_CONFLICTS_H

#include "storaged/core/command.h"
#include "storaged/core/query.h"

/* If the commands touch more objects than this, the set says that everything
 * may change. */
#define CONFLICTS_TOUCHES_MAX 32768u

struct conflicts;

/* Returns NULL if out of memory. No other function allocates. */
struct conflicts *conflicts_new(void);
void conflicts_free(struct conflicts *limbo); /* accepts NULL */

/* To build the set, call conflicts_begin(), conflicts_add() for each encoded
 * command in log order, and conflicts_end(). Pass the same transaction kv to
 * all calls. It shows the state before the first command, or after some of the
 * commands. If the state cannot be read, the set says that everything may
 * change. */
void conflicts_begin(struct conflicts *limbo, struct kv *kv);
void conflicts_add(struct conflicts *limbo, struct kv *kv, struct bytes image);
void conflicts_end(struct conflicts *limbo);

/* Calls `touched` with the hash (common/treehash.h) of each name and each
 * existing inode that the commands may change. It leaves out new inodes, and
 * the deletion of inodes that have no name. Returns false if anything at all
 * may change. */
bool conflicts_each(const struct conflicts *limbo,
		    void (*touched)(void *ctx, uint64_t hash), void *ctx);

enum conflicts_look {
	/* The kinds of read. The comment of each kind lists the fields of
	 * struct conflicts_query that it uses. A lookup uses ino and name, and
	 * also returns the attributes of the inode that it finds. */
	CONFLICTS_LOOKUP,
	CONFLICTS_GETATTR,   /* ino */
	CONFLICTS_READLINK,  /* ino */
	CONFLICTS_READDIR,   /* ino; if with_attr, also cookie and count */
	CONFLICTS_READ,	     /* ino, offset, length */
	CONFLICTS_GETXATTR,  /* ino */
	CONFLICTS_LISTXATTR, /* ino */
};

/* Describes a read request for conflicts_may_change(). That function also
 * considers what the request's permission check reads. */
struct conflicts_query {
	enum conflicts_look look;
	uint64_t ino;
	struct bytes name; /* borrowed */
	uint64_t offset;
	uint64_t length;
	/* The listing includes the attributes of up to `count` entries after
	 * `cookie`. */
	bool with_attr;
	uint64_t cookie;
	uint32_t count;
};

/* Returns true if the answer to the query may depend on whether a command of
 * the set is committed. False guarantees that it does not.
 *
 * kv is a transaction on the state that would give the answer. That must be the
 * state before the set's first command, or after some of its commands.
 * conflicts_end() must have been called.
 */
bool conflicts_may_change(const struct conflicts *limbo, struct kv *kv,
			  const struct conflicts_query *query);

#endif
