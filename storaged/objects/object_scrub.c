/* Walks the catalog twice: with the passes, and with the probes. */
#include "storaged/objects/object_scrub.h"

#include "common/os/clock.h"
#include "proto/object_name.h"
#include "storaged/copies/pass_status.h"
#include "storaged/core/objects/commands.h"
#include "storaged/log/submit.h"
#include "storaged/disk/state.h"

#define LOOKS_MAX 256u /* records at a time */
#define SAVE_NS	  (10 * NS_PER_SEC)

static struct pass_limits limits_of(const struct object_scrub *scrub)
{
	const struct config_objects *config = &scrub->deps->rt->config->objects;

	return (struct pass_limits){config->scrub_interval_ns,
				    config->scrub_bytes_per_sec};
}

static bool leads(const struct object_scrub *scrub, struct catalog *catalog)
{
	return !scrub->has_stopped &&
	       store_probe_leads(scrub->deps->store_probe, catalog) &&
	       catalog->mode == CATALOG_ON;
}

/* --- probes --- */

static void on_probed(void *ctx, enum rfs_err err, struct loan got)
{
	struct object_scrub *scrub = ctx;
	const uint64_t last = scrub->probed.bytes - 1;

	(void)got;
	scrub->is_probing = false;
	if (err != RFS_ERR_OK)
		suspects_add(scrub->deps->suspects, &scrub->probed, last,
			     &(struct failed_read){.err = err,
						   .reason = bucket_fault(
							   scrub->deps->bucket),
						   .offset = last,
						   .bytes = 1});
}

static void probe(struct object_scrub *scrub)
{
	const struct objects_deps *deps = scrub->deps;
	struct catalog_object *object = &scrub->probed;
	char name[OBJECT_NAME_BYTES];
	bool is_found = false;
	uint32_t ends = 0;
	struct kv kv;

	if (scrub->is_probing ||
	    state_begin_read(deps->state, &kv) != RFS_ERR_OK)
		return;
	for (uint32_t i = 0; i < LOOKS_MAX && ends < 2 && !is_found; i++) {
		if (catalog_next_object(&kv, object)) {
			is_found = object->live_bytes > 0 &&
				   !object->is_damaged &&
				   !suspects_has(deps->suspects, object->id);
		} else {
			object->id = 0;
			ends++;
		}
	}
	state_end_read(deps->state, &kv);
	if (!is_found)
		return;
	scrub->is_probing = true;
	object_name_of(name, object->generation, false, object->id,
		       object->salt);
	bucket_get(deps->bucket, name, object->bytes - 1, 1, on_probed, scrub);
}

/* --- the pass in the log --- */

static void load(const struct object_scrub *scrub, struct pass *pass)
{
	struct kv kv;

	*pass = (struct pass){.state = PASS_IDLE};
	if (state_begin_read(scrub->deps->state, &kv) != RFS_ERR_OK)
		return;
	catalog_load_pass(&kv, pass);
	state_end_read(scrub->deps->state, &kv);
}

static void save(struct object_scrub *scrub, const struct catalog *catalog)
{
	uint8_t image[CATALOG_PASS_BYTES];

	if (!scrub->must_save ||
	    (scrub->pass.state != PASS_IDLE &&
	     clock_raw_ns() - scrub->saved_raw_ns < SAVE_NS) ||
	    !submit_once(scrub->deps->submit, &scrub->saving,
			 &(struct command){.op = COMMAND_OBJECT,
					   .flags = OBJECT_OP_SCRUBBED,
					   .target = catalog->generation,
					   .data = catalog_encode_pass(
						   &scrub->pass, image)}))
		return;
	scrub->must_save = false;
	scrub->saved_raw_ns = clock_raw_ns();
}

/* --- the pass --- */

static void set_turn(struct object_scrub *scrub, int64_t after_ns)
{
	if (scrub->has_stopped)
		return;
	ev_timer_stop(scrub->deps->rt->loop, &scrub->turn);
	ev_timer_set(&scrub->turn, (double)after_ns / NS_PER_SEC, 0.);
	ev_timer_start(scrub->deps->rt->loop, &scrub->turn);
}

/* An object that has failed is read again once it is no suspect any more. */
static void on_verified(void *ctx, const struct download *download,
			bool is_sound)
{
	struct object_scrub *scrub = ctx;
	const struct pass_limits limits = limits_of(scrub);

	(void)download;
	scrub->has_failed |= !is_sound;
	if (scrub->verifier.count > 0 || scrub->reading == 0 ||
	    scrub->has_failed)
		return;
	scrub->pass.cursor = scrub->reading;
	scrub->must_save = true;
	pass_spend(&scrub->pass, &limits, scrub->reading_bytes, false,
		   clock_wall_ns(), clock_raw_ns());
	set_turn(scrub, 0);
}

