/* The *broker* makes requests to the cluster for programs that have no key,
 * such as `raftfs undelete` of a workstation's user (M13). client/lib/
 * broker_call.h has the protocol, and broker_scope.h the rights of a caller.
 *
 * Each program gets a connection and a session of its own. So the mount sees
 * its changes like those of any other client, and what the program has pinned
 * ends with it. The broker never waits for a program, and limits what programs
 * may use. Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BROKER_BROKER_H
#define RAFTFS_CLIENT_MOUNT_BROKER_BROKER_H

#include "client/lib/broker_call.h"
#include "client/lib/session.h"
#include "client/mount/base/worker_thread.h"

/* A user gets a quarter of the grants. */
#define BROKER_GRANTS_MAX 16u

/* The request that a lane is receiving, or the answer that it is giving. */
struct broker_lane {
	uint8_t *data;
	uint32_t total_bytes;
	uint32_t done_bytes;
	bool has_answer;
	bool is_running; /* its thread owns the lane, without the lock */
};

struct broker_grant {
	bool is_used;
	bool has_ended;
	bool changes;
	uid_t uid;
	pid_t process; /* 0 if the mount cannot see it */
	uint64_t number;
	uint64_t top;
	int64_t granted_raw_ns;
	struct broker_lane lanes[BROKER_LANES];
	struct raftfs *fs; /* NULL before the first request */
};

struct broker {
	struct raftfs *mount_fs;
	bool is_anonymous;    /* as in struct mount */
	pthread_mutex_t lock; /* guards the grants */
	pthread_mutex_t
		opening; /* guards `fs` of a grant with a running lane */
	struct broker_grant grants[BROKER_GRANTS_MAX];
	struct worker_thread closer;
};

void broker_init(struct broker *broker, struct raftfs *mount_fs,
		 bool is_anonymous);
/* Closes all connections. No request may be running. */
void broker_stop(struct broker *broker);

/* Returns 0 unless `name`, an extended attribute of the inode `top`, asks for a
 * grant. Otherwise returns the errno with which to answer. `changes` says that
 * the kernel has let the caller set the attribute. */
int broker_grant(struct broker *broker, const struct asker *caller,
		 uint64_t top, const char *name, bool changes);

/* Takes one packet, and may wait for the cluster. Returns an errno, or 0 and
 * the length of the packet that goes back. That packet replaces *packet. */
RFS_MUST_USE int broker_serve(struct broker *broker, const struct asker *caller,
			      struct broker_packet *packet, size_t *bytes);

#endif
