/* The user for whom a remote client asks. A node learns a local user from its
 * kernel; a remote client names the user in each request. That is the user of
 * the process, or in a mount the program that has made the request. */
#ifndef RAFTFS_CLIENT_LIB_ASKER_H
#define RAFTFS_CLIENT_LIB_ASKER_H

#include <stdbool.h>
#include <sys/types.h>

#include "proto/files.pb-c.h"

/* A change that waits for another host's delegation can give way: it ends with
 * TIMEDOUT, certainly without effect, and its asker repeats it later (M11). */
struct holder_wait {
	bool is_known; /* from an earlier attempt, so it gives way at once */
	bool is_last;  /* a signal ends the wait; no attempt follows */
	_Atomic bool is_met; /* the result: something has given way */
};

/* All zero: this process. */
struct asker {
	bool is_other;
	uid_t uid;
	gid_t gid;
	pid_t thread;	 /* 0: none, or it cannot be seen */
	bool has_groups; /* those of that thread */
	bool owns_calls; /* no other program depends on their outcome */
	struct holder_wait *wait; /* NULL: changes wait up to their limit */
};

/* Has something given way, and does another attempt follow? */
static inline bool asker_will_repeat(const struct asker *asker)
{
	return asker->wait != NULL && asker->wait->is_met &&
	       !asker->wait->is_last;
}

uid_t asker_uid(const struct asker *asker);

/* Returns the number of its supplementary groups, or -1 if they are not known.
 * The caller frees *groups in any case. */
int asker_groups(const struct asker *asker, gid_t **groups);

/* Fill in the caller. Its groups are allocated; call_fini() frees them. */
void asker_name(const struct asker *asker, DistributedFs__FileRequest *request);

#define ASKER_UMOUNT "/bin/umount"

/* Is it a process that executes the file ASKER_UMOUNT? False
 * also if the process cannot be seen. */
bool asker_is_umount(const struct asker *asker);

/* Does the request ask about the mount point, for ASKER_UMOUNT, the mount's own
 * program (the helper) or systemd's generator for fstab? They go on when it
 * fails. A generator that waits stalls systemd, which then forgets all of
 * fstab. A process that cannot be seen waits like any other. */
bool asker_cannot_wait(const struct asker *asker,
		       const DistributedFs__FileRequest *request,
		       uint64_t root);

#endif
