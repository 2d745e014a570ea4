/* Each entry is one transaction. A checkpoint is the digest, then the records
 * as query_digest() lists them. */
#include "tests/sim/replica.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "storaged/core/query.h"
#include "tests/sim/facts.h"
#include "tests/unit/storaged/memkv.h"

struct growing {
	uint8_t *data;
	size_t bytes, capacity;
};

static uint64_t mix(uint64_t a, uint64_t b)
{
	uint64_t x = (a ^ b) * 0x9e3779b97f4a7c15u + 0x632be59bd9b4e019u;

	return x ^ (x >> 29);
}

/* A machine has only scratch memory, so one serves all nodes. */
static struct machine *the_machine(void)
{
	static struct machine *machine;

	if (!machine)
		CHECK(machine_new(&machine) == RFS_ERR_OK);
	return machine;
}

static void begin(struct replica *replica, struct kv *kv)
{
	if (!replica->memkv)
		replica->memkv = memkv_new_plain();
	memkv_begin(replica->memkv, kv);
}

void replica_begin_read(struct replica *replica, struct kv *kv)
{
	begin(replica, kv);
}

void replica_end_read(struct replica *replica)
{
	CHECK(memkv_writes(replica->memkv) == 0);
	memkv_commit(replica->memkv);
}

enum rfs_err replica_apply(struct replica *replica, const struct fact *fact,
			   struct machine_result *result,
			   struct machine_effects *effects)
{
	struct machine_entry entry = {
		.index = fact->index,
		.term = fact->term,
		.epoch = fact->stamp.epoch,
		.ts_ns = fact->stamp.ts_ns,
		.members = fact->kind == RAFT_ENTRY_CONFIG,
	};
	struct kv kv;

	if (fact->kind == RAFT_ENTRY_COMMAND)
		entry.command = (struct bytes){fact->data, fact->bytes};
	begin(replica, &kv);

	enum rfs_err err =
		machine_apply(the_machine(), &kv, &entry, result, effects);

	memkv_commit(replica->memkv);
	if (err != RFS_ERR_OK)
		return err;
	CHECK(!effects->replayed && effects->next_part == 0);

	const uint64_t outcome[] = {fact->term,
				    (uint64_t)result->err,
				    result->raft_index,
				    result->value,
				    result->attr.ino,
				    result->attr.size_bytes,
				    (uint64_t)result->attr.mtime_ns,
				    effects->freed_count};

	replica->applied = fact->index;
	for (size_t i = 0; i < sizeof(outcome) / sizeof(outcome[0]); i++)
		replica->digest = mix(replica->digest, outcome[i]);
	return RFS_ERR_OK;
}

static void feed_records(struct replica *replica,
			 void (*update)(void *ctx, const void *data,
					size_t bytes),
			 void *ctx)
{
	struct kv kv;

	replica_begin_read(replica, &kv);
	CHECK(query_digest(&kv, update, ctx) == RFS_ERR_OK);
	replica_end_read(replica);
}

static void add_to_hash(void *ctx, const void *data, size_t bytes)
{
	uint64_t *hash = ctx;

	for (size_t i = 0; i < bytes; i++)
		*hash = mix(*hash, ((const uint8_t *)data)[i]);
}

uint64_t replica_hash(struct replica *replica)
{
	uint64_t hash = 0;

	feed_records(replica, add_to_hash, &hash);
	return hash;
}

static void append(void *ctx, const void *data, size_t bytes)
{
	struct growing *out = ctx;

	if (bytes == 0)
		return;
	if (out->bytes + bytes > out->capacity) {
		out->capacity = 2 * (out->bytes + bytes) + 4096;
		out->data = realloc(out->data, out->capacity);
		CHECK(out->data);
	}
	memcpy(out->data + out->bytes, data, bytes);
	out->bytes += bytes;
}

struct bytes replica_save(struct replica *replica)
{
	struct growing out = {0};

	append(&out, &replica->digest, sizeof(replica->digest));
	feed_records(replica, append, &out);
	return (struct bytes){out.data, out.bytes};
}

void replica_load(struct replica *replica, struct bytes checkpoint)
{
	struct query_state state;
	struct reader r;
	struct kv kv;

	if (replica->memkv)
		memkv_free(replica->memkv);
	*replica = (struct replica){0};
	if (checkpoint.bytes == 0)
		return;
	memcpy(&replica->digest, checkpoint.data, sizeof(replica->digest));
	reader_init(&r, checkpoint.data + sizeof(replica->digest),
		    checkpoint.bytes - sizeof(replica->digest));
	begin(replica, &kv);
	while (reader_left(&r) > 0) {
		uint32_t key_bytes = reader_u32le(&r);
		uint32_t value_bytes = reader_u32le(&r);
		struct bytes key = {reader_take(&r, key_bytes), key_bytes};
		struct bytes value = {reader_take(&r, value_bytes),
				      value_bytes};

		kv_put(&kv, key, value);
	}
	CHECK(!r.bad && query_state(&kv, &state) == RFS_ERR_OK);
	memkv_commit(replica->memkv);
	replica->applied = state.applied_index;
}
