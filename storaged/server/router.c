/* Some operations have a module of their own; the others read or change. */
#include "storaged/server/router.h"

#include <linux/falloc.h>

#include "proto/file_op.h"
#include "storaged/notify/mountpages.h"
#include "storaged/notify/watches.h"
#include "storaged/request/load.h"
#include "storaged/request/stopped_files.h"
#include "storaged/server/backup_view.h"
#include "storaged/server/mutation.h"
#include "storaged/server/quotas.h"
#include "storaged/server/read.h"
#include "storaged/server/space.h"

static void start_by_class(const struct router_deps *deps,
			   struct request *request)
{
	switch (file_op_class(request->message->op)) {
	case FILE_OP_READ:
		read_start(deps->reads, request);
		return;
	case FILE_OP_CHANGE:
		mutation_start(deps->mutations, request);
		return;
	case FILE_OP_SPECIAL:
	case FILE_OP_UNKNOWN:
		request_fail(request, RFS_ERR_INVALID, "no such operation");
		return;
	}
}

/* Its answer depends on the exact room of the other nodes. */
static bool needs_space(const DistributedFs__FileRequest *message)
{
	return message->op == DISTRIBUTED_FS__FILE_OP__OP_STATFS ||
	       (message->op == DISTRIBUTED_FS__FILE_OP__OP_FALLOCATE &&
		(message->flags & ~(uint32_t)FALLOC_FL_KEEP_SIZE) == 0);
}

static void on_reports(void *deps, void *request, bool is_stopped)
{
	if (is_stopped)
		request_fail(request, RFS_ERR_CLOSED, NULL);
	else
		start_by_class(deps, request);
}

static void take_load(struct request *request)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;

	reply.err = load_take_report(request->client->load, request);
	request_reply(request, &reply);
}

void router_start(const struct router_deps *deps, struct request *request)
{
	if (request->message->awaits_streams) {
		mutations_await_streams(deps->mutations, request);
		return;
	}
	switch (request->message->op) {
	case DISTRIBUTED_FS__FILE_OP__OP_OPEN_VIEW:
		backup_view_open(deps->views, request);
		return;
	case DISTRIBUTED_FS__FILE_OP__OP_WATCH:
		watches_start(deps->watches, request);
		return;
	case DISTRIBUTED_FS__FILE_OP__OP_PAGE:
		mountpages_answer(deps->mountpages, request);
		return;
	case DISTRIBUTED_FS__FILE_OP__OP_SET_QUOTA:
		quotas_set(deps->quotas, request);
		return;
	case DISTRIBUTED_FS__FILE_OP__OP_CALL_SESSIONS:
	case DISTRIBUTED_FS__FILE_OP__OP_FENCE:
		session_orders_start(&deps->session_orders, request);
		return;
	case DISTRIBUTED_FS__FILE_OP__OP_ROOM:
		space_answer(deps->space, request);
		return;
	case DISTRIBUTED_FS__FILE_OP__OP_REPORT_STOPS:
		stopped_files_take(request);
		return;
	case DISTRIBUTED_FS__FILE_OP__OP_REPORT_LOAD:
		take_load(request);
		return;
	default:
		if (!needs_space(request->message) ||
		    !peer_space_await(deps->space->peers, on_reports,
				      (void *)deps, request))
			start_by_class(deps, request);
	}
}
