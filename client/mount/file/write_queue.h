/* The commands of one write cache, until each is committed or lost (rules Q3,
 * Q8 and Q9, MOUNT.md).
 *
 *	WAITING ---> SENDING ---> SENT <---> FETCHING ---> committed
 *	   ^            |                       |
 *	   +------------+-----------------------+--------> lost
 *	      again, or divided
 *
 * Commands leave in their order, several at a time. One that conflicts with an
 * earlier one waits for its end.
 *
 * The queue has no thread: whoever waits for it does its work. A command in
 * flight has no time limit. The waiting thread has one, and when that passes,
 * or its program is killed, everything stays in the queue.
 *
 * The caller holds queue->lock. Waits give it up meanwhile.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_WRITE_QUEUE_H
#define RAFTFS_CLIENT_MOUNT_FILE_WRITE_QUEUE_H

#include <pthread.h>

#include "client/mount/file/write_batch.h"

/* A file has more than its share in flight only while all files together have
 * less than WRITE_QUEUE_WIDTH. Several writers keep the cluster busy anyway,
 * and more requests would only reach the node's limits
 * (storage.flight_per_user). */
#define WRITE_QUEUE_WIDTH CHANGE_STREAM_WIDTH
#define WRITE_QUEUE_SHARE 8u

/* A command is committed, or with an error lost. It has left the queue, and the
 * callee frees it. */
typedef void write_queue_ended(void *ctx, struct write_batch *batch,
			       enum rfs_err err);

struct write_queue {
	write_queue_ended *ended;
	void *ctx;
	_Atomic bool sends_stamps; /* programs may have seen them */

	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct write_batch *batches; /* oldest first */
	uint64_t number;	     /* of the latest; they count from 1 */
	uint64_t awaited; /* the latest for whose end a program has waited */
	uint64_t ended_count;
	/* Until then, the commands count as waiting for a holder (M11). */
	_Atomic int64_t held_up_until_raw_ns;
	uint64_t held_up_tries;
};

/* Do the commands wait for another host's delegation? Needs no lock. */
bool write_queue_is_held_up(const struct write_queue *queue);

/* The time of the next work on a queue that is held up. */
int64_t write_queue_retry_raw_ns(const struct write_queue *queue);

/* Has the cluster refused ranges lately? */
bool write_queue_must_be_plain(void);

/* is_sent: by the last process. Never waits. */
void write_queue_add(struct write_queue *queue, struct write_batch *batch,
		     bool is_sent);

/* Sends what needs no answer first. False: the cluster cannot be reached. */
bool write_queue_send(struct write_queue *queue, struct raftfs *fs);

enum write_queue_goal {
	WRITE_QUEUE_SENT,
	WRITE_QUEUE_ENDED,
	WRITE_QUEUE_SETTLED, /* ended, but no program waits for that */
};

/* Works until the present commands have reached the goal. TIMEDOUT: none has
 * ended for limit_ns, or the caller has given up (hard.h), or gives way to a
 * holder (struct holder_wait). */
RFS_MUST_USE enum rfs_err write_queue_await(struct write_queue *queue,
					    struct raftfs *fs,
					    enum write_queue_goal goal,
					    int64_t limit_ns);

/* All commands without an answer are lost. */
void write_queue_abandon(struct write_queue *queue, struct raftfs *fs);

#endif
