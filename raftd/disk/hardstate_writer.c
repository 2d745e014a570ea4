/* One record at a time on a worker thread; a full disk is tried again. */
#include "raftd/disk/hardstate_writer.h"

#include <stdlib.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/log.h"
#include "common/os/work.h"

#define ROOM_RETRY_SEC 0.2

struct hardstate_writer {
	struct work work; /* first: the work is its writer's */
	struct ev_loop *ev;
	struct work_pool *pool;
	struct hardstate_file *file;
	hardstate_written *written;
	void *ctx;
	struct hardstate state;
	enum rfs_err err;
	bool begun;
	bool full;
	bool stopping;
	ev_timer retry;
};

static void write_state(struct work *work)
{
	struct hardstate_writer *writer = (struct hardstate_writer *)work;

	writer->err = hardstate_write(writer->file, &writer->state);
	if (writer->err == RFS_ERR_OK || writer->err == RFS_ERR_NOSPC)
		return;
	log_error("stopping: after a failed write or sync term and vote must "
		  "be read again");
	_exit(EXIT_FAILURE);
}

static void note_room(struct hardstate_writer *writer, bool full)
{
	if (full && !writer->full)
		log_error("disk full: term and vote cannot be written; this "
			  "node neither votes nor leads until there is room");
	else if (!full && writer->full)
		log_notice("there is free space again for term and vote");
	writer->full = full;
}

static void on_written(struct work *work)
{
	struct hardstate_writer *writer = (struct hardstate_writer *)work;

	note_room(writer, writer->err == RFS_ERR_NOSPC);
	if (writer->stopping)
		return;
	if (writer->full) {
		ev_timer_set(&writer->retry, ROOM_RETRY_SEC, 0.);
		ev_timer_start(writer->ev, &writer->retry);
		return;
	}
	writer->begun = false;
	writer->written(writer->ctx);
}

static void on_retry(struct ev_loop *ev, ev_timer *timer, int revents)
{
	struct hardstate_writer *writer = timer->data;

	(void)ev;
	(void)revents;
	work_submit(writer->pool, &writer->work);
}

struct hardstate_writer *hardstate_writer_new(struct ev_loop *ev,
					      struct hardstate_file *file,
					      hardstate_written *written,
					      void *ctx)
{
	struct hardstate_writer *writer = calloc(1, sizeof(*writer));

	if (writer == NULL)
		return NULL;
	writer->pool = work_pool_new(ev, 1);
	if (writer->pool == NULL) {
		free(writer);
		return NULL;
	}
	writer->ev = ev;
	writer->file = file;
	writer->written = written;
	writer->ctx = ctx;
	writer->work.run = write_state;
	writer->work.done = on_written;
	ev_timer_init(&writer->retry, on_retry, ROOM_RETRY_SEC, 0.);
	writer->retry.data = writer;
	return writer;
}

void hardstate_writer_begin(struct hardstate_writer *writer,
			    const struct hardstate *state)
{
	CHECK(!writer->begun);
	writer->begun = true;
	writer->state = *state;
	work_submit(writer->pool, &writer->work);
}

bool hardstate_writer_is_full(const struct hardstate_writer *writer)
{
	return writer->full;
}

void hardstate_writer_free(struct hardstate_writer *writer)
{
	if (writer == NULL)
		return;
	writer->stopping = true;
	ev_timer_stop(writer->ev, &writer->retry);
	work_pool_free(writer->pool);
	free(writer);
}
