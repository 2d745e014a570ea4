/* Divides deposits (data that is sent before the batch that names it) into
 * groups that share one sync of the disk, and adapts the amount of data in
 * flight to the link. */
#include "client/mount/core/deleg_core_deposit.h"

#include <sys/param.h>

#include "common/units.h"

/* The limit for the data in one deposit, as long as the link has not proved to
 * be fast. A deposit is file data that is sent ahead of its command. While it
 * is being sent, batches of commands wait behind it. The cluster breaks the
 * delegation if no batch arrives for too long. */
#define SHORT_WINDOW_BYTES ((uint64_t)COMMAND_INLINE_MAX_BYTES)

/* Data inside a batch goes into the log, which witness nodes store too. While a
 * witness cannot keep up with the log (N10), only writes up to this size are
 * sent inside their batch. Longer writes may be sent separately, as deposits.
 */
#define SPARING_INLINE_BYTES KIB

/* The "backlog", which is the data in uncommitted deposits, is limited to what
 * the cluster accepts in this time. A recall or an fsync must wait for the
 * whole backlog. */
#define BACKLOG_NS	  (2 * NS_PER_SEC)
#define BACKLOG_BYTES_MIN (2 * SHORT_WINDOW_BYTES)
#define BACKLOG_BYTES_MAX (64 * MIB)
/* Deposits are sent in groups that share one sync of the disk. The backlog has
 * room for three groups: one is being sent, one synced, and one committed. */
#define GROUPS	 3u
#define AGAIN_NS (250 * NS_PER_MS)

/* Deposits (data that is sent before its batch) occupy disk space before they
 * are committed. The mount subtracts ROOM_MARGIN_BYTES from the free space, and
 * lets them fill an eighth of the rest. The write cache has the same rule
 * (client/mount/file/headroom.h). */
#define ROOM_MARGIN_BYTES (32 * MIB)
#define ROOM_SHARES	  8u
#define ROOM_VALID_NS	  (100 * NS_PER_MS)
#define REFUSAL_VALID_NS  (5 * NS_PER_SEC)

void deleg_core_deposit_room(struct deleg_core *core, struct deleg_core_now now,
			     const DistributedFs__FileReply *reply)
{
	struct deleg_core_stream *stream = &core->stream;

	stream->window_bytes = 0;
	stream->room_until_raw_ns = now.raw_ns + REFUSAL_VALID_NS;
	if (reply == NULL || reply->stored_part_bytes == 0 ||
	    reply->free_bytes < 2 * ROOM_MARGIN_BYTES)
		return;
	stream->window_bytes =
		MIN(reply->stored_part_bytes, COMMAND_CHUNK_MAX_BYTES);
	stream->room_bytes =
		(reply->free_bytes - ROOM_MARGIN_BYTES) / ROOM_SHARES;
	stream->room_until_raw_ns = now.raw_ns + ROOM_VALID_NS;
}

static uint64_t backlog_bytes_max(const struct deleg_core_stream *stream)
{
	const uint64_t bytes = MIN(stream->link_bytes, stream->room_bytes);

	return MAX(bytes, BACKLOG_BYTES_MIN);
}

size_t deleg_core_deposit_window_bytes(const struct deleg_core *core)
{
	const struct deleg_core_stream *stream = &core->stream;

	return stream->link_bytes >= 2 * stream->window_bytes
		       ? stream->window_bytes
		       : MIN(stream->window_bytes, SHORT_WINDOW_BYTES);
}

size_t deleg_core_deposit_inline_bytes(const struct deleg_core *core)
{
	const struct deleg_core_stream *stream = &core->stream;

	return stream->is_preferred
		       ? MIN(stream->inline_bytes_max, SPARING_INLINE_BYTES)
		       : stream->inline_bytes_max;
}

bool deleg_core_deposit_is_full(const struct deleg_core *core)
{
	return core->outbox.deposit_bytes >= backlog_bytes_max(&core->stream);
}

static struct deposit *first_unsent(struct deposit *deposit)
{
	while (deposit != NULL && deposit->state != DEPOSIT_UNSENT)
		deposit = deposit->next;
	return deposit;
}

/* Returns the most deposits that may be in flight. After NOSPC only one deposit
 * is sent at a time, because each refused attempt leaves a copy on the nodes
 * that still have room. */
static uint32_t sent_count_max(const struct deleg_core_stream *stream)
{
	return stream->err == RFS_ERR_NOSPC ? 1 : DELEG_CORE_DEPOSITS_MAX;
}

static bool fills_group(const struct deleg_core_stream *stream,
			const struct deposit *deposit)
{
	return stream->group.count + 1 >= sent_count_max(stream) / GROUPS ||
	       stream->group.bytes + deposit->bytes >=
		       backlog_bytes_max(stream) / GROUPS;
}

