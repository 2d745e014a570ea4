/* Tells caches the last log index that may have changed each inode and name.
 * The information comes from the effects of applied entries, and from a
 * prediction (conflicts.h) for entries that are received but not yet applied.
 */
#include "storaged/core/coherence/invalidation.h"

#include "common/treehash.h"

void invalidation_applied(struct invalidation *marks,
			  const struct machine_effects *effects, uint64_t index)
{
	if (marks->index < index)
		marks->index = index;
	for (size_t i = 0; i < effects->changed_count; i++)
		marks->mark(marks->ctx, treehash_inode(effects->changed[i]),
			    marks->index);
	for (size_t i = 0; i < effects->name_count; i++) {
		const struct effect_name *name = &effects->names[i];

		marks->mark(marks->ctx,
			    treehash_name(name->dir, name->name.data,
					  name->name.bytes),
			    marks->index);
	}
}

void invalidation_begin(struct invalidation *marks, struct kv *kv)
{
	conflicts_begin(marks->limbo, kv);
}

void invalidation_add(struct invalidation *marks, struct kv *kv,
		      struct bytes command)
{
	conflicts_add(marks->limbo, kv, command);
}

static void mark(void *ctx, uint64_t hash)
{
	struct invalidation *marks = ctx;

	marks->mark(marks->ctx, hash, marks->index);
}

bool invalidation_end(struct invalidation *marks, uint64_t last)
{
	marks->index = last;
	return conflicts_each(marks->limbo, mark, marks);
}
