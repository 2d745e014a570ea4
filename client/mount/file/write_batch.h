/* One command of a write cache, with the saved changes that it carries. It can
 * be sent any number of times, and the next process can rebuild it from those
 * changes. One thread at a time. */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_WRITE_BATCH_H
#define RAFTFS_CLIENT_MOUNT_FILE_WRITE_BATCH_H

#include "client/lib/answer.h"
#include "client/lib/change.h"
#include "client/mount/base/saved_changes.h"
#include "client/mount/core/rangeset.h"

/* These numbers are stored in the shared state, so they must not change. */
enum saved_write_kind {
	SAVED_WRITE_AT = 0, /* a write at an offset, within one window */
	SAVED_WRITE_APPEND = 1,
	SAVED_WRITE_ATTRIBUTES = 2, /* the data is a struct saved_attributes */
};

/* Bits of saved_write.flags. They are stored too, and must not change. */
enum saved_write_flag {
	/* The mask for an enum record_kind. */
	SAVED_WRITE_RECORD_KIND = 1 | 4 | 8,
	SAVED_WRITE_NO_ROOM = 2, /* write_cache_write.lacks_room was set */
};

/* The head of a file's saved change. Its layout is part of the shared state. */
struct saved_write {
	uint64_t offset;
	int64_t stamp_ns;
	/* The latest log index that the mount knew when it accepted the data
	 * (core/resend.h). */
	uint64_t known_index;
	uint32_t uid;
	uint32_t gid;
	int32_t thread;
	uint8_t kind;
	uint8_t flags;
	/* For an append: the kernel has announced its write(2), and this part
	 * continues the previous one (record.h). */
	uint8_t is_announced;
	uint8_t goes_on;
};

/* Only releases up to 0.15 save these, with -o attr_writeback. If this program
 * takes over from such a release after a crash, it sends them. */
struct saved_attributes {
	int64_t atime_ns;
	int64_t mtime_ns;
	uint32_t set;
	uint32_t mode;
	uint32_t uid;
	uint32_t gid;
};

struct saved_write write_batch_head(const struct mountstate_change *change);

enum write_batch_state {
	WRITE_BATCH_WAITING = 0,
	WRITE_BATCH_SENDING,  /* a thread is passing it to libraftfs */
	WRITE_BATCH_SENT,     /* no thread waits for the answer yet */
	WRITE_BATCH_FETCHING, /* one thread waits for the answer */
};

/* The result for a program that sets attributes in the same command as the
 * data. */
struct write_batch_result {
	bool is_set;
	struct raftfs_attr attr;
};

struct write_batch {
	struct mountstate_change *changes; /* oldest first */
	uint64_t saved_bytes;		   /* the data in `changes` */
	/* The merged data of writes at offsets. */
	struct rangeset_batch ranges;
	/* The data of several appends, concatenated. */
	uint8_t *appended;
	struct change_write write;
	/* NULL if this process has not sent the batch. */
	struct raftfs_pending *pending;
	struct answer answer; /* the answer to the last attempt */

	/* The rest belongs to write_queue.c. */
	struct write_batch *prev, *next;
	enum write_batch_state state;
	uint64_t number;
	/* The node may delay its answer, because the batch is part of a
	 * stream. */
	bool may_be_held;
	int64_t stamp_ns;
	int64_t since_raw_ns; /* when its first byte was written */
	/* When to send the batch again; 0 if no attempt has failed. */
	int64_t retry_raw_ns;
	struct write_batch_result *result; /* may be NULL */
};

/* Makes a batch, which takes over `changes`; they must fit into one command.
 * `ranges` has their merged data, and is taken over too. If `ranges` is NULL,
 * this function merges the data itself. */
struct write_batch *write_batch_new(struct mountstate_change *changes,
				    const struct rangeset_batch *ranges);

/* Drops the changes of a command that has ended. */
void write_batch_drop(struct mountstate_change *changes,
		      struct saved_changes_list list);

/* Frees the batch, and drops its changes. No attempt may be under way. */
void write_batch_free(struct write_batch *batch,
		      struct saved_changes_list list);

/* Removes from *changes the writes that begin between the offsets `from` and
 * `to`, and returns them as a list. */
struct mountstate_change *write_batch_select(struct mountstate_change **changes,
					     uint64_t from, uint64_t to);

/* Returns true if the batch must not be sent in this session, because its data
 * is bound to another one. */
bool write_batch_is_fenced(const struct write_batch *batch, struct raftfs *fs,
			   uint64_t session);

/* Returns true if one of the two batches must be committed before the other is
 * sent. */
bool write_batch_conflict(const struct write_batch *a,
			  const struct write_batch *b);

bool write_batch_is_divisible(const struct write_batch *batch);

/* Frees the batch, and returns a list of simpler ones with its changes. */
struct write_batch *write_batch_divide(struct write_batch *batch);

/* --- one attempt: begin, await until it is true, end --- */

/* Sends the batch. This may block until the time limit. After an error, no
 * attempt is under way. */
RFS_MUST_USE enum rfs_err write_batch_begin(struct write_batch *batch,
					    struct raftfs *fs,
					    uint64_t session);

/* Waits for the answer for about CHANNEL_ASK_NS. Returns false if it has not
 * come yet. */
RFS_MUST_USE bool write_batch_await(struct write_batch *batch,
				    struct raftfs *fs);

/* Ends the attempt, and returns its result. It does not wait: an attempt
 * without an answer is given up. */
enum rfs_err write_batch_end(struct write_batch *batch, struct raftfs *fs);

/* Forgets a failed attempt, before the changes are sent again. */
void write_batch_reset(struct mountstate_change *changes);

#endif