/* Returns when the deposit may be sent. Deposits are sent in groups, and the
 * last request of a group is marked so that the node syncs its disk. The mount
 * cannot know yet whether the newest deposit will be the last of its group. So
 * it holds that deposit back until another one follows, or until the group must
 * be sent. */
static int64_t send_raw_ns(const struct deleg_core *core,
			   const struct deposit *deposit, bool is_latest)
{
	const struct deleg_core_stream *stream = &core->stream;

	if (!is_latest || fills_group(stream, deposit) ||
	    deleg_core_is_urgent(core))
		return stream->retry_raw_ns;
	return MAX(stream->retry_raw_ns,
		   stream->group.since_raw_ns + deleg_core_gather_ns(core));
}

struct deposit *deleg_core_deposit_next(struct deleg_core *core,
					struct deleg_core_now now,
					DistributedFs__FileRequest *request,
					int64_t *due_raw_ns)
{
	struct deleg_core_stream *stream = &core->stream;
	struct deposit *deposit = first_unsent(core->outbox.deposits);

	*due_raw_ns = INT64_MAX;
	if (deposit == NULL || stream->sent_count >= sent_count_max(stream))
		return NULL;
	const bool is_latest = first_unsent(deposit->next) == NULL;

	if (stream->group.count == 0)
		stream->group.since_raw_ns = deposit->since_raw_ns;
	*due_raw_ns = send_raw_ns(core, deposit, is_latest);
	if (now.raw_ns < *due_raw_ns)
		return NULL;
	deposit->state = DEPOSIT_SENT;
	deposit->err = RFS_ERR_OK;
	deposit->ends_group = is_latest || fills_group(stream, deposit);
	request->op = DISTRIBUTED_FS__FILE_OP__OP_WRITE;
	request->flags = DISTRIBUTED_FS__WRITE_FLAG__WRITE_STORE;
	request->data = (ProtobufCBinaryData){deposit->bytes, deposit->data};
	request->cookie = stream->group.number;
	request->accepted = true;
	request->shares_syncs = true;
	request->may_wait = !deposit->ends_group;
	request->stream_width = DELEG_CORE_DEPOSITS_MAX;
	stream->sent_count++;
	stream->group.count++;
	stream->group.bytes += deposit->bytes;
	if (deposit->ends_group)
		stream->group = (struct deleg_core_group){
			.number = stream->group.number + 1};
	return deposit;
}

/* Updates stream->link_bytes, the estimate of how much data the cluster accepts
 * in BACKLOG_NS. An answer that came sooner than BACKLOG_NS never lowers the
 * estimate. With little data in flight, the duration shows only the latency,
 * and not the bandwidth. */
static void fit_backlog(struct deleg_core_stream *stream,
			const struct deposit *deposit, int64_t now_ns)
{
	const int64_t took_ns = MAX(now_ns - deposit->since_raw_ns, 1);
	const uint64_t bytes = deposit->backlog_bytes * (uint64_t)BACKLOG_NS /
			       (uint64_t)took_ns;

	if (took_ns > BACKLOG_NS || bytes > stream->link_bytes)
		stream->link_bytes = MIN(bytes, BACKLOG_BYTES_MAX);
}

void deleg_core_deposit_heard(struct deleg_core *core,
			      struct deleg_core_now now,
			      struct deposit *deposit, enum rfs_err err,
			      const DistributedFs__FileReply *reply)
{
	struct deleg_core_stream *stream = &core->stream;

	if (stream->sent_count-- >= sent_count_max(stream))
		core->effects |= DELEG_CORE_DEPOSIT;
	stream->err = err;
	if (!outbox_take_back(deposit))
		return;
	if (err == RFS_ERR_OK)
		err = outbox_deposited(
			&core->outbox, deposit,
			(struct bytes){reply->data.data, reply->data.len});
	if (err != RFS_ERR_OK || deposit->ends_group || deposit->next == NULL ||
	    deposit->next->state != DEPOSIT_SENT)
		core->effects |= DELEG_CORE_FLUSH;
	if (err == RFS_ERR_OK) {
		fit_backlog(stream, deposit, now.raw_ns);
		return;
	}
	if (err == RFS_ERR_NOSPC)
		core->effects |= DELEG_CORE_WAKE;
	if (err == RFS_ERR_NOSPC && stream->full_number != core->number) {
		stream->full_number = core->number;
		core->effects |= DELEG_CORE_NO_ROOM;
	}
	/* End the delegation, so that later writes go to the cluster and
	 * programs get the error themselves. */
	deleg_core_begin_end(core);
	deposit->err = err;
	stream->retry_raw_ns = now.raw_ns + AGAIN_NS;
}
