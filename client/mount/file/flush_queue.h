/* The mount's write-back: one queue of everything that was acknowledged to
 * programs but is not in the cluster yet. Each item has a time when it is due.
 *
 * An owner keeps its data, and queues an item. When the item is due, the queue
 * removes it and calls the owner's function. That function sends the data,
 * waits for the answer, and queues the item again if data is left.
 *
 * Each kind of item is flushed by a thread of its own, because a flush can wait
 * for long: file data waits for this mount's delegated changes (H3), and for
 * delegations of other mounts. With one thread, a delegation could be neither
 * renewed nor returned meanwhile, and its changes would be lost.
 *
 * Thread-safe. Any lock may be held for a call, except for flush_queue_stop().
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_FLUSH_QUEUE_H
#define RAFTFS_CLIENT_MOUNT_FILE_FLUSH_QUEUE_H

#include <stddef.h>

#include "client/mount/base/worker_thread.h"

/* The most items that are flushed together. */
#define FLUSH_QUEUE_ROUND_MAX 256u

enum flush_kind {
	FLUSH_DATA = 0, /* an open file's write cache */
	/* The directory delegation's unsent changes, and the renewal of its
	 * lease. */
	FLUSH_HELD,
	FLUSH_ATIME,
	FLUSH_KINDS,
};

/* Something that must be flushed. Its owner sets `kind` and `key`, and zeroes
 * the rest. */
struct flush_item {
	enum flush_kind kind;
	uint64_t key;
	_Atomic bool is_queued;
	int64_t due_raw_ns;
	struct flush_item *prev, *next;
};

/* Flushes the items with these keys. The queue calls this function without
 * locks. The items may have been freed since they became due. */
typedef void flush_run(void *ctx, const uint64_t *keys, size_t count);

struct flush_queue {
	pthread_mutex_t lock; /* protects `items` and each awake_raw_ns */
	struct flush_item *items;
	struct flush_worker {
		struct flush_queue *queue;
		enum flush_kind kind;
		flush_run *run;
		void *ctx;
		/* The time at which the thread will wake up anyway. Adding an
		 * item that is due later need not wake the thread. */
		int64_t awake_raw_ns;
		struct worker_thread thread;
	} workers[FLUSH_KINDS];
};

void flush_queue_init(struct flush_queue *queue);

/* Sets the function that flushes items of this kind. Call it before the first
 * such item is added. */
void flush_queue_serve(struct flush_queue *queue, enum flush_kind kind,
		       flush_run *run, void *ctx);

/* Starts the kind's thread now, and not only at its first item. Returns false
 * if the thread cannot start. */
bool flush_queue_start(struct flush_queue *queue, enum flush_kind kind);

/* Schedules the item's flush for due_raw_ns at the latest. 0 means now, and
 * INT64_MAX means never. */
void flush_queue_add(struct flush_queue *queue, struct flush_item *item,
		     int64_t due_raw_ns);

/* Removes the item from the queue if it is queued. Call it before the item is
 * freed. */
void flush_queue_remove(struct flush_queue *queue, struct flush_item *item);

/* Waits until a running flush of this kind has ended. No further flush of this
 * kind follows. */
void flush_queue_stop(struct flush_queue *queue, enum flush_kind kind);

#endif
