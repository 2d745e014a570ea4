/* The user for whom a remote client asks. A node learns a local user from its
 * kernel; a remote client names the user in each request. That is the user of
 * the process, or in a mount the program that has made the request. */
#ifndef RAFTFS_CLIENT_LIB_ASKER_H
#define RAFTFS_CLIENT_LIB_ASKER_H

#include <stdbool.h>
#include <sys/types.h>

#include "proto/files.pb-c.h"

/* A change that waits for another host's delegation can *give way*: it fails
 * with TIMEDOUT, certainly without effect, and its asker repeats it later. So
 * the wait occupies no worker, mutex or sequence number (M11). */
struct holder_wait {
	/* An earlier attempt has met the holder, so the change gives way at
	 * once. */
	bool is_known;
	bool is_last;	     /* a signal ends the wait; no attempt follows */
	_Atomic bool is_met; /* result: a change has given way */
};

/* A zeroed struct stands for this process. */
struct asker {
	bool is_other;
	uid_t uid;
	gid_t gid;
	/* The asking thread; 0 if none, or if it is not visible. */
	pid_t thread;
	bool has_groups; /* the supplementary groups of `thread` apply */
	/* No other program depends on the outcome of this asker's calls. */
	bool owns_calls;
	/* If NULL, changes never give way, and wait up to their time limit. */
	struct holder_wait *wait;
};

/* Returns true if a change has given way and another attempt will follow. */
static inline bool asker_will_repeat(const struct asker *asker)
{
	return asker->wait != NULL && asker->wait->is_met &&
	       !asker->wait->is_last;
}

uid_t asker_uid(const struct asker *asker);

/* Returns the number of the asker's supplementary groups, or -1 if they are not
 * known. The caller frees *groups in any case. */
int asker_groups(const struct asker *asker, gid_t **groups);

/* Puts the asker's identity into the request. The list of groups is allocated;
 * call_fini() frees it. */
void asker_name(const struct asker *asker, DistributedFs__FileRequest *request);

#define ASKER_UMOUNT "/bin/umount"

/* Returns true if the asker's process executes the file ASKER_UMOUNT. Returns
 * false if the process is not visible. */
bool asker_is_umount(const struct asker *asker);

/* Returns true if the request is a stat or statfs of the mount point by a
 * program that must not wait: ASKER_UMOUNT, the mount's own program (the
 * helper), or systemd's fstab generator. These programs go on if the request
 * fails. A generator that waits stalls systemd, which then forgets all of
 * fstab. A process that is not visible waits like any other. */
bool asker_cannot_wait(const struct asker *asker,
		       const DistributedFs__FileRequest *request,
		       uint64_t root);

#endif
