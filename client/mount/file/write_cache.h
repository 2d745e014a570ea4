/* The write cache of one open inode: small writes become few large commands,
 * several in flight at a time (rules Q1 to Q7, SAFETY.md).
 *
 *	write ----> dirty ranges ------+--> up to WRITE_CACHE_WIDTH in flight
 *	append ---> buffer (<= 1 MiB) -+
 *
 * Only one of the two holds data at a time. A full window is sent at once;
 * other ranges wait for a drain, for the write-back, or for a limit.
 *
 * A thread that waits for the cluster does not hold the lock, so others can
 * go on writing. A command that overlaps one in flight waits for it first, and
 * so does an append.
 *
 * The data that one write(2) appends (a record) stays together, so that
 * nothing of another node comes between; record.h finds its end. A record
 * larger than the buffer is gathered by client/lib/append.h.
 *
 * A write that fails after its program went on is a loss, which the cache
 * reports to its owner.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_WRITE_CACHE_H
#define RAFTFS_CLIENT_MOUNT_FILE_WRITE_CACHE_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "client/lib/append.h"
#include "client/lib/change.h"
#include "client/lib/raftfs.h"
#include "client/mount/base/mountstate.h"
#include "client/mount/core/rangeset.h"
#include "client/mount/file/record.h"

/* A file has more than its share in flight only while all files together have
 * less than WRITE_CACHE_WIDTH. Several writers keep the cluster busy anyway,
 * and more requests would only reach the node's limits
 * (storage.flight_per_user). */
#define WRITE_CACHE_WIDTH 16u
#define WRITE_CACHE_SHARE 8u

/* Writers wait while a file has more ranges or bytes that are not sent, or all
 * files together have more bytes that are not committed (Q7). */
#define WRITE_CACHE_FILE_BYTES	(UINT64_C(16) << 20)
#define WRITE_CACHE_FILE_RANGES 8192u
#define WRITE_CACHE_MOUNT_BYTES (UINT64_C(256) << 20)

enum write_cache_state {
	WRITE_CACHE_FREE = 0,
	WRITE_CACHE_SENDING,  /* not in flight yet */
	WRITE_CACHE_SENT,     /* nobody waits for the answer yet */
	WRITE_CACHE_FETCHING, /* one thread does */
};

/* One request in flight. */
struct write_cache_sent {
	enum write_cache_state state;
	uint64_t number; /* requests are numbered 1, 2, ... */
	struct raftfs_pending *pending;
	struct change_write write;
	struct rangeset_batch batch; /* of a write at offsets */
	uint8_t *data;		     /* of an append; owned */
	struct append *large;	     /* of an append, instead of pending */
	int64_t since_raw_ns;	     /* when its first byte was written */
};

/* Thread-safe. */
struct write_cache {
	struct raftfs *fs;
	uint64_t ino;
	/* Accepted data is lost. Called under the lock, before the data stops
	 * counting as dirty; it must not block. May be NULL. */
	void (*lost)(void *ctx, uint64_t ino, enum rfs_err err);
	void *lost_ctx;
	pthread_mutex_t lock;	/* the rest */
	pthread_cond_t changed; /* a request or a record ended, or a request is
				 * in flight now */

	struct rangeset dirty;
	uint8_t *data; /* the buffer for appends, NULL until needed */
	size_t bytes;
	struct raftfs_who who;
	int64_t since_raw_ns; /* when the oldest of that data was written */
	int64_t stamp_ns;     /* of the latest write */
	_Atomic bool sends_stamps; /* programs may have seen them */
	struct change_set late;	   /* follows the data (lateattr.h) */
	struct record record;
	size_t record_at;     /* where it begins in the buffer */
	bool taking;	      /* its next part is being taken */
	struct append *large; /* the record's beginning, if the buffer is too
			       * small for all of it; the buffer is the end */

	bool sending; /* one at a time, so that they go in order */
	int64_t sending_since_raw_ns;
	const struct write_cache_sent *outgoing; /* it waits for its turn */
	uint64_t number;			 /* of the latest request */
	uint64_t progress; /* counts requests that ended, and sent appends */
	/* A ring of WRITE_CACHE_WIDTH, by number; NULL until the first write.
	 */
	struct write_cache_sent *sent;
	uint64_t loss_count; /* these two: for the result of a drain */
	enum rfs_err last_loss;
	uint64_t session;	       /* of the latest write */
	struct mountstate_file *saved; /* NULL: there is no shared state */

	/* Changes of the file up to this log index are in the kernel's pages,
	 * or came before it read any. */
	_Atomic uint64_t seen_index;
};