static void read_object(struct object_scrub *scrub, struct kv *kv, uint64_t id)
{
	uint64_t chunks[CATALOG_CHUNKS_MAX];
	const uint32_t count = catalog_contents(kv, id, chunks);
	struct catalog_object object;
	struct catalog_place place;

	scrub->reading = id;
	scrub->reading_bytes = 0;
	scrub->has_failed = false;
	for (uint32_t i = 0; i < count; i++)
		if (!catalog_find(kv, chunks[i], &place, &object) &&
		    place.object == id)
			scrub->reading_bytes +=
				verify_start(&scrub->verifier, kv, chunks[i]);
}

/* The object that failed may be repaired, and so be gone, by now. */
static void count_failure(struct object_scrub *scrub)
{
	if (scrub->reading == 0 || !scrub->has_failed ||
	    !suspects_is_damaged(scrub->deps->suspects, scrub->reading))
		return;
	scrub->pass.bad_count++;
	scrub->pass.cursor = scrub->reading;
	scrub->reading = 0;
}

static void read_next(struct object_scrub *scrub, struct kv *kv)
{
	const struct pass_limits limits = limits_of(scrub);
	struct pass *pass = &scrub->pass;
	struct catalog_object object = {.id = pass->cursor};

	scrub->reading = 0;
	for (uint32_t i = 0; i < LOOKS_MAX; i++) {
		if (!catalog_next_object(kv, &object) ||
		    object.id > scrub->last_object) {
			if (!kv->failed)
				pass_end(pass, &limits, clock_wall_ns());
			scrub->must_save = true;
			return;
		}
		if (object.live_bytes > 0 && object.is_damaged) {
			pass->bad_count++;
		} else if (object.live_bytes > 0) {
			if (!suspects_has(scrub->deps->suspects, object.id))
				read_object(scrub, kv, object.id);
			return;
		}
		pass->cursor = object.id;
	}
	set_turn(scrub, 0);
}

static void advance(struct object_scrub *scrub, const struct catalog *catalog)
{
	const struct pass_limits limits = limits_of(scrub);
	struct pass *pass = &scrub->pass;
	struct kv kv;

	if (scrub->is_hurry_wanted
		    ? pass_hurry(pass, clock_wall_ns())
		    : pass_tick(pass, &limits, clock_wall_ns())) {
		scrub->reading = 0;
		scrub->must_save = true;
		scrub->saved_raw_ns = clock_raw_ns() - SAVE_NS;
		scrub->last_object = state_applied(scrub->deps->state);
	}
	scrub->is_hurry_wanted = false;
	pass->total_bytes = catalog->stored_bytes;
	if (pass->state == PASS_IDLE || scrub->verifier.count > 0)
		return;
	count_failure(scrub);
	const int64_t wait_ns = pass_wait_ns(pass, clock_raw_ns());

	if (wait_ns > 0) {
		set_turn(scrub, wait_ns);
	} else if (state_begin_read(scrub->deps->state, &kv) == RFS_ERR_OK) {
		read_next(scrub, &kv);
		state_end_read(scrub->deps->state, &kv);
	}
}

static void take_turn(struct object_scrub *scrub)
{
	const struct runtime *rt = scrub->deps->rt;
	struct catalog catalog;

	if (runtime_leader(rt, NULL) != runtime_self(rt)) {
		scrub->mode_index = scrub->reading = 0;
		scrub->is_hurry_wanted = false;
	}
	if (!leads(scrub, &catalog))
		return;
	if (scrub->mode_index != catalog.mode_index) {
		scrub->mode_index = catalog.mode_index;
		scrub->reading = 0;
		scrub->last_object = state_applied(scrub->deps->state);
		load(scrub, &scrub->pass);
	}
	advance(scrub, &catalog);
	save(scrub, &catalog);
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	take_turn(timer->data);
}

void object_scrub_tick(struct object_scrub *scrub)
{
	struct catalog catalog;

	take_turn(scrub);
	if (leads(scrub, &catalog))
		probe(scrub);
}

void object_scrub_hurry(struct object_scrub *scrub)
{
	scrub->is_hurry_wanted = true;
	take_turn(scrub);
}

void object_scrub_status(const struct object_scrub *scrub,
			 const struct catalog *catalog,
			 DistributedFs__ScrubPass *status)
{
	const struct pass_limits limits = limits_of(scrub);
	struct pass pass = scrub->pass;

	if (scrub->mode_index != catalog->mode_index)
		load(scrub, &pass);
	pass_status(&pass, &limits, status);
}

void object_scrub_init(struct object_scrub *scrub)
{
	scrub->verifier = (struct verifier){.deps = scrub->deps,
					    .downloads = scrub->downloads,
					    .done = on_verified,
					    .ctx = scrub};
	ev_init(&scrub->turn, on_turn);
	scrub->turn.data = scrub;
}

void object_scrub_stop(struct object_scrub *scrub)
{
	scrub->has_stopped = true;
	if (scrub->deps != NULL)
		ev_timer_stop(scrub->deps->rt->loop, &scrub->turn);
}

void object_scrub_fini(struct object_scrub *scrub)
{
	verify_fini(&scrub->verifier);
}
