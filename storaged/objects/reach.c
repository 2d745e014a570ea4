/* Reads and writes the identity of a generation. */
#include "storaged/objects/reach.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "proto/object_name.h"
#include "storaged/log/submit.h"
#include "storaged/peer/members.h"
#include "storaged/store/state.h"

#define IDENTITY_BYTES 17u
#define GOOD_NS	       (10 * NS_PER_SEC) /* between looks that succeed */
#define FRESH_NS       (250 * NS_PER_MS)

struct reach {
	struct objects_deps deps;
	bool is_caught_up;
	bool is_looking;
	uint64_t asked;	 /* the generation of that look; 0: it is outdated */
	uint64_t proven; /* the generation of the last one; 0: it failed */
	uint64_t connection; /* on which an identity was found last */
	int64_t next_raw_ns;
	int64_t answered_raw_ns;
	char fault[320];
	char refusal[320];
	int64_t refused_raw_ns;
};

static void identity_of(uint64_t generation, char text[IDENTITY_BYTES + 1])
{
	snprintf(text, IDENTITY_BYTES + 1, "%016" PRIx64 "\n", generation);
}

bool reach_catalog(const struct reach *reach, struct catalog *catalog)
{
	struct kv kv;

	if (state_begin_read(reach->deps.state, &kv) != RFS_ERR_OK)
		return false;
	const enum rfs_err err = catalog_load(&kv, catalog);

	state_end_read(reach->deps.state, &kv);
	return err == RFS_ERR_OK && catalog->mode != CATALOG_OFF;
}

static void set_fault(struct reach *reach, const char *fault)
{
	if (strncmp(reach->fault, fault, sizeof(reach->fault) - 1) == 0)
		return;
	if (fault[0] != '\0')
		log_warn("object store: %s", fault);
	else
		log_notice("object store: it answers again");
	snprintf(reach->fault, sizeof(reach->fault), "%s", fault);
}

static void on_identity(void *ctx, enum rfs_err err, struct loan got)
{
	struct reach *reach = ctx;
	char text[IDENTITY_BYTES + 1];

	reach->is_looking = false;
	if (reach->asked == 0)
		return;
	identity_of(reach->asked, text);
	if (err == RFS_ERR_OK &&
	    memcmp(got.data.data, text, IDENTITY_BYTES) != 0)
		err = RFS_ERR_CORRUPT;
	reach->answered_raw_ns = clock_raw_ns();
	reach->proven = err == RFS_ERR_OK ? reach->asked : 0;
	if (err == RFS_ERR_OK)
		reach->connection = bucket_connection(reach->deps.bucket);
	reach->next_raw_ns = err == RFS_ERR_OK ? clock_raw_ns() + GOOD_NS : 0;
	if (err == RFS_ERR_NOENT)
		set_fault(reach, "this cluster's objects are not below "
				 "objects.bucket and objects.prefix");
	else if (err == RFS_ERR_CORRUPT)
		set_fault(reach, "this cluster's objects cannot be read; check "
				 "objects.encryption_key");
	else
		set_fault(reach, err ? bucket_fault(reach->deps.bucket) : "");
}

static void look(struct reach *reach, uint64_t generation)
{
	char name[OBJECT_NAME_BYTES];

	reach->is_looking = true;
	reach->asked = generation;
	object_name_in(name, generation, OBJECT_NAME_IDENTITY);
	bucket_get(reach->deps.bucket, name, 0, IDENTITY_BYTES, on_identity,
		   reach);
}

void reach_tick(struct reach *reach)
{
	struct catalog catalog;

	if (!reach_catalog(reach, &catalog)) {
		reach->proven = 0;
		reach->fault[0] = '\0';
		return;
	}
	if (reach->is_looking ||
	    (reach->proven == catalog.generation &&
	     reach_is_same_store(reach) && clock_raw_ns() < reach->next_raw_ns))
		return;
	look(reach, catalog.generation);
}

bool reach_confirm(struct reach *reach)
{
	const int64_t age_ns = clock_raw_ns() - reach->answered_raw_ns;

	if (reach->proven == 0)
		return false;
	if (age_ns > FRESH_NS / 2 && !reach->is_looking)
		look(reach, reach->proven);
	return age_ns < FRESH_NS;
}

