/* The scrubber's rounds: a timer, one step on the worker thread, its result.
 *
 *	rest -> notes -> read ... -> read -> next segment ... -> rest
 *			   '-> bad -> rewrite -> read again
 *				  '-> cannot: ask for a snapshot, look further on
 */
#include "raftd/disk/scrub.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/os/log.h"
#include "common/units.h"
#include "raftd/disk/snapfile.h"
#include "raftd/disk/wal_scrub.h"

#define REWRITE_ENTRIES_MAX 4096
#define REWRITE_BYTES_MAX   (8 * MIB)
#define LEFT_MAX	    64

enum step { STEP_HARDSTATE, STEP_NOTE, STEP_READ, STEP_REWRITE_HEADER, STEP_REWRITE_RECORDS };

struct place {
	uint64_t seq;
	uint64_t offset;
};

struct scrub {
	struct work work; /* first: a struct work is cast to its scrub */
	struct ev_loop *ev;
	struct work_pool *worker;
	struct disk *disk;
	struct hardstate_file *hardstate;
	char dir[480];
	char note_path[480];
	double interval_sec;
	const struct scrub_events *events;
	void *ctx;
	ev_timer timer;
	struct scrub_counters counters;
	/* The latest damaged places that were not mended. Each pass meets them. */
	struct place left[LEFT_MAX];
	uint64_t left_count;
	bool is_passing;
	uint64_t next_number, number; /* of scrub_hurry(); 0: none */

	/* The segment being read; seq 0: between two passes. */
	struct wal_extent extent;
	struct wal_cursor cursor;
	bool tried; /* to rewrite what is at the cursor */

	/* The step under way. */
	enum step step;
	uint8_t *records;
	size_t records_bytes;
	bool was_bad; /* the hard state, or the note */
	enum rfs_err err;
};

static void again_in(struct scrub *scrub, double sec)
{
	ev_timer_stop(scrub->ev, &scrub->timer);
	ev_timer_set(&scrub->timer, sec, 0.);
	ev_timer_start(scrub->ev, &scrub->timer);
}

static double step_sec(const struct scrub *scrub)
{
	return scrub->number != 0 || scrub->next_number != 0 ? 0. :
							       SCRUB_STEP_SEC;
}

static void begin(struct scrub *scrub, enum step step)
{
	scrub->step = step;
	work_submit(scrub->worker, &scrub->work);
}

/* ---- on the worker thread ---- */

static void do_work(struct work *work)
{
	struct scrub *scrub = (struct scrub *)work;

	switch (scrub->step) {
	case STEP_HARDSTATE:
		scrub->err = hardstate_scrub(scrub->hardstate, &scrub->was_bad);
		break;
	case STEP_NOTE:
		scrub->err = snapfile_scrub_meta(scrub->note_path, &scrub->was_bad);
		break;
	case STEP_READ:
		scrub->err = wal_scrub(scrub->dir, &scrub->extent,
				       &scrub->cursor);
		break;
	case STEP_REWRITE_HEADER:
		scrub->err = wal_rewrite_header(scrub->dir, &scrub->extent);
		break;
	case STEP_REWRITE_RECORDS:
		scrub->err = wal_rewrite(scrub->dir, &scrub->extent,
					 &scrub->cursor, scrub->records,
					 scrub->records_bytes);
		break;
	}
}

/* ---- on the loop ---- */

static void begin_pass(struct scrub *scrub)
{
	scrub->is_passing = true;
	scrub->number = scrub->next_number;
	scrub->next_number = 0;
	begin(scrub, STEP_HARDSTATE);
}

static void end_pass(struct scrub *scrub)
{
	scrub->is_passing = false;
	scrub->extent.seq = 0;
	scrub->counters.passes++;
	if (scrub->number != 0)
		scrub->events->hurried_pass_ended(scrub->ctx, scrub->number);
	if (scrub->next_number != 0)
		again_in(scrub, 0.);
	else if (scrub->interval_sec > 0)
		again_in(scrub, scrub->interval_sec);
}

