/* Operations of programs on a mount with directory delegations (deleg_core.h).
 *
 * A change takes one of two ways. A delegated change is made in the mount's own
 * copy of the directories (the tree). The mount answers the program at once,
 * and queues the change in the outbox, to send it later. A change outside the
 * delegation is made by the cluster, after all delegated changes have arrived
 * there.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_OPS_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_OPS_H

#include "client/mount/core/deleg_core_create.h"

/* --- changes --- */

enum deleg_core_step {
	DELEG_CORE_DONE = 0, /* err and attr are the answer */
	DELEG_CORE_OUTSIDE,
	/* Wait until DELEG_CORE_WAKE or deleg_core_wait_until_raw_ns(); then
	 * try again. */
	DELEG_CORE_WAIT,
	/* Acquire the directory change->wanted. If that inode is a file,
	 * acquire its directory. Then try again. */
	DELEG_CORE_ACQUIRE,
	/* Copy the attributes of the file change->wanted into the tree ("adopt"
	 * it); then try again. */
	DELEG_CORE_ADOPT,
	/* Acquire the change's directory if deleg_core_acquire_pays(); then try
	 * again. */
	DELEG_CORE_CHOOSE,
	/* Begin a delegation without inodes, by an acquire of inode 0; then try
	 * again. */
	DELEG_CORE_BEGIN,
	/* Get more inode numbers by deleg_core_acquire_numbers(); then try
	 * again. */
	DELEG_CORE_NUMBERS,
	/* Reserve room in a quota by deleg_core_reserve(); then try again. */
	DELEG_CORE_RESERVE,
	/* Ask the node for its free space, and call deleg_core_deposit_room();
	 * then try again. */
	DELEG_CORE_ROOM,
};

/* The sender of a change. */
struct deleg_origin {
	/* The session of the locks that the change relies on; 0 if it relies on
	 * no lock. */
	uint64_t fence;
	/* True if the kernel is writing back a locked page. The change then
	 * must not wait until a directory is acquired. */
	bool is_background;
	/* Identifies the open file description through which the change is
	 * made; 0 if there is none. */
	uint64_t description;
	void *request; /* passed to the callback core->save */
};

struct deleg_core_change {
	/* A valid command, whose session and seq are not set. */
	const struct command *command;
	int64_t file_ns; /* the present file time; 0 if unknown */
	int64_t wall_ns; /* wall clock; used if file_ns is 0 */
	struct deleg_origin origin;
	int32_t thread;	  /* the program's thread; 0 if unknown */
	bool cannot_save; /* core->save has no room for a copy */
	/* True if acquiring a directory for this change has failed. That is not
	 * tried again. */
	bool was_refused;
	/* Receives the attributes of the inode that was changed or created. May
	 * be NULL. */
	struct raftfs_attr *attr;

	enum rfs_err err;
	uint64_t wanted;
	bool has_adopted; /* DELEG_CORE_ADOPT was returned once */
	/* True once the change has been counted to recognise bursts of changes.
	 * A retry must not count it again. */
	bool is_counted;
	bool was_offered; /* DELEG_CORE_CHOOSE was returned once */
	bool has_begun;	  /* DELEG_CORE_BEGIN was returned once */
	/* After DELEG_CORE_OUTSIDE: if create.data is set, the driver must take
	 * the steps of deleg_core_create.h. */
	struct deleg_core_create create;
	/* After DELEG_CORE_RESERVE: the room in a quota that delegation
	 * `number` must reserve. */
	struct reservation lack;
	uint64_t number;
	/* True if reserving room in a quota has failed. The change then goes to
	 * the cluster, which checks the quota itself. */
	bool is_unreserved;
	bool has_asked_room;
	/* The most data of this write in one deposit (a chunk that is sent
	 * before its batch); 0 if the data is sent inside the batch. */
	size_t window_bytes;
};

/* Tries a change of names or attributes, and returns the driver's next step.
 * After DELEG_CORE_OUTSIDE, the driver has the cluster make the change and then
 * calls deleg_core_leave(). No directory is acquired between these two calls.
 */
enum deleg_core_step deleg_core_change(struct deleg_core *core,
				       struct deleg_core_now now,
				       struct deleg_core_change *change);

static inline bool deleg_core_is_write(const struct command *command)
{
	return command->op == COMMAND_WRITE || command->op == COMMAND_FALLOCATE;
}

/* Like deleg_core_change(), for a WRITE or FALLOCATE. With COMMAND_APPEND, the
 * data is appended at the file's size in the mount's copy.
 *
 * After DELEG_CORE_OUTSIDE, do not call deleg_core_leave(). The core learns of
 * such a write through the callback core->bypassed_raw_ns instead. That
 * callback must report the write as under way before the core is called again.
 */
