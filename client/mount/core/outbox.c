/* Encodes delegated changes into batches, and merges consecutive writes. */
#include "client/mount/core/outbox.h"

#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "storaged/core/batch.h"
#include "storaged/core/op_table.h"

/* An upper bound for what the encoding of a write adds to its data. */
#define WRITE_HEAD_BYTES 256u

bool outbox_init(struct outbox *outbox, uint64_t session)
{
	*outbox = (struct outbox){
		.batch_bytes = COMMAND_INLINE_MAX_BYTES,
		.session = session,
		.image = malloc(COMMAND_IMAGE_MAX_BYTES),
		.write.data = malloc(COMMAND_CHUNK_MAX_BYTES),
	};
	if (outbox->image != NULL && outbox->write.data != NULL)
		return true;
	outbox_fini(outbox);
	return false;
}

static void discard(struct outbatch *batch)
{
	free(batch->data);
	free(batch);
}

static void free_deposit(struct deposit *deposit)
{
	free(deposit->data);
	free(deposit);
}

static void drop_first_deposit(struct outbox *outbox)
{
	struct deposit *deposit = DL_SHIFT(outbox->deposits);

	outbox->deposit_bytes -= deposit->bytes;
	deposit->batch = NULL;
	if (deposit->state != DEPOSIT_SENT)
		free_deposit(deposit);
}

void outbox_fini(struct outbox *outbox)
{
	struct outbatch *batch;

	while (outbox->deposits != NULL)
		drop_first_deposit(outbox);
	while ((batch = DL_SHIFT(outbox->batches)) != NULL)
		discard(batch);
	free(outbox->image);
	free(outbox->write.data);
	*outbox = (struct outbox){.batches = NULL};
}

/* --- batches --- */

static struct outbatch *add_batch(struct outbox *outbox, size_t bytes,
				  int64_t raw_ns)
{
	struct outbatch *batch = calloc(1, sizeof(*batch));

	if (batch == NULL)
		return NULL;
	batch->room_bytes = MAX(outbox->batch_bytes, BATCH_HEAD_BYTES + bytes);
	batch->data = malloc(batch->room_bytes);
	if (batch->data == NULL) {
		free(batch);
		return NULL;
	}
	batch->since_raw_ns = raw_ns;
	DL_APPEND(outbox->batches, batch);
	return batch;
}

static void remove_if_empty(struct outbox *outbox, struct outbatch *batch)
{
	if (batch->parts > 0)
		return;
	DL_DELETE(outbox->batches, batch);
	discard(batch);
}

static bool has_room(const struct outbatch *batch, size_t bytes)
{
	return batch != NULL && !batch->closed &&
	       batch->parts < COMMAND_PARTS_MAX &&
	       batch->bytes + BATCH_HEAD_BYTES + bytes <= batch->room_bytes;
}

/* Returns the change's command in encoded form. The result is valid until the
 * next call. */
static struct bytes encode(struct outbox *outbox,
			   const struct outchange *change)
{
	struct command command = *change->command;
	size_t bytes;

	command.session = outbox->session;
	command.seq = BATCH_SEQ_PLAIN;
	command.acked_below = 1;
	enum rfs_err err = command_encode(&command, outbox->image,
					  COMMAND_IMAGE_MAX_BYTES, &bytes);

	CHECK(err == RFS_ERR_OK);
	return (struct bytes){outbox->image, bytes};
}

static bool save(uint64_t part, const struct outchange *change,
		 struct bytes image)
{
	const struct outcopy copy = {
		{part, change->new_ino, change->ts_ns, change->rights}, image};

	return change->save == NULL || change->save(change->save_ctx, &copy);
}

static enum rfs_err put(struct outbox *outbox, const struct outchange *change)
{
	const struct batch_part part = {
		.new_ino = change->new_ino,
		.ts_ns = change->ts_ns,
		.image = encode(outbox, change),
	};
	struct outbatch *batch = DL_LAST(outbox->batches);
	struct writer w;

