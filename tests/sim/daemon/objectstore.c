/* A sorted list of objects, and the requests under way. A seed has a process of
 * its own, so the store is static. */
#include "tests/sim/daemon/objectstore.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/list.h"
#include "proto/control_server.h"
#include "proto/object_name.h"
#include "storaged/bucket/bucket.h"
#include "storaged/storaged.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/replace.h"
#include "tests/sim/daemon/task.h"

#define PAGE_NAMES   4u
#define DECAY_CHANCE 0.1
#define QUOTA_CHANCE 0.02

enum decay { DECAY_NONE, DECAY_VANISHED, DECAY_GARBLED, DECAY_UNREADABLE };

struct object {
	struct object *next;
	char name[OBJECT_NAME_BYTES];
	struct bytes content; /* as it was put */
	enum decay decay;
};

enum call_kind { CALL_PUT, CALL_GET, CALL_DELETE, CALL_LIST, CALL_TRY };

/* Never freed: a posted call may still name it. */
struct call {
	struct call *prev, *next;
	const struct call *earlier_put;
	struct task *task;
	struct bucket *bucket; /* NULL: it was answered */
	enum call_kind kind;
	char name[OBJECT_NAME_BYTES], after[OBJECT_NAME_BYTES];
	uint64_t offset;
	struct bytes data;
	bool fails, is_refused, is_misled;
	bucket_done *done;
	bucket_listed *listed;
	void *ctx;
};

static struct {
	struct object *objects;
	struct call *calls;
	const struct call *last_put;
	int64_t away_until_ns, full_until_ns;
	uint64_t refused_id; /* the highest of a refused checkpoint */
	void (*deleting)(void *ctx, const char *name);
	void *deleting_ctx;
	uint32_t misled;
} store;

REPLACE(bucket_put, put_object);
REPLACE(bucket_get, get_object);
REPLACE(bucket_delete, delete_object);
REPLACE(bucket_list, list_objects);
REPLACE(bucket_try, try_store);
REPLACE(bucket_stop, stop_calls);
REPLACE(bucket_fault, give_fault);
REPLACE(control_server_hold, hold_no_question);
REPLACE(control_question_answer, answer_nobody);

/* The link to the first object whose name does not sort before this one. */
static struct object **link_to(const char *name)
{
	struct object **link = &store.objects;

	while (*link && strcmp((*link)->name, name) < 0)
		link = &(*link)->next;
	return link;
}

static const struct object *find(const char *name)
{
	const struct object *object = *link_to(name);

	return object && strcmp(object->name, name) == 0 ? object : NULL;
}

struct bytes objectstore_find(const char *name)
{
	const struct object *object = find(name);

	return object ? object->content : (struct bytes){0};
}

bool objectstore_is_sound(const char *name)
{
	const struct object *object = find(name);

	return object && object->decay == DECAY_NONE;
}

/* An object decays before its first read. Later it may be the only copy, and no
 * rule could save its chunks. */
static enum decay draw_decay(struct world *world, const char *name)
{
	if (!world->options.decays_objects || !world->faults_on ||
	    !world_chance(world, DECAY_CHANCE))
		return DECAY_NONE;
	const enum decay decay = (enum decay)world_between(
		world, DECAY_VANISHED, DECAY_UNREADABLE);

	world_cover(world, COVER_OBJECTS_DECAYED);
	world_trace(world, 0, "object %s %s", name,
		    decay == DECAY_VANISHED  ? "vanishes"
		    : decay == DECAY_GARBLED ? "has wrong bytes"
					     : "fails for good");
	return decay;
}

void objectstore_on_delete(void (*call)(void *ctx, const char *name), void *ctx)
{
	store.deleting = call;
	store.deleting_ctx = ctx;
}

void objectstore_mislead(uint32_t nodes)
{
	store.misled = nodes;
}

const char *give_fault(const struct bucket *bucket)
{
	static char text[] = "a simulated fault"; /* mishaps.c writes to it */

	(void)bucket;
	return text;
}

