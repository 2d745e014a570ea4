/* The token of an owner, and the stop of a mount. */
#include "client/lib/core/ownership.h"

#include <stdio.h>
#include <string.h>

#include "common/check.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

void ownership_ask(const struct ownership *ownership, struct call *call,
		   uint64_t dir, uint64_t session, const char *host)
{
	CHECK(host[0] != '\0');
	call->request.op = OP(OWN);
	call->request.ino = dir;
	call->request.session = session;
	call->request.cookie = ownership->token;
	call->request.name =
		(ProtobufCBinaryData){strlen(host), (uint8_t *)host};
}

bool ownership_answered(struct ownership *ownership, struct inflight *inflight,
			const struct call *call)
{
	if (call->err == RFS_ERR_OK)
		ownership->token = call->reply->value;
	if (call->err == RFS_ERR_NOT_OWNER)
		ownership_stop(ownership, inflight, false, call->reason);
	return call->err == RFS_ERR_OK;
}

/* An idle mount sends these too. They write nothing. */
static bool is_upkeep(DistributedFs__FileOp op)
{
	return op == OP(RELEASE) || op == OP(ACCESSED) || op == OP(LEASE) ||
	       op == OP(LEASE_RETURN) || op == OP(LOCK_RETURN) ||
	       op == OP(UNLOCK_PROGRAMS);
}

/* A change that timed out may still be in a socket or in an uncommitted log. */
static bool has_change_under_way(const struct inflight *inflight)
{
	const struct call *call;

	DL_FOREACH (inflight->calls, call)
		if (call->mutation && !is_upkeep(call->request.op))
			return true;
	return inflight->session.given_up_seq != 0;
}

void ownership_stop(struct ownership *ownership, struct inflight *inflight,
		    bool knows_all, const char *reason)
{
	if (!ownership->is_stopped) {
		snprintf(ownership->reason, sizeof(ownership->reason), "%s",
			 reason);
		ownership->is_stopped = true;
		ownership->is_quiet =
			knows_all && !has_change_under_way(inflight);
	}
	inflight->session.id = 0;
}
