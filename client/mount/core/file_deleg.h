/* The mount's side of file delegations (rules Q5 and Q6, MOUNT.md). Programs
 * see a file's uncommitted data only while no other session can read that file.
 * storaged/core/session/leases.h is the cluster's side.
 *
 *	         look            granted
 *	unknown ------> TAKING ----------> HELD
 *	   ^              | no answer        | recalled, broken or idle
 *	   |              v                  v
 *	   +---------- RETURNING <-----------+
 *	   |              | recalled or refused
 *	   |              v
 *	   +----------- PAUSED
 *
 * A "look" is a program's read or stat of a file with uncommitted data. That
 * data is committed with or without the delegation, so losing a file delegation
 * loses no data.
 *
 * No I/O; one thread at a time. Times are of a clock that keeps running in a
 * suspend.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_FILE_DELEG_H
#define RAFTFS_CLIENT_MOUNT_CORE_FILE_DELEG_H

#include <stddef.h>

#include "client/mount/core/recall.h"

#define FILE_DELEG_FILES_MAX 256u
#define FILE_DELEG_IDLE_NS   (2 * NS_PER_SEC)
/* The longest pause before the mount again requests the delegation of a file
 * that another session has wanted. */
#define FILE_DELEG_PAUSE_NS NS_PER_SEC
/* The mount requests no file delegation for this time in two cases. Either the
 * cluster does not support file delegations, or a request to return delegations
 * has failed and may still take effect. */
#define FILE_DELEG_REST_NS (10 * NS_PER_SEC)

enum file_deleg_state {
	FILE_DELEG_TAKING,
	FILE_DELEG_HELD,
	FILE_DELEG_RETURNING,
	FILE_DELEG_PAUSED,
};

struct file_deleg_file {
	uint64_t ino;
	enum file_deleg_state state;
	bool is_contended;
	/* The file's version when the delegation was granted. Only this mount
	 * has changed the file since. */
	uint64_t version;
	int64_t taken_ns;
	int64_t used_ns;
	/* In state HELD: the cluster cannot break the delegation before this
	 * time. In state PAUSED: the end of the pause. */
	int64_t until_ns;
	struct recall_pause pause;
};

/* The mount's file delegations. Initialize it to all zero. */
struct file_deleg {
	struct file_deleg_file files[FILE_DELEG_FILES_MAX];
	size_t count;
	bool returns_all;
	int64_t not_before_ns;
};

enum file_deleg_step {
	/* Commit the file's data, and then read from the cluster. */
	FILE_DELEG_COMMIT,
	/* Read from the cluster, and copy the uncommitted data over the
	 * result. */
	FILE_DELEG_SHOW,
	FILE_DELEG_TAKE,    /* send OP_HOLD_FILE; then file_deleg_taken() */
	FILE_DELEG_CONFIRM, /* send OP_LEASES; then file_deleg_confirmed() */
};

/* Returns what to do when a program reads a file that has uncommitted data. */
enum file_deleg_step file_deleg_look(struct file_deleg *deleg, uint64_t ino,
				     int64_t now_ns);

/* Report the result of the step TAKE or CONFIRM, whose request was sent at
 * began_ns. `reply` is used only if `err` is RFS_ERR_OK. */
void file_deleg_taken(struct file_deleg *deleg, uint64_t ino, int64_t began_ns,
		      enum rfs_err err, const DistributedFs__FileReply *reply);
void file_deleg_confirmed(struct file_deleg *deleg, uint64_t ino,
			  int64_t began_ns, enum rfs_err err,
			  const DistributedFs__FileReply *reply);

/* Returns true if the delegation is still valid, and sets *version to the
 * file's version when the delegation was granted. Call it after copying the
 * uncommitted data, and before giving that data to a program. The delegation
 * may safely end after this call: the mount commits the data first, so other
 * sessions see that data too. */
RFS_MUST_USE bool file_deleg_holds(struct file_deleg *deleg, uint64_t ino,
				   int64_t now_ns, uint64_t *version);

/* Returns true if the cluster may have a file delegation of this session on
 * record. The mount must then poll for recalls. */
bool file_deleg_listens(const struct file_deleg *deleg);

/* Reports that another session wants the file, or all files if `ino` is 0. */
void file_deleg_recall(struct file_deleg *deleg, uint64_t ino);

struct file_deleg_return {
	uint64_t inos[FILE_DELEG_FILES_MAX];
	size_t count;
	bool ends; /* return all delegations, by COMMAND_HOLD_END */
};

/* Returns true if the delegations in *next must be returned. The caller then
 * commits the data of those files, sends OP_LEASE_RETURN, and calls
 * file_deleg_returned(). Call it about once a second, and after a recall. */
RFS_MUST_USE bool file_deleg_next_return(struct file_deleg *deleg,
					 int64_t now_ns,
					 struct file_deleg_return *next);
void file_deleg_returned(struct file_deleg *deleg,
			 const struct file_deleg_return *sent, enum rfs_err err,
			 int64_t now_ns);

#endif
