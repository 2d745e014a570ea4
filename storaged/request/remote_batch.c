/* Decodes each part, checks it, and encodes it again at the same length. */
#include "storaged/request/remote_batch.h"

#include <string.h>
#include <sys/param.h>

#include "storaged/core/auth/permissions.h"
#include "storaged/core/batch.h"
#include "storaged/core/op_table.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/lapsed.h"
#include "storaged/disk/hash.h"

/* The check of one batch. */
struct taking {
	struct remote_batch *batch;
	struct kv *kv;
	struct lapsed_times times;
};

/* A chunk that a part named could belong to any file. With a wrong hash, no
 * node would keep the data. */
static bool has_own_data(const struct command *command)
{
	uint8_t hash[HASH_BYTES];

	if (command->data.bytes == 0)
		return command->piece_count == 0;
	hash_bytes(command->data.data, command->data.bytes, hash);
	return memcmp(hash, command->sha256, HASH_BYTES) == 0;
}

static bool is_allowed(const struct remote_batch *batch,
		       const struct command *command)
{
	if (!op_has(command->op, OP_REMOTE_BATCHED))
		return false;
	if (command->op == COMMAND_WRITE && command->piece_count == 1)
		return batch->sign != NULL;
	if (command->op == COMMAND_WRITE || command->op == COMMAND_WRITE_SET)
		return has_own_data(command);
	return batch_takes(command);
}

/* The mount writes to an open file whatever its mode (X6). An inode of the hold
 * that does not exist yet can only be made by this client, which then owns it.
 */
static bool could_be_open(const struct taking *taking, uint64_t ino)
{
	struct inode file;

	return inode_load(taking->kv, ino, &file) != RFS_ERR_OK ||
	       export_could_open(taking->kv, taking->batch->users, &file,
				 PERMISSIONS_WRITE);
}

/* False: the hold lacks it. */
static bool take_inode(struct taking *taking, uint64_t *ino)
{
	struct remote_batch *batch = taking->batch;
	struct inode dir;

	if (*ino == INODE_ROOT)
		*ino = batch->root;
	if (*ino == batch->held_ino)
		return true;
	if (!delegations_have(taking->kv, batch->hold, *ino))
		return false;
	batch->held_ino = *ino;
	if (!batch->has_left &&
	    inode_load(taking->kv, *ino, &dir) == RFS_ERR_OK &&
	    inode_is(&dir, INODE_TYPE_DIR) && dir.nlink > 0)
		batch->has_left =
			!export_contains(taking->kv, batch->root, &dir);
	return true;
}

static enum rfs_err take_part(struct taking *taking, struct batch_part *part,
			      struct command *command)
{
	const struct remote_batch *batch = taking->batch;

	if (command_decode(part->image.data, part->image.bytes, command) !=
		    RFS_ERR_OK ||
	    !is_allowed(batch, command) ||
	    (op_class(command->op) == OP_CLASS_XATTR && !batch->has_xattrs))
		return RFS_ERR_INVALID;
	if (!take_inode(taking, &command->ino) ||
	    (command->target != 0 && !take_inode(taking, &command->target)))
		return RFS_ERR_HOLD_LOST;
	if (!export_admits(batch->users, &command->user) ||
	    (command->user.writes && !could_be_open(taking, command->ino)))
		return RFS_ERR_PERM;
	if (command->piece_count > 0) {
		if (part->signature !=
		    batch->sign(batch->sign_ctx, command->pieces))
			return RFS_ERR_NOT_STORED;
		part->new_ino = 0;
	}
	/* The client gets a ticket for this number. */
	if (part->new_ino != 0 &&
	    !delegations_have(taking->kv, batch->hold, part->new_ino))
		return RFS_ERR_HOLD_LOST;
	command->session = batch->session;
	command->depth_limited = command->op == COMMAND_RENAME;
	part->ts_ns = MAX(part->ts_ns, taking->times.earliest_ns);
	part->ts_ns = MIN(part->ts_ns, taking->times.latest_ns);
	return RFS_ERR_OK;
}

/* The command's views point into the place that it is written to. */
static bool put_back(struct batch_part part, const struct command *command,
		     uint8_t *place)
{
	static uint8_t image[COMMAND_IMAGE_MAX_BYTES];
	struct writer w;
	size_t bytes;

	if (command_encode(command, image, sizeof(image), &bytes) !=
		    RFS_ERR_OK ||
	    bytes != part.image.bytes)
		return false;
	part.image.data = image;
	writer_init(&w, place, BATCH_HEAD_BYTES + bytes);
	batch_put(&w, &part);
	return true;
}

enum rfs_err remote_batch_take(struct remote_batch *batch, struct kv *kv,
			       ProtobufCBinaryData data)
{
	struct taking taking = {.batch = batch, .kv = kv};
	struct command command;
	struct batch_part part;
	struct meta meta;
	enum rfs_err err = meta_load(kv, &meta);
	size_t at = 0;

	if (err != RFS_ERR_OK)
		return err;
	taking.times = lapsed_times_of(kv, batch->hold, meta_time_ns(&meta));
	for (uint32_t count = 0; at < data.len; count++) {
		uint8_t *place = data.data + at;

		if (count == COMMAND_PARTS_MAX ||
		    !batch_next((struct bytes){data.data, data.len}, &at,
				&part))
			return RFS_ERR_INVALID;
		err = take_part(&taking, &part, &command);
		if (err != RFS_ERR_OK)
			return err;
		if (!put_back(part, &command, place))
			return RFS_ERR_INVALID;
	}
	return RFS_ERR_OK;
}

void remote_batch_list_new(ProtobufCBinaryData data,
			   DistributedFs__FileReply *reply)
{
	static DistributedFs__DirEntry entries[COMMAND_PARTS_MAX];
	static DistributedFs__DirEntry *list[COMMAND_PARTS_MAX];
	struct command command;
	struct batch_part part;
	size_t at = 0;

	reply->entries = list;
	reply->n_entries = 0;
	while (batch_next((struct bytes){data.data, data.len}, &at, &part)) {
		if (part.new_ino == 0 ||
		    command_decode(part.image.data, part.image.bytes,
				   &command) != RFS_ERR_OK)
			continue;
		DistributedFs__DirEntry *entry = &entries[reply->n_entries];

		distributed_fs__dir_entry__init(entry);
		entry->ino = part.new_ino;
		entry->mode = command.op == COMMAND_MKDIR ? INODE_TYPE_DIR : 0;
		list[reply->n_entries++] = entry;
	}
}
