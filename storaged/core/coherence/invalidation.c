/* Two sources of marks: the effects of an entry, and the rules of limbo. */
#include "storaged/core/coherence/invalidation.h"

#include "common/treehash.h"

void marks_applied(struct marks *marks, const struct store_effects *effects,
		   uint64_t index)
{
	if (marks->index < index)
		marks->index = index;
	for (size_t i = 0; i < effects->changed_count; i++)
		marks->mark(marks->ctx, treehash_inode(effects->changed[i]),
			    marks->index);
	for (size_t i = 0; i < effects->name_count; i++) {
		const struct store_name *name = &effects->names[i];

		marks->mark(marks->ctx,
			    treehash_name(name->dir, name->name.data,
					  name->name.bytes),
			    marks->index);
	}
}

void marks_begin(struct marks *marks, struct kv *kv)
{
	limbo_begin(marks->limbo, kv);
}

void marks_add(struct marks *marks, struct kv *kv, struct bytes command)
{
	limbo_add(marks->limbo, kv, command);
}

static void mark(void *ctx, uint64_t hash)
{
	struct marks *marks = ctx;

	marks->mark(marks->ctx, hash, marks->index);
}

bool marks_end(struct marks *marks, uint64_t last)
{
	marks->index = last;
	return limbo_each(marks->limbo, mark, marks);
}
