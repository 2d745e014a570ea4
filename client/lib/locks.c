/* The blocking host of operations on locks. */
#include "client/lib/locks.h"

#include "client/lib/session.h"
#include "common/os/clock.h"

#define EVENT_LIMIT_NS (5 * NS_PER_SEC)

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

/* True: the operation has ended. */
static bool run_next(struct raftfs *fs, struct lockcall *lockcall)
{
	struct call call;
	enum rfs_err err;

	if (lockcall->next == LOCKCALL_OPEN) {
		err = session_open(fs, &lockcall->session);
		return lockcall_step(lockcall, err, NULL, 0);
	}
	if (lockcall->next == LOCKCALL_CONFIRM) {
		err = session_confirm(fs, lockcall->session);
		return lockcall_step(lockcall, err, NULL, 0);
	}
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_NONE);
	err = lockcall_fill(lockcall, &call);
	if (err == RFS_ERR_OK)
		err = session_run(fs, &call);
	const bool ended =
		lockcall_step(lockcall, err, &call, session_in_use(fs));

	call_fini(&call);
	return ended;
}

void locks_run(struct raftfs *fs, struct lockcall *lockcall)
{
	while (!run_next(fs, lockcall))
		continue;
}

enum rfs_err locks_next_event(struct raftfs *fs, struct locks_event *event)
{
	struct call call;

	call_init(&call, OP(LOCK_EVENTS));
	call.request.session = session_ensure(fs, session_deadline_ns(fs));
	call.request.cookie = event->index;
	call.deadline_ns = units_add_sat(clock_raw_ns(), EVENT_LIMIT_NS);
	enum rfs_err err = session_run_plain(fs, &call);

	if (err == RFS_ERR_OK) {
		event->index = call.reply->raft_index;
		event->ino = call.reply->locks_ino;
		event->recalled = call.reply->locks_lent;
	}
	call_fini(&call);
	return err;
}
