/* Counts the workers that wait for reads, and queues further slow reads. */
#include "client/mount/file/slow_reads.h"

#define WAITING_MAX 16u /* of the 32 workers */
#define THREADS	    16u

void slow_reads_init(struct slow_reads *reads)
{
	*reads = (struct slow_reads){.pool = NULL};
	pthread_mutex_init(&reads->lock, NULL);
}

void slow_reads_stop(struct slow_reads *reads)
{
	reads->is_stopping = true;
	pool_free(reads->pool);
	reads->pool = NULL;
}

bool slow_reads_enter(struct slow_reads *reads)
{
	if (reads->waiting_count++ < WAITING_MAX)
		return true;
	slow_reads_leave(reads);
	return false;
}

void slow_reads_leave(struct slow_reads *reads)
{
	reads->waiting_count--;
}

bool slow_reads_queue(struct slow_reads *reads, pool_run *run,
		      struct pool_task *task)
{
	pthread_mutex_lock(&reads->lock);
	if (reads->pool == NULL)
		reads->pool = pool_new(THREADS, run, reads);
	struct pool *pool = reads->pool;

	pthread_mutex_unlock(&reads->lock);
	if (pool != NULL)
		pool_append(pool, task);
	return pool != NULL;
}