void reach_set_caught_up(struct reach *reach, bool is_caught_up)
{
	reach->is_caught_up = is_caught_up;
}

void reach_doubt(struct reach *reach)
{
	reach->proven = reach->asked = 0;
}

void reach_refused(struct reach *reach)
{
	snprintf(reach->refusal, sizeof(reach->refusal), "%s",
		 bucket_fault(reach->deps.bucket));
	reach->refused_raw_ns = clock_raw_ns();
	reach->next_raw_ns = 0;
}

void reach_accepted(struct reach *reach)
{
	reach->refusal[0] = '\0';
}

bool reach_is_current(const struct reach *reach)
{
	return reach->is_caught_up && !state_went_back(reach->deps.state);
}

bool reach_is_same_store(const struct reach *reach)
{
	return reach->connection == bucket_connection(reach->deps.bucket);
}

bool reach_is_good(const struct reach *reach)
{
	return reach->proven != 0 && reach_is_same_store(reach) &&
	       reach_is_current(reach);
}

/* A store may serve reads and refuse changes. */
const char *reach_fault(const struct reach *reach)
{
	return reach->fault[0] == '\0' &&
			       clock_raw_ns() - reach->refused_raw_ns < GOOD_NS
		       ? reach->refusal
		       : reach->fault;
}

bool reach_leads(const struct reach *reach, struct catalog *catalog)
{
	const struct objects_deps *deps = &reach->deps;
	const uint32_t self = runtime_self(deps->rt);

	if (!reach_is_good(reach) || runtime_leader(deps->rt, NULL) != self ||
	    !reach_catalog(reach, catalog))
		return false;
	const struct catalog_node *node = catalog_node(catalog, self);

	return catalog->generation == reach->proven &&
	       catalog->lineage == deps->members->lineage && node != NULL &&
	       node->home == deps->home;
}

/* --- orders --- */

static void on_ordered(void *ctx, enum rfs_err err,
		       const struct machine_result *result)
{
	struct reach_order *order = ctx;

	(void)err;
	(void)result;
	order->is_under_way = false;
}

bool reach_order(const struct objects_deps *deps, struct reach_order *order,
		 const struct command *command)
{
	if (order->is_under_way)
		return false;
	order->is_under_way = true;
	submit_command(deps->submit, command, on_ordered, order);
	return true;
}

struct bytes reach_member_ids(const struct objects_deps *deps,
			      uint8_t ids[REACH_IDS_BYTES])
{
	struct writer w;

	writer_init(&w, ids, REACH_IDS_BYTES);
	for (uint32_t i = 0; i < deps->members->count; i++)
		writer_u32le(&w, deps->members->list[i].node.id);
	return (struct bytes){ids, writer_bytes(&w)};
}

/* --- a new generation --- */

uint64_t reach_new_generation(void)
{
	uint64_t generation;

	randombytes_buf(&generation, sizeof(generation));
	return generation | 1;
}

struct founding {
	struct bucket_body body;
	void (*done)(void *ctx, enum rfs_err err);
	void *ctx;
};

static void on_founded(void *ctx, enum rfs_err err, struct loan got)
{
	struct founding *founding = ctx;

	(void)got;
	bucket_body_free(&founding->body);
	founding->done(founding->ctx, err);
	free(founding);
}

void reach_found(struct reach *reach, uint64_t generation,
		 void (*done)(void *ctx, enum rfs_err err), void *ctx)
{
	struct founding *founding = malloc(sizeof(*founding));
	char name[OBJECT_NAME_BYTES];

	CHECK(founding != NULL);
	*founding = (struct founding){.done = done, .ctx = ctx};
	if (!bucket_body_new(&founding->body, IDENTITY_BYTES + 1)) {
		on_founded(founding, RFS_ERR_NOMEM, (struct loan){0});
		return;
	}
	identity_of(generation, (char *)founding->body.data);
	object_name_in(name, generation, OBJECT_NAME_IDENTITY);
	bucket_put(reach->deps.bucket, name, &founding->body, IDENTITY_BYTES,
		   on_founded, founding);
}

struct reach *reach_new(const struct objects_deps *deps)
{
	struct reach *reach = calloc(1, sizeof(*reach));

	if (reach != NULL)
		reach->deps = *deps;
	return reach;
}

void reach_free(struct reach *reach)
{
	free(reach);
}
