/* File contents: reads of WIDTH windows at a time, and single writes. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/append.h"
#include "client/lib/change.h"
#include "client/lib/convert.h"
#include "client/lib/raftfs.h"
#include "client/lib/session.h"
#include "common/units.h"
#include "proto/request_fields.h"

#define WIDTH	     8u
#define APPEND_TRIES 5u

struct raftfs_pending {
	struct raftfs *fs; /* without a context: another thread may end it */
	struct call call;
	DistributedFs__FileAttr attr;
	uint8_t receipts[]; /* of a large append */
};

/* How much of [offset, offset + bytes) lies in offset's window. */
static size_t in_window(uint64_t offset, size_t bytes)
{
	size_t left =
		RAFTFS_WINDOW_BYTES - (size_t)(offset % RAFTFS_WINDOW_BYTES);

	return bytes < left ? bytes : left;
}

/* --- reading --- */

struct piece {
	struct call call;
	struct wire_sink sink;
	enum rfs_err begun;
};

static void read_begin(struct raftfs *fs, struct piece *piece, uint64_t ino,
		       uint64_t offset, uint8_t *data, size_t bytes)
{
	call_init(&piece->call, DISTRIBUTED_FS__FILE_OP__OP_READ);
	piece->sink = (struct wire_sink){.data = data, .bytes = bytes};
	piece->call.sink = &piece->sink;
	piece->call.request.ino = ino;
	piece->call.request.offset = offset;
	piece->call.request.length = bytes;
	piece->begun = session_begin(fs, &piece->call);
}

static enum rfs_err read_end(struct raftfs *fs, struct piece *piece)
{
	enum rfs_err err = piece->begun;

	if (err == RFS_ERR_OK)
		err = session_end(fs, &piece->call);
	call_fini(&piece->call);
	return err;
}

/* Up to WIDTH windows. *whole: every piece came full. */
static enum rfs_err read_batch(struct raftfs *fs, uint64_t ino, uint64_t offset,
			       uint8_t *data, size_t bytes, size_t *got,
			       bool *whole)
{
	struct piece pieces[WIDTH];
	size_t count = 0;
	size_t asked = 0;
	enum rfs_err err = RFS_ERR_OK;

	for (; count < WIDTH && asked < bytes; count++) {
		size_t part = in_window(offset + asked, bytes - asked);

		read_begin(fs, &pieces[count], ino, offset + asked,
			   data + asked, part);
		asked += part;
	}
	*got = 0;
	*whole = true;
	for (size_t i = 0; i < count; i++) {
		enum rfs_err one = read_end(fs, &pieces[i]);

		if (err == RFS_ERR_OK)
			err = one;
		/* What follows a short piece is beyond the end. */
		if (*whole)
			*got += pieces[i].sink.got;
		if (pieces[i].sink.got < pieces[i].sink.bytes)
			*whole = false;
	}
	return err;
}

enum rfs_err raftfs_read(struct raftfs *fs, uint64_t ino, uint64_t offset,
			 void *data, size_t bytes, size_t *got)
{
	uint8_t *to = data;
	size_t done = 0;
	bool whole = true;

	while (done < bytes && whole) {
		size_t part;
		enum rfs_err err = read_batch(fs, ino, offset + done, to + done,
					      bytes - done, &part, &whole);

		if (err != RFS_ERR_OK)
			return err;
		done += part;
	}
	*got = done;
	return RFS_ERR_OK;
}

/* --- writing --- */

static void describe_write(struct raftfs_pending *pending,
			   const struct change_write *write)
{
	DistributedFs__FileRequest *request = &pending->call.request;

	call_init(&pending->call,
		  change_write_is_plain(write)
			  ? DISTRIBUTED_FS__FILE_OP__OP_WRITE
			  : DISTRIBUTED_FS__FILE_OP__OP_WRITE_RANGES);
	pending->call.mutation = true;
	pending->call.fence = write->session;
	pending->call.saved = write->saved;
	pending->call.persists = write->persists;
	request->uid = write->who.uid;
	request->gid = write->who.gid;
	request->ino = write->ino;
	request->offset = write->offset;
	request->data.data = (uint8_t *)write->data.data;
	request->data.len = write->data.bytes;
	request->ranges.data = (uint8_t *)write->ranges.data;
	request->ranges.len = write->ranges.bytes;
	request->may_wait = write->streams && !write->append &&
			    (write->data.bytes == RAFTFS_WINDOW_BYTES ||
			     write->is_followed);
	request->is_synced = write->is_synced;
	request->stream_width = write->width;
	request->accepted = write->is_accepted;
	request_set_mapped(request, write->is_mapped, write->base_version);
	if (write->append)
		request->flags = DISTRIBUTED_FS__WRITE_FLAG__WRITE_APPEND;
	if (write->marks_loss)
		request->flags = DISTRIBUTED_FS__WRITE_FLAG__WRITE_LOST;
	if (write->stamp_ns != 0) {
		distributed_fs__file_attr__init(&pending->attr);
		pending->attr.mtime_ns = write->stamp_ns;
		request->attr = &pending->attr;
		request->attr_mask = RAFTFS_SET_MTIME;
	}
}

