/* Helper functions that the state machine uses to apply any command. */
#include "storaged/core/apply.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "storaged/core/op_table.h"
#include "storaged/core/record/quota_usage.h"

enum rfs_err apply_load(struct apply *a, uint64_t ino, struct inode *inode)
{
	enum rfs_err err = inode_load(a->kv, ino, inode);

	return err == RFS_ERR_NOENT ? kv_corrupt(a->kv) : err;
}

void apply_store(struct apply *a, const struct inode *inode)
{
	if (a->meta.quota_count)
		quota_usage_book_change(a, inode);
	inode_save(a->kv, inode);
}

uint64_t apply_series(const struct apply *a)
{
	const struct command *command = a->command;

	if (!op_has(command->op, OP_WRITES) ||
	    !(command->flags & COMMAND_IF_ALONE))
		return 0;
	/* The factor spreads the sessions far apart. The top bit keeps the hash
	 * apart from 0 and from inode numbers. */
	return (command->session * UINT64_C(0x9e3779b97f4a7c15) +
		command->base_version) |
	       UINT64_C(1) << 63;
}

void apply_save(struct apply *a, struct inode *inode)
{
	if (op_has(a->command->op, OP_WRITES))
		a->result->previous_version = inode->version;
	if (inode_is(inode, INODE_TYPE_REGULAR))
		inode->series = apply_series(a);
	inode->ctime_ns = a->file_ns;
	inode->version = a->index;
	apply_store(a, inode);
	apply_changed(a, inode->ino);
}

enum rfs_err apply_wait(struct apply *a, enum machine_wait wait)
{
	a->result->wait = wait;
	return RFS_ERR_HELD;
}

bool apply_may_discard(struct apply *a)
{
	CHECK(a->meta.bounded);
	if (a->discard_count == APPLY_DISCARD_MAX)
		return false;
	a->discard_count++;
	return true;
}

void apply_changed(struct apply *a, uint64_t ino)
{
	struct machine_effects *effects = a->effects;

	for (size_t i = 0; i < effects->changed_count; i++)
		if (effects->changed[i] == ino)
			return;
	CHECK(effects->changed_count < MACHINE_CHANGED_MAX);
	effects->changed[effects->changed_count++] = ino;
}

void apply_renamed(struct apply *a, uint64_t dir, struct bytes name)
{
	struct machine_effects *effects = a->effects;

	CHECK(effects->name_count < MACHINE_NAMES_MAX);
	effects->names[effects->name_count++] =
		(struct effect_name){.dir = dir, .name = name};
}

void apply_answer(struct apply *a, const struct inode *inode)
{
	a->result->has_attr = true;
	a->result->attr = *inode;
}

void apply_reshaped(struct apply *a, struct machine_range range,
		    uint64_t lost_bytes)
{
	struct machine_effects *effects = a->effects;
	const size_t count = effects->reshaped_count;

	effects->loosened_bytes += lost_bytes;
	if (!effects->reshaped || count == MACHINE_RESHAPED_MAX)
		return;
	struct machine_reshape *last =
		count > 0 ? &effects->reshaped[count - 1] : NULL;

	if (last && last->range.map == range.map &&
	    range.from <= last->range.to && last->range.from <= range.to) {
		last->range.from = MIN(last->range.from, range.from);
		last->range.to = MAX(last->range.to, range.to);
		last->lost_bytes += lost_bytes;
		return;
	}
	effects->reshaped[effects->reshaped_count++] =
		(struct machine_reshape){range, lost_bytes};
}

void apply_freed(struct apply *a, uint64_t chunk)
{
	struct freed *freed = a->freed;

	if (freed->count == freed->capacity) {
		size_t capacity = freed->capacity ? 2 * freed->capacity : 64;
		uint64_t *chunks =
			realloc(freed->chunks, capacity * sizeof(*chunks));

		if (!chunks) {
			a->kv->failed = RFS_ERR_NOMEM;
			return;
		}
		freed->chunks = chunks;
		freed->capacity = capacity;
	}
	freed->chunks[freed->count++] = chunk;
}
