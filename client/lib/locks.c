/* The blocking host of operations on locks. */
#include "client/lib/locks.h"

#include "client/lib/session.h"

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
	if (call.mutation)
		call.request.note = (ProtobufCBinaryData){
			fs->note.bytes, (uint8_t *)fs->note.data};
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
