/* The steps of a request between its caller and the calls in flight. */
#include "client/lib/core/exchange.h"

#include <stdio.h>

#include "common/check.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

static enum call_need end_with(struct call *call, enum rfs_err err)
{
	call->err = err;
	return CALL_NEEDS_NOTHING;
}

/* A state from before a request for a lock lacks its ticket, which would count
 * as a grant. A sync point asks for nothing but what is new. */
void exchange_allow_old(struct call *call, uint32_t stale_ms, uint64_t view)
{
	if (call->mutation || call->request.op == OP(LOCKS) ||
	    call->request.op == OP(LEASES))
		return;
	call->request.view = view;
	if (call->request.op != OP(SYNC_POINT))
		call->request.stale_ms = stale_ms;
}

bool exchange_changes_tree(const struct call *call)
{
	switch (call->request.op) {
	case OP(CREATE):
	case OP(MKDIR):
	case OP(MKNOD):
	case OP(SYMLINK):
	case OP(MAKE_UNNAMED):
	case OP(PUT):
	case OP(LINK):
	case OP(UNLINK):
	case OP(RMDIR):
	case OP(RENAME):
	case OP(SETATTR):
	case OP(SETXATTR):
	case OP(REMOVEXATTR):
	case OP(WRITE):
	case OP(WRITE_RANGES):
	case OP(FALLOCATE):
	case OP(COPY):
		return call->mutation;
	default:
		return false;
	}
}

/* --- fences --- */

/* Pins change nothing that a lock protects, and must work in the next session.
 */
void exchange_bind(const struct fences *fences, struct call *call)
{
	if (call->fence == 0 && call->request.op != OP(OPEN) &&
	    call->request.op != OP(RELEASE))
		call->fence = fences_get(fences, call->request.ino);
}

static enum call_need end_fenced(struct call *call)
{
	snprintf(call->reason, sizeof(call->reason), FENCES_REASON);
	return end_with(call, RFS_ERR_IO);
}

static bool is_shut(const struct fences *fences, const struct call *call,
		    uint64_t ino)
{
	const uint64_t session = fences_get(fences, ino);

	return session != 0 && session != call->checked_in;
}

/* A file also changes when it loses a name. */
static unsigned int name_count(const struct call *call)
{
	switch (call->request.op) {
	case OP(UNLINK):
	case OP(RMDIR):
	case OP(PUT):
		return 1;
	case OP(RENAME):
		return 2;
	default:
		return 0;
	}
}

void exchange_name(const struct call *call, struct call *lookup)
{
	const DistributedFs__FileRequest *request = &call->request;
	const bool is_first = call->names_checked == 0;

	lookup->request.op = OP(LOOKUP);
	lookup->request.ino = is_first ? request->ino : request->target_ino;
	lookup->request.name = is_first ? request->name : request->target_name;
	lookup->deadline_ns = call->deadline_ns;
	lookup->is_patient = call->is_patient;
}

/* --- on the way out --- */

/* The fence of a lock command or of a write-back names one session. Other
 * changes only need its locks. */
static bool may_pass_fence(const struct inflight *inflight,
			   const struct call *call)
{
	return call->fence == 0 || call->fence == inflight->session.id ||
	       (exchange_changes_tree(call) && !call->persists &&
		session_lease_continues(&inflight->session, call->fence));
}

/* The call goes out in the session for which it was checked, or not at all.
 * START: that one has ended meanwhile. */
static enum call_need admit(struct inflight *inflight, struct call *call,
			    int64_t now_ns)
{
	if (!inflight_has_room(inflight, call))
		return CALL_NEEDS_ROOM;
	if (!may_pass_fence(inflight, call))
		return end_fenced(call);
	if (call->mutation && call->checked_in != inflight->session.id)
		return CALL_NEEDS_START;
	inflight_add(inflight, call, now_ns);
	return CALL_NEEDS_ANSWER;
}

