/* A table of the reads that are under way or recent, here or on a peer. */
#include "storaged/bucket/evidence.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/table.h"
#include "storaged/bucket/verify.h"
#include "storaged/core/record/chunkmap.h"

#define VALID_NS    (30 * NS_PER_SEC)
#define PATIENCE_NS (5 * NS_PER_SEC)  /* with a peer */
#define ALONE_NS    (60 * NS_PER_SEC) /* no questions after a late answer */

#define AWAITED_BYTES_MAX (16 * MIB)
#define PROOFS_MAX	  65536u /* then the oldest idle one is forgotten */
#define QUESTION_BYTES	  (4 * 8 + 2 * 4 + HASH_BYTES)

struct waiter {
	struct waiter *prev, *next;
	cluster_get_done *done;
	void *ctx;
};

struct proof {
	struct table_link link;
	uint8_t question[QUESTION_BYTES]; /* the key */
	struct evidence *evidence;
	int64_t until_raw_ns;
	int64_t asked_raw_ns; /* 0: no peer owes an answer */
	bool is_being_read;
	uint32_t awaited_bytes; /* 0: this node does not wait for it */
	struct waiter *waiters; /* peers */
};

struct evidence {
	const struct objects_deps *deps;
	struct cluster *cluster;
	struct verifier verifier;
	struct table proofs;
	uint32_t awaited_count;
	uint64_t awaited_bytes;
	int64_t alone_until_raw_ns;
	int64_t next_tick_raw_ns;
};

/* --- the table --- */

static void encode(const struct download *what,
		   uint8_t question[QUESTION_BYTES])
{
	struct writer w;

	writer_init(&w, question, QUESTION_BYTES);
	writer_u64le(&w, what->chunk);
	writer_u64le(&w, what->object.generation);
	writer_u64le(&w, what->object.id);
	writer_u64le(&w, what->object.salt);
	writer_u32le(&w, what->place.offset);
	writer_u32le(&w, what->bytes);
	writer_put(&w, what->sha256, HASH_BYTES);
}

/* The result borrows the hash. */
static struct download decode(const uint8_t question[QUESTION_BYTES])
{
	struct download what = {.sha256 =
					question + QUESTION_BYTES - HASH_BYTES};
	struct reader r;

	reader_init(&r, question, QUESTION_BYTES);
	what.chunk = reader_u64le(&r);
	what.object.generation = reader_u64le(&r);
	what.object.id = what.place.object = reader_u64le(&r);
	what.object.salt = reader_u64le(&r);
	what.place.offset = reader_u32le(&r);
	what.bytes = reader_u32le(&r);
	return what;
}

static bool holds(const struct proof *proof)
{
	return clock_raw_ns() < proof->until_raw_ns;
}

static bool is_idle(const struct proof *proof)
{
	return !proof->is_being_read && proof->asked_raw_ns == 0;
}

static void forget(struct evidence *evidence, struct proof *proof)
{
	table_remove(&evidence->proofs, proof);
	free(proof);
}

static struct proof *find_or_add(struct evidence *evidence,
				 const struct download *what)
{
	const uint64_t hash = what->chunk * UINT64_C(0x9e3779b97f4a7c15) >> 32;
	struct proof fresh = {.evidence = evidence}, *proof;

	encode(what, fresh.question);
	proof = table_find_key(&evidence->proofs, fresh.question,
			       QUESTION_BYTES, hash);
	if (proof != NULL)
		return proof;
	table_for_each (&evidence->proofs, proof) {
		if (table_count(&evidence->proofs) < PROOFS_MAX)
			break;
		if (is_idle(proof))
			forget(evidence, proof);
	}
	proof = malloc(sizeof(*proof));
	CHECK(proof != NULL);
	*proof = fresh;
	CHECK(table_add_key(&evidence->proofs, proof, &proof->link,
			    proof->question, QUESTION_BYTES, hash));
	return proof;
}

static void end_waits(struct proof *proof)
{
	const int64_t left_ns = proof->until_raw_ns - clock_raw_ns();
	uint8_t answer[sizeof(left_ns)];
	struct waiter *waiter;
	struct writer w;

	proof->evidence->awaited_count -= proof->awaited_bytes > 0;
	proof->evidence->awaited_bytes -= proof->awaited_bytes;
	proof->awaited_bytes = 0;
	writer_init(&w, answer, sizeof(answer));
	writer_u64le(&w, (uint64_t)left_ns);
	while ((waiter = DL_SHIFT(proof->waiters))) {
		waiter->done(waiter->ctx, left_ns > 0 ? RFS_ERR_OK : RFS_ERR_IO,
			     answer, sizeof(answer));
		free(waiter);
	}
}

/* --- reads of this node --- */

static void on_verified(void *ctx, const struct download *download,
			bool is_sound)
{
	struct proof *proof = find_or_add(ctx, download);

	proof->is_being_read = false;
	proof->until_raw_ns = is_sound ? clock_raw_ns() + VALID_NS : 0;
	end_waits(proof);
}

static void read_here(struct proof *proof)
{
	const struct download what = decode(proof->question);

	if (!proof->is_being_read)
		verify_place(&proof->evidence->verifier, &what);
	proof->is_being_read = true;
}

