/* The *asker*: the user on whose behalf a request is made. A node learns a
 * local client's user from the kernel; a remote client names the user in each
 * request. The asker is the user of this process or, in a mount, of the program
 * that has made the system call. */
#ifndef RAFTFS_CLIENT_LIB_ASKER_H
#define RAFTFS_CLIENT_LIB_ASKER_H

#include <stdbool.h>
#include <sys/types.h>

#include "proto/files.pb-c.h"

/* The state of a call that needs files which another host holds exclusively
 * (a delegation). Instead of blocking, such a call can *give way*: it fails
 * with TIMEDOUT, certainly without effect. The caller repeats it later. So the
 * wait for that host occupies no worker thread, mutex or sequence number (M11).
 */
struct holder_wait {
	/* True if an earlier attempt of this change has already found that
	 * another host has the delegation. This attempt then fails at once if
	 * it would have to wait. */
	bool is_known;
	/* True if another change of the same directory already waits. The first
	 * attempt then fails at once too. */
	bool is_expected;
	/* True if a signal to the program has ended the wait, so that the
	 * change is not attempted again. */
	bool is_last;
	/* True if the program removes files. On a full cluster its reads of
	 * names and attributes then need not wait (H26). */
	bool is_for_removal;
	/* Result: the call has given way, that is, failed without effect. */
	_Atomic bool is_met;
	/* Result: a read has given way. Its repetition costs no log entry. */
	_Atomic bool is_read;
};

/* The user and thread on whose behalf a request is made. A zeroed struct stands
 * for this process. */
struct asker {
	bool is_other;
	uid_t uid;
	gid_t gid;
	/* The id of the thread that made the system call; 0 if there is none,
	 * or if it is not visible to this process. */
	pid_t thread;
	bool has_groups; /* the supplementary groups of `thread` apply */
	/* True if only the calling program depends on the outcome of its
	 * requests. The mount may then give a request up when that program is
	 * killed. */
	bool owns_calls;
	/* Lets a call that waits for another host fail early, to be repeated
	 * later. If NULL, changes wait up to their time limit, and reads follow
	 * conversation.reading. */
	struct holder_wait *wait;
};

/* Returns true if a change has failed without effect in order to wait for
 * another host, and will be attempted again. */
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
 * program that must not wait for the cluster. These programs are ASKER_UMOUNT,
 * the mount's own program (the mount helper), and systemd's fstab generator.
 * They go on if the request fails. A generator that waits stalls systemd, which
 * then forgets all of fstab. For a process that is not visible, the result is
 * false. */
bool asker_cannot_wait(const struct asker *asker,
		       const DistributedFs__FileRequest *request,
		       uint64_t root);

#endif