	if (!has_room(batch, part.image.bytes))
		batch = add_batch(outbox, part.image.bytes, change->raw_ns);
	if (batch == NULL)
		return RFS_ERR_NOMEM;
	if (!save(outbox->next_part, change, part.image)) {
		remove_if_empty(outbox, batch);
		return RFS_ERR_NOMEM;
	}
	writer_init(&w, batch->data + batch->bytes,
		    batch->room_bytes - batch->bytes);
	batch_put(&w, &part);
	CHECK(!w.bad);
	batch->last_at = batch->bytes;
	batch->bytes += writer_bytes(&w);
	outbox->bytes += writer_bytes(&w);
	batch->changes[batch->parts++] = change->change;
	batch->has_xattrs |= op_class(change->command->op) == OP_CLASS_XATTR;
	outbox->next_part++;
	return RFS_ERR_OK;
}

/* --- deposits --- */

/* Turns outbox->write into a deposit (data that is sent separately), which
 * takes over its buffer. The write's command is encoded with its final length
 * now; outbox_deposited() fills in the chunk's id and hash later. */
static enum rfs_err put_deposit(struct outbox *outbox, struct outchange change)
{
	struct outwrite *write = &outbox->write;
	struct deposit *deposit = malloc(sizeof(*deposit));
	uint8_t *next = malloc(COMMAND_CHUNK_MAX_BYTES);
	struct command command = *change.command;

	command.data = (struct bytes){NULL, 0};
	command.pieces[command.piece_count++] = (struct command_piece){
		.chunk = 1, .bytes = (uint32_t)write->bytes};
	change.command = &command;
	if (deposit == NULL || next == NULL ||
	    put(outbox, &change) != RFS_ERR_OK) {
		free(deposit);
		free(next);
		return RFS_ERR_NOMEM;
	}
	uint8_t *shrunk = realloc(write->data, write->bytes);

	if (shrunk != NULL)
		write->data = shrunk;
	outbox->deposit_bytes += write->bytes;
	*deposit = (struct deposit){
		.batch = DL_LAST(outbox->batches),
		.data = write->data,
		.bytes = write->bytes,
		.backlog_bytes = outbox->deposit_bytes,
		.since_raw_ns = write->since_raw_ns,
	};
	CHECK(deposit->batch != NULL);
	deposit->at = deposit->batch->last_at;
	DL_APPEND(outbox->deposits, deposit);
	write->data = next;
	write->bytes = 0;
	return RFS_ERR_OK;
}

bool outbox_take_back(struct deposit *deposit)
{
	CHECK(deposit->state == DEPOSIT_SENT);
	if (deposit->batch == NULL) {
		free_deposit(deposit);
		return false;
	}
	deposit->state = DEPOSIT_UNSENT;
	return true;
}

enum rfs_err outbox_deposited(struct outbox *outbox, struct deposit *deposit,
			      struct bytes receipt)
{
	const struct bytes parts = {deposit->batch->data,
				    deposit->batch->bytes};
	size_t end = deposit->at;
	struct batch_part part;
	struct command command;
	struct reader r;
	struct writer w;

	CHECK(batch_next(parts, &end, &part) &&
	      command_decode(part.image.data, part.image.bytes, &command) ==
		      RFS_ERR_OK);
	reader_init(&r, receipt.data, receipt.bytes);
	command.pieces[0].chunk = reader_u64le(&r);
	if (reader_u32le(&r) != deposit->bytes ||
	    reader_left(&r) < COMMAND_HASH_BYTES ||
	    command_check(&command) != RFS_ERR_OK)
		return RFS_ERR_CORRUPT;
	memcpy(command.pieces[0].sha256, reader_take(&r, COMMAND_HASH_BYTES),
	       COMMAND_HASH_BYTES);
	part.signature = reader_left(&r) > 0 ? reader_u64le(&r) : 0;
	part.image = encode(outbox, &(struct outchange){.command = &command});
	writer_init(&w, deposit->batch->data + deposit->at, end - deposit->at);
	batch_put(&w, &part);
	CHECK(!w.bad && writer_bytes(&w) == end - deposit->at);
	deposit->state = DEPOSIT_DURABLE;
	return RFS_ERR_OK;
}

void outbox_void_deposits(struct outbox *outbox)
{
	struct deposit *deposit;

	DL_FOREACH (outbox->deposits, deposit)
		if (deposit->state == DEPOSIT_DURABLE)
			deposit->state = DEPOSIT_UNSENT;
}

/* Returns how many bytes of the first batch may be sent: those before the first
 * command whose separately sent data (its deposit) is not durable yet. */
