/* Operations of programs on a mount that may hold directories (holder.h).
 *
 * A change takes one of two ways:
 *	held	 carried out in the tree, answered, put into the outbox
 *	outside	 made by the cluster, after all held ones
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_HOLDER_OPS_H
#define RAFTFS_CLIENT_MOUNT_CORE_HOLDER_OPS_H

#include "client/mount/core/holder.h"

/* --- changes --- */

enum holder_step {
	HOLDER_DONE = 0, /* err and attr are the answer */
	HOLDER_OUTSIDE,
	HOLDER_WAIT,	/* see holder_wait_until_raw_ns() */
	HOLDER_ACQUIRE, /* acquire dir, then try again */
	HOLDER_NUMBERS, /* holder_acquire_numbers(), then try again */
	HOLDER_RESERVE, /* holder_reserve(), then try again */
};

struct holder_change {
	const struct command *command; /* valid, without session and seq */
	bool appends;	  /* a write, whose offset does not count */
	int64_t file_ns;  /* file time; 0: not known */
	int64_t wall_ns;  /* counts only without file time */
	bool was_refused; /* an acquire has failed: acquire no more for it */
	struct raftfs_attr *attr; /* gets the subject; may be NULL */

	enum rfs_err err;
	uint64_t dir;
	bool may_acquire;	 /* OUTSIDE: see holder_acquire_pays() */
	struct reservation lack; /* RESERVE: for hold `number` */
	uint64_t number;
	bool is_unreserved; /* that has failed: the cluster decides */
};

/* A change of names or attributes. OUTSIDE includes holder_enter(). */
enum holder_step holder_change(struct holder *holder, struct holder_now now,
			       struct holder_change *change);

/* A write: DONE, WAIT, RESERVE, or OUTSIDE without holder_enter(). */
enum holder_step holder_write(struct holder *holder, struct holder_now now,
			      struct holder_change *change);

/* Room in a quota (H10), after HOLDER_RESERVE. *request was initialized; it is
 * a mutation that passes no barrier. reply counts only with RFS_ERR_OK. */
void holder_reserve(const struct holder_change *change,
		    DistributedFs__FileRequest *request);
void holder_reserve_heard(struct holder *holder, struct holder_change *change,
			  enum rfs_err err,
			  const DistributedFs__FileReply *reply);

/* No directory is acquired between these two. False: wait for HOLDER_WAKE. */
RFS_MUST_USE bool holder_enter(struct holder *holder);
void holder_leave(struct holder *holder);

/* The cluster is going to do something to the inode that the tree cannot. */
void holder_send_away(struct holder *holder, struct holder_now now,
		      uint64_t ino);

/* The file was opened, or changed outside: adopted attributes end (H4). */
void holder_disown(struct holder *holder, uint64_t ino);

/* --- reads --- */

/* Is the inode held, with its content here? Then holder->tree may be read for
 * it in this step. */
bool holder_has(struct holder *holder, struct holder_now now, uint64_t ino);

/* False: the cluster has to answer. */
bool holder_getattr(struct holder *holder, struct holder_now now, uint64_t ino,
		    struct raftfs_attr *attr);

enum holder_lookup_step {
	HOLDER_LOOKUP_DONE = 0, /* err and attr are the answer */
	HOLDER_LOOKUP_PLAIN,	/* the cluster's answer needs no correction */
	HOLDER_LOOKUP_NAME,  /* get err and attr of the name from the cluster */
	HOLDER_LOOKUP_ATTR,  /* the same of inode ino; set is_open before */
	HOLDER_LOOKUP_AGAIN, /* the cluster's attr of ino is the answer */
};

/* Set dir and name, and zero the rest. */
struct holder_lookup {
	uint64_t dir;
	const char *name;
	uint64_t ino;
	bool is_open;
	enum rfs_err err;
	struct raftfs_attr attr;

	enum holder_lookup_step step; /* the last; these four are private */
	uint64_t number;
	uint64_t committed;
	uint64_t disowned_count;
};

/* Call again after NAME and ATTR. */
enum holder_lookup_step holder_lookup(struct holder *holder,
				      struct holder_now now,
				      struct holder_lookup *lookup);

#endif