enum deleg_core_step deleg_core_write(struct deleg_core *core,
				      struct deleg_core_now now,
				      struct deleg_core_change *change);

/* After DELEG_CORE_RESERVE: fills in the initialized *request, which reserves
 * room in a quota, so that the quota cannot refuse the change later (H10). Send
 * it as a mutation, without deleg_core_barrier_begin(). `reply` is used only if
 * `err` is RFS_ERR_OK. */
void deleg_core_reserve(const struct deleg_core_change *change,
			DistributedFs__FileRequest *request);
void deleg_core_reserve_heard(struct deleg_core *core,
			      struct deleg_core_change *change,
			      enum rfs_err err,
			      const DistributedFs__FileReply *reply);

/* Call when a change for which deleg_core_change() returned DELEG_CORE_OUTSIDE
 * has ended. */
void deleg_core_leave(struct deleg_core *core);

/* Call before the cluster changes the inode in a way that the mount cannot
 * repeat in its local copy. For a directory, this ends the delegation. For a
 * file, the mount stops using its copy of the file. While the change is under
 * way, the callback core->bypassed_raw_ns must return INT64_MAX for that file.
 */
void deleg_core_send_away(struct deleg_core *core, struct deleg_core_now now,
			  uint64_t ino);

/* Call before the thread makes a file without a name in `dir`. */
void deleg_core_note_unnamed(struct deleg_core *core, uint64_t dir,
			     int32_t thread);

/* --- reads --- */

/* Returns true if the inode is delegated and core->tree has its content. The
 * caller may then read the inode from that tree until it next calls the core.
 */
bool deleg_core_has(struct deleg_core *core, struct deleg_core_now now,
		    uint64_t ino);

/* Like deleg_core_has(), but the tree need only have the inode's attributes,
 * including the extended ones. */
bool deleg_core_knows(struct deleg_core *core, struct deleg_core_now now,
		      uint64_t ino);

/* Like deleg_core_knows(), but only for reading attributes. It also returns
 * true for a directory whose unsent changes wait for free disk space, even if
 * the delegation has expired. Programs need that directory's attributes to
 * resolve paths through it (H24). */
bool deleg_core_shows(struct deleg_core *core, struct deleg_core_now now,
		      uint64_t ino);

/* Gets the attributes from the tree. Returns false if the caller must ask the
 * cluster. */
bool deleg_core_getattr(struct deleg_core *core, struct deleg_core_now now,
			uint64_t ino, struct raftfs_attr *attr);

/* A read of a file whose old content only the cluster has, and whose recent
 * writes only the mount has. Such a read need not wait until those writes are
 * committed (H4). Call deleg_core_read_begin(), and read the range from the
 * cluster without deleg_core_barrier_begin(). deleg_core_read_end() then copies
 * the mount's writes over that data. If either function returns false, make an
 * ordinary read. */
struct deleg_core_read {
	uint64_t ino;
	uint64_t offset;
	void *data;
	size_t bytes; /* in: the length to read; out: the length found */

	uint64_t number; /* `number` and `adoption` are private */
	uint64_t adoption;
};
bool deleg_core_read_begin(struct deleg_core *core, struct deleg_core_now now,
			   struct deleg_core_read *read);
bool deleg_core_read_end(struct deleg_core *core, struct deleg_core_now now,
			 struct deleg_core_read *read);

enum deleg_core_lookup_step {
	DELEG_CORE_LOOKUP_DONE = 0, /* err and attr are the answer */
	/* Ask the cluster, and use its answer unchanged. */
	DELEG_CORE_LOOKUP_PLAIN,
	/* Look up the name in the cluster, and put the result into `err` and
	 * `attr`. */
	DELEG_CORE_LOOKUP_NAME,
	/* Get the attributes of `ino` from the cluster, and put the result into
	 * `err` and `attr`. */
	DELEG_CORE_LOOKUP_ATTR,
	/* The cluster's answer to the lookup may lack recent changes of this
	 * mount. Get the attributes of `ino` from the cluster once more, and
	 * use them as the answer. */
	DELEG_CORE_LOOKUP_AGAIN,
};

/* The state of a lookup. The caller sets `dir` and `name`, and zeroes the rest.
 */
struct deleg_core_lookup {
	uint64_t dir;
	const char *name;
	uint64_t ino;
	enum rfs_err err;
	struct raftfs_attr attr;

	/* The last step returned. This field and those below are private. */
	enum deleg_core_lookup_step step;
	uint64_t number;
	uint64_t committed;
};

/* Returns the next step of a lookup. Call it again after the steps
 * DELEG_CORE_LOOKUP_NAME and DELEG_CORE_LOOKUP_ATTR. */
enum deleg_core_lookup_step deleg_core_lookup(struct deleg_core *core,
					      struct deleg_core_now now,
					      struct deleg_core_lookup *lookup);

#endif
