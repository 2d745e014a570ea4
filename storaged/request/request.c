/* Answers a request and frees it. A request outlives its connection; its answer
 * is then dropped. */
#include "storaged/request/request.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/treehash.h"
#include "proto/outqueue.h"
#include "proto/refusals.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "common/version.h"

#define SLOWED_NOTICE_NS (250 * NS_PER_MS)

#define ENTRIES_DEFAULT 256u
#define ENTRIES_MAX	2048u

void request_release_client(struct client *client)
{
	if (--client->refs > 0)
		return;
	access_forget(&client->who);
	meter_close(client->meter);
	free(client->stopped_files);
	free(client->reached);
	free(client->remote);
	free(client);
}

static void end_request(struct request *request)
{
	struct client *client = request->client;
	int64_t now_ns = clock_raw_ns();

	client->requests--;
	share_add(client->share, SHARE_FLIGHT, -(int64_t)request->held_bytes);
	meter_end(&request->metered, now_ns);
	fair_queue_end(client->fair_queue, &request->turn, now_ns);
	request_release_client(client);
	frame_free(request->message);
	free(request);
}

static const char *why_foreign(enum landmarks_verdict verdict)
{
	return verdict == LANDMARKS_OTHER_HISTORY ? REFUSALS_OTHER_HISTORY
						  : REFUSALS_OTHER_CLUSTER;
}

static void name_cluster(const struct client *client,
			 DistributedFs__FileReply *reply)
{
	const struct landmarks *landmarks = client->landmarks;

	if (reply->err == RFS_ERR_OTHER_CLUSTER)
		reply->reason = (char *)why_foreign(client->verdict);
	if (landmarks == NULL)
		return;
	reply->lineage = landmarks->lineage;
	reply->seen_index = landmarks->latest.index;
	reply->seen_term = landmarks->latest.term;
	reply->seen_stamp_ns = landmarks->latest.stamp_ns;
}

/* A client with another export sees another tree under the same inode numbers.
 */
void request_confirm(struct request *request, uint64_t made_index,
		     uint64_t read_index)
{
	request->snapshot_id = (treehash_inode(request->root) + made_index) |
			       UINT64_C(1) << 63;
	request->snapshot_read_index = read_index;
}

static enum rfs_err send_reply(struct request *request,
			       DistributedFs__FileReply *reply, int fd,
			       void *block)
{
	struct client *client = request->client;

	reply->id = request->message->id;
	reply->release = RAFTFS_VERSION;
	reply->snapshot_id = request->snapshot_id;
	reply->snapshot_read_index = request->snapshot_read_index;
	if (client->release == CLIENT_RELEASE_TOO_OLD)
		reply->reason = REFUSALS_OLD_CLIENT;
	else if (reply->err == RFS_ERR_NOT_OWNER &&
		 request->message->op != DISTRIBUTED_FS__FILE_OP__OP_OWN)
		reply->reason = "an administrator has ended this client with "
				"`raftfs sessions end`; mount or connect again";
	name_cluster(client, reply);
	meter_reply(&request->metered, reply);
	if (client->count_load && request->metered.kind != METER_NONE)
		client->count_load(client->load, request, reply);
	if (client->translate)
		client->translate(request, reply);
	else if (reply->attr && client->who.uid != 0)
		ticketing_show(client->ticketing, &client->who,
			       &client->reached, reply->attr);
	/* A damaged state ends the daemon. The client then asks again. */
	if (!client->conn || *client->daemon_failed)
		return RFS_ERR_CLOSED;
	if (!block)
		return conn_send(client->conn, FRAME_FILES_REPLY, &reply->base,
				 fd);
	return conn_send_lent(
		client->conn, FRAME_FILES_REPLY, &reply->base,
		&(struct loan){block, {reply->data.data, reply->data.len}});
}

void request_reply_fd(struct request *request, DistributedFs__FileReply *reply,
		      int fd)
{
	/* There is room: the queue has no limit but the user's share. */
	(void)!send_reply(request, reply, fd, NULL);
	end_request(request);
}

void request_reply(struct request *request, DistributedFs__FileReply *reply)
{
	request_reply_fd(request, reply, -1);
}

void request_reply_in(struct request *request, DistributedFs__FileReply *reply,
		      void *block)
{
	(void)!send_reply(request, reply, -1, block);
	end_request(request);
}

bool request_try_reply_fd(struct request *request,
			  DistributedFs__FileReply *reply, int fd)
{
	if (send_reply(request, reply, fd, NULL) == RFS_ERR_FULL)
		return false;
	end_request(request);
	return true;
}

void request_fail(struct request *request, enum rfs_err err, const char *reason)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;

	CHECK(err != RFS_ERR_OK);
	reply.err = err;
	reply.reason = (char *)(reason ? reason : rfs_err_text(err));
	request_reply(request, &reply);
}

uint32_t request_entries_max(const DistributedFs__FileRequest *asked)
{
	uint32_t max = asked->count ? asked->count : ENTRIES_DEFAULT;

	return max > ENTRIES_MAX ? ENTRIES_MAX : max;
}

void request_tell_slowed(const struct request *request)
{
	DistributedFs__FileReply notice = DISTRIBUTED_FS__FILE_REPLY__INIT;
	struct client *client = request->client;
	const int64_t untold_ns = clock_raw_ns() - client->slowed_raw_ns;

	if (client->conn == NULL || untold_ns < SLOWED_NOTICE_NS ||
	    conn_queued_bytes(client->conn) > 0)
		return;
	client->slowed_raw_ns += untold_ns;
	notice.slowed_ms = (uint32_t)(MIN(untold_ns, NS_PER_SEC) / NS_PER_MS);
	(void)!conn_send(client->conn, FRAME_FILES_REPLY, &notice.base, -1);
}
