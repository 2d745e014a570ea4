/* Collects one answer from each node, and counts the copies of each piece. */
#include "storaged/data/group_sync.h"

#include <stdlib.h>

#include "common/check.h"
#include "common/units.h"
#include "storaged/peer/cluster.h"
#include "storaged/peer/members.h"

struct answer {
	struct group_sync *sync;
	uint32_t node;
	uint64_t durable;
};

struct group_sync {
	const struct group_sync_deps *deps;
	staging_synced *done; /* NULL: told already */
	void *ctx;
	struct ev_timer end;
	uint32_t piece_count;
	uint32_t outstanding;
	bool awaits_own_disk; /* the writer may read its data here at once */
	struct answer answers[CONFIG_NODES_MAX];
};

/* The members may have changed since the question. */
static bool is_on_majority(const struct group_sync *sync, uint32_t piece,
			   uint32_t holders)
{
	const struct members *members = sync->deps->members;

	for (uint32_t i = 0; i < CONFIG_NODES_MAX; i++)
		if (sync->answers[i].durable >> piece & 1)
			holders |= members_bit(members, sync->answers[i].node);
	return members_hold(members, holders);
}

void group_sync_end(struct group_sync *sync)
{
	staging_synced *done = sync->done;
	void *ctx = sync->ctx;
	/* They count only now, when no better answer will come (N6). */
	const uint32_t excused = members_excused(sync->deps->members);
	uint64_t stored = 0;

	for (uint32_t i = 0; i < sync->piece_count; i++)
		stored |= (uint64_t)is_on_majority(sync, i, excused) << i;
	ev_timer_stop(sync->deps->rt->loop, &sync->end);
	sync->done = NULL;
	if (sync->outstanding == 0)
		free(sync);
	done(ctx, stored);
}

static void on_end(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	group_sync_end(timer->data);
}

static void end_after(struct group_sync *sync, double seconds)
{
	ev_timer_stop(sync->deps->rt->loop, &sync->end);
	ev_timer_set(&sync->end, seconds, 0.);
	ev_timer_start(sync->deps->rt->loop, &sync->end);
}

static bool is_decided(const struct group_sync *sync)
{
	const bool awaits_own_disk = sync->awaits_own_disk &&
				     !staging_is_stalled(sync->deps->staging);

	for (uint32_t i = 0; i < sync->piece_count; i++)
		if (awaits_own_disk || !is_on_majority(sync, i, 0))
			return sync->outstanding == 0;
	return true;
}

static void on_answer(void *ctx, uint64_t durable)
{
	struct answer *answer = ctx;
	struct group_sync *sync = answer->sync;

	answer->durable = durable;
	sync->outstanding--;
	if (!sync->done) {
		if (sync->outstanding == 0)
			free(sync);
		return;
	}
	if (answer->node == runtime_self(sync->deps->rt))
		sync->awaits_own_disk = false;
	if (is_decided(sync))
		end_after(sync, 0.);
}

struct group_sync *group_sync_start(const struct group_sync_deps *deps,
				    const struct command_piece *pieces,
				    uint32_t count, staging_synced *done,
				    void *ctx)
{
	const uint32_t self = runtime_self(deps->rt);
	struct group_sync *sync = malloc(sizeof(*sync));

	CHECK(sync != NULL);
	*sync = (struct group_sync){
		.deps = deps,
		.done = done,
		.ctx = ctx,
		.piece_count = count,
		.outstanding = deps->members->count,
		.awaits_own_disk = members_find(deps->members, self) != NULL,
	};
	ev_timer_init(&sync->end, on_end, 0., 0.);
	sync->end.data = sync;
	end_after(sync, (double)STORAGED_PATIENCE_NS / NS_PER_SEC);
	for (uint32_t i = 0; i < deps->members->count; i++) {
		struct answer *answer = &sync->answers[i];

		answer->sync = sync;
		answer->node = deps->members->list[i].node.id;
		if (answer->node == self)
			staging_sync(deps->staging, pieces, count, false,
				     on_answer, answer);
		else if (cluster_sync(deps->cluster, answer->node, pieces,
				      count, on_answer, answer) != RFS_ERR_OK)
			on_answer(answer, 0);
	}
	return sync;
}