struct write_cache_write {
	struct raftfs_who who;
	pid_t thread;	 /* that calls write(2) */
	uint64_t offset; /* append: where the kernel expects it */
	bool append;
	bool direct; /* as in struct record_part */
	/* Answer with the cluster's result. Only the beginning of a record
	 * waits for its rest, and only while it fits into room_bytes. */
	bool through;
	uint64_t room_bytes;
	int64_t stamp_ns; /* now, in file time */
	const void *data;
	size_t bytes; /* append: at most RAFTFS_WINDOW_BYTES */
	/* Of the file's locks, or 0. The write fails if it is not committed in
	 * this session, because another node may have the locks by then. */
	uint64_t session;
};

void write_cache_init(struct write_cache *cache, struct raftfs *fs,
		      uint64_t ino);
/* Nothing may be left in it. */
void write_cache_fini(struct write_cache *cache);

/* Before any other call. The record, which may be NULL, tells the next process
 * of data that waits (rule P3). True: the record comes from a
 * process whose data still waited; that counts as a loss now. */
bool write_cache_attach(struct write_cache *cache,
			struct mountstate_file *saved);

/* It is an append, and the kernel may have more of the same write(2). */
bool write_cache_may_go_on(const struct write_cache_write *write);

/* As record_announce(). */
void write_cache_announce(struct write_cache *cache, pid_t thread);

/* For a request during which the kernel holds the inode's lock. */
void write_cache_end_record(struct write_cache *cache);

/* May the kernel have more of an append that waits? */
bool write_cache_has_open_record(struct write_cache *cache);

/* Take a write. FBIG: it ends beyond the largest file. */
RFS_MUST_USE enum rfs_err
write_cache_write(struct write_cache *cache,
		  const struct write_cache_write *write);

/* When the oldest byte was written that is not committed; 0: there is none. */
int64_t write_cache_since(struct write_cache *cache);

/* When the write-back is due: delay_ns after write_cache_since(), but not
 * before the end of a record that waits alone. 0: nothing waits. */
int64_t write_cache_due_raw_ns(struct write_cache *cache, int64_t delay_ns);

/* Send the data that waits, except an open record. It does not wait for
 * the answer unless attributes go with the data. */
void write_cache_push(struct write_cache *cache);

/* Wait for the answers to all that was sent. */
void write_cache_settle(struct write_cache *cache);

/* Commit a single dirty range together with attributes that are set now, in
 * one step. *done false: they still have to be set, after write_cache_drain().
 */
RFS_MUST_USE enum rfs_err write_cache_set(struct write_cache *cache,
					  const struct change_set *set,
					  struct raftfs_attr *attr, bool *done);

/* Let a change of attributes wait with the data; NULL: only look. *attr comes
 * from the cluster, and gets all that waits. False: no attributes wait, or this
 * change cannot. It can while all written data is one dirty range. */
bool write_cache_set_late(struct write_cache *cache,
			  const struct change_set *set,
			  struct raftfs_attr *attr);

/* Wait until everything written before the call is committed or has failed.
 * Returns the first failure that came to light meanwhile. */
enum rfs_err write_cache_drain(struct write_cache *cache);

/* For a hard mount, before a drain or this write: do most of its waiting, but
 * stop if hard_gives_up(). False: that happened, and all data stays on its way.
 */
RFS_MUST_USE bool write_cache_drain_or_leave(struct write_cache *cache);
RFS_MUST_USE bool
write_cache_make_room_or_leave(struct write_cache *cache,
			       const struct write_cache_write *write);

/* Commands carry the stamp of their latest write from now on. Waits for those
 * in flight. No view is given before this call. */
void write_cache_send_stamps(struct write_cache *cache);

/* The data that the cluster may lack (overlay.h). */
struct write_cache_view {
	uint64_t offset; /* the caller asks for these bytes of the file */
	size_t bytes;
	struct rangeset data;	    /* a copy of those that are dirty */
	struct raftfs_stretch next; /* the first dirty one after offset */
	uint64_t end;		    /* of the last range */
	uint64_t appended_bytes;    /* they follow the cluster's end */
	uint64_t dirty_bytes;
	int64_t stamp_ns;
	uint64_t progress;
};

/* False: the data must be committed first. Only the size of appends can be
 * shown, so a view of bytes fails for them. */
RFS_MUST_USE bool write_cache_view(struct write_cache *cache,
				   struct write_cache_view *view);
void write_cache_view_fini(struct write_cache_view *view);
uint64_t write_cache_progress(struct write_cache *cache);

#endif