static void add_attributes(struct raftfs_pending *pending,
			   const struct change_set *set)
{
	DistributedFs__FileRequest *request = &pending->call.request;

	pending->attr = convert_wanted(&set->want);
	request->op = DISTRIBUTED_FS__FILE_OP__OP_SETATTR;
	if (request->data.len > 0)
		request->flags = DISTRIBUTED_FS__SETATTR_FLAG__SET_AFTER_WRITE;
	request->uid = set->who.uid;
	request->gid = set->who.gid;
	request->attr = &pending->attr;
	request->attr_mask = set->set;
}

/* The request then has the receipts in place of the data, and no stamp. */
static enum rfs_err deposit_first(struct raftfs *fs,
				  struct raftfs_pending *pending,
				  const struct change_write *write)
{
	DistributedFs__FileRequest *request = &pending->call.request;
	struct writer w;

	writer_init(&w, pending->receipts, APPEND_RECEIPTS_BYTES);
	const enum rfs_err err = append_deposit(fs, write, &w);

	request->op = DISTRIBUTED_FS__FILE_OP__OP_WRITE;
	request->flags |= DISTRIBUTED_FS__WRITE_FLAG__WRITE_STORED;
	request->data.data = pending->receipts;
	request->data.len = writer_bytes(&w);
	request->attr = NULL;
	request->attr_mask = 0;
	return err;
}

struct raftfs_pending *change_write_begin(struct raftfs *fs,
					  const struct change_write *write)
{
	const bool is_large =
		write->append && write->data.bytes > RAFTFS_WINDOW_BYTES;
	struct raftfs_pending *pending = malloc(
		sizeof(*pending) + (is_large ? APPEND_RECEIPTS_BYTES : 0));

	if (pending == NULL)
		return NULL;
	pending->fs = &fs->shared->own;
	describe_write(pending, write);
	if (write->set.set != 0)
		add_attributes(pending, &write->set);
	if (is_large)
		pending->call.err = write->data.bytes <= RAFTFS_APPEND_BYTES_MAX
					    ? deposit_first(fs, pending, write)
					    : RFS_ERR_FBIG;
	if (pending->call.err == RFS_ERR_OK &&
	    session_begin(fs, &pending->call) == RFS_ERR_OK)
		channel_flush(&fs->shared->channel, &pending->call);
	else
		pending->fs = NULL; /* not in flight: the error is in call */
	return pending;
}

struct raftfs_pending *raftfs_write_begin(struct raftfs *fs,
					  struct raftfs_who who, uint64_t ino,
					  uint64_t offset, bool append,
					  const void *data, size_t bytes)
{
	return change_write_begin(fs, &(struct change_write){
					      .who = who,
					      .ino = ino,
					      .offset = offset,
					      .append = append,
					      .data = {data, bytes},
				      });
}

bool change_write_has_left(const struct raftfs_pending *pending)
{
	return pending->fs != NULL;
}

void change_await_stream(struct raftfs *fs, uint64_t ino)
{
	channel_await_stream(&fs->shared->channel, ino);
}

bool change_write_has_ended(const struct raftfs_pending *pending)
{
	if (pending->fs == NULL)
		return true;
	pthread_mutex_lock(&pending->fs->shared->channel.lock);
	const bool has_ended = pending->call.state == CALL_DONE;

	pthread_mutex_unlock(&pending->fs->shared->channel.lock);
	return has_ended;
}

void change_write_extend(struct raftfs_pending *pending, int64_t by_ns)
{
	if (pending->fs == NULL)
		return;
	pthread_mutex_lock(&pending->fs->shared->channel.lock);
	pending->call.deadline_ns =
		units_add_sat(pending->call.deadline_ns, by_ns);
	pthread_mutex_unlock(&pending->fs->shared->channel.lock);
}

bool change_write_try_end(struct raftfs_pending *pending)
{
	return pending->fs == NULL ||
	       channel_try_end(&pending->fs->shared->channel, &pending->call);
}

enum rfs_err change_write_end(struct raftfs *fs, struct raftfs_pending *pending)
{
	enum rfs_err err = pending->fs != NULL ? session_end(fs, &pending->call)
					       : pending->call.err;

	call_fini(&pending->call);
	free(pending);
	return err;
}

enum rfs_err raftfs_write_end(struct raftfs_pending *pending)
{
	return change_write_end(pending->fs, pending);
}

enum rfs_err change_write_run(struct raftfs *fs,
			      const struct change_write *write)
{
	enum rfs_err err = RFS_ERR_NOT_STORED;

	for (size_t i = 0; i < APPEND_TRIES && err == RFS_ERR_NOT_STORED; i++) {
		struct raftfs_pending *pending = change_write_begin(fs, write);

		err = pending != NULL ? change_write_end(fs, pending)
				      : RFS_ERR_NOMEM;
	}
	return err;
}

enum rfs_err raftfs_append(struct raftfs *fs, struct raftfs_who who,
			   uint64_t ino, const void *data, size_t bytes)
{
	const struct change_write write = {
		.who = who,
		.ino = ino,
		.append = true,
		.data = {data, bytes},
		.is_synced = true,
	};

	return change_write_run(fs, &write);
}
