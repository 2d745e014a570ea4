/* Operations of programs on a mount that may hold directories (deleg_core.h).
 *
 * A change takes one of two ways:
 *	delegated  carried out in the tree, answered, put into the outbox
 *	outside    made by the cluster, after all delegated ones
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_OPS_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_OPS_H

#include "client/mount/core/deleg_core.h"

/* --- changes --- */

enum deleg_core_step {
	DELEG_CORE_DONE = 0, /* err and attr are the answer */
	DELEG_CORE_OUTSIDE,
	DELEG_CORE_WAIT,    /* see deleg_core_wait_until_raw_ns() */
	DELEG_CORE_ACQUIRE, /* acquire the directory of `wanted`; try again */
	DELEG_CORE_ADOPT,   /* the same for file `wanted` */
	DELEG_CORE_CHOOSE,  /* the same if deleg_core_acquire_pays() */
	DELEG_CORE_NUMBERS, /* deleg_core_acquire_numbers(), then try again */
	DELEG_CORE_RESERVE, /* deleg_core_reserve(), then try again */
	DELEG_CORE_ROOM,    /* deleg_core_store_room(), then try again */
};

/* The sender of a change. */
struct deleg_origin {
	uint64_t fence;	    /* the session of its locks; 0: it relies on none */
	bool is_background; /* it has a page locked, so it acquires nothing */
	void *request;	    /* for core.save */
};

struct deleg_core_change {
	const struct command *command; /* valid, without session and seq */
	int64_t file_ns;	       /* file time; 0: not known */
	int64_t wall_ns;	       /* counts only without file time */
	struct deleg_origin origin;
	int32_t thread;	  /* of the program; 0: not known */
	bool cannot_save; /* core.save has no room */
	bool was_refused; /* an acquire has failed: acquire no more for it */
	struct raftfs_attr *attr; /* gets the subject; may be NULL */

	enum rfs_err err;
	uint64_t wanted;
	bool has_adopted;	 /* or has tried to */
	bool is_counted;	 /* towards a burst */
	bool was_offered;	 /* CHOOSE */
	struct reservation lack; /* RESERVE: for delegation `number` */
	uint64_t number;
	bool is_unreserved; /* that has failed: the cluster decides */
	bool has_asked_room;
	size_t window_bytes; /* as in struct outchange */
};

/* A change of names or attributes. After OUTSIDE, nothing is acquired until
 * deleg_core_leave(). */
enum deleg_core_step deleg_core_change(struct deleg_core *core,
				       struct deleg_core_now now,
				       struct deleg_core_change *change);

static inline bool deleg_core_is_write(const struct command *command)
{
	return command->op == COMMAND_WRITE || command->op == COMMAND_FALLOCATE;
}

/* One of those. After OUTSIDE there is nothing to leave, but the file must
 * count as bypassed before the next step. With COMMAND_APPEND, it goes to the
 * end of the file in the tree. */
enum deleg_core_step deleg_core_write(struct deleg_core *core,
				      struct deleg_core_now now,
				      struct deleg_core_change *change);

/* Room in a quota (H10), after DELEG_CORE_RESERVE. *request was initialized; it
 * is a mutation that passes no barrier. reply counts only with RFS_ERR_OK. */
void deleg_core_reserve(const struct deleg_core_change *change,
			DistributedFs__FileRequest *request);
void deleg_core_reserve_heard(struct deleg_core *core,
			      struct deleg_core_change *change,
			      enum rfs_err err,
			      const DistributedFs__FileReply *reply);

/* A change outside has ended. */
void deleg_core_leave(struct deleg_core *core);

/* The cluster is going to do something to the inode that the tree cannot. A
 * file must then count as bypassed. */
void deleg_core_send_away(struct deleg_core *core, struct deleg_core_now now,
			  uint64_t ino);

/* --- reads --- */

/* Is the inode delegated, with its content here? Then core->tree may be read
 * for it in this step. */
bool deleg_core_has(struct deleg_core *core, struct deleg_core_now now,
		    uint64_t ino);

/* The same for its attributes, also the extended ones. */
bool deleg_core_knows(struct deleg_core *core, struct deleg_core_now now,
		      uint64_t ino);

/* For reads of attributes: also a directory whose changes wait for room. Paths
 * lead through it, so the tree answers even without a lease (H24). */
bool deleg_core_shows(struct deleg_core *core, struct deleg_core_now now,
		      uint64_t ino);

/* False: the cluster has to answer. */
bool deleg_core_getattr(struct deleg_core *core, struct deleg_core_now now,
			uint64_t ino, struct raftfs_attr *attr);

/* A read of an adopted file need not wait for the file's changes (H4). After
 * a beginning, read the range from the cluster without a barrier. The end lays
 * the changes over that answer. False, from either: make an ordinary read. */
struct deleg_core_read {
	uint64_t ino;
	uint64_t offset;
	void *data;
	size_t bytes; /* asked for, then found */

	uint64_t number; /* these two are private */
	uint64_t adoption;
};
bool deleg_core_read_begin(struct deleg_core *core, struct deleg_core_now now,
			   struct deleg_core_read *read);
bool deleg_core_read_end(struct deleg_core *core, struct deleg_core_now now,
			 struct deleg_core_read *read);

enum deleg_core_lookup_step {
	DELEG_CORE_LOOKUP_DONE = 0, /* err and attr are the answer */
	DELEG_CORE_LOOKUP_PLAIN, /* the cluster's answer needs no correction */
	DELEG_CORE_LOOKUP_NAME, /* get err and attr of the name from the cluster
				 */
	DELEG_CORE_LOOKUP_ATTR, /* the same of inode ino */
	DELEG_CORE_LOOKUP_AGAIN, /* the cluster's attr of ino is the answer */
};

/* Set dir and name, and zero the rest. */
struct deleg_core_lookup {
	uint64_t dir;
	const char *name;
	uint64_t ino;
	enum rfs_err err;
	struct raftfs_attr attr;

	enum deleg_core_lookup_step
		step; /* the last; these three are private */
	uint64_t number;
	uint64_t committed;
};

/* Call again after NAME and ATTR. */
enum deleg_core_lookup_step deleg_core_lookup(struct deleg_core *core,
					      struct deleg_core_now now,
					      struct deleg_core_lookup *lookup);

#endif
