/* Turns the store on and off, and reports on it. */
#include "storaged/objects/objects_control.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "proto/object_name.h"
#include "storaged/bucket/store_route.h"
#include "storaged/core/objects/backlog_wait.h"
#include "storaged/core/objects/commands.h"
#include "storaged/counters.h"
#include "storaged/log/submit.h"
#include "storaged/objects/archiver.h"
#include "storaged/objects/object_scrub.h"
#include "storaged/data/cache.h"
#include "storaged/peer/members.h"
#include "storaged/log/read_barrier.h"
#include "storaged/disk/state.h"

#define ORDER(name) DISTRIBUTED_FS__OBJECTS_ORDER__OBJECTS_##name
#define INTERRUPTED "not all lost objects are listed yet; run: raftfs scrub"

struct task {
	struct objects_control *control;
	struct control_question *question;
	DistributedFs__ObjectsOrder order;
	bool is_forced;
	struct catalog_on on;
	struct catalog_object lost; /* the last that was reported */
};

static void finish(struct task *task, enum rfs_err err, const char *reason)
{
	DistributedFs__ControlReply reply = DISTRIBUTED_FS__CONTROL_REPLY__INIT;

	reply.reason = (char *)reason;
	control_reply_settle(&reply, err);
	if (!task->control->has_stopped)
		control_question_answer(task->question, &reply);
	free(task);
}

/* STALE: another order came between, and a repeat sees it. */
static void on_applied(void *ctx, enum rfs_err err,
		       const struct machine_result *result)
{
	if (err == RFS_ERR_OK)
		err = result->err == RFS_ERR_STALE ? RFS_ERR_BUSY : result->err;
	finish(ctx, err, "");
}

static void give(struct task *task, struct command command)
{
	submit_command(task->control->deps->submit, &command, on_applied, task);
}

static void give_step(struct task *task, enum catalog_op op,
		      const struct catalog *seen)
{
	const struct catalog_step step = {.op = op,
					  .generation = seen->generation,
					  .mode_index = seen->mode_index};

	give(task, catalog_step_command(&step));
}

static void on_founded(void *ctx, enum rfs_err err)
{
	struct task *task = ctx;

	if (err != RFS_ERR_OK || task->control->has_stopped)
		finish(task, RFS_ERR_IO,
		       bucket_fault(task->control->deps->bucket));
	else
		give(task, catalog_on_command(&task->on));
}

static void on_tried(void *ctx, enum rfs_err err, struct loan got)
{
	struct task *task = ctx;

	(void)got;
	if (err != RFS_ERR_OK || task->control->has_stopped) {
		on_founded(task, err);
		return;
	}
	task->on.generation = store_probe_new_generation();
	store_probe_found(task->control->deps->store_probe, task->on.generation,
			  on_founded, task);
}

/* --- a lost bucket --- */

static void report_next_lost(struct task *task);

static void on_lost_reported(void *ctx, enum rfs_err err,
			     const struct machine_result *result)
{
	struct task *task = ctx;

	(void)result; /* The object may have died meanwhile. */
	if (err == RFS_ERR_OK && !task->control->has_stopped)
		report_next_lost(task);
	else
		finish(task, RFS_ERR_IO, INTERRUPTED);
}

/* The leader uploads the chunks of damaged objects again (E4c). Its probes
 * would find only one each second, and the status would show too few. */
static void report_next_lost(struct task *task)
{
	struct state *state = task->control->deps->state;
	struct catalog_object *object = &task->lost;
	struct kv kv;

	if (state_begin_read(state, &kv) != RFS_ERR_OK) {
		finish(task, RFS_ERR_IO, INTERRUPTED);
		return;
	}
	bool is_found = false;

	while (!is_found && catalog_next_object(&kv, object) &&
	       object->id <= task->on.off_index)
		is_found = object->live_bytes > 0 && !object->is_damaged;
	state_end_read(state, &kv);
	if (is_found)
		submit_command(task->control->deps->submit,
			       &(struct command){.op = COMMAND_OBJECT,
						 .flags = OBJECT_OP_DAMAGED,
						 .target = object->id},
			       on_lost_reported, task);
	else
		finish(task, RFS_ERR_OK, "");
}

