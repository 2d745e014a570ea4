/* Reads the meta record from the state or from a checkpoint. */
#include "storaged/time/timetell.h"

#include <stdlib.h>
#include <string.h>

#include "storaged/core/record/meta.h"

#define EVERY_ENTRIES 64u

struct reading {
	struct work work; /* first: a work is its reading */
	struct storaged *s;
	timetell_send *send;
	struct snapshot_meta meta;
	size_t bytes; /* 0: the checkpoint is gone or damaged */
	uint8_t image[1024];
};

void timetell_present(struct storaged *s, timetell_send *send)
{
	struct bytes image;
	struct meta meta;
	struct kv kv;

	if (s->restoring || state_begin_read(s->state, &kv) != RFS_ERR_OK)
		return;
	if (meta_image(&kv, &image) == RFS_ERR_OK &&
	    meta_decode(image, &meta) == RFS_ERR_OK) {
		s->time_told_index = meta.applied_index;
		send(s, meta.applied_index, image);
	}
	state_end_read(s->state, &kv);
}

void timetell_applied(struct storaged *s, timetell_send *send)
{
	if (state_applied(s->state) >= s->time_told_index + EVERY_ENTRIES)
		timetell_present(s, send);
}

static void read_checkpoint(struct work *work)
{
	struct reading *reading = (struct reading *)work;
	struct lmdbkv *env;
	struct bytes image;
	struct kv kv;

	if (snapshots_open_checked(reading->s->snapshots, &reading->meta,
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
		reading->send(reading->s, reading->meta.index,
			      (struct bytes){reading->image, reading->bytes});
	reading->s->reads_checkpoint_time = false;
	free(reading);
}

void timetell_checkpoint(struct storaged *s, const struct snapshot_meta *meta,
			 timetell_send *send)
{
	if (s->reads_checkpoint_time || meta->index == s->time_told_index)
		return;
	struct reading *reading = malloc(sizeof(*reading));

	if (!reading)
		return;
	*reading = (struct reading){
		.work = {.run = read_checkpoint, .done = on_read},
		.s = s,
		.send = send,
		.meta = *meta};
	s->reads_checkpoint_time = true;
	work_submit(s->pool, &reading->work);
}
