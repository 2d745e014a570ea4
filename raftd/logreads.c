/* A list of readers; each is a job of the worker. */
#include "raftd/logreads.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "raftd/disk/wal_recall.h"

#define IDLE_NS (10 * NS_PER_SEC)

struct recall_job {
	struct work work; /* first: a struct work is cast to its job */
	struct recall_job *next;
	struct logreads *logreads;
	struct wal_recall *reader;
	bool busy, answering;
	struct raft_recall again;
	int64_t used_raw_ns;

	bool found; /* both places */
	struct backlog_place previous, first;
	struct raft_recalled answer;
	uint64_t readable_index; /* after a failed read; else 0 */
};

struct logreads {
	struct work_pool *worker;
	const struct backlog *backlog;
	char dir[WAL_PATH_BYTES];
	logreads_done *done;
	void *ctx;
	struct recall_job *jobs;
	uint64_t readable_index; /* there is damage before this entry */
};

static void read_entries(struct work *work)
{
	struct recall_job *job = (struct recall_job *)work;
	const struct backlog_place *place = &job->previous;

	if (!job->found)
		return;
	if (wal_recall_meta(job->reader, place, &job->answer.previous) ==
	    RFS_ERR_OK) {
		place = &job->first;
		job->answer.count = wal_recall_entries(job->reader, place,
						       &job->answer.entries);
	}
	if (job->answer.count == 0)
		job->readable_index =
			wal_recall_next_readable(job->reader, place);
}

/* The job stays busy meanwhile: the raft may ask again while its messages still
 * borrow the entries. That recall waits in `again`. */
static void on_read(struct work *work)
{
	struct recall_job *job = (struct recall_job *)work;
	struct logreads *logreads = job->logreads;

	if (job->readable_index > logreads->readable_index) {
		logreads->readable_index = job->readable_index;
		log_warn("log: entries before %" PRIu64 " cannot be read from "
			 "%s; a node that lacks them gets a snapshot",
			 job->readable_index, logreads->dir);
	}
	job->again.peer = RAFT_NOBODY;
	job->answering = true;
	if (!logreads->done(logreads->ctx, &job->answer))
		job->again = job->answer.asked;
	job->busy = job->answering = false;
	if (job->again.peer != RAFT_NOBODY)
		logreads_begin(logreads, &job->again);
}

/* A busy job of that peer is of an earlier term. */
static struct recall_job *job_for(struct logreads *logreads, uint32_t peer)
{
	struct recall_job *job;

	LL_FOREACH (logreads->jobs, job)
		if (job->answer.asked.peer == peer &&
		    (!job->busy || job->answering))
			return job;
	job = calloc(1, sizeof(*job));
	CHECK(job != NULL);
	job->work = (struct work){.run = read_entries, .done = on_read};
	job->logreads = logreads;
	job->reader = wal_recall_new(logreads->dir);
	CHECK(job->reader != NULL);
	LL_PREPEND(logreads->jobs, job);
	return job;
}

void logreads_begin(struct logreads *logreads, const struct raft_recall *recall)
{
	struct recall_job *job = job_for(logreads, recall->peer);
	const uint64_t index = recall->previous_index;

	if (job->answering) {
		job->again = *recall;
		return;
	}
	job->busy = true;
	job->used_raw_ns = clock_raw_ns();
	job->answer = (struct raft_recalled){.asked = *recall};
	job->readable_index = 0;
	job->found = index >= logreads->readable_index &&
		     backlog_find(logreads->backlog, index, recall->last_index,
				  &job->previous) &&
		     backlog_find(logreads->backlog, index + 1,
				  recall->last_index, &job->first);
	work_submit(logreads->worker, &job->work);
}

uint64_t logreads_first_index(const struct logreads *logreads)
{
	return MAX(backlog_first_index(logreads->backlog),
		   logreads->readable_index);
}

static void free_job(struct recall_job **link)
{
	struct recall_job *job = *link;

	*link = job->next;
	wal_recall_free(job->reader);
	free(job);
}

void logreads_free_idle(struct logreads *logreads, int64_t now_raw_ns)
{
	for (struct recall_job **link = &logreads->jobs; *link != NULL;) {
		if (!(*link)->busy &&
		    now_raw_ns - (*link)->used_raw_ns > IDLE_NS)
			free_job(link);
		else
			link = &(*link)->next;
	}
}

struct logreads *logreads_new(struct work_pool *worker,
			      const struct backlog *backlog, const char *dir,
			      logreads_done *done, void *ctx)
{
	struct logreads *logreads = malloc(sizeof(*logreads));

	if (logreads == NULL)
		return NULL;
	*logreads = (struct logreads){
		.worker = worker, .backlog = backlog, .done = done, .ctx = ctx};
	snprintf(logreads->dir, sizeof(logreads->dir), "%s", dir);
	return logreads;
}

void logreads_free(struct logreads *logreads)
{
	while (logreads != NULL && logreads->jobs != NULL)
		free_job(&logreads->jobs);
	free(logreads);
}
