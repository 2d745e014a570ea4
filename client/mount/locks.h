/* flock(2) and fcntl(2) locks of the mount, valid in the whole cluster.
 *
 *	           first lock            another client locks it too
 *	no locks ------------> BORROWED ----------------------------> SHARED
 *	    ^                     |                                      |
 *	    +---------------------+-------- last lock is gone -----------+
 *
 * BORROWED: the cluster has lent this file's lock table to the mount, which
 * decides alone, without a message. SHARED: each lock is an entry of the log. A
 * borrowed table without locks is kept for a while, because the next lock comes
 * soon.
 *
 * If the session ends (the mount was cut off for longer than session_timeout),
 * its locks are gone and others may have them. Then the file answers EIO until
 * the programs that had locks have closed it.
 *
 * In a cluster with a node of an earlier version, locks hold within the mount.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LOCKS_H
#define RAFTFS_CLIENT_MOUNT_LOCKS_H

#ifndef FUSE_USE_VERSION
#define FUSE_USE_VERSION 312
#endif

#include <fuse3/fuse_lowlevel.h>
#include <pthread.h>
#include <stdbool.h>

#include "client/lib/raftfs.h"
#include "common/locktable.h"

#define LOCKS_BUCKETS 1024u

struct lockfile;
struct lock_wait;

struct locks {
	struct raftfs *fs;
	pthread_mutex_t lock; /* the table and the counts; not held in calls */
	struct lockfile *bucket[LOCKS_BUCKETS];
	_Atomic size_t count; /* files with an entry */
	pthread_cond_t changed;
	struct lock_wait *waits; /* requests without an answer */
	uint64_t next_ticket;
	bool look; /* at the waits, soon */
	bool started;
	bool stopping;
	pthread_t settler;
	pthread_t listener;
};

void locks_init(struct locks *locks, struct raftfs *fs);

/* Ends the thread; requests that still wait are interrupted. */
void locks_stop(struct locks *locks);

/* The session has ended, and with it all locks. */
void locks_lose(struct locks *locks);

/* The session of the locks that programs here have on this file; 0: none. */
uint64_t locks_session(struct locks *locks, uint64_t ino);

/* Has a lock of this file been lost? Then its data must not be used. */
bool locks_are_lost(struct locks *locks, uint64_t ino);

/* A program closes its descriptor: its ranges are free, as POSIX says. With
 * is_last: the open file ends, and its locks by flock(2) and F_OFD_SETLK. */
void locks_close(struct locks *locks, uint64_t ino,
		 const struct fuse_file_info *fi, bool is_last);

/* FUSE requests. */
void locks_get(struct locks *locks, fuse_req_t req, uint64_t ino,
	       uint64_t owner, struct flock *flock);
void locks_set(struct locks *locks, fuse_req_t req, uint64_t ino,
	       const struct fuse_file_info *fi, const struct flock *flock,
	       bool wait);
void locks_flock(struct locks *locks, fuse_req_t req, uint64_t ino,
		 const struct fuse_file_info *fi, int operation);

#endif
