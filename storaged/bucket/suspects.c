/* Remembers failed reads by object, and repeats them beside a control read. */
#include "storaged/bucket/suspects.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/table.h"
#include "proto/object_name.h"
#include "storaged/bucket/store_route.h"
#include "storaged/core/objects/commands.h"
#include "storaged/disk/state.h"

#define SUSPECTS_MAX 4096u /* then the oldest one is forgotten */
#define EXAMINED_MAX 16u   /* at a time */
#define LOOKS_MAX    256u  /* records, in search of a control object */
#define TURN_SEC     0.05

#define PAUSE_FIRST_NS	 (100 * NS_PER_MS) /* doubles with each strike */
#define PAUSE_MAX_NS	 (5 * NS_PER_SEC)
#define EXPLICIT_STRIKES 5u
#define REFUSED_NS	 (10 * NS_PER_SEC)
#define LASTING_NS	 (30 * NS_PER_SEC)

#define READER_RETRY_NS (2 * NS_PER_SEC)
#define RETRY_NS	(30 * NS_PER_SEC)
/* objectd repeats a request that fails without a reason a dozen times. After so
 * many such chunks in a row, the others are not tried in the background. */
#define UNCLEAR_MAX 8u

enum verdict {
	VERDICT_OPEN,
	VERDICT_UNREPORTED, /* damaged, and the state does not say so yet */
	VERDICT_DAMAGED,
};

struct suspect {
	struct table_link link;
	struct suspect *prev, *next; /* in the queue, until VERDICT_DAMAGED */
	struct suspects *suspects;   /* NULL: it was forgotten while it asked */
	struct catalog_object object;
	enum verdict verdict;

	struct failed_read read; /* the first one, with the latest error */
	uint32_t *offsets;	 /* of the chunks that failed */
	uint32_t offset_count;
	char reason[BUCKET_FAULT_BYTES];
	uint32_t unclear_count;
	int64_t asked_raw_ns;

	bool is_asking;
	uint32_t strikes;
	uint32_t explicit_strikes;
	int64_t lasted_ns;
	int64_t round_raw_ns; /* when the pause before this round began */
	uint64_t control;     /* the object of this round's control read */
};

struct suspects {
	const struct objects_deps *deps;
	bool has_stopped;
	struct table table; /* by object */
	struct suspect *queue;
	struct ev_timer turn;
	uint64_t control_after; /* the control object is the next one */
	struct submit_once report;
	char damage_reason[BUCKET_FAULT_BYTES];
};

/* The store itself has said what is wrong. */
static bool is_explicit(enum rfs_err err)
{
	return err == RFS_ERR_NOENT || err == RFS_ERR_CORRUPT;
}

static bool hits_whole_object(enum rfs_err err)
{
	return err == RFS_ERR_NOENT || err == RFS_ERR_ACCESS;
}

static void note_reason(struct suspect *suspect, const char *reason)
{
	snprintf(suspect->reason, sizeof(suspect->reason), "%s",
		 reason != NULL ? reason : "the object has wrong bytes");
}

static void publish_reason(const struct suspect *suspect)
{
	memcpy(suspect->suspects->damage_reason, suspect->reason,
	       sizeof(suspect->reason));
}

static bool has_offset(const struct suspect *suspect, uint64_t offset)
{
	for (uint32_t i = 0; i < suspect->offset_count; i++)
		if (suspect->offsets[i] == offset)
			return true;
	return false;
}

static void forget(struct suspects *suspects, struct suspect *suspect)
{
	if (suspect->verdict != VERDICT_DAMAGED)
		DL_DELETE(suspects->queue, suspect);
	table_remove(&suspects->table, suspect);
	free(suspect->offsets);
	suspect->suspects = NULL;
	if (!suspect->is_asking)
		free(suspect);
}

/* So far a chunk may have failed only because of its neighbour. */
static void settle(struct suspect *suspect)
{
	if (suspect->verdict == VERDICT_DAMAGED)
		return;
	DL_DELETE(suspect->suspects->queue, suspect);
	suspect->verdict = VERDICT_DAMAGED;
	suspect->offset_count = 0;
}

