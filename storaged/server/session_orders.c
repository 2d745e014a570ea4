/* Checks a roll call or a fence, and puts it into the log. */
#include "storaged/server/session_orders.h"

#include <inttypes.h>

#include "common/os/log.h"
#include "storaged/core/command_fields.h"
#include "storaged/log/submit.h"

static void on_applied(void *ctx, enum rfs_err err,
		       const struct machine_result *result)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	struct request *request = ctx;

	if (err || result->err) {
		request_fail(request, err ? err : result->err, NULL);
		return;
	}
	if (result->op == COMMAND_FENCE)
		log_notice("session %" PRIu64 ": ended and fenced on request",
			   request->message->cookie);
	reply.raft_index = result->raft_index;
	reply.value = result->value;
	request_reply(request, &reply);
}

/* A call of nobody gives the state a new stamp, from which ages count. */
void session_orders_start(const struct session_orders_deps *deps,
			  struct request *request)
{
	const DistributedFs__FileRequest *asked = request->message;
	struct command command = {.op = COMMAND_NOOP};

	if (asked->op == DISTRIBUTED_FS__FILE_OP__OP_FENCE) {
		command.op = COMMAND_FENCE;
		command.target = asked->cookie;
		command_set_contact(&command, (int64_t)asked->offset);
	} else if (asked->data.len > 0) {
		command.op = COMMAND_CALL_SESSIONS;
		command.data =
			(struct bytes){asked->data.data, asked->data.len};
	}
	if (command.op == COMMAND_FENCE && request->who.uid != 0)
		request_fail(request, RFS_ERR_PERM, "only root ends sessions");
	else if (command_check(&command) != RFS_ERR_OK)
		request_fail(request, RFS_ERR_INVALID, NULL);
	else
		submit_command(deps->submit, &command, on_applied, request);
}
