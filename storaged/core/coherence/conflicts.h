/* The conflict set: everything that unapplied commands may change. A reply that
 * depends on none of it need not wait for them (rule G4, CONSENSUS.md).
 *
 * A new leader that reads by an inherited lease knows that the log is committed
 * up to some index c, and that nothing after the end of its log at election, L,
 * is. The entries between are the limbo region. An answer that is the same
 * after every prefix of these commands may be given from the state at c; this
 * is the set of what they may change, and the test for an answer outside it.
 *
 * Conservative everywhere: "may change" may be said too often, never too
 * seldom. A command that will be refused counts as if it were carried out, and
 * two names whose hashes collide are taken for one. What is not so obvious:
 *
 *   a name  is looked up in the state at c. An inode that ends in limbo loses
 *	     every name it had at c there, so one of these lookups finds it,
 *	     whatever names it is given meanwhile
 *   a new inode  has a number that the state at c has not handed out yet
 *   an orphan  goes with the last session that holds it, or when the last
 *	     keeping session has settled it, and then with any entry
 *   counters of the whole (statfs) and "everything so far" (a sync point)
 *	     depend on any command at all: they have no question here
 */
#ifndef RAFTFS_STORAGED_CORE_COHERENCE_CONFLICTS_H
#define RAFTFS_STORAGED_CORE_COHERENCE_CONFLICTS_H

#include "storaged/core/command.h"
#include "storaged/core/query.h"

/* A set is given up, and everything may change, past so many touched things. */
#define CONFLICTS_TOUCHES_MAX 32768u

struct conflicts;

/* NULL: out of memory. Allocates nothing later. */
struct conflicts *conflicts_new(void);
void conflicts_free(struct conflicts *limbo); /* may be NULL */

/* Make the set of these commands, in log order: begin, add each image, end.
 * kv is a transaction on the state at c, or at any later one up to L; the same
 * for all three. A state that cannot be read makes everything changeable. */
void conflicts_begin(struct conflicts *limbo, struct kv *kv);
void conflicts_add(struct conflicts *limbo, struct kv *kv, struct bytes image);
void conflicts_end(struct conflicts *limbo);

/* Report each object that the commands of the set may change, as a hash
 * (common/treehash.h): inodes that the state knows, and names. New inodes, and
 * orphans that end, are left out. False: it may be anything. */
bool conflicts_each(const struct conflicts *limbo,
		    void (*touched)(void *ctx, uint64_t hash), void *ctx);

enum conflicts_look {
	CONFLICTS_LOOKUP,  /* ino, name: also the attributes of what it names */
	CONFLICTS_GETATTR, /* ino */
	CONFLICTS_READLINK,  /* ino */
	CONFLICTS_READDIR,   /* ino; with_attr: cookie, count */
	CONFLICTS_READ,	     /* ino, offset, length */
	CONFLICTS_GETXATTR,  /* ino */
	CONFLICTS_LISTXATTR, /* ino */
};

/* What somebody wants to know. Permission to know it counts as part of it. */
struct conflicts_query {
	enum conflicts_look look;
	uint64_t ino;
	struct bytes name; /* borrowed */
	uint64_t offset;
	uint64_t length;
	bool with_attr; /* of everything listed, after cookie, up to count */
	uint64_t cookie;
	uint32_t count;
};

/* May the answer depend on whether a command of the set is committed?
 *
 * kv: a transaction on the state the answer would come from, as for begin; the
 * set is whole. False is a promise. */
bool conflicts_may_change(const struct conflicts *limbo, struct kv *kv,
			  const struct conflicts_query *query);

#endif