void scrub_hurry(struct scrub *scrub, uint64_t number)
{
	scrub->next_number = number;
	if (!scrub->is_passing)
		again_in(scrub, 0.);
}

static void next_segment(struct scrub *scrub)
{
	uint64_t seq = scrub->extent.seq;

	scrub->cursor = (struct wal_cursor){ 0 };
	scrub->tried = false;
	do {
		if (!disk_extent_after(scrub->disk, seq, &scrub->extent)) {
			end_pass(scrub);
			return;
		}
		seq = scrub->extent.seq;
	} while (scrub->extent.end < WAL_DATA_OFFSET);
	again_in(scrub, step_sec(scrub));
}

static void on_timer(struct ev_loop *ev, ev_timer *timer, int revents)
{
	struct scrub *scrub = timer->data;

	(void)ev;
	(void)revents;
	if (!scrub->is_passing)
		begin_pass(scrub);
	else
		begin(scrub, STEP_READ);
}

/* Entries from `index` on as records. False: the first is not there. */
static bool gather(struct scrub *scrub, uint64_t index)
{
	size_t bytes = 0;
	uint32_t count = 0;

	free(scrub->records);
	scrub->records = NULL;
	while (count < REWRITE_ENTRIES_MAX && bytes < REWRITE_BYTES_MAX) {
		const struct raft_entry *entry =
			scrub->events->entry(scrub->ctx, index + count);
		uint8_t *grown;

		if (entry == NULL)
			break;
		grown = realloc(scrub->records,
				bytes + wal_record_bytes(entry->bytes));
		if (grown == NULL)
			break;
		scrub->records = grown;
		wal_encode_entry(entry, grown + bytes);
		bytes += wal_record_bytes(entry->bytes);
		count++;
	}
	scrub->records_bytes = bytes;
	return count > 0;
}

static bool is_at_left_place(const struct scrub *scrub)
{
	for (size_t i = 0; i < LEFT_MAX; i++)
		if (scrub->left[i].seq == scrub->extent.seq &&
		    scrub->left[i].offset == scrub->cursor.offset)
			return true;
	return false;
}

/* Look on behind what cannot be put back. */
static void give_up(struct scrub *scrub)
{
	if (!is_at_left_place(scrub))
		scrub->left[scrub->left_count++ % LEFT_MAX] =
			(struct place){scrub->extent.seq, scrub->cursor.offset};
	scrub->tried = false;
	if (scrub->cursor.offset == 0) {
		scrub->cursor.offset = WAL_DATA_OFFSET;
		scrub->cursor.lost = true;
	} else {
		scrub->cursor.lost = true;
		scrub->cursor.offset += 8;
	}
	if (scrub->cursor.offset >= scrub->extent.end)
		next_segment(scrub);
	else
		again_in(scrub, step_sec(scrub));
}

static void cannot_mend(struct scrub *scrub)
{
	log_warn("scrub: segment %016jx cannot be repaired here: requesting a "
		 "snapshot that replaces it",
		 (uintmax_t)scrub->extent.seq);
	scrub->events->want_snapshot(scrub->ctx);
	give_up(scrub);
}

static void mend(struct scrub *scrub)
{
	uint64_t index = scrub->cursor.last_index + 1;

	scrub->counters.bad += !scrub->tried && !is_at_left_place(scrub);
	if (scrub->tried) {
		cannot_mend(scrub);
	} else if (scrub->cursor.offset == 0) {
		scrub->tried = true;
		if (scrub->extent.live)
			disk_remark(scrub->disk);
		begin(scrub, STEP_REWRITE_HEADER);
	} else if (index <= scrub->events->covered_index(scrub->ctx)) {
		log_notice("scrub: nothing is lost: a snapshot covers the "
			   "damaged part");
		give_up(scrub);
	} else if (gather(scrub, index)) {
		scrub->tried = true;
		begin(scrub, STEP_REWRITE_RECORDS);
	} else {
		cannot_mend(scrub);
	}
}

