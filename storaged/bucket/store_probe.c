/* Reads and writes the identity of a generation. */
#include "storaged/bucket/store_probe.h"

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
#include "storaged/bucket/specimen.h"
#include "storaged/peer/members.h"
#include "storaged/disk/state.h"

#define IDENTITY_BYTES 17u
#define GOOD_NS	       (10 * NS_PER_SEC) /* between probes that succeed */
#define REFUSED_NS     (3600 * NS_PER_SEC)
#define FRESH_NS       (250 * NS_PER_MS)

struct store_probe {
	struct objects_deps deps;
	bool is_caught_up;
	bool is_probing;
	bool was_proven; /* by the last probe that ended */
	uint64_t asked;	 /* the generation of that probe; 0: it is outdated */
	uint64_t proven; /* the generation of the last one; 0: it failed */
	uint64_t connection; /* on which an identity was found last */
	int64_t next_raw_ns;
	int64_t answered_raw_ns;
	struct specimen specimen;
	char doubt[320];   /* the fault, if the specimen fails too */
	bool is_restoring; /* the identity */
	char fault[320];
	char refusal[320];
	int64_t refused_raw_ns;
};

static void identity_of(uint64_t generation, char text[IDENTITY_BYTES + 1])
{
	snprintf(text, IDENTITY_BYTES + 1, "%016" PRIx64 "\n", generation);
}

bool store_probe_catalog(const struct store_probe *store_probe,
			 struct catalog *catalog)
{
	struct kv kv;

	if (state_begin_read(store_probe->deps.state, &kv) != RFS_ERR_OK)
		return false;
	const enum rfs_err err = catalog_load(&kv, catalog);

	state_end_read(store_probe->deps.state, &kv);
	return err == RFS_ERR_OK && catalog->mode != CATALOG_OFF;
}

static void set_fault(struct store_probe *store_probe, const char *fault)
{
	if (strncmp(store_probe->fault, fault,
		    sizeof(store_probe->fault) - 1) == 0)
		return;
	if (fault[0] != '\0')
		log_warn("object store: %s", fault);
	else
		log_notice("object store: it answers again");
	snprintf(store_probe->fault, sizeof(store_probe->fault), "%s", fault);
}

static void end_probe(struct store_probe *store_probe, bool is_proven)
{
	store_probe->answered_raw_ns = clock_raw_ns();
	store_probe->was_proven = is_proven;
	store_probe->proven = is_proven ? store_probe->asked : 0;
	store_probe->next_raw_ns = is_proven ? clock_raw_ns() + GOOD_NS : 0;
	if (is_proven)
		store_probe->connection =
			bucket_connection(store_probe->deps.bucket);
	else /* an outage explains it */
		store_probe->refusal[0] = '\0';
	set_fault(store_probe, is_proven ? "" : store_probe->doubt);
}

static void on_restored(void *ctx, enum rfs_err err)
{
	struct store_probe *store_probe = ctx;

	store_probe->is_restoring = false;
	if (err == RFS_ERR_OK)
		log_notice("object store: the object \"identity\" could not be "
			   "read, and was stored again");
}

/* The PUT follows on the same connection, and so with the same settings. */
static void on_specimen(void *ctx, enum rfs_err err, struct loan got)
{
	struct store_probe *store_probe = ctx;
	const struct bytes none = {0};
	const bool is_proven =
		specimen_judge(&store_probe->specimen, err ? none : got.data);

	store_probe->is_probing = false;
	if (store_probe->asked == 0)
		return;
	end_probe(store_probe, is_proven);
	if (!is_proven || store_probe->is_restoring)
		return;
	store_probe->is_restoring = true;
	store_probe_found(store_probe, store_probe->asked, on_restored,
			  store_probe);
}

/* False: the generation has no other object. */
static bool ask_specimen(struct store_probe *store_probe)
{
	struct specimen *specimen = &store_probe->specimen;
	struct kv kv;

	if (state_begin_read(store_probe->deps.state, &kv) != RFS_ERR_OK)
		return false;
	store_probe->is_probing =
		specimen_choose(specimen, &kv, store_probe->asked);
	state_end_read(store_probe->deps.state, &kv);
	if (store_probe->is_probing)
		bucket_get(store_probe->deps.bucket, specimen->name,
			   specimen->offset, specimen->bytes, on_specimen,
			   store_probe);
	return store_probe->is_probing;
}