static size_t ready_bytes(const struct outbox *outbox)
{
	const struct deposit *deposit = outbox->deposits;

	while (deposit != NULL && deposit->state == DEPOSIT_DURABLE)
		deposit = deposit->next;
	return deposit != NULL && deposit->batch == outbox->batches
		       ? deposit->at
		       : outbox->batches->bytes;
}

/* --- the latest write --- */

static enum rfs_err put_write(struct outbox *outbox)
{
	struct outwrite *write = &outbox->write;
	struct command command = {
		.op = COMMAND_WRITE,
		.user = write->user,
		.ino = write->ino,
		.flags = write->flags,
		.offset = write->offset,
		.data = {write->data, write->bytes},
	};
	const struct outchange change = {
		.command = &command,
		.ts_ns = write->ts_ns,
		.change = write->change,
		.raw_ns = write->since_raw_ns,
	};

	if (write->bytes == 0)
		return RFS_ERR_OK;
	if (write->bytes > write->inline_bytes_max)
		return put_deposit(outbox, change);
	SHA256(write->data, write->bytes, command.sha256);
	enum rfs_err err = put(outbox, &change);

	if (err == RFS_ERR_OK)
		write->bytes = 0;
	return err;
}

bool outbox_end_write(struct outbox *outbox)
{
	return put_write(outbox) == RFS_ERR_OK;
}

bool outbox_continues(const struct outbox *outbox,
		      const struct command *command)
{
	const struct outwrite *write = &outbox->write;

	return write->bytes > 0 && write->ino == command->ino &&
	       write->flags == command->flags &&
	       write->user.uid == command->user.uid &&
	       write->user.gid == command->user.gid &&
	       write->offset + write->bytes == command->offset;
}

static enum rfs_err add_write(struct outbox *outbox,
			      const struct outchange *change)
{
	const struct command *command = change->command;
	const size_t bytes_max = change->window_bytes != 0
					 ? change->window_bytes
					 : (size_t)OUTBOX_WRITE_BYTES_MAX;
	struct outwrite *write = &outbox->write;

	CHECK(command->user.groups.bytes == 0 &&
	      command->data.bytes <= COMMAND_INLINE_MAX_BYTES);
	if (!outbox_continues(outbox, command) ||
	    write->bytes + command->data.bytes > bytes_max) {
		enum rfs_err err = put_write(outbox);

		if (err != RFS_ERR_OK)
			return err;
		write->ino = command->ino;
		write->flags = command->flags;
		write->user = command->user;
		write->offset = command->offset;
		write->since_raw_ns = change->raw_ns;
	}
	/* Save a copy of the change, for recovery after a crash. The change is
	 * merged into outbox->write, which will be the command at position
	 * next_part. */
	if (!save(outbox->next_part, change, encode(outbox, change)))
		return RFS_ERR_NOMEM;
	memcpy(write->data + write->bytes, command->data.data,
	       command->data.bytes);
	write->bytes += command->data.bytes;
	write->ts_ns = change->ts_ns;
	write->change = change->change;
	write->inline_bytes_max = change->window_bytes != 0
					  ? change->inline_bytes_max
					  : (size_t)COMMAND_INLINE_MAX_BYTES;
	return RFS_ERR_OK;
}

static enum rfs_err add(struct outbox *outbox, const struct outchange *change)
{
	if (change->command->op == COMMAND_WRITE)
		return add_write(outbox, change);
	enum rfs_err err = put_write(outbox);

	return err == RFS_ERR_OK ? put(outbox, change) : err;
}

/* --- attributes --- */

#define SET_TIMES                                                              \
	(COMMAND_SET_ATIME | COMMAND_SET_ATIME_NOW | COMMAND_SET_MTIME)
#define SET_ACCESS (COMMAND_SET_MODE | COMMAND_SET_UID | COMMAND_SET_GID)

static bool sets_only(const struct command *command, uint32_t mask)
{
	return command->op == COMMAND_SETATTR && command->flags == 0 &&
	       command->set_mask != 0 && (command->set_mask & ~mask) == 0;
}

/* Programs that copy a file set its times, and then its owner or mode. The two
 * changes are independent, so they can be merged. Returns true if this change
 * follows such a change of times, and sets *both to the merged command. */
static bool follows_times(struct outbox *outbox, const struct outchange *change,
			  struct command *both)
{
	const struct outbatch *batch = DL_LAST(outbox->batches);
	const struct command *command = change->command;
	struct batch_part part;
	struct command times;