/* --- the examination --- */

static void get(struct suspect *suspect, const struct catalog_object *object,
		uint64_t offset, uint32_t bytes, bucket_done *done)
{
	char name[OBJECT_NAME_BYTES];

	object_name_of(name, object->generation, false, object->id,
		       object->salt);
	suspect->is_asking = true;
	store_route_get(suspect->suspects->deps->route, name, offset, bytes,
			done, suspect);
}

/* False: the answer is of no use any more, and the suspect may be gone. */
static bool take_answer(struct suspect *suspect)
{
	suspect->is_asking = false;
	if (suspect->suspects != NULL)
		return !suspect->suspects->has_stopped &&
		       suspect->verdict == VERDICT_OPEN;
	free(suspect);
	return false;
}

static void strike(struct suspect *suspect)
{
	const enum rfs_err err = suspect->read.err;
	const int64_t lasting_ns =
		err == RFS_ERR_ACCESS ? REFUSED_NS : LASTING_NS;

	suspect->strikes++;
	suspect->explicit_strikes += is_explicit(err);
	suspect->lasted_ns += clock_raw_ns() - suspect->round_raw_ns;
	if (suspect->explicit_strikes < EXPLICIT_STRIKES &&
	    (suspect->strikes < 2 || suspect->lasted_ns < lasting_ns))
		return;
	suspect->verdict = VERDICT_UNREPORTED;
	publish_reason(suspect);
	log_error("object store: object %016" PRIx64 " %s: %s",
		  suspect->object.id,
		  err == RFS_ERR_NOENT ? "is missing"
		  : err == RFS_ERR_CORRUPT
			  ? "is cut off, or has wrong bytes"
			  : "cannot be read, although the store works",
		  suspect->reason);
}

static void on_control(void *ctx, enum rfs_err err, struct loan got)
{
	struct suspect *suspect = ctx;
	struct suspects *suspects = suspect->suspects;

	(void)got;
	if (!take_answer(suspect))
		return;
	if (err == RFS_ERR_OK &&
	    (store_probe_is_same_store(suspects->deps->store_probe) ||
	     store_route_has_peer(suspects->deps->route))) {
		strike(suspect);
	} else {
		suspect->explicit_strikes = 0;
		suspect->lasted_ns = 0;
		suspects->control_after = suspect->control;
		DL_DELETE(suspects->queue, suspect);
		DL_APPEND(suspects->queue, suspect);
	}
	suspect->round_raw_ns = clock_raw_ns();
}

/* An object with data that nothing is known against. False: there is none. */
static bool find_control(struct suspects *suspects,
			 struct catalog_object *object)
{
	bool is_found = false, has_wrapped = false;
	struct kv kv;

	if (state_begin_read(suspects->deps->state, &kv) != RFS_ERR_OK)
		return false;
	object->id = suspects->control_after;
	for (uint32_t i = 0; i < LOOKS_MAX && !is_found; i++) {
		if (catalog_next_object(&kv, object)) {
			is_found = object->live_bytes > 0 &&
				   !object->is_damaged &&
				   !suspects_has(suspects, object->id);
		} else if (has_wrapped) {
			break;
		} else {
			has_wrapped = true;
			object->id = 0;
		}
	}
	state_end_read(suspects->deps->state, &kv);
	if (!is_found)
		suspects->control_after = object->id;
	return is_found;
}

/* An error without a reason may hit all data, or all large reads, and spare the
 * identity. So its control is a like read of other data, if there is any. A
 * lifecycle rule or a policy may well refuse all data, and that is reported. */
static void read_control(struct suspect *suspect)
{
	struct catalog_object other;
	char name[OBJECT_NAME_BYTES];
	struct catalog catalog;
	const struct objects_deps *deps = suspect->suspects->deps;

	suspect->control = suspect->suspects->control_after;
	if (!is_explicit(suspect->read.err) &&
	    suspect->read.err != RFS_ERR_ACCESS &&
	    find_control(suspect->suspects, &other)) {
		suspect->control = other.id;
		get(suspect, &other, 0,
		    (uint32_t)MIN(suspect->read.bytes, other.bytes),
		    on_control);
	} else if (store_probe_catalog(deps->store_probe, &catalog)) {
		object_name_in(name, catalog.generation, OBJECT_NAME_IDENTITY);
		suspect->is_asking = true;
		store_route_get(deps->route, name, 0, 1, on_control, suspect);
	}
}

