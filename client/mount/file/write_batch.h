/* One command of a write cache, with the saved changes that it carries. It can
 * be sent any number of times, and the next process can rebuild it from those
 * changes. One thread at a time. */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_WRITE_BATCH_H
#define RAFTFS_CLIENT_MOUNT_FILE_WRITE_BATCH_H

#include "client/lib/answer.h"
#include "client/lib/change.h"
#include "client/mount/base/saved_changes.h"
#include "client/mount/core/rangeset.h"

/* These numbers are stored. */
enum saved_write_kind {
	SAVED_WRITE_AT = 0, /* the data lies in one window */
	SAVED_WRITE_APPEND = 1,
	SAVED_WRITE_ATTRIBUTES = 2, /* the data is a struct saved_attributes */
};

/* Bits; stored as well. */
enum saved_write_flag {
	SAVED_WRITE_RECORD_KIND = 1 | 4 | 8, /* an enum record_kind */
	SAVED_WRITE_NO_ROOM = 2, /* as lacks_room of struct write_cache_write */
};

/* The head of a file's saved change. Its layout is part of the shared state. */
struct saved_write {
	uint64_t offset;
	int64_t stamp_ns;
	uint64_t known_index; /* core/resend.h */
	uint32_t uid;
	uint32_t gid;
	int32_t thread;
	uint8_t kind;
	uint8_t flags;
	uint8_t is_announced; /* these two: record.h */
	uint8_t goes_on;
};

/* Only releases up to 0.15 save these, with -o attr_writeback. This program
 * meets them if it replaces such a process after a crash, and sends them. */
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
	WRITE_BATCH_SENDING,  /* a thread hands it to libraftfs */
	WRITE_BATCH_SENT,     /* nobody waits for the answer yet */
	WRITE_BATCH_FETCHING, /* one thread does */
};

/* For a program that waits for attributes which go with the data. */
struct write_batch_result {
	bool is_set;
	struct raftfs_attr attr;
};

struct write_batch {
	struct mountstate_change *changes; /* oldest first */
	uint64_t saved_bytes;		   /* of those */
	struct rangeset_batch ranges;	   /* of writes at offsets */
	uint8_t *appended;		   /* of several appends, end to end */
	struct change_write write;
	struct raftfs_pending *pending; /* NULL: this process has not sent it */
	struct answer answer;		/* to its last attempt */

	/* The rest belongs to write_queue.c. */
	struct write_batch *prev, *next;
	enum write_batch_state state;
	uint64_t number;
	bool may_be_held; /* by the node, as part of a stream */
	int64_t stamp_ns;
	int64_t since_raw_ns;		   /* when its first byte was written */
	int64_t retry_raw_ns;		   /* 0: no attempt has failed */
	struct write_batch_result *result; /* may be NULL */
};

/* Takes over changes that fit into one command. ranges has their merged data,
 * and is taken over too; NULL: merge it here. */
struct write_batch *write_batch_new(struct mountstate_change *changes,
				    const struct rangeset_batch *ranges);

/* Drops the changes of a command that has ended. */
void write_batch_drop(struct mountstate_change *changes,
		      struct saved_changes_list list);

/* Drops the changes too. No attempt may be under way. */
void write_batch_free(struct write_batch *batch,
		      struct saved_changes_list list);

/* Moves the writes that begin between these offsets out of a list. */
struct mountstate_change *write_batch_select(struct mountstate_change **changes,
					     uint64_t from, uint64_t to);

/* Does a fence keep it from being sent in this session? */
bool write_batch_is_fenced(const struct write_batch *batch, struct raftfs *fs,
			   uint64_t session);

/* Must one of the two be committed before the other is sent? */
bool write_batch_conflict(const struct write_batch *a,
			  const struct write_batch *b);

bool write_batch_is_divisible(const struct write_batch *batch);

/* Frees the batch, and returns a list of simpler ones with its changes. */
struct write_batch *write_batch_divide(struct write_batch *batch);

/* --- one attempt: begin, await until it is true, end --- */

/* It may wait for the time limit. After an error, no attempt is under way. */
RFS_MUST_USE enum rfs_err write_batch_begin(struct write_batch *batch,
					    struct raftfs *fs,
					    uint64_t session);

/* Waits about CHANNEL_ASK_NS. False: there is no answer yet. */
RFS_MUST_USE bool write_batch_await(struct write_batch *batch,
				    struct raftfs *fs);

/* Does not wait; without an answer, the attempt is given up. */
enum rfs_err write_batch_end(struct write_batch *batch, struct raftfs *fs);

/* Forgets a failed attempt, before the changes are sent again. */
void write_batch_reset(struct mountstate_change *changes);

#endif
