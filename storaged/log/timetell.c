/* Reads the meta record from the state or from a checkpoint. */
#include "storaged/log/timetell.h"

#include "storaged/core/record/meta.h"
#include "storaged/disk/deltas.h"
#include "storaged/disk/state.h"

#define EVERY_ENTRIES 64u

void timetell_present(struct timetell *tell)
{
	struct bytes image;
	struct meta meta;
	struct kv kv;

	if (*tell->restoring ||
	    state_begin_read(tell->state, &kv) != RFS_ERR_OK)
		return;
	if (meta_image(&kv, &image) == RFS_ERR_OK &&
	    meta_decode(image, &meta) == RFS_ERR_OK) {
		tell->told_index = meta.applied_index;
		tell->send(tell->ctx, meta.applied_index, image);
	}
	state_end_read(tell->state, &kv);
}

void timetell_applied(struct timetell *tell)
{
	if (state_applied(tell->state) >= tell->told_index + EVERY_ENTRIES)
		timetell_present(tell);
}

void timetell_checkpoint(struct timetell *tell)
{
	const struct deltas *deltas = state_deltas(tell->state);
	const uint64_t index = deltas_checkpoint(deltas)->index;
	const struct bytes image = deltas_checkpoint_meta(deltas);

	if (image.bytes > 0 && index != tell->told_index)
		tell->send(tell->ctx, index, image);
}
