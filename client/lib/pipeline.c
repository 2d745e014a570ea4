/* Cuts data at the windows, and ends the writes in their order. */
#include "client/lib/pipeline.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/session.h"
#include "common/os/clock.h"

/* A node admits all writes that arrive together, and cannot move them to the
 * object store before their commit. So they take only a part of its room. */
#define ROOM_SHARES	 8u
#define NARROW_WIDTH	 4u /* without room for a stream */
#define STREAM_WIDTH_MIN 40u

static struct pipeline_slot *slot_at(struct pipeline *pipeline, uint64_t number)
{
	return &pipeline->ring[number % CHANGE_STREAM_WIDTH];
}

static enum rfs_err end_oldest(struct pipeline *pipeline)
{
	const struct pipeline_slot *slot =
		slot_at(pipeline, pipeline->ended_count++);
	const enum rfs_err err = raftfs_write_end(slot->pending);

	free(slot->copy);
	return err;
}

static bool must_end_oldest(struct pipeline *pipeline)
{
	const uint64_t count = pipeline->begun_count - pipeline->ended_count;

	return count >= (pipeline->width > 0 ? pipeline->width
					     : STREAM_WIDTH_MIN) ||
	       (count > 0 &&
		change_write_has_ended(
			slot_at(pipeline, pipeline->ended_count)->pending));
}

/* Only an outage is an error. */
static enum rfs_err ask_room(struct pipeline *pipeline)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_ROOM);
	call.request.ino = pipeline->ino;
	const enum rfs_err err = session_run(pipeline->fs, &call);
	const uint64_t windows = err == RFS_ERR_OK ? call.reply->free_bytes /
							     ROOM_SHARES /
							     RAFTFS_WINDOW_BYTES
						   : 0;

	call_fini(&call);
	const uint32_t width =
		windows < STREAM_WIDTH_MIN
			? NARROW_WIDTH
			: (uint32_t)MIN(windows, CHANGE_STREAM_WIDTH);

	pipeline->ask_at_count =
		pipeline->begun_count + MAX(windows, STREAM_WIDTH_MIN);
	if (width < pipeline->width)
		change_await_stream(pipeline->fs, pipeline->ino);
	pipeline->width = width;
	return call.expired ? err : RFS_ERR_OK;
}

static enum rfs_err begin(struct pipeline *pipeline, struct change_write write)
{
	void *copy = NULL;
	enum rfs_err err = RFS_ERR_OK;

	if (write.streams && pipeline->begun_count >= pipeline->ask_at_count)
		err = ask_room(pipeline);
	while (err == RFS_ERR_OK && must_end_oldest(pipeline))
		err = end_oldest(pipeline);
	if (err != RFS_ERR_OK)
		return err;
	write.streams &= pipeline->width > NARROW_WIDTH;
	write.width = pipeline->width;
	if (pipeline->copies) {
		copy = malloc(write.data.bytes);
		if (copy == NULL)
			return RFS_ERR_NOMEM;
		write.data.data =
			memcpy(copy, write.data.data, write.data.bytes);
	}
	struct raftfs_pending *pending =
		change_write_begin(pipeline->fs, &write);

	if (pending == NULL) {
		free(copy);
		return RFS_ERR_NOMEM;
	}
	*slot_at(pipeline, pipeline->begun_count++) =
		(struct pipeline_slot){pending, copy};
	return RFS_ERR_OK;
}

/* Nobody repeats a refused write while the caller waits for its input. */
static void excuse_absence(struct pipeline *pipeline)
{
	const int64_t now_ns = clock_raw_ns();

	for (uint64_t i = pipeline->ended_count; i < pipeline->begun_count; i++)
		change_write_extend(slot_at(pipeline, i)->pending,
				    now_ns - pipeline->left_raw_ns);
}

enum rfs_err pipeline_write(struct pipeline *pipeline, uint64_t offset,
			    const void *data, size_t bytes)
{
	struct change_write write = {
		.who = pipeline->who,
		.ino = pipeline->ino,
		.streams = bytes > RAFTFS_WINDOW_BYTES,
	};
	enum rfs_err err = RFS_ERR_OK;

	excuse_absence(pipeline);
	for (size_t done = 0; done < bytes && err == RFS_ERR_OK;
	     done += write.data.bytes) {
		write.offset = offset + done;
		write.data.data = (const uint8_t *)data + done;
		write.data.bytes =
			MIN(bytes - done,
			    RAFTFS_WINDOW_BYTES -
				    write.offset % RAFTFS_WINDOW_BYTES);
		write.is_followed = done + write.data.bytes < bytes;
		err = begin(pipeline, write);
	}
	pipeline->left_raw_ns = clock_raw_ns();
	return err;
}

enum rfs_err pipeline_drain(struct pipeline *pipeline)
{
	enum rfs_err err = RFS_ERR_OK;

	excuse_absence(pipeline);
	if (pipeline->ended_count < pipeline->begun_count)
		change_await_stream(pipeline->fs, pipeline->ino);
	while (pipeline->ended_count < pipeline->begun_count &&
	       err == RFS_ERR_OK)
		err = end_oldest(pipeline);
	pipeline->left_raw_ns = clock_raw_ns();
	return err;
}

void pipeline_fini(struct pipeline *pipeline)
{
	while (pipeline_drain(pipeline) != RFS_ERR_OK)
		continue;
}

enum rfs_err raftfs_write(struct raftfs *fs, struct raftfs_who who,
			  uint64_t ino, uint64_t offset, const void *data,
			  size_t bytes)
{
	if (bytes > 0 && bytes <= RAFTFS_WINDOW_BYTES)
		return change_write_run(fs, &(struct change_write){
						    .who = who,
						    .ino = ino,
						    .offset = offset,
						    .data = {data, bytes},
						    .is_synced = true,
					    });
	struct pipeline pipeline = {.fs = fs, .who = who, .ino = ino};
	enum rfs_err err = pipeline_write(&pipeline, offset, data, bytes);

	if (err == RFS_ERR_OK)
		err = pipeline_drain(&pipeline);
	pipeline_fini(&pipeline);
	return err;
}
