/* Judges a node by the release that its answers name, or else by a question. */
#include "client/lib/node_release.h"

#include <stdio.h>
#include <string.h>

#include "common/version.h"
#include "proto/refusals.h"

/* The previous release names itself in no answer, but it is the first to know
 * OP_VERSIONS. Older nodes refuse an unknown operation with "no such
 * operation", or with PERM if the client is remote. The question has an invalid
 * position, so that the node searches nothing. */
static enum rfs_err ask_unnamed_node(struct channel *channel, struct call *call)
{
	struct call question;

	call_init(&question, DISTRIBUTED_FS__FILE_OP__OP_VERSIONS);
	question.request.data = (ProtobufCBinaryData){1, (uint8_t *)"?"};
	question.request.stale_ms = call->request.stale_ms;
	question.request.is_auxiliary = call->request.is_auxiliary;
	question.deadline_ns = call->deadline_ns;
	question.is_patient = call->is_patient;
	question.is_for_status = call->is_for_status;
	question.asker = call->asker;
	enum rfs_err err = channel_run(channel, &question);

	if (question.reply == NULL)
		memcpy(call->reason, question.reason, sizeof(call->reason));
	else if (err == RFS_ERR_PERM ||
		 strcmp(question.reason, "no such operation") == 0)
		err = RFS_ERR_VERSION;
	else
		err = RFS_ERR_OK;
	call_fini(&question);
	return err;
}

enum rfs_err node_release_check(struct channel *channel, struct call *call)
{
	if (channel->has_checked_release || call->reply == NULL)
		return call->err;
	const char *release = call->reply->release;
	enum rfs_err err = RFS_ERR_OK;

	if (release[0] == '\0')
		err = ask_unnamed_node(channel, call);
	else if (version_is_before(release, RAFTFS_OLDEST_PEER))
		err = RFS_ERR_VERSION;
	if (err == RFS_ERR_OK) {
		channel->has_checked_release = true;
		return call->err;
	}
	if (err == RFS_ERR_VERSION)
		snprintf(call->reason, sizeof(call->reason), REFUSALS_OLD_NODE);
	call_drop_reply(call);
	call->err = err;
	return err;
}
