/* The states of a hold, and its barrier for other requests. */
#include "client/mount/core/holder.h"

#include <sys/param.h>

#include "common/units.h"

#define PAUSE_MIN_NS (100 * NS_PER_MS)
#define PAUSE_MAX_NS (10 * NS_PER_SEC)

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

void holder_init(struct holder *holder, int64_t commit_ns)
{
	*holder = (struct holder){
		.commit_ns = commit_ns,
		.pause = {.min_ns = PAUSE_MIN_NS, .max_ns = PAUSE_MAX_NS},
	};
}

unsigned int holder_take_effects(struct holder *holder)
{
	const unsigned int effects = holder->effects;

	holder->effects = 0;
	return effects;
}

/* --- states --- */

static int64_t end_raw_ns(const struct holder_lease *lease)
{
	return lease->start.raw_ns + lease->whole_ns;
}

bool holder_has_lease(const struct holder *holder, struct holder_now now)
{
	return now.raw_ns < end_raw_ns(&holder->lease) &&
	       now.suspend_count == holder->lease.start.suspend_count;
}

bool holder_is_active(struct holder *holder, struct holder_now now)
{
	if (holder->state == HOLDER_ACTIVE && !holder_has_lease(holder, now)) {
		holder->effects |= HOLDER_LEASE_OVER;
		holder_begin_end(holder);
	}
	return holder->state == HOLDER_ACTIVE;
}

int64_t holder_wait_until_raw_ns(const struct holder *holder)
{
	return holder->state == HOLDER_ACTIVE ? end_raw_ns(&holder->lease)
					      : INT64_MAX;
}

void holder_begin_end(struct holder *holder)
{
	if (holder->state != HOLDER_ACTIVE)
		return;
	holder->state = HOLDER_ENDING;
	holder->effects |= HOLDER_WAKE | HOLDER_FLUSH;
	/* A mount that stops has no kernel to tell. */
	if (!holder->stopping)
		holder->effects |= HOLDER_REVOKE;
}

void holder_stop(struct holder *holder)
{
	holder->stopping = true;
	holder_begin_end(holder);
}

bool holder_is_idle(const struct holder *holder)
{
	return holder->state == HOLDER_NONE && holder->to_return.number == 0 &&
	       holder->flight.kind == HOLDER_SENT_NOTHING;
}

void holder_return_unused(struct holder *holder, uint64_t number)
{
	if (number != 0 && holder->to_return.number == 0) {
		holder->to_return = (struct holder_return){.number = number};
		holder->effects |= HOLDER_FLUSH;
	} else if (number == 0 || holder->to_return.number != number) {
		holder->has_stray = true;
		holder->effects |= HOLDER_LISTEN;
	}
}

/* --- the barrier --- */

bool holder_is_settled(const struct holder *holder, uint64_t change)
{
	return holder->committed >= change || outbox_is_empty(&holder->outbox);
}

/* A tree that ends may be broken, so then every change counts. */
uint64_t holder_change_of(struct holder *holder, uint64_t ino)
{
	uint64_t change;

	if (holder_is_settled(holder, holder->change) ||
	    holder->state != HOLDER_ACTIVE ||
	    deleg_tree_place(holder->tree, ino, &change) == DELEG_TREE_HERE)
		return holder->change;
	return change;
}

bool holder_is_behind(struct holder *holder, uint64_t ino)
{
	return !holder_is_settled(holder, holder_change_of(holder, ino));
}

static uint64_t want(struct holder *holder, uint64_t change)
{
	change = MIN(change, holder->change);
	if (!holder_is_settled(holder, change) && holder->wanted < change) {
		holder->wanted = change;
		holder->effects |= HOLDER_FLUSH;
	}
	return change;
}

uint64_t holder_sync(struct holder *holder)
{
	return want(holder, holder->change);
}

/* Reading needs pins, locks and access times, so they work after a loss. */
static bool changes_tree(DistributedFs__FileOp op)
{
	switch (op) {
	case OP(OPEN):
	case OP(RELEASE):
	case OP(LOCK):
	case OP(LOCK_BORROW):
	case OP(LOCK_RETURN):
	case OP(LOCK_RESET):
	case OP(ACCESSED):
		return false;
	default:
		return true;
	}
}

/* A rename or a link gives a name to a file that request->ino does not show. */
static uint64_t builds_on(const DistributedFs__FileRequest *request)
{
	return request->op == OP(RENAME) || request->op == OP(LINK)
		       ? LOSSES_ANY
		       : request->ino;
}

struct holder_barrier
holder_barrier_begin(struct holder *holder,
		     const DistributedFs__FileRequest *request, bool mutation)
{
	const bool needs_all =
		mutation || request->ino == 0 || request->op == OP(STATFS);
	const uint64_t needed =
		needs_all ? holder->change
			  : holder_change_of(holder, request->ino);

	return (struct holder_barrier){
		.change = want(holder, needed),
		.loss_count = holder->losses.count,
		.changes_tree = mutation && changes_tree(request->op),
		.ino = builds_on(request),
	};
}

enum rfs_err holder_barrier_end(const struct holder *holder,
				const struct holder_barrier *barrier)
{
	/* A loss during the wait counts also if an fsync has reported it. */
	if (barrier->changes_tree &&
	    losses_since(&holder->losses, barrier->ino, barrier->loss_count))
		return RFS_ERR_HOLD_LOST;
	return holder_is_settled(holder, barrier->change) ? RFS_ERR_OK
							  : RFS_ERR_TIMEDOUT;
}