static void take_effect(void *ctx)
{
	struct call *call = ctx;
	const struct bytes old = objectstore_find(call->name);
	struct object **link = link_to(call->name), *object = *link;

	if (call->kind == CALL_DELETE && old.data) {
		store.deleting(store.deleting_ctx, call->name);
		*link = object->next;
		free((void *)old.data);
		free(object);
	} else if (call->kind == CALL_PUT && !old.data) {
		object = malloc(sizeof(*object));
		CHECK(object);
		*object = (struct object){.next = *link, .content = call->data};
		memcpy(object->name, call->name, sizeof(object->name));
		object->decay = draw_decay(call->task->world, call->name);
		*link = object;
	} else if (call->kind == CALL_PUT &&
		   (old.bytes != call->data.bytes ||
		    memcmp(old.data, call->data.data, old.bytes) != 0)) {
		world_violate(call->task->world, 0, "object-immutable",
			      "%s is put with other content", call->name);
	} else if (call->kind == CALL_PUT) {
		object->decay = DECAY_NONE;
	}
}

static void answer_list(const struct call *call, enum rfs_err err)
{
	char *names[PAGE_NAMES + 1];
	size_t count = 0;

	for (struct object *o = *link_to(call->name);
	     !err && o && count <= PAGE_NAMES &&
	     strncmp(o->name, call->name, strlen(call->name)) == 0;
	     o = o->next)
		if (o->decay != DECAY_VANISHED &&
		    strcmp(o->name, call->after) > 0)
			names[count++] = o->name;
	call->listed(call->ctx, err, names, count - (count > PAGE_NAMES),
		     count > PAGE_NAMES);
}

static void answer_garbled(const struct call *call, struct bytes range)
{
	uint8_t *wrong = malloc(range.bytes);

	CHECK(wrong);
	for (size_t i = 0; i < range.bytes; i++)
		wrong[i] = range.data[i] ^ 1;
	call->done(call->ctx, RFS_ERR_OK,
		   (struct loan){.data = {wrong, range.bytes}});
	free(wrong);
}

static void answer_get(const struct call *call)
{
	const struct object *object = find(call->name);
	enum rfs_err err = RFS_ERR_OK;

	if (!object || call->is_misled || object->decay == DECAY_VANISHED)
		err = RFS_ERR_NOENT;
	else if (object->decay == DECAY_UNREADABLE)
		err = RFS_ERR_CLOSED;
	else if (call->offset + call->data.bytes > object->content.bytes)
		err = RFS_ERR_CORRUPT;
	if (err != RFS_ERR_OK) {
		call->done(call->ctx, err, (struct loan){0});
		return;
	}
	const struct bytes range = {object->content.data + call->offset,
				    call->data.bytes};

	if (object->decay == DECAY_GARBLED)
		answer_garbled(call, range);
	else
		call->done(call->ctx, RFS_ERR_OK, (struct loan){.data = range});
}

static void answer(void *ctx)
{
	struct call *call = ctx;
	const enum rfs_err err = call->is_refused ? RFS_ERR_NOSPC
				 : call->fails	  ? RFS_ERR_CLOSED
						  : RFS_ERR_OK;
	const struct loan none = {0};

	if (!call->bucket)
		return;
	call->bucket = NULL;
	DL_DELETE(store.calls, call);
	if (call->kind == CALL_LIST)
		answer_list(call, err);
	else if (err || call->kind != CALL_GET)
		call->done(call->ctx, err, none);
	else
		answer_get(call);
}

/* A bucket at its quota refuses each PUT, and serves all other requests. */
static bool exceeds_quota(struct world *world, const struct call *call)
{
	if (!world->faults_on || call->kind != CALL_PUT)
		return false;
	if (world_chance(world, QUOTA_CHANCE))
		store.full_until_ns = world->now_ns +
				      world_between(world, 2, 30) * NS_PER_SEC;
	return world->now_ns < store.full_until_ns;
}

static void refuse(struct world *world, struct call *call)
{
	uint64_t id, salt;

	world_cover(world, COVER_OBJECTS_REFUSED);
	call->is_refused = true;
	if (strstr(call->name, OBJECT_NAME_CHECKPOINTS) &&
	    object_name_parse(call->name, &id, &salt) && id > store.refused_id)
		store.refused_id = id;
}

bool objectstore_refused_after(uint64_t checkpoint_id)
{
	return store.refused_id > checkpoint_id;
}

