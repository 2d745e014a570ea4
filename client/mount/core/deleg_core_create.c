/* Sends a create together with the unsent changes, and adopts its file. */
#include "client/mount/core/deleg_core_create.h"

#include <stdlib.h>
#include <sys/param.h>

#include "client/mount/core/deleg_core_flush.h"
#include "common/check.h"
#include "proto/request_fields.h"
#include "storaged/core/batch.h"

/* An upper bound for an encoded CREATE. */
#define CREATE_BYTES_MAX 1024u

bool deleg_core_create_pays(const struct deleg_core *core,
			    struct deleg_core_now now,
			    const struct command *command)
{
	return command->op == COMMAND_CREATE &&
	       command->flags == COMMAND_EXCL && !core->is_remote &&
	       !core->stopping && core->commit_ns != 0 &&
	       now.raw_ns >= core->loose_not_before_raw_ns &&
	       deleg_bursts_changes(&core->dirs, command->ino, now.raw_ns) > 0;
}

void deleg_core_create_begin(struct deleg_core *core, struct deleg_core_now now,
			     const struct command *command,
			     struct deleg_core_create *create)
{
	uint8_t image[CREATE_BYTES_MAX];
	struct batch_part last = {.image.data = image};
	struct command whole = *command;
	struct bytes parts;
	struct writer w;

	whole.session = core->outbox.session;
	whole.seq = whole.acked_below = BATCH_SEQ_PLAIN;
	if (command_encode(&whole, image, sizeof(image), &last.image.bytes) !=
		    RFS_ERR_OK ||
	    !deleg_core_flush_lend(core, now, &parts))
		return;
	const size_t bytes = parts.bytes + BATCH_HEAD_BYTES + last.image.bytes;

	*create = (struct deleg_core_create){.data = malloc(bytes),
					     .bytes = bytes,
					     .hold = core->number,
					     .parts_before = core->done,
					     .since_raw_ns = now.raw_ns};
	if (create->data == NULL) {
		deleg_core_flush_lent(core, now, RFS_ERR_NOMEM, NULL);
		return;
	}
	writer_init(&w, create->data, bytes);
	if (parts.bytes > 0)
		writer_put(&w, parts.data, parts.bytes);
	batch_put(&w, &last);
	CHECK(!w.bad);
	core->used_raw_ns = now.raw_ns;
}

void deleg_core_create_request(const struct deleg_core_create *create,
			       DistributedFs__FileRequest *request)
{
	CHECK(request->op == DISTRIBUTED_FS__FILE_OP__OP_CREATE);
	request_set_joined_hold(request, create->hold);
	request_set_parts_before(request, create->parts_before);
	request->data = (ProtobufCBinaryData){create->bytes, create->data};
}

/* After these errors the file may exist, or the call has used up its time. */
static bool is_final(enum rfs_err err)
{
	return err == RFS_ERR_UNKNOWN || err == RFS_ERR_TIMEDOUT ||
	       err == RFS_ERR_NO_QUORUM || err == RFS_ERR_CLOSED;
}

bool deleg_core_create_heard(struct deleg_core *core, struct deleg_core_now now,
			     struct deleg_core_create *create, enum rfs_err err,
			     const DistributedFs__FileReply *reply,
			     const struct raftfs_attr *attr)
{
	CHECK(core->number == create->hold);
	free(create->data);
	create->data = NULL;
	deleg_core_flush_lent(core, now, err, reply);
	/* The cluster's version is too old, or its disks are full. */
	if (err == RFS_ERR_NOTSUP || err == RFS_ERR_INVALID ||
	    err == RFS_ERR_NOSPC)
		core->loose_not_before_raw_ns =
			now.raw_ns + core->loose_pause.max_ns;
	if (err != RFS_ERR_OK)
		return is_final(err);
	core->loose_count++;
	core->used_raw_ns = now.raw_ns;
	core->ts_ns = MAX(core->ts_ns, attr->ctime_ns);
	/* Another thread may have found and changed the file already (H4). */
	if (core->state != DELEG_CORE_ACTIVE || reply->terms.len == 0 ||
	    core->outside_alters ||
	    deleg_core_is_bypassed(core, attr->ino, create->since_raw_ns))
		return true;
	deleg_tree_add_loose(
		core->tree, attr,
		(struct bytes){reply->terms.data, reply->terms.len});
	if (deleg_tree_is_broken(core->tree))
		deleg_core_begin_end(core);
	return true;
}