void evidence_serve(struct evidence *evidence, struct bytes question,
		    cluster_get_done *done, void *ctx)
{
	const struct download what = question.bytes == QUESTION_BYTES
					     ? decode(question.data)
					     : (struct download){.bytes = 0};

	if (what.bytes == 0 || what.bytes > BUCKET_GET_MAX ||
	    !store_probe_is_good(evidence->deps->store_probe) ||
	    suspects_has(evidence->deps->suspects, what.object.id)) {
		done(ctx, RFS_ERR_CLOSED, NULL, 0);
		return;
	}
	struct proof *proof = find_or_add(evidence, &what);
	struct waiter *waiter = malloc(sizeof(*waiter));

	CHECK(waiter != NULL);
	*waiter = (struct waiter){.done = done, .ctx = ctx};
	DL_APPEND(proof->waiters, waiter);
	if (holds(proof))
		end_waits(proof);
	else
		read_here(proof);
}

/* --- reads of peers --- */

/* The time counts from the question, because the answer may be delayed. */
static void on_answer(void *ctx, enum rfs_err err, const void *data,
		      size_t bytes)
{
	struct proof *proof = ctx;
	struct reader r;

	if (err == RFS_ERR_OK && bytes == sizeof(uint64_t)) {
		reader_init(&r, data, bytes);
		const int64_t left_ns = (int64_t)reader_u64le(&r);

		proof->until_raw_ns =
			proof->asked_raw_ns + MIN(left_ns, VALID_NS);
	}
	proof->asked_raw_ns = 0;
	if (holds(proof))
		end_waits(proof);
	else if (proof->awaited_bytes > 0)
		read_here(proof);
}

/* False: it is this node's turn. */
static bool ask_peer(struct proof *proof, uint64_t salt)
{
	const struct evidence *evidence = proof->evidence;
	const struct members *members = evidence->deps->members;

	for (uint32_t i = 0; i < members->count; i++) {
		const uint32_t node =
			members->list[(salt + i) % members->count].node.id;

		if (members_is_witness(members, node))
			continue;
		if (node == runtime_self(evidence->deps->rt))
			break;
		if (cluster_get_evidence(
			    evidence->cluster, node,
			    (struct bytes){proof->question, QUESTION_BYTES},
			    on_answer, proof) == RFS_ERR_OK) {
			proof->asked_raw_ns = clock_raw_ns();
			return true;
		}
	}
	return false;
}

/* --- the module --- */

bool evidence_seek(struct evidence *evidence, struct kv *kv, uint64_t chunk)
{
	struct download what = {.chunk = chunk};
	struct query_chunk record;

	if (catalog_find(kv, chunk, &what.place, &what.object) ||
	    chunkmap_chunk(kv, chunk, &record))
		return false;
	what.bytes = record.bytes;
	what.sha256 = record.sha256;
	struct proof *proof = find_or_add(evidence, &what);

	if (holds(proof))
		return true;
	if (proof->awaited_bytes > 0 ||
	    evidence->awaited_bytes >= AWAITED_BYTES_MAX ||
	    evidence->awaited_count >= CATALOG_CHUNKS_MAX)
		return false;
	proof->awaited_bytes = record.bytes;
	evidence->awaited_bytes += record.bytes;
	evidence->awaited_count++;
	if (!is_idle(proof) || clock_raw_ns() < evidence->alone_until_raw_ns ||
	    !ask_peer(proof, what.object.salt))
		read_here(proof);
	return false;
}

bool evidence_is_awaited(const struct evidence *evidence)
{
	return evidence->awaited_count > 0;
}

void evidence_tick(struct evidence *evidence)
{
	const int64_t now_ns = clock_raw_ns();
	struct proof *proof;

	if (now_ns < evidence->next_tick_raw_ns)
		return;
	evidence->next_tick_raw_ns = now_ns + NS_PER_SEC / 2;
	table_for_each (&evidence->proofs, proof) {
		if (is_idle(proof) && now_ns >= proof->until_raw_ns) {
			forget(evidence, proof);
		} else if (proof->asked_raw_ns != 0 &&
			   now_ns - proof->asked_raw_ns >= PATIENCE_NS) {
			evidence->alone_until_raw_ns = now_ns + ALONE_NS;
			if (proof->awaited_bytes > 0)
				read_here(proof);
		}
	}
}

struct evidence *evidence_new(const struct objects_deps *deps,
			      struct downloads *downloads,
			      struct cluster *cluster)
{
	struct evidence *evidence = malloc(sizeof(*evidence));

	if (evidence != NULL)
		*evidence = (struct evidence){
			.deps = deps,
			.cluster = cluster,
			.verifier = {.deps = deps,
				     .downloads = downloads,
				     .done = on_verified,
				     .ctx = evidence},
		};
	return evidence;
}

void evidence_free(struct evidence *evidence)
{
	struct proof *proof;

	verify_fini(&evidence->verifier);
	table_for_each (&evidence->proofs, proof) {
		end_waits(proof);
		forget(evidence, proof);
	}
	table_fini(&evidence->proofs);
	free(evidence);
}