static void check_repeat(struct call *call)
{
	struct node *node = call->task->node;
	uint64_t id, salt;

	if (call->kind != CALL_PUT ||
	    !object_name_parse(call->name, &id, &salt))
		return;
	call->earlier_put = store.last_put;
	store.last_put = call;
	if (store_probe_is_good(daemon_of(node)->storaged->objects.store_probe))
		return;
	for (const struct call *c = call->earlier_put; c; c = c->earlier_put)
		if (strcmp(c->name, call->name) == 0)
			world_violate(node->world, node->index + 1,
				      "object-repeat",
				      "%s is put again into an unproven store",
				      call->name);
}

static void begin(struct bucket *bucket, const char *name, struct call model)
{
	struct call *call = malloc(sizeof(*call));
	struct task *task = task_current();
	struct world *world = task->world;
	const bool faults = world->faults_on;
	const int64_t mean_ns =
		(faults && world_chance(world, 0.05) ? 1000 : 10) * NS_PER_MS;
	const int64_t way_ns = world_exponential(world, mean_ns);

	CHECK(call);
	*call = model;
	call->task = task;
	call->bucket = bucket;
	snprintf(call->name, sizeof(call->name), "%s", name);
	DL_APPEND(store.calls, call);
	check_repeat(call);
	if (faults && world_chance(world, 0.003))
		store.away_until_ns =
			world->now_ns + world_between(world, 1, 8) * NS_PER_SEC;
	call->fails = faults && (world->now_ns < store.away_until_ns ||
				 world_chance(world, 0.05));
	call->is_misled = store.misled >> task->node->index & 1;
	if (call->is_misled) {
		call->fails |= call->kind != CALL_GET;
	} else if (exceeds_quota(world, call)) {
		refuse(world, call);
	} else if (!call->fails) {
		task_post_outside(world, way_ns, take_effect, call);
	} else if (world_chance(world, 0.5)) {
		task_post_outside(world, world_exponential(world, NS_PER_SEC),
				  take_effect, call);
	}
	task_post(task, way_ns + 1 + world_exponential(world, mean_ns), answer,
		  call);
}

void put_object(struct bucket *bucket, const char *name,
		const struct bucket_body *body, size_t bytes, bucket_done *done,
		void *ctx)
{
	uint8_t *copy = malloc(bytes + 1);

	CHECK(copy);
	memcpy(copy, body->data, bytes);
	begin(bucket, name,
	      (struct call){.kind = CALL_PUT,
			    .data = {copy, bytes},
			    .done = done,
			    .ctx = ctx});
}

void get_object(struct bucket *bucket, const char *name, uint64_t offset,
		uint32_t bytes, bucket_done *done, void *ctx)
{
	begin(bucket, name,
	      (struct call){.kind = CALL_GET,
			    .offset = offset,
			    .data = {NULL, bytes},
			    .done = done,
			    .ctx = ctx});
}

void delete_object(struct bucket *bucket, const char *name, bucket_done *done,
		   void *ctx)
{
	begin(bucket, name,
	      (struct call){.kind = CALL_DELETE, .done = done, .ctx = ctx});
}

void list_objects(struct bucket *bucket, const char *prefix, const char *after,
		  bucket_listed *done, void *ctx)
{
	struct call call = {.kind = CALL_LIST, .listed = done, .ctx = ctx};

	snprintf(call.after, sizeof(call.after), "%s", after);
	begin(bucket, prefix, call);
}

void try_store(struct bucket *bucket, bucket_done *done, void *ctx)
{
	begin(bucket, "",
	      (struct call){.kind = CALL_TRY, .done = done, .ctx = ctx});
}

void stop_calls(struct bucket *bucket)
{
	struct call *call = store.calls;

	while (call) {
		if (call->bucket != bucket) {
			call = call->next;
			continue;
		}
		call->fails = true;
		answer(call);
		call = store.calls;
	}
}

/* The operator of fsobjects.c has no control socket, and reads no answer. */
struct control_question *hold_no_question(struct control_server *server)
{
	(void)server;
	return (void *)&store;
}

void answer_nobody(struct control_question *question,
		   const DistributedFs__ControlReply *reply)
{
	(void)question;
	(void)reply;
}