static void on_refounded(void *ctx, enum rfs_err err)
{
	struct task *task = ctx;

	if (err != RFS_ERR_OK || task->control->has_stopped) {
		on_founded(task, err);
		return;
	}
	log_warn("object store: its objects are declared lost; all data is "
		 "uploaded again");
	report_next_lost(task);
}

/* Only a missing identity is replaced. One that cannot be read may have another
 * key, which a new identity would hide. */
static void on_identity_sought(void *ctx, enum rfs_err err, struct loan got)
{
	struct task *task = ctx;

	(void)got;
	if (task->control->has_stopped)
		finish(task, RFS_ERR_IO, "");
	else if (err == RFS_ERR_NOENT)
		store_probe_found(task->control->deps->store_probe,
				  task->on.generation, on_refounded, task);
	else if (err == RFS_ERR_OK || err == RFS_ERR_CORRUPT)
		finish(task, RFS_ERR_INVALID,
		       "the bucket still has this cluster's folder; check "
		       "objects.encryption_key, or use an empty bucket");
	else
		on_founded(task, err);
}

static void refill(struct task *task)
{
	char name[OBJECT_NAME_BYTES];

	object_name_in(name, task->on.generation, OBJECT_NAME_IDENTITY);
	bucket_get(task->control->deps->bucket, name, 0, 1, on_identity_sought,
		   task);
}

/* --- the orders --- */

static void turn_on(struct task *task, enum catalog_mode mode)
{
	const struct objects_deps *deps = task->control->deps;

	task->on.lineage = deps->members->lineage;
	task->on.off_index = state_applied(deps->state);
	if (mode == CATALOG_ON && task->is_forced) {
		refill(task);
	} else if (mode == CATALOG_ON) {
		finish(task, RFS_ERR_OK, "");
	} else if (mode == CATALOG_EMPTYING) {
		finish(task, RFS_ERR_BUSY,
		       "the objects are still being deleted");
	} else if (mode == CATALOG_RETURNING) {
		give(task, catalog_on_command(&task->on));
	} else {
		bucket_try(deps->bucket, on_tried, task);
	}
}

static void want_checkpoint(struct task *task)
{
	archiver_want(task->control->archiver);
	finish(task, RFS_ERR_OK, "");
}

static void on_fresh(void *ctx, enum rfs_err err)
{
	struct task *task = ctx;
	struct catalog catalog = {.mode = CATALOG_OFF};

	if (err != RFS_ERR_OK) {
		finish(task, err, "");
		return;
	}
	(void)store_probe_catalog(task->control->deps->store_probe, &catalog);
	task->on.generation = catalog.generation;
	if (task->order == ORDER(ON))
		turn_on(task, catalog.mode);
	else if (task->order == ORDER(OFF) && catalog.mode == CATALOG_ON)
		give_step(task, CATALOG_OP_RETURN, &catalog);
	else if (task->order == ORDER(OFF))
		finish(task, RFS_ERR_OK, "");
	else if (catalog.mode == CATALOG_OFF)
		finish(task, RFS_ERR_INVALID, "the object store is off");
	else if (task->order == ORDER(ADOPT))
		give_step(task, CATALOG_OP_ADOPT, &catalog);
	else if (task->order == ORDER(CHECKPOINT))
		want_checkpoint(task);
	else
		finish(task, RFS_ERR_NOTSUP, "");
}

void objects_control_answer(struct objects_control *control,
			    struct control_server *server,
			    DistributedFs__ObjectsOrder order, bool is_forced)
{
	struct task *task = calloc(1, sizeof(*task));

	CHECK(task != NULL);
	task->control = control;
	task->order = order;
	task->is_forced = is_forced;
	task->question = control_server_hold(server);
	CHECK(task->question != NULL);
	read_barrier_pass(control->read_barrier, NULL, 0, on_fresh, task);
}