static void was_read(struct scrub *scrub)
{
	if (scrub->err == RFS_ERR_CORRUPT) {
		mend(scrub);
	} else if (scrub->err != RFS_ERR_OK ||
		   scrub->cursor.offset >= scrub->extent.end) {
		next_segment(scrub);
	} else {
		scrub->tried = false;
		again_in(scrub, step_sec(scrub));
	}
}

static void was_rewritten(struct scrub *scrub)
{
	free(scrub->records);
	scrub->records = NULL;
	if (scrub->err == RFS_ERR_IO)
		disk_die();
	if (scrub->err == RFS_ERR_NOSPC) {
		next_segment(scrub); /* the next pass finds it again */
		return;
	}
	if (scrub->err != RFS_ERR_OK) {
		cannot_mend(scrub);
		return;
	}
	scrub->counters.mended++;
	log_notice("scrub: segment %016jx repaired at offset %ju",
		   (uintmax_t)scrub->extent.seq,
		   (uintmax_t)scrub->cursor.offset);
	/* Read again, when the writer has seen to the marks too. */
	again_in(scrub, scrub->step == STEP_REWRITE_HEADER ? 1. : step_sec(scrub));
}

static void count_small_file(struct scrub *scrub)
{
	scrub->counters.bad += scrub->was_bad;
	scrub->counters.mended += scrub->was_bad && scrub->err == RFS_ERR_OK;
}

static void hardstate_was_read(struct scrub *scrub)
{
	if (scrub->err == RFS_ERR_IO)
		disk_die();
	count_small_file(scrub);
	begin(scrub, STEP_NOTE);
}

/* The next snapshot writes both copies. */
static void note_was_read(struct scrub *scrub)
{
	if (scrub->err != RFS_ERR_OK)
		scrub->events->want_snapshot(scrub->ctx);
	count_small_file(scrub);
	next_segment(scrub);
}

static void on_done(struct work *work)
{
	struct scrub *scrub = (struct scrub *)work;

	if (scrub->step == STEP_HARDSTATE)
		hardstate_was_read(scrub);
	else if (scrub->step == STEP_NOTE)
		note_was_read(scrub);
	else if (scrub->step == STEP_READ)
		was_read(scrub);
	else
		was_rewritten(scrub);
}

struct scrub *scrub_new(struct ev_loop *ev, struct work_pool *worker,
			struct disk *disk, struct hardstate_file *hardstate,
			const char *dir, int64_t interval_ns,
			const struct scrub_events *events, void *ctx)
{
	struct scrub *scrub = calloc(1, sizeof(*scrub));

	if (scrub == NULL)
		return NULL;
	scrub->work.run = do_work;
	scrub->work.done = on_done;
	scrub->ev = ev;
	scrub->worker = worker;
	scrub->disk = disk;
	scrub->hardstate = hardstate;
	snprintf(scrub->dir, sizeof(scrub->dir), "%s/wal", dir);
	snprintf(scrub->note_path, sizeof(scrub->note_path), "%s/snapshot.meta", dir);
	scrub->interval_sec = (double)interval_ns / (double)NS_PER_SEC;
	scrub->events = events;
	scrub->ctx = ctx;
	ev_timer_init(&scrub->timer, on_timer, 0., 0.);
	scrub->timer.data = scrub;
	if (interval_ns > 0)
		again_in(scrub, scrub->interval_sec);
	return scrub;
}

const struct scrub_counters *scrub_counters(const struct scrub *scrub)
{
	return &scrub->counters;
}

void scrub_free(struct scrub *scrub)
{
	if (scrub == NULL)
		return;
	ev_timer_stop(scrub->ev, &scrub->timer);
	free(scrub->records);
	free(scrub);
}
