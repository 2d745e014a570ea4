/* Decides when a wait without a time limit ends all the same. */
#include "client/mount/base/hard.h"

#define FUSE_USE_VERSION 312

#include <fuse3/fuse_lowlevel.h>
#include <poll.h>
#include <stdatomic.h>

#include "client/lib/asker.h"
#include "client/lib/session.h"
#include "client/mount/base/caller.h"
#include "common/os/clock.h"
#include "common/units.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

static struct {
	struct raftfs *_Atomic fs; /* NULL: the mount is soft */
	struct fuse_session *session;
	int64_t timeout_ns;
	_Atomic int64_t until_raw_ns; /* 0: the mount has not ended */
} hard;

bool hard_is_on(void)
{
	return hard.fs != NULL;
}

void hard_end(void)
{
	int64_t unset = 0;

	if (hard_is_on() &&
	    atomic_compare_exchange_strong(
		    &hard.until_raw_ns, &unset,
		    units_add_sat(clock_raw_ns(), hard.timeout_ns)))
		raftfs_set_timeout(hard.fs, hard.timeout_ns);
}

/* libfuse's loop returns only after its threads, so they must notice the end.
 * If all of them wait, none reads the device and learns of an unmount. */
bool hard_is_overdue(void)
{
	if (!hard_is_on())
		return false;
	if (hard.until_raw_ns == 0) {
		struct pollfd device = {.fd = fuse_session_fd(hard.session)};

		if (!fuse_session_exited(hard.session) &&
		    poll(&device, 1, 0) <= 0)
			return false;
		hard_end();
	}
	return clock_raw_ns() >= hard.until_raw_ns;
}

bool hard_gives_up(void)
{
	return hard_is_on() &&
	       (hard_is_overdue() || caller_is_killed(asker_thread()));
}

/* Other changes may carry what living programs have written, or belong to the
 * whole mount. */
static bool concerns_only_caller(const struct call *call)
{
	switch (call->request.op) {
	case OP(CREATE):
	case OP(MKDIR):
	case OP(MKNOD):
	case OP(SYMLINK):
	case OP(LINK):
	case OP(UNLINK):
	case OP(RMDIR):
	case OP(RENAME):
		return true;
	case OP(OPEN_SESSION):
	case OP(RENEW_SESSION):
	case OP(LOCKS):
		return false;
	default:
		return !call->mutation && call->request.data.len == 0;
	}
}

static bool gives_up_call(const struct call *call)
{
	return concerns_only_caller(call) ? hard_gives_up() : hard_is_overdue();
}

void hard_start(struct raftfs *fs, struct fuse_session *session)
{
	hard.session = session;
	hard.timeout_ns = fs->timeout_ns;
	hard.fs = fs;
	fs->channel.gives_up = gives_up_call;
	raftfs_set_timeout(fs, CHANNEL_NO_LIMIT);
}
