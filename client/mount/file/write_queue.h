/* Sends the write commands of one file to the cluster, and keeps each until it
 * is committed or lost (rules Q3, Q8 and Q9, MOUNT.md).
 *
 *	WAITING ---> SENDING ---> SENT <---> FETCHING ---> committed
 *	   ^            |                       |
 *	   +------------+-----------------------+--------> lost
 *	      again, or divided
 *
 * Commands leave in their order, several at a time. A command that conflicts
 * with an earlier one waits until that one has ended.
 *
 * The queue has no thread: a thread that waits for the queue does its work. A
 * command in flight has no time limit, but the waiting thread has one. If that
 * limit passes, or the waiting program is killed, all commands stay in the
 * queue.
 *
 * The caller holds queue->lock. A function that waits releases it meanwhile.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_WRITE_QUEUE_H
#define RAFTFS_CLIENT_MOUNT_FILE_WRITE_QUEUE_H

#include <pthread.h>

#include "client/mount/file/write_batch.h"

/* Each file may have WRITE_QUEUE_SHARE commands in flight. It may have more
 * only while all files together have fewer than WRITE_QUEUE_WIDTH. Several
 * writers keep the cluster busy anyway, and more requests would only reach the
 * node's limits (storage.flight_per_user). */
#define WRITE_QUEUE_WIDTH CHANGE_STREAM_WIDTH
#define WRITE_QUEUE_SHARE 8u

/* Called when a command is committed, or is lost with the error `err`. The
 * batch has left the queue, and the callee frees it. */
typedef void write_queue_ended(void *ctx, struct write_batch *batch,
			       enum rfs_err err);

struct write_queue {
	write_queue_ended *ended;
	void *ctx;
	struct page_bases *bases;
	const struct mountstate_file *saved;
	/* Tries to get the file's delegation, so that other clients stop
	 * changing the file. Called without the lock. May be NULL. */
	void (*exclude)(void *ctx, struct raftfs *fs, uint64_t ino);
	void *exclude_ctx;
	/* If true, each command sets the file's times to when the program wrote
	 * the data, and not to when it is committed. Programs may have seen
	 * those times already. */
	_Atomic bool sends_stamps;

	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct write_batch *batches; /* oldest first */
	/* Batches are numbered from 1; this is the number of the latest one. */
	uint64_t number;
	/* The number of the latest batch for whose end a program has waited. */
	uint64_t awaited;
	uint64_t ended_count;
	/* The last attempt has found that another host has the exclusive right
	 * (delegation) to the file (M11). */
	_Atomic bool has_met_holder;
	uint64_t held_up_tries;
};

/* Returns true if the commands wait for another host to give up its delegation
 * of the file. Needs no lock. */
bool write_queue_is_held_up(const struct write_queue *queue);

/* Returns when a queue that waits for another host's delegation should try
 * again. */
int64_t write_queue_retry_raw_ns(const struct write_queue *queue);

/* Appends a batch; never waits. is_sent says that the previous process of the
 * mount has already sent it. */
void write_queue_add(struct write_queue *queue, struct write_batch *batch,
		     bool is_sent);

/* Sends all commands that need not wait for an earlier answer. Returns false if
 * the cluster cannot be reached. */
bool write_queue_send(struct write_queue *queue, struct raftfs *fs);

enum write_queue_goal {
	WRITE_QUEUE_SENT,
	WRITE_QUEUE_ENDED,
	/* Like WRITE_QUEUE_ENDED (committed or lost), but the mount waits for
	 * its own purposes, and not for a program. */
	WRITE_QUEUE_SETTLED,
};

/* Sends commands and collects answers until all commands that are in the queue
 * now have reached `goal`. Returns TIMEDOUT in three cases:
 * - no command has ended for limit_ns;
 * - the caller has given up (hard.h);
 * - the caller stops waiting for another host's delegation (struct
 *   holder_wait).
 */
RFS_MUST_USE enum rfs_err write_queue_await(struct write_queue *queue,
					    struct raftfs *fs,
					    enum write_queue_goal goal,
					    int64_t limit_ns);

/* Gives up all commands that have no answer yet as lost. */
void write_queue_abandon(struct write_queue *queue, struct raftfs *fs);

#endif
