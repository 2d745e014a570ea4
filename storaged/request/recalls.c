/* Proposes recalls for reads, one at a time. */
#include "storaged/request/recalls.h"

#include <stdlib.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/log/submit.h"
#include "storaged/disk/state.h"

#define AGAIN_NS NS_PER_SEC

struct recalls {
	struct recalls_deps deps;
	bool asking;
	int64_t asked_raw_ns;
	/* Most of the time there are no holds, and a look costs nothing. */
	uint64_t looked_index;
	bool any;
};

static void on_recalled(void *ctx, enum rfs_err err,
			const struct machine_result *result)
{
	struct recalls *recalls = ctx;

	(void)err;
	(void)result;
	recalls->asking = false;
}

/* Again and again: that ends the hold of a client that does not answer. */
static void recall(struct recalls *recalls, uint64_t ino, bool recalled)
{
	const int64_t now_ns = clock_raw_ns();

	const struct command command = {.op = COMMAND_HOLD_RECALL,
					.target = ino};

	if (recalls->asking ||
	    (recalled && now_ns - recalls->asked_raw_ns < AGAIN_NS))
		return;
	recalls->asked_raw_ns = now_ns;
	recalls->asking = true;
	submit_command(recalls->deps.submit, &command, on_recalled, recalls);
}

bool recalls_in_way(struct recalls *recalls, struct kv *kv,
		    const struct delegations_ask *ask)
{
	uint64_t index = state_applied(recalls->deps.state);
	bool recalled = false;

	if (recalls->looked_index != index) {
		recalls->any = delegations_any(kv);
		recalls->looked_index = index;
	}
	uint64_t ino = recalls->any ? delegations_find(kv, ask, &recalled) : 0;

	if (ino != 0)
		recall(recalls, ino, recalled);
	return ino != 0;
}

bool recalls_older(struct recalls *recalls, struct kv *kv, uint64_t index)
{
	const bool any = delegations_older(kv, index);

	if (any)
		recall(recalls, 0, true);
	return any;
}

struct recalls *recalls_new(const struct recalls_deps *deps)
{
	struct recalls *recalls = calloc(1, sizeof(*recalls));

	if (recalls)
		recalls->deps = *deps;
	return recalls;
}

void recalls_free(struct recalls *recalls)
{
	free(recalls);
}