static void on_repeated(void *ctx, enum rfs_err err, struct loan got)
{
	struct suspect *suspect = ctx;
	uint8_t sha256[HASH_BYTES];

	if (!take_answer(suspect))
		return;
	note_reason(suspect,
		    err ? store_route_reason(suspect->suspects->deps->route)
			: NULL);
	if (err == RFS_ERR_OK && suspect->read.has_hash) {
		hash_bytes(got.data.data, got.data.bytes, sha256);
		if (memcmp(sha256, suspect->read.sha256, HASH_BYTES) != 0)
			err = RFS_ERR_CORRUPT;
	}
	if (err == RFS_ERR_OK) {
		forget(suspect->suspects, suspect);
		return;
	}
	suspect->read.err = err;
	read_control(suspect);
}

/* The log does not mark a dead object, which only a backup still reads. */
static void report(struct suspects *suspects, struct suspect *suspect)
{
	const struct objects_deps *deps = suspects->deps;
	struct catalog_object now;
	struct kv kv;

	if (state_begin_read(deps->state, &kv) != RFS_ERR_OK)
		return;
	const enum rfs_err err = catalog_object(&kv, suspect->object.id, &now);

	state_end_read(deps->state, &kv);
	if (err != RFS_ERR_OK || now.is_damaged || now.life != CATALOG_STORED)
		settle(suspect);
	else
		submit_once(deps->submit, &suspects->report,
			    &(struct command){.op = COMMAND_OBJECT,
					      .flags = OBJECT_OP_DAMAGED,
					      .target = now.id});
}

static void examine(struct suspects *suspects, struct suspect *suspect)
{
	const int64_t pause_ns =
		MIN(PAUSE_FIRST_NS << MIN(suspect->strikes, 8u), PAUSE_MAX_NS);

	if (suspect->is_asking)
		return;
	if (suspect->verdict == VERDICT_UNREPORTED)
		report(suspects, suspect);
	else if (!store_probe_is_good(suspects->deps->store_probe) &&
		 !store_route_has_peer(suspects->deps->route))
		suspect->round_raw_ns = clock_raw_ns();
	else if (clock_raw_ns() - suspect->round_raw_ns >= pause_ns)
		get(suspect, &suspect->object, suspect->read.offset,
		    suspect->read.bytes, on_repeated);
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct suspects *suspects = timer->data;
	struct suspect *suspect, *next;
	struct catalog catalog;
	uint32_t count = 0;

	(void)events;
	while (suspects->queue != NULL &&
	       !store_probe_catalog(suspects->deps->store_probe, &catalog))
		forget(suspects, suspects->queue);
	DL_FOREACH_SAFE (suspects->queue, suspect, next) {
		if (count++ == EXAMINED_MAX)
			break;
		examine(suspects, suspect);
	}
	if (suspects->queue == NULL)
		ev_timer_stop(loop, timer);
}

/* --- what readers report and ask --- */

static struct suspect *find(struct suspects *suspects,
			    const struct catalog_object *object)
{
	struct suspect *suspect = table_find(&suspects->table, object->id);

	if (suspect != NULL && object->is_damaged)
		settle(suspect);
	return suspect;
}

static struct suspect *make(struct suspects *suspects,
			    const struct catalog_object *object,
			    const struct failed_read *read)
{
	struct suspect *suspect = malloc(sizeof(*suspect));

	CHECK(suspect != NULL);
	if (table_count(&suspects->table) == SUSPECTS_MAX)
		forget(suspects, table_first(&suspects->table));
	*suspect = (struct suspect){.suspects = suspects,
				    .object = *object,
				    .read = *read,
				    .round_raw_ns = clock_raw_ns()};
	CHECK(table_add(&suspects->table, suspect, &suspect->link,
			&suspect->object.id));
	DL_APPEND(suspects->queue, suspect);
	if (!ev_is_active(&suspects->turn))
		ev_timer_again(suspects->deps->rt->loop, &suspects->turn);
	return find(suspects, object);
}

