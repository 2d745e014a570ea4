/* The mount's write-back: one queue of everything that programs have an answer
 * for and the cluster lacks, each with the time when it is due.
 *
 * An owner keeps its data, and queues an item. When that is due, the queue
 * takes it out and calls the owner's function, which sends, waits, and queues
 * it again if something is left.
 *
 * Each kind is flushed by a thread of its own, because a flush can wait for
 * long: file data waits for this mount's held changes (H3), and for holds of
 * other mounts. With one thread, a delegation could be neither renewed nor
 * returned meanwhile, and its changes would be lost.
 *
 * Thread-safe. Any lock may be held for a call, except for flush_queue_stop().
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_FLUSH_QUEUE_H
#define RAFTFS_CLIENT_MOUNT_FILE_FLUSH_QUEUE_H

#include <stddef.h>

#include "client/mount/base/worker_thread.h"

/* At most so many items are flushed together. */
#define FLUSH_QUEUE_ROUND_MAX 256u

enum flush_kind {
	FLUSH_DATA = 0, /* an open file's write cache */
	FLUSH_HELD,	/* the outbox and the lease of the delegation */
	FLUSH_ATIME,
	FLUSH_KINDS,
};

/* The owner sets kind and key, and zeroes the rest. */
struct flush_item {
	enum flush_kind kind;
	uint64_t key;
	_Atomic bool is_queued;
	int64_t due_raw_ns;
	struct flush_item *prev, *next;
};

/* Flush the items with these keys. It is called without locks, and the items
 * may have been freed since they were due. */
typedef void flush_run(void *ctx, const uint64_t *keys, size_t count);

struct flush_queue {
	pthread_mutex_t lock; /* items, and each awake_raw_ns */
	struct flush_item *items;
	struct flush_worker {
		struct flush_queue *queue;
		enum flush_kind kind;
		flush_run *run;
		void *ctx;
		int64_t awake_raw_ns; /* it needs no wake for later items */
		struct worker_thread thread;
	} workers[FLUSH_KINDS];
};

void flush_queue_init(struct flush_queue *queue);

/* Call before the first item of the kind. */
void flush_queue_serve(struct flush_queue *queue, enum flush_kind kind,
		       flush_run *run, void *ctx);

/* Start the kind's thread before its first item does. False: it cannot run. */
bool flush_queue_start(struct flush_queue *queue, enum flush_kind kind);

/* Have the item flushed at this time at the latest; 0: now, INT64_MAX: never.
 */
void flush_queue_add(struct flush_queue *queue, struct flush_item *item,
		     int64_t due_raw_ns);

/* Call before the item is freed. It need not be queued. */
void flush_queue_remove(struct flush_queue *queue, struct flush_item *item);

/* Wait for the flush of this kind that is under way; there will be no other. */
void flush_queue_stop(struct flush_queue *queue, enum flush_kind kind);

#endif
