/* Reads the meta record from the state or from a checkpoint. */
#include "storaged/log/timetell.h"

#include <stdlib.h>
#include <string.h>

#include "common/os/work.h"
#include "storaged/core/record/meta.h"
#include "storaged/store/state.h"

#define EVERY_ENTRIES 64u

struct reading {
	struct work work; /* first: a work is its reading */
	struct timetell *tell;
	struct snapshot_meta meta;
	size_t bytes; /* 0: the checkpoint is gone or damaged */
	uint8_t image[1024];
};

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

static void read_checkpoint(struct work *work)
{
	struct reading *reading = (struct reading *)work;
	struct lmdbkv *env;
	struct bytes image;
	struct kv kv;

	if (snapshots_open_checked(reading->tell->snapshots, &reading->meta,
				   &env) != RFS_ERR_OK)
		return;
	if (lmdbkv_begin_read(env, &kv) == RFS_ERR_OK) {
		if (meta_image(&kv, &image) == RFS_ERR_OK &&
		    image.bytes <= sizeof(reading->image)) {
			memcpy(reading->image, image.data, image.bytes);
			reading->bytes = image.bytes;
		}
		lmdbkv_end_read(env, &kv);
	}
	lmdbkv_close(env);
}

static void on_read(struct work *work)
{
	struct reading *reading = (struct reading *)work;

	if (reading->bytes > 0)
		reading->tell->send(
			reading->tell->ctx, reading->meta.index,
			(struct bytes){reading->image, reading->bytes});
	reading->tell->reads_checkpoint = false;
	free(reading);
}

void timetell_checkpoint(struct timetell *tell,
			 const struct snapshot_meta *meta)
{
	if (tell->reads_checkpoint || meta->index == tell->told_index)
		return;
	struct reading *reading = malloc(sizeof(*reading));

	if (!reading)
		return;
	*reading = (struct reading){
		.work = {.run = read_checkpoint, .done = on_read},
		.tell = tell,
		.meta = *meta};
	tell->reads_checkpoint = true;
	work_submit(tell->pool, &reading->work);
}
