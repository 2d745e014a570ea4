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
 * A delegation holds no changes back, so its loss loses no data.
 *
 * Pure; one thread at a time. Times are of a clock that includes suspend.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_FILE_DELEG_H
#define RAFTFS_CLIENT_MOUNT_CORE_FILE_DELEG_H

#include <stddef.h>

#include "client/mount/core/recall.h"

#define FILE_DELEG_FILES_MAX 256u
#define FILE_DELEG_IDLE_NS   (2 * NS_PER_SEC)
/* A contended file is taken again after at most this time. */
#define FILE_DELEG_PAUSE_NS NS_PER_SEC
/* No file is taken for this time after the cluster said that it has no such
 * delegations, or after a return that may still take effect. */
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
	uint64_t version; /* all later changes are this mount's */
	int64_t taken_ns;
	int64_t used_ns;
	int64_t until_ns; /* HELD: it cannot break before; PAUSED: the end */
	struct recall_pause pause;
};

/* All zero at first. */
struct file_deleg {
	struct file_deleg_file files[FILE_DELEG_FILES_MAX];
	size_t count;
	bool returns_all;
	int64_t not_before_ns;
};

enum file_deleg_step {
	FILE_DELEG_COMMIT,  /* commit the file's data, and read the cluster */
	FILE_DELEG_SHOW,    /* lay the data over the cluster's state */
	FILE_DELEG_TAKE,    /* send OP_HOLD_FILE; then file_deleg_taken() */
	FILE_DELEG_CONFIRM, /* send OP_LEASES; then file_deleg_confirmed() */
};

/* A program reads a file that has uncommitted data. */
enum file_deleg_step file_deleg_look(struct file_deleg *deleg, uint64_t ino,
				     int64_t now_ns);

/* Both take the result of a request that began at began_ns. reply counts only
 * with RFS_ERR_OK. */
void file_deleg_taken(struct file_deleg *deleg, uint64_t ino, int64_t began_ns,
		      enum rfs_err err, const DistributedFs__FileReply *reply);
void file_deleg_confirmed(struct file_deleg *deleg, uint64_t ino,
			  int64_t began_ns, enum rfs_err err,
			  const DistributedFs__FileReply *reply);

/* Ask this after the data was copied, and before a program gets it. Then a
 * later return commits that data first. *version: as in struct file_deleg_file.
 */
RFS_MUST_USE bool file_deleg_holds(struct file_deleg *deleg, uint64_t ino,
				   int64_t now_ns, uint64_t *version);

/* May the cluster have a delegation? Then poll for its recall. */
bool file_deleg_listens(const struct file_deleg *deleg);

/* Another session wants this file; 0: all files. */
void file_deleg_recall(struct file_deleg *deleg, uint64_t ino);

struct file_deleg_return {
	uint64_t inos[FILE_DELEG_FILES_MAX];
	size_t count;
	bool ends; /* COMMAND_HOLD_END */
};

/* True: commit the data of these files, send OP_LEASE_RETURN, and call
 * file_deleg_returned(). Call it about once a second, and after a recall. */
RFS_MUST_USE bool file_deleg_next_return(struct file_deleg *deleg,
					 int64_t now_ns,
					 struct file_deleg_return *next);
void file_deleg_returned(struct file_deleg *deleg,
			 const struct file_deleg_return *sent, enum rfs_err err,
			 int64_t now_ns);

#endif
