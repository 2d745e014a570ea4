/* Creates a file in a directory that the mount cannot have for itself, with one
 * wait for a commit (H28 of MOUNT.md).
 *
 * Only the cluster knows whether the name is free, so the program waits for its
 * create. The create's log entry adds the new file to the mount's delegation,
 * as a "loose" file. Its writes are then delegated changes, and its close does
 * not wait. The next create must follow those changes (H3), so its request
 * carries them as a batch.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_CREATE_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_CREATE_H

#include "client/mount/core/deleg_core.h"

struct deleg_core_create {
	uint8_t *data; /* the request's batch; NULL for a plain create */
	size_t bytes;
	uint64_t hold, parts_before;
	int64_t since_raw_ns;
};

/* Returns true if the command creates a file that should be loose: the
 * directory is in a burst, although it is not delegated. */
bool deleg_core_create_pays(const struct deleg_core *core,
			    struct deleg_core_now now,
			    const struct command *command);

/* Only for deleg_core_change(). Fills in *create, unless the unsent changes
 * cannot go with the command now. */
void deleg_core_create_begin(struct deleg_core *core, struct deleg_core_now now,
			     const struct command *command,
			     struct deleg_core_create *create);

/* If create->data is set, the driver passes the request for a plain CREATE to
 * this function. It then sends the request without deleg_core_barrier_begin().
 */
void deleg_core_create_request(const struct deleg_core_create *create,
			       DistributedFs__FileRequest *request);

/* Reports the result of that request, and frees create->data. `reply` and
 * `attr` are used only if `err` is RFS_ERR_OK. Returns false if the file was
 * not made, and a plain CREATE must decide about the result. */
RFS_MUST_USE bool deleg_core_create_heard(struct deleg_core *core,
					  struct deleg_core_now now,
					  struct deleg_core_create *create,
					  enum rfs_err err,
					  const DistributedFs__FileReply *reply,
					  const struct raftfs_attr *attr);

#endif
