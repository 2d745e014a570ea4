/* Checks who sets the date, and explains a refusal. */
#include "storaged/status/date_control.h"

#include <unistd.h>

#include "common/os/log.h"

static const char *reason_of(enum rfs_err err)
{
	switch (err) {
	case RFS_ERR_PERM:
		return "only root, or the user of the daemons, may set the "
		       "date";
	case RFS_ERR_EXIST:
		return "this node follows UTC, also in holdover, which would "
		       "overrule this date; correct the reference, or set "
		       "time_sync.reference = \"cluster\"";
	case RFS_ERR_RANGE:
		return "the date is over a year before this release, or not "
		       "before the year 2100";
	case RFS_ERR_STALE:
		return "this node does not know the present cluster time; see: "
		       "raftfs status";
	default:
		return "";
	}
}

static void finish(struct control_question *question, enum rfs_err err)
{
	DistributedFs__ControlReply reply = DISTRIBUTED_FS__CONTROL_REPLY__INIT;

	reply.reason = (char *)reason_of(err);
	control_reply_settle(&reply, err);
	control_question_answer(question, &reply);
}

static void on_applied(void *ctx, enum rfs_err err,
		       const struct machine_result *result)
{
	finish(ctx, err != RFS_ERR_OK ? err : result->err);
}

/* The socket also admits the group of the daemons, such as a monitor. */
enum rfs_err date_control_answer(struct wallclocks *clocks,
				 struct control_server *server,
				 const DistributedFs__ControlRequest *request)
{
	const uid_t uid = control_server_asker(server);
	struct control_question *question = control_server_hold(server);
	enum rfs_err err = RFS_ERR_PERM;

	if (question == NULL)
		return RFS_ERR_NOMEM;
	if (uid == 0 || uid == geteuid())
		err = wallclocks_set_date(clocks, request->date_epoch,
					  request->date_by_ns, on_applied,
					  question);
	if (err == RFS_ERR_OK)
		log_notice("user %u asks to step cluster time by %+.3f s",
			   (unsigned)uid, (double)request->date_by_ns / 1e9);
	else
		finish(question, err);
	return RFS_ERR_OK;
}