static void on_identity(void *ctx, enum rfs_err err, struct loan got)
{
	struct store_probe *store_probe = ctx;
	const char *doubt = bucket_fault(store_probe->deps.bucket);
	char text[IDENTITY_BYTES + 1];

	store_probe->is_probing = false;
	if (store_probe->asked == 0)
		return;
	identity_of(store_probe->asked, text);
	if (err == RFS_ERR_OK &&
	    memcmp(got.data.data, text, IDENTITY_BYTES) != 0)
		err = RFS_ERR_CORRUPT;
	if (err == RFS_ERR_OK) {
		end_probe(store_probe, true);
		return;
	}
	if (err == RFS_ERR_NOENT)
		doubt = OBJECT_NAME_NO_IDENTITY;
	else if (err == RFS_ERR_CORRUPT)
		doubt = "this cluster's objects cannot be read; check "
			"objects.encryption_key";
	snprintf(store_probe->doubt, sizeof(store_probe->doubt), "%s", doubt);
	/* After another error the store may be away, and the specimen late. */
	if (err == RFS_ERR_CLOSED || !ask_specimen(store_probe) ||
	    (err != RFS_ERR_NOENT && err != RFS_ERR_CORRUPT))
		end_probe(store_probe, false);
}

static void start_probe(struct store_probe *store_probe, uint64_t generation)
{
	char name[OBJECT_NAME_BYTES];

	store_probe->is_probing = true;
	store_probe->asked = generation;
	object_name_in(name, generation, OBJECT_NAME_IDENTITY);
	bucket_get(store_probe->deps.bucket, name, 0, IDENTITY_BYTES,
		   on_identity, store_probe);
}

void store_probe_tick(struct store_probe *store_probe)
{
	struct catalog catalog;

	if (!store_probe_catalog(store_probe, &catalog)) {
		store_probe->proven = 0;
		store_probe->was_proven = false;
		store_probe->fault[0] = '\0';
		return;
	}
	if (store_probe->is_probing ||
	    (store_probe->proven == catalog.generation &&
	     store_probe_is_same_store(store_probe) &&
	     clock_raw_ns() < store_probe->next_raw_ns))
		return;
	start_probe(store_probe, catalog.generation);
}

bool store_probe_confirm(struct store_probe *store_probe)
{
	const int64_t age_ns = clock_raw_ns() - store_probe->answered_raw_ns;

	if (store_probe->proven == 0)
		return false;
	if (age_ns > FRESH_NS / 2 && !store_probe->is_probing)
		start_probe(store_probe, store_probe->proven);
	return age_ns < FRESH_NS;
}

void store_probe_set_caught_up(struct store_probe *store_probe,
			       bool is_caught_up)
{
	store_probe->is_caught_up = is_caught_up;
}

void store_probe_doubt(struct store_probe *store_probe)
{
	store_probe->proven = store_probe->asked = 0;
}

void store_probe_refused(struct store_probe *store_probe)
{
	snprintf(store_probe->refusal, sizeof(store_probe->refusal), "%s",
		 bucket_fault(store_probe->deps.bucket));
	store_probe->refused_raw_ns = clock_raw_ns();
	store_probe->next_raw_ns = 0;
}

void store_probe_accepted(struct store_probe *store_probe)
{
	store_probe->refusal[0] = '\0';
}

void store_probe_keep_refusal(struct store_probe *store_probe)
{
	store_probe->refused_raw_ns = clock_raw_ns();
}

bool store_probe_was_refused(const struct store_probe *store_probe)
{
	return store_probe->refusal[0] != '\0' &&
	       clock_raw_ns() - store_probe->refused_raw_ns < REFUSED_NS;
}

bool store_probe_is_current(const struct store_probe *store_probe)
{
	return store_probe->is_caught_up &&
	       !state_went_back(store_probe->deps.state);
}

bool store_probe_is_same_store(const struct store_probe *store_probe)
{
	return store_probe->connection ==
	       bucket_connection(store_probe->deps.bucket);
}

bool store_probe_is_good(const struct store_probe *store_probe)
{
	return store_probe->proven != 0 &&
	       store_probe_is_same_store(store_probe) &&
	       store_probe_is_current(store_probe);
}

bool store_probe_is_trusted(const struct store_probe *store_probe)
{
	return store_probe->was_proven &&
	       store_probe_is_same_store(store_probe);
}

/* A store may serve reads and refuse changes. */
const char *store_probe_fault(const struct store_probe *store_probe)
{
	return store_probe->fault[0] == '\0' &&
			       clock_raw_ns() - store_probe->refused_raw_ns <
				       GOOD_NS
		       ? store_probe->refusal
		       : store_probe->fault;
}

