/* Proposes recalls for reads, one at a time, and the records of their waits. */
#include "storaged/request/recalls.h"

#include <stdlib.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/core/session/guards.h"
#include "storaged/log/submit.h"
#include "storaged/disk/state.h"
#include "storaged/peer/cluster.h"

#define AGAIN_NS NS_PER_SEC

/* A wait gets its first log entry after NOTE_AFTER_NS, and then one in each
 * NOTE_AGAIN_NS. A node proposes at most one such entry in NOTE_GAP_NS. */
#define NOTE_AFTER_NS NS_PER_SEC
#define NOTE_AGAIN_NS (2 * NS_PER_SEC)
#define NOTE_GAP_NS   (100 * NS_PER_MS)
#define WAITERS_MAX   64u /* `raftfs locks` does not show further ones */

struct waiter {
	uint64_t session;
	uint64_t ino;
	int64_t seen_raw_ns; /* its last attempt; 0 if the slot was never used
			      */
	int64_t due_raw_ns;  /* its next log entry */
};

struct recalls {
	struct recalls_deps deps;
	bool asking;
	int64_t asked_raw_ns;
	/* Most of the time there are no holds, and a look costs nothing. */
	uint64_t looked_index;
	bool any;
	struct waiter waiters[WAITERS_MAX];
	struct submit_once noting;
	int64_t noted_raw_ns;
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
		    const struct delegations_ask *ask,
		    struct delegations_obstacle *found)
{
	uint64_t index = state_applied(recalls->deps.state);

	if (recalls->looked_index != index) {
		recalls->any =
			delegations_any(kv) ||
			guards_in_way(kv, 0,
				      &(struct hold_run){0, UINT64_MAX - 1});
		recalls->looked_index = index;
	}
	if (!recalls->any || !delegations_find(kv, ask, found))
		return false;
	if (!found->has_lapsed)
		recall(recalls, found->ino, found->is_recalled);
	return true;
}

/* Returns NULL if the table is full. */
static struct waiter *find_waiter(struct recalls *recalls, uint64_t session,
				  uint64_t ino, int64_t now_ns)
{
	struct waiter *unused = NULL;

	for (size_t i = 0; i < WAITERS_MAX; i++) {
		struct waiter *waiter = &recalls->waiters[i];

		if (waiter->seen_raw_ns == 0 ||
		    now_ns - waiter->seen_raw_ns > GUARDS_WAITER_SILENCE_NS)
			unused = waiter;
		else if (waiter->session == session && waiter->ino == ino)
			return waiter;
	}
	if (unused != NULL)
		*unused = (struct waiter){.session = session,
					  .ino = ino,
					  .due_raw_ns = now_ns + NOTE_AFTER_NS};
	return unused;
}

void recalls_note_waiter(struct recalls *recalls, uint64_t session,
			 uint64_t ino)
{
	const int64_t now_ns = clock_raw_ns();
	const struct command command = {
		.op = COMMAND_AWAIT_HOLDER, .session = session, .target = ino};

	if (session == 0 ||
	    cluster_version(recalls->deps.cluster) < COMMAND_VERSION_READERS)
		return;
	struct waiter *waiter = find_waiter(recalls, session, ino, now_ns);

	if (waiter == NULL)
		return;
	waiter->seen_raw_ns = now_ns;
	if (now_ns < waiter->due_raw_ns ||
	    now_ns - recalls->noted_raw_ns < NOTE_GAP_NS ||
	    !submit_once(recalls->deps.submit, &recalls->noting, &command))
		return;
	recalls->noted_raw_ns = now_ns;
	waiter->due_raw_ns = now_ns + NOTE_AGAIN_NS;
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
