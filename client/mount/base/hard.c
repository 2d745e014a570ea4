/* Decides when a wait without a time limit ends all the same. */
#include "client/mount/base/hard.h"

#include <stdatomic.h>

#include "client/lib/asker.h"
#include "client/lib/core/exchange.h"
#include "client/lib/session.h"
#include "client/mount/base/caller.h"
#include "common/os/clock.h"
#include "common/units.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

static struct {
	struct raftfs *_Atomic fs; /* NULL: the mount is soft */
	hard_has_ended *has_ended;
	void *ctx;
	int64_t timeout_ns;
	_Atomic int64_t until_raw_ns; /* 0: the mount has not ended */
} hard;

static bool gives_up_call(const struct call *call)
{
	return hard_gives_up(call->asker, call);
}

void hard_start(struct raftfs *fs, hard_has_ended *has_ended, void *ctx)
{
	hard.has_ended = has_ended;
	hard.ctx = ctx;
	hard.timeout_ns = fs->shared->timeout_ns;
	hard.fs = fs;
	fs->shared->channel.gives_up = gives_up_call;
	raftfs_set_timeout(fs, CHANNEL_NO_LIMIT);
}

void hard_end(void)
{
	int64_t unset = 0;

	if (hard.fs != NULL &&
	    atomic_compare_exchange_strong(
		    &hard.until_raw_ns, &unset,
		    units_add_sat(clock_raw_ns(), hard.timeout_ns)))
		raftfs_set_timeout(hard.fs, hard.timeout_ns);
}

/* Other changes belong to the whole mount. Cached data stays when its call is
 * given up. */
static bool concerns_only_caller(const struct call *call)
{
	if (call == NULL || exchange_changes_tree(call))
		return true;
	switch (call->request.op) {
	case OP(WRITE): /* a piece of a large append */
	case OP(HOLD_LEASED):
	case OP(HOLD_NUMBERS):
	case OP(HOLD_FILE):
		return true;
	case OP(LOCKS):
		return false;
	default:
		return !call->mutation && call->request.data.len == 0;
	}
}

/* libfuse's loop returns only after its threads, so they must notice the end.
 */
bool hard_gives_up(const struct asker *asker, const struct call *call)
{
	if (hard.fs == NULL)
		return false;
	if (hard.until_raw_ns == 0 && hard.has_ended(hard.ctx))
		hard_end();
	if (hard.until_raw_ns != 0 && clock_raw_ns() >= hard.until_raw_ns)
		return true;
	return asker != NULL &&
	       (asker->owns_calls || concerns_only_caller(call)) &&
	       caller_is_killed(asker->thread);
}
