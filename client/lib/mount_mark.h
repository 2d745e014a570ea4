/* Which mounts use a node or a client of this host. The mount table cannot
 * tell: its source is free text, and it lacks other namespaces.
 *
 * A mount's *mark* is a read lock on one byte of the run_dir of each of its
 * nodes, or of its client's key_file. The offset is the mount's device number.
 * The lock needs no space and no running node, and it ends with the mount's
 * processes.
 */
#ifndef RAFTFS_CLIENT_LIB_MOUNT_MARK_H
#define RAFTFS_CLIENT_LIB_MOUNT_MARK_H

#include <sys/types.h>

#include "client/lib/endpoints.h"
#include "proto/request_fields.h"

#define MOUNT_MARK_ANY ((dev_t)0)

/* `endpoints` are those of `where`. The marks last until exit or execve(2). A
 * file that cannot be opened or locked gets no mark. */
void mount_mark_set(const struct endpoints *endpoints, const char *where,
		    dev_t device);

bool mount_mark_exists(const struct config *config, dev_t device);

/* Is the mark on a key that this client set aside when it left a cluster? */
bool mount_mark_is_left_behind(const struct config *config, dev_t device);

/* A mount of a remote client adds a mark when it stops, because that host's
 * `raftfs status` gets no faults from a node. `where` is the configuration. */
void mount_mark_set_stopped(const char *where, dev_t device,
			    enum request_repair repair);

/* Returns the repair that the stopped mount needs, or REQUEST_REPAIR_NONE if it
 * has no such mark. */
enum request_repair mount_mark_find_stopped(const struct config *config,
					    dev_t device);

#endif
