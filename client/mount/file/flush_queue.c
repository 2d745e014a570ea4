/* The list of items that wait for their write-back, and the threads' turns. */
#include "client/mount/file/flush_queue.h"

#include "common/list.h"
#include "common/os/clock.h"

/* Under the lock. */
static void take_out(struct flush_queue *queue, struct flush_item *item)
{
	DL_DELETE(queue->items, item);
	item->is_queued = false;
}

/* Under the lock. Returns how many are due; if none is, the worker may sleep.
 */
static size_t take_due(struct flush_worker *worker, int64_t now_ns,
		       uint64_t keys[FLUSH_QUEUE_ROUND_MAX])
{
	struct flush_item *item, *next;
	int64_t next_ns = INT64_MAX;
	size_t count = 0;

	DL_FOREACH_SAFE (worker->queue->items, item, next) {
		if (item->kind != worker->kind)
			continue;
		if (item->due_raw_ns <= now_ns) {
			keys[count++] = item->key;
			take_out(worker->queue, item);
		} else if (item->due_raw_ns < next_ns) {
			next_ns = item->due_raw_ns;
		}
		if (count == FLUSH_QUEUE_ROUND_MAX)
			break;
	}
	worker->awake_raw_ns = count > 0 ? 0 : next_ns;
	return count;
}

static int64_t turn(void *ctx)
{
	struct flush_worker *worker = ctx;
	const int64_t now_ns = clock_raw_ns();
	uint64_t keys[FLUSH_QUEUE_ROUND_MAX];

	pthread_mutex_lock(&worker->queue->lock);
	const size_t count = take_due(worker, now_ns, keys);
	const int64_t awake_ns = worker->awake_raw_ns;

	pthread_mutex_unlock(&worker->queue->lock);
	if (count == 0)
		return awake_ns == INT64_MAX ? -1 : awake_ns - now_ns;
	worker->run(worker->ctx, keys, count);
	return 0;
}

void flush_queue_init(struct flush_queue *queue)
{
	pthread_mutex_init(&queue->lock, NULL);
	queue->items = NULL;
	for (enum flush_kind kind = 0; kind < FLUSH_KINDS; kind++) {
		struct flush_worker *worker = &queue->workers[kind];

		*worker = (struct flush_worker){.queue = queue,
						.kind = kind,
						.awake_raw_ns = INT64_MAX};
		worker_thread_init(&worker->thread, turn, worker);
	}
}

void flush_queue_serve(struct flush_queue *queue, enum flush_kind kind,
		       flush_run *run, void *ctx)
{
	queue->workers[kind].run = run;
	queue->workers[kind].ctx = ctx;
}

bool flush_queue_start(struct flush_queue *queue, enum flush_kind kind)
{
	return worker_thread_wake(&queue->workers[kind].thread);
}

/* If the thread cannot start, the next item tries again. */
void flush_queue_add(struct flush_queue *queue, struct flush_item *item,
		     int64_t due_raw_ns)
{
	struct flush_worker *worker = &queue->workers[item->kind];

	if (due_raw_ns == INT64_MAX)
		return;
	pthread_mutex_lock(&queue->lock);
	if (!item->is_queued || due_raw_ns < item->due_raw_ns)
		item->due_raw_ns = due_raw_ns;
	if (!item->is_queued)
		DL_APPEND(queue->items, item);
	item->is_queued = true;
	if (due_raw_ns < worker->awake_raw_ns &&
	    worker_thread_wake(&worker->thread))
		worker->awake_raw_ns = due_raw_ns;
	pthread_mutex_unlock(&queue->lock);
}

void flush_queue_remove(struct flush_queue *queue, struct flush_item *item)
{
	pthread_mutex_lock(&queue->lock);
	if (item->is_queued)
		take_out(queue, item);
	pthread_mutex_unlock(&queue->lock);
}

void flush_queue_stop(struct flush_queue *queue, enum flush_kind kind)
{
	worker_thread_stop(&queue->workers[kind].thread);
}