void suspects_add(struct suspects *suspects,
		  const struct catalog_object *object, uint64_t offset,
		  const struct failed_read *read)
{
	if (suspects->has_stopped)
		return;
	struct suspect *suspect = find(suspects, object);

	if (suspect == NULL)
		suspect = make(suspects, object, read);
	suspect->asked_raw_ns = clock_raw_ns();
	note_reason(suspect, read->reason);
	if (suspect->verdict == VERDICT_DAMAGED) {
		suspect->read.err = read->err;
		if (read->err != RFS_ERR_CLOSED)
			publish_reason(suspect);
	}
	if (has_offset(suspect, offset))
		return;
	/* This may be the beginning of an outage. */
	if (!is_explicit(read->err) && suspect->unclear_count++ < UNCLEAR_MAX)
		store_probe_doubt(suspects->deps->store_probe);
	suspect->offsets = reallocarray(
		suspect->offsets, suspect->offset_count + 1, sizeof(uint32_t));
	CHECK(suspect->offsets != NULL);
	suspect->offsets[suspect->offset_count++] = (uint32_t)offset;
}

bool suspects_clear(struct suspects *suspects, uint64_t id, uint64_t offset)
{
	struct suspect *suspect = table_find(&suspects->table, id);

	if (suspect == NULL)
		return false;
	suspect->unclear_count = 0;
	/* An open case ends by its own read, which may cover other chunks. */
	if (suspect->verdict != VERDICT_DAMAGED ||
	    !(hits_whole_object(suspect->read.err) ||
	      has_offset(suspect, offset)))
		return false;
	forget(suspects, suspect);
	return true;
}

enum rfs_err suspects_admit(struct suspects *suspects,
			    const struct catalog_object *object,
			    uint64_t offset, bool has_reader)
{
	struct suspect *suspect = find(suspects, object);

	if (suspect == NULL ||
	    !(hits_whole_object(suspect->read.err) ||
	      has_offset(suspect, offset) ||
	      (!has_reader && suspect->unclear_count >= UNCLEAR_MAX)))
		return RFS_ERR_OK;
	if (clock_raw_ns() - suspect->asked_raw_ns <
	    (has_reader ? READER_RETRY_NS : RETRY_NS))
		return suspect->read.err;
	suspect->asked_raw_ns = clock_raw_ns();
	return RFS_ERR_OK;
}

bool suspects_has(const struct suspects *suspects, uint64_t id)
{
	return table_find(&suspects->table, id) != NULL;
}

bool suspects_is_damaged(const struct suspects *suspects, uint64_t id)
{
	const struct suspect *suspect = table_find(&suspects->table, id);

	return suspect != NULL && suspect->verdict == VERDICT_DAMAGED;
}

const char *suspects_reason(const struct suspects *suspects, uint64_t id)
{
	const struct suspect *suspect = table_find(&suspects->table, id);

	return suspect != NULL ? suspect->reason : NULL;
}

const char *suspects_damage_reason(const struct suspects *suspects)
{
	return suspects->damage_reason;
}

struct suspects *suspects_new(const struct objects_deps *deps)
{
	struct suspects *suspects = calloc(1, sizeof(*suspects));

	if (suspects == NULL)
		return NULL;
	suspects->deps = deps;
	ev_timer_init(&suspects->turn, on_turn, 0., TURN_SEC);
	suspects->turn.data = suspects;
	return suspects;
}

void suspects_stop(struct suspects *suspects)
{
	if (suspects == NULL)
		return;
	suspects->has_stopped = true;
	ev_timer_stop(suspects->deps->rt->loop, &suspects->turn);
}

void suspects_free(struct suspects *suspects)
{
	struct suspect *suspect;

	if (suspects == NULL)
		return;
	while ((suspect = table_first(&suspects->table)))
		forget(suspects, suspect);
	table_fini(&suspects->table);
	free(suspects);
}