bool store_probe_leads(const struct store_probe *store_probe,
		       struct catalog *catalog)
{
	const struct objects_deps *deps = &store_probe->deps;
	const uint32_t self = runtime_self(deps->rt);

	if (!store_probe_is_good(store_probe) ||
	    runtime_leader(deps->rt, NULL) != self ||
	    !store_probe_catalog(store_probe, catalog))
		return false;
	const struct catalog_node *node = catalog_node(catalog, self);

	return catalog->generation == store_probe->proven &&
	       catalog->lineage == deps->members->lineage && node != NULL &&
	       node->home == deps->home;
}

enum rfs_err store_probe_admit_put(const struct store_probe *store_probe,
				   uint64_t id)
{
	const struct objects_deps *deps = &store_probe->deps;
	struct catalog_object object;
	struct catalog catalog;
	struct kv kv;

	if (runtime_leader(deps->rt, NULL) != runtime_self(deps->rt) ||
	    state_begin_read(deps->state, &kv) != RFS_ERR_OK)
		return RFS_ERR_STALE;
	const bool is_open = catalog_load(&kv, &catalog) == RFS_ERR_OK &&
			     catalog.mode == CATALOG_ON &&
			     catalog_object(&kv, id, &object) == RFS_ERR_OK &&
			     object.life == CATALOG_OPEN &&
			     object.generation == catalog.generation;

	state_end_read(deps->state, &kv);
	if (!is_open)
		return RFS_ERR_STALE;
	return store_probe_leads(store_probe, &catalog) ? RFS_ERR_OK
							: RFS_ERR_BUSY;
}

struct bytes store_probe_member_ids(const struct objects_deps *deps,
				    uint8_t ids[MEMBER_IDS_BYTES])
{
	struct writer w;

	writer_init(&w, ids, MEMBER_IDS_BYTES);
	for (uint32_t i = 0; i < deps->members->count; i++)
		writer_u32le(&w, deps->members->list[i].node.id);
	return (struct bytes){ids, writer_bytes(&w)};
}

/* --- a new generation --- */

uint64_t store_probe_new_generation(void)
{
	uint64_t generation;

	randombytes_buf(&generation, sizeof(generation));
	return generation | 1;
}

struct founding {
	struct bucket *bucket;
	char name[OBJECT_NAME_BYTES];
	struct bucket_body body;
	void (*done)(void *ctx, enum rfs_err err);
	void *ctx;
};

static void on_founded(void *ctx, enum rfs_err err, struct loan got)
{
	struct founding *founding = ctx;

	if (err == RFS_ERR_OK &&
	    memcmp(got.data.data, founding->body.data, IDENTITY_BYTES) != 0)
		err = RFS_ERR_CORRUPT;
	bucket_body_free(&founding->body);
	founding->done(founding->ctx, err);
	free(founding);
}

/* A new generation has no specimen that could replace a lost identity. */
static void on_identity_put(void *ctx, enum rfs_err err, struct loan got)
{
	struct founding *founding = ctx;

	if (err != RFS_ERR_OK)
		on_founded(founding, err, got);
	else
		bucket_get(founding->bucket, founding->name, 0, IDENTITY_BYTES,
			   on_founded, founding);
}

void store_probe_found(struct store_probe *store_probe, uint64_t generation,
		       void (*done)(void *ctx, enum rfs_err err), void *ctx)
{
	struct founding *founding = malloc(sizeof(*founding));

	CHECK(founding != NULL);
	*founding = (struct founding){
		.bucket = store_probe->deps.bucket, .done = done, .ctx = ctx};
	if (!bucket_body_new(&founding->body, IDENTITY_BYTES + 1)) {
		on_founded(founding, RFS_ERR_NOMEM, (struct loan){0});
		return;
	}
	identity_of(generation, (char *)founding->body.data);
	object_name_in(founding->name, generation, OBJECT_NAME_IDENTITY);
	bucket_put(founding->bucket, founding->name, &founding->body,
		   IDENTITY_BYTES, on_identity_put, founding);
}

struct store_probe *store_probe_new(const struct objects_deps *deps)
{
	struct store_probe *store_probe = calloc(1, sizeof(*store_probe));

	if (store_probe != NULL)
		store_probe->deps = *deps;
	return store_probe;
}

void store_probe_free(struct store_probe *store_probe)
{
	free(store_probe);
}