/* --- the status --- */

static void fill_not_returned(DistributedFs__ObjectsStatus *status,
			      const struct catalog *catalog,
			      const struct members *members)
{
	static uint32_t ids[CONFIG_NODES_MAX];

	status->not_returned = ids;
	for (uint32_t i = 0; i < members->count; i++) {
		const uint32_t id = members->list[i].node.id;
		const struct catalog_node *node = catalog_node(catalog, id);

		if (node == NULL || !node->has_returned)
			ids[status->n_not_returned++] = id;
	}
}

/* For how long the status has shown the mode "on". */
static int64_t seen_on_ns(const struct catalog *catalog)
{
	static uint64_t mode_index;
	static int64_t since_raw_ns;

	if (catalog->mode_index != mode_index) {
		mode_index = catalog->mode_index;
		since_raw_ns = clock_raw_ns();
	}
	return catalog->mode == CATALOG_ON ? clock_raw_ns() - since_raw_ns : 0;
}

DistributedFs__ObjectsStatus *
objects_control_status(const struct objects_control *control,
		       uint64_t chunk_bytes)
{
	static const char *const modes[] = {"off", "on", "returning",
					    "emptying"};
	static DistributedFs__ObjectsStatus status;
	static DistributedFs__ScrubPass scrub;
	static char generation[17];
	const struct objects_deps *deps = control->deps;
	struct catalog catalog = {.mode = CATALOG_OFF};

	distributed_fs__objects_status__init(&status);
	status.configured = deps->rt->config->objects.endpoint[0] != '\0';
	if (!store_probe_catalog(deps->store_probe, &catalog) &&
	    !status.configured)
		return NULL;
	status.mode = (char *)modes[catalog.mode];
	status.checkpoint_age_ns = -1;
	status.on_for_ns = seen_on_ns(&catalog);
	status.uploaded_bytes = deps->counters->uploaded_bytes;
	status.downloaded_bytes = deps->counters->downloaded_bytes;
	status.verified_bytes = deps->counters->verified_bytes;
	status.evicted_bytes = deps->counters->evicted_bytes;
	status.deleted_objects = deps->counters->deleted_objects;
	if (catalog.mode == CATALOG_OFF)
		return &status;
	status.cached_bytes = cache_bytes(control->cache);
	status.slows_writers = cache_slows_writers(control->cache);
	snprintf(generation, sizeof(generation), "%016" PRIx64,
		 catalog.generation);
	status.generation = generation;
	status.checkpoint_age_ns = archiver_age_ns(control->archiver);
	status.checkpoint_interval_ns =
		deps->rt->config->objects.checkpoint_interval_ns;
	status.fault = (char *)store_probe_fault(deps->store_probe);
	if (status.fault[0] == '\0')
		status.fault = (char *)store_route_fault(deps->route);
	status.reachable = store_probe_is_good(deps->store_probe) &&
			   status.fault[0] == '\0';
	status.was_refused = store_probe_was_refused(deps->store_probe);
	status.checkpoint_is_partial =
		archiver_is_passed(control->archiver, &catalog);
	status.forked = catalog.forked_index != 0;
	status.object_bytes = catalog.object_bytes;
	status.objects = catalog.object_count;
	status.damaged_objects = catalog.damaged_count;
	if (catalog.damaged_count > 0)
		status.damage_reason =
			(char *)suspects_damage_reason(deps->suspects);
	status.checkpoint_awaits_uploads = deps->backlog_wait->round_bytes != 0;
	if (catalog.mode == CATALOG_EMPTYING)
		return &status;
	status.stored_bytes = catalog.stored_bytes;
	status.waiting_bytes = chunk_bytes - catalog.stored_bytes;
	if (catalog.mode == CATALOG_ON) {
		object_scrub_status(control->scrub, &catalog, &scrub);
		status.scrub = &scrub;
	}
	if (catalog.mode == CATALOG_RETURNING)
		fill_not_returned(&status, &catalog, deps->members);
	return &status;
}