/* To learn which file has a name costs a request, so it is done only while a
 * lock is lost. Changes under a delegation would not pass here, so none is
 * taken meanwhile. */
static enum call_need start(struct inflight *inflight,
			    const struct fences *fences, struct call *call,
			    int64_t now_ns)
{
	const DistributedFs__FileRequest *request = &call->request;

	if (call->mutation && inflight->session.id == 0)
		return CALL_NEEDS_SESSION;
	call->checked_in = inflight->session.id;
	call->names_checked = 0;
	if (!call->mutation || !fences_any_shut(fences, call->checked_in))
		return admit(inflight, call, now_ns);
	if (request->op == OP(HOLD_LEASED) && call->fence == 0)
		return end_with(call, RFS_ERR_LOCKED);
	if (request->op == OP(LINK) &&
	    is_shut(fences, call, request->target_ino))
		return end_fenced(call);
	return name_count(call) > 0 ? CALL_NEEDS_LOOKUP
				    : admit(inflight, call, now_ns);
}

static enum call_need looked_up(struct inflight *inflight,
				const struct fences *fences, struct call *call,
				const struct exchange_event *event)
{
	if (event->err != RFS_ERR_OK && event->err != RFS_ERR_NOENT)
		return end_with(call, event->err);
	if (event->err == RFS_ERR_OK && is_shut(fences, call, event->ino))
		return end_fenced(call);
	return ++call->names_checked < name_count(call)
		       ? CALL_NEEDS_LOOKUP
		       : admit(inflight, call, event->now_ns);
}

/* --- on the way back --- */

/* These refusals come before the node looks for the answer to an earlier
 * attempt. The export of a remote client may have changed since then. A lack of
 * resources counts unless it is the recorded answer, which has a log index. */
static bool hides_first_answer(const struct inflight *inflight,
			       const struct call *call)
{
	switch (call->err) {
	case RFS_ERR_NOT_OWNER:
	case RFS_ERR_OTHER_CLUSTER:
	case RFS_ERR_NO_SESSION:
		return true;
	case RFS_ERR_ROFS:
	case RFS_ERR_STALE:
		return inflight->remote;
	case RFS_ERR_NOSPC:
	case RFS_ERR_DQUOT:
	case RFS_ERR_LIMIT:
	case RFS_ERR_NOMEM:
	case RFS_ERR_IO:
		return call->reply == NULL || call->reply->raft_index == 0;
	default:
		return false;
	}
}

static enum call_need answered(const struct inflight *inflight,
			       struct call *call, int64_t now_ns)
{
	if (!call->mutation)
		return CALL_NEEDS_NOTHING;
	if (call->maybe_done && hides_first_answer(inflight, call))
		return end_with(call, RFS_ERR_UNKNOWN);
	if (call->err != RFS_ERR_NO_SESSION || call->persists ||
	    now_ns >= call->deadline_ns)
		return CALL_NEEDS_NOTHING;
	call->request.session = 0;
	call->request.seq = 0;
	return CALL_NEEDS_DISCARD;
}

static enum call_need advance(struct inflight *inflight,
			      const struct fences *fences, struct call *call,
			      const struct exchange_event *event)
{
	CHECK(call->need != CALL_NEEDS_NOTHING);
	if (call->need == CALL_NEEDS_ANSWER)
		return answered(inflight, call, event->now_ns);
	if (call->need == CALL_NEEDS_LOOKUP)
		return looked_up(inflight, fences, call, event);
	if (event->err != RFS_ERR_OK)
		return end_with(call, event->err);
	return call->need == CALL_NEEDS_ROOM
		       ? admit(inflight, call, event->now_ns)
		       : CALL_NEEDS_START;
}

enum call_need exchange_step(struct inflight *inflight,
			     const struct fences *fences, struct call *call,
			     const struct exchange_event *event)
{
	call->need = advance(inflight, fences, call, event);
	if (call->need == CALL_NEEDS_START)
		call->need = start(inflight, fences, call, event->now_ns);
	return call->need;
}