	if (!sets_only(command, SET_ACCESS) || batch == NULL || batch->closed ||
	    outbox->write.bytes > 0)
		return false;
	size_t at = batch->last_at;

	if (!batch_next((struct bytes){batch->data, batch->bytes}, &at,
			&part) ||
	    command_decode(part.image.data, part.image.bytes, &times) !=
		    RFS_ERR_OK ||
	    !sets_only(&times, SET_TIMES) ||
	    !(times.set_mask & COMMAND_SET_MTIME) ||
	    times.ino != command->ino || times.user.uid != command->user.uid ||
	    encode(outbox, change).bytes != part.image.bytes)
		return false;
	*both = *command;
	both->set_mask |= times.set_mask & ~COMMAND_SET_ATIME_NOW;
	both->mtime_ns = times.mtime_ns;
	both->atime_ns = times.atime_ns;
	if (times.set_mask & COMMAND_SET_ATIME_NOW) {
		both->set_mask |= COMMAND_SET_ATIME;
		both->atime_ns = part.ts_ns;
	}
	return true;
}

static enum rfs_err replace_last(struct outbox *outbox, struct outchange change,
				 const struct command *both)
{
	struct outbatch *batch = DL_LAST(outbox->batches);
	const size_t bytes = batch->bytes - batch->last_at;
	struct writer w;

	if (!save(outbox->next_part - 1, &change, encode(outbox, &change)))
		return RFS_ERR_NOMEM;
	change.command = both;
	writer_init(&w, batch->data + batch->last_at, bytes);
	batch_put(&w, &(struct batch_part){.ts_ns = change.ts_ns,
					   .image = encode(outbox, &change)});
	CHECK(!w.bad && writer_bytes(&w) == bytes);
	batch->changes[batch->parts - 1] = change.change;
	return RFS_ERR_OK;
}

/* --- adding --- */

/* Returns true if outbox->write, the latest write, still fits into the last
 * batch, but would not fit with more_bytes added. The write should then enter
 * the batch now. Otherwise it would need a new batch, and the rest of the last
 * batch would stay empty. */
static bool fills_batch(const struct outbox *outbox, size_t more_bytes)
{
	const struct outbatch *batch = DL_LAST(outbox->batches);
	const size_t bytes = WRITE_HEAD_BYTES + outbox->write.bytes;

	return has_room(batch, bytes) && !has_room(batch, bytes + more_bytes);
}

static enum rfs_err add_to_window(struct outbox *outbox,
				  const struct outchange *change)
{
	const struct outwrite *write = &outbox->write;
	const enum rfs_err err = add_write(outbox, change);

	/* A write that reaches a multiple of window_bytes enters a batch now.
	 * If memory runs out, it stays in outbox->write; the change has been
	 * added anyway. */
	if (err == RFS_ERR_OK &&
	    (write->offset + write->bytes) % change->window_bytes == 0)
		(void)put_write(outbox);
	return err;
}

enum rfs_err outbox_add(struct outbox *outbox, const struct outchange *change)
{
	struct command both;

	if (change->window_bytes != 0)
		return add_to_window(outbox, change);
	if (follows_times(outbox, change, &both))
		return replace_last(outbox, *change, &both);
	const enum rfs_err err =
		fills_batch(outbox, change->command->data.bytes)
			? put_write(outbox)
			: RFS_ERR_OK;

	return err == RFS_ERR_OK ? add(outbox, change) : err;
}

bool outbox_restore(struct outbox *outbox, const struct outcopy *copy)
{
	struct command command, both;

	if (copy->head.part > outbox->next_part &&
	    put_write(outbox) != RFS_ERR_OK)
		return false;
	if (command_decode(copy->image.data, copy->image.bytes, &command) !=
	    RFS_ERR_OK)
		return false;
	const struct outchange change = {
		.command = &command,
		.new_ino = copy->head.new_ino,
		.ts_ns = copy->head.ts_ns,
		/* A restored write that is longer than inline_bytes_max is sent
		 * before its batch, as a deposit. Such a write was a deposit
		 * before the crash too, so the cluster is known to accept
		 * deposits. */
		.window_bytes = COMMAND_CHUNK_MAX_BYTES,
		.inline_bytes_max = COMMAND_INLINE_MAX_BYTES,
	};

	outbox->session = command.session;
	if (copy->head.part + 1 == outbox->next_part &&
	    follows_times(outbox, &change, &both))
		return replace_last(outbox, change, &both) == RFS_ERR_OK;
	return copy->head.part == outbox->next_part &&
	       add(outbox, &change) == RFS_ERR_OK;
}

