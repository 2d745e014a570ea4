/* The write buffer of one open inode: small sequential writes become few large
 * ones, several in flight at a time.
 *
 *	write ---> buffer (<= 1 MiB) ---> up to WRITE_BUFFER_WIDTH in flight
 *	                  drain: everything committed, or failed
 *
 * A thread that waits for the cluster does not hold the lock, so others can
 * go on writing into the buffer. Writes that overlap one in flight wait for it
 * first, and so do appends.
 *
 * The data that one write(2) appends (a record) stays together, so that
 * nothing of another node comes between; record.h finds its end. A record
 * larger than the buffer is gathered by client/lib/append.h.
 *
 * A write that fails after its program went on is remembered in `failures`, and
 * each open file description keeps in a struct write_buffer_told what it has
 * heard.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_WRITE_BUFFER_H
#define RAFTFS_CLIENT_MOUNT_FILE_WRITE_BUFFER_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "client/lib/append.h"
#include "client/lib/change.h"
#include "client/lib/raftfs.h"
#include "client/mount/core/errseq.h"
#include "client/mount/file/record.h"

/* A file has more than its share in flight only while all files together have
 * less than WRITE_BUFFER_WIDTH. Several writers keep the cluster busy anyway,
 * and more requests would only reach the node's limits
 * (storage.flight_per_user). */
#define WRITE_BUFFER_WIDTH 16u
#define WRITE_BUFFER_SHARE 8u

enum write_buffer_state {
	WRITE_BUFFER_FREE = 0,
	WRITE_BUFFER_SENDING,  /* not in flight yet */
	WRITE_BUFFER_SENT,     /* nobody waits for the answer yet */
	WRITE_BUFFER_FETCHING, /* one thread does */
};

/* One request in flight. */
struct write_buffer_sent {
	enum write_buffer_state state;
	uint64_t number; /* requests are numbered 1, 2, ... */
	struct raftfs_pending *pending;
	struct append *large; /* instead of the two around it */
	uint8_t *data;	      /* owned */
	uint64_t offset;
	size_t bytes;
	bool append;
	int64_t since_raw_ns; /* when its first byte was written */
};

/* Thread-safe. */
struct write_buffer {
	struct raftfs *fs;
	uint64_t ino;
	pthread_mutex_t lock;	/* the rest */
	pthread_cond_t changed; /* a request or a record ended, or a request is
				 * in flight now */

	uint8_t *data; /* the buffer, NULL until needed */
	uint64_t offset;
	size_t bytes;
	bool append;
	struct raftfs_who who;
	int64_t since_raw_ns;	/* when its first byte was written */
	struct change_set late; /* follows the buffer (lateattr.h) */
	struct record record;
	size_t record_at;     /* where it begins in the buffer */
	bool taking;	      /* its next part is being taken */
	struct append *large; /* the record's beginning, if the buffer is too
			       * small for all of it; the buffer is the end */

	bool sending; /* one at a time, so that they go in order */
	int64_t sending_since_raw_ns;
	uint64_t number; /* of the latest request */
	/* A ring of WRITE_BUFFER_WIDTH, by number; NULL until the first write.
	 */
	struct write_buffer_sent *sent;
	struct errseq failures;
	uint64_t session; /* of the latest write */

	/* Changes of the file up to this log index are in the kernel's pages,
	 * or came before it read any. */
	_Atomic uint64_t seen_index;
};

/* The failures that one open file description has been told of. */
struct write_buffer_told {
	uint64_t by_fsync;
	uint64_t by_close;
	uint64_t by_write;
	bool wrote; /* only who wrote is told by write(2) */
};

struct write_buffer_write {
	struct raftfs_who who;
	pid_t thread;	 /* that calls write(2) */
	uint64_t offset; /* append: where the kernel expects it */
	bool append;
	bool direct; /* as in struct record_part */
	/* Answer with the cluster's result. Only the beginning of a record
	 * waits for its rest, and only while it fits into room_bytes. */
	bool through;
	uint64_t room_bytes;
	const void *data;
	size_t bytes; /* append: at most RAFTFS_WINDOW_BYTES */
	/* Of the file's locks, or 0. The write fails if it is not committed in
	 * this session, because another node may have the locks by then. */
	uint64_t session;
};

void write_buffer_init(struct write_buffer *buffer, struct raftfs *fs,
		       uint64_t ino);
/* Nothing may be left in it. */
void write_buffer_fini(struct write_buffer *buffer);

/* It is an append, and the kernel may have more of the same write(2). */
bool write_buffer_may_go_on(const struct write_buffer_write *write);

/* As record_announce(). */
void write_buffer_announce(struct write_buffer *buffer, pid_t thread);

/* For a request during which the kernel holds the inode's lock. */
void write_buffer_end_record(struct write_buffer *buffer);

/* For a new description. */
void write_buffer_tell_from_now(struct write_buffer *buffer,
				struct write_buffer_told *told);

/* Take a write. FBIG: it ends beyond the largest file. An earlier failure is
 * answered once to each description that has written; the data is then not
 * taken. */
RFS_MUST_USE enum rfs_err
write_buffer_write(struct write_buffer *buffer, struct write_buffer_told *told,
		   const struct write_buffer_write *write);

/* When the oldest byte was written that is not committed; 0: there is none. */
int64_t write_buffer_since(struct write_buffer *buffer);

/* When the write-back is due: delay_ns after write_buffer_since(), but not
 * before the end of a record that waits alone. 0: nothing waits. */
int64_t write_buffer_due_raw_ns(struct write_buffer *buffer, int64_t delay_ns);

/* Send what waits in the buffer, except an open record. It does not wait for
 * the answer unless attributes go with the data. */
void write_buffer_push(struct write_buffer *buffer);

/* Wait for the answers to all that was sent. */
void write_buffer_settle(struct write_buffer *buffer);

/* Commit what waits in the buffer together with attributes that are set now, in
 * one step. *done false: they still have to be set, after write_buffer_drain().
 */
RFS_MUST_USE enum rfs_err write_buffer_set(struct write_buffer *buffer,
					   const struct change_set *set,
					   struct raftfs_attr *attr,
					   bool *done);

/* Let a change of attributes wait with the data; NULL: only look. *attr comes
 * from the cluster, and gets all that waits. False: no attributes wait, or this
 * change cannot. It can while all written data is in the buffer. */
bool write_buffer_set_late(struct write_buffer *buffer,
			   const struct change_set *set,
			   struct raftfs_attr *attr);

/* Wait until everything written before the call is committed or has failed.
 * Returns the first failure that came to light meanwhile. */
enum rfs_err write_buffer_drain(struct write_buffer *buffer);

/* Drain, and say what this description has not heard yet. take: it has heard
 * it now (fsync); otherwise it will hear it again (the flush that comes with
 * each close(2), also by a child that ends and knows nothing of the writes).
 * Only fsync tells of a failure that is older than the description. */
RFS_MUST_USE enum rfs_err write_buffer_report(struct write_buffer *buffer,
					      struct write_buffer_told *told,
					      bool take);

/* How many writes have failed so far. */
uint64_t write_buffer_failures(struct write_buffer *buffer);

#endif