/* --- sending --- */

static bool is_same(struct bytes a, struct bytes b)
{
	return a.bytes == b.bytes && a.bytes > 0 &&
	       memcmp(a.data, b.data, a.bytes) == 0;
}

static bool affects_name(const struct batch_part *part, uint64_t dir,
			 struct bytes name)
{
	const uint32_t rights =
		COMMAND_SET_MODE | COMMAND_SET_UID | COMMAND_SET_GID;
	struct command command;

	if (command_decode(part->image.data, part->image.bytes, &command) !=
	    RFS_ERR_OK)
		return true;
	if (op_class(command.op) != OP_CLASS_NAME)
		return command.ino == dir && (command.op != COMMAND_SETATTR ||
					      (command.set_mask & rights));
	return part->new_ino == dir ||
	       (command.ino == dir && is_same(command.name, name)) ||
	       (command.target == dir && is_same(command.target_name, name));
}

bool outbox_affects_name(const struct outbox *outbox, uint64_t dir,
			 struct bytes name)
{
	const struct outbatch *batch;
	struct batch_part part;

	DL_FOREACH (outbox->batches, batch) {
		const struct bytes parts = {batch->data, batch->bytes};

		for (size_t at = 0; batch_next(parts, &at, &part);)
			if (affects_name(&part, dir, name))
				return true;
	}
	return false;
}

bool outbox_is_empty(const struct outbox *outbox)
{
	return outbox->batches == NULL && outbox->write.bytes == 0;
}

uint64_t outbox_count(const struct outbox *outbox)
{
	uint64_t count = outbox->write.bytes > 0;

	for (const struct outbatch *b = outbox->batches; b != NULL; b = b->next)
		count += b->parts;
	return count;
}

bool outbox_has_full(const struct outbox *outbox)
{
	return outbox->batches != NULL && outbox->batches->next != NULL;
}

bool outbox_has_begun(const struct outbox *outbox)
{
	return outbox->batches != NULL && outbox->batches->closed;
}

int64_t outbox_since(const struct outbox *outbox)
{
	if (outbox->batches != NULL)
		return outbox->batches->since_raw_ns;
	return outbox->write.bytes > 0 ? outbox->write.since_raw_ns : 0;
}

const struct outbatch *outbox_next(struct outbox *outbox, bool all)
{
	if (all && outbox->deposits == NULL && !outbox_end_write(outbox))
		return NULL;
	if (outbox->batches == NULL || ready_bytes(outbox) == 0 ||
	    (!all && !outbox_has_full(outbox) && !outbox_has_begun(outbox)))
		return NULL;
	outbox->batches->closed = true;
	return outbox->batches;
}

struct outslice outbox_slice(const struct outbox *outbox, struct outslice limit)
{
	const struct bytes ready = {outbox->batches->data, ready_bytes(outbox)};
	struct outslice slice = {.parts = 0};
	struct batch_part part;
	size_t at = 0;

	while (batch_next(ready, &at, &part) &&
	       (slice.parts == 0 ||
		(slice.parts < limit.parts && at <= limit.bytes)))
		slice = (struct outslice){slice.parts + 1, at};
	return slice;
}

uint64_t outbox_sent(struct outbox *outbox, uint32_t parts)
{
	struct outbatch *batch = outbox->batches;

	CHECK(parts > 0 && parts <= batch->parts);
	const uint64_t change = batch->changes[parts - 1];
	const size_t bytes =
		outbox_slice(outbox, (struct outslice){parts, SIZE_MAX}).bytes;

	while (outbox->deposits != NULL && outbox->deposits->batch == batch &&
	       outbox->deposits->at < bytes)
		drop_first_deposit(outbox);
	for (struct deposit *deposit = outbox->deposits;
	     deposit != NULL && deposit->batch == batch;
	     deposit = deposit->next)
		deposit->at -= bytes;
	outbox->bytes -= bytes;
	batch->bytes -= bytes;
	batch->parts -= parts;
	memmove(batch->data, batch->data + bytes, batch->bytes);
	memmove(batch->changes, batch->changes + parts,
		batch->parts * sizeof(*batch->changes));
	remove_if_empty(outbox, batch);
	return change;
}
