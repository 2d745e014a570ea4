/* One change at a time:
 *
 *	IDLE -> ASKING -> IDLE			add
 *	IDLE -> JUDGING -> ASKING -> IDLE	remove, replace
 *
 * A refusal is followed by a new judgement, until the node may leave. The
 * operator gives up a removal that the roles forbid.
 */
#include "tests/sim/files/fsmembers.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "storaged/copies/removal.h"
#include "storaged/data/bad_chunks.h"
#include "storaged/storaged.h"
#include "tests/sim/changes.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/node_roles.h"
#include "tests/sim/daemon/port.h"
#include "tests/sim/facts.h"

#define ALL_PROCS    ((1u << PROC_COUNT) - 1)
#define TICK_NS	     (100 * NS_PER_MS)
#define GAP_NS	     (5 * NS_PER_SEC)
#define FILL_NS	     (15 * NS_PER_SEC)
#define JOINERS_MAX  3
#define VOTERS_LEAST 3u

enum step { STEP_IDLE, STEP_JUDGING, STEP_ASKING };

struct fsmembers {
	struct world *world;
	struct fsorder *order;
	struct fsdecay *decay;
	enum step step;
	int64_t due_ns;		      /* of the next change */
	struct node *joiner, *leaver; /* either may be NULL */
	uint64_t begun_index;	      /* committed when the change began */
	int64_t judged_ns;	      /* the last verdict */
	struct task *judge; /* the storaged that judges; NULL: none has begun */
};

static uint32_t bit_of(const struct node *node)
{
	CHECK(node);
	return 1u << node->index;
}

struct node *fsmembers_draw(struct world *world, const struct node *except)
{
	struct node *node;

	do
		node = &world->nodes[world_between(world, 0,
						   world->node_count - 1)];
	while (node == except || !changes_is_member(world, node));
	return node;
}

void fsmembers_switch_off(struct node *node)
{
	node_reboot(node->world, node, 1);
	node->lost = true;
	world_trace(node->world, node->id, "switched off");
}

void fsmembers_switch_on(struct node *node)
{
	world_trace(node->world, node->id, "switched on again");
	node->lost = false;
	node_start(node->world, node, ALL_PROCS);
}

static void become_idle(struct fsmembers *members)
{
	fsdecay_set_leaving(members->decay, 0);
	members->step = STEP_IDLE;
	members->due_ns = members->world->now_ns +
			  world_exponential(members->world, GAP_NS);
}

static void give_up(struct fsmembers *members)
{
	fsmembers_switch_on(members->leaver);
	become_idle(members);
}

/* --- the beginning --- */

/* It misses chunks for a while, and the change begins then or soon after. */
static int64_t hinder(struct node *node)
{
	struct world *world = node->world;
	const int64_t duration_ns = world_between(world, 1, 6) * NS_PER_SEC;

	world_trace(world, node->id, "is hindered before a change");
	if (world_chance(world, 0.5))
		node_crash(world, node, 1u << PROC_STORAGED, duration_ns);
	else
		daemon_of(node)->volume.low_until_ns =
			world->now_ns + 2 * duration_ns;
	return duration_ns;
}

static void choose_leaver(struct fsmembers *members)
{
	struct world *world = members->world;
	struct node *node = fsmembers_draw(world, NULL);

	members->leaver = node;
	members->step = STEP_JUDGING;
	if (world_chance(world, 0.7))
		fsdecay_leave_last_copies(members->decay, node);
	if (world_chance(world, 0.4) &&
	    __builtin_popcount(port_members(world)) >= (int)VOTERS_LEAST)
		fsmembers_switch_off(node);
	fsdecay_set_leaving(members->decay, bit_of(node));
}

static void begin(struct fsmembers *members)
{
	struct world *world = members->world;
	const uint32_t count =
		(uint32_t)__builtin_popcount(port_members(world));
	const bool has_machine =
		world->node_count <
		MIN(world->options.node_count + JOINERS_MAX, CONFIG_NODES_MAX);
	const bool adds = has_machine && count <= world->options.node_count &&
			  (count < VOTERS_LEAST || world_chance(world, 0.6));

	if (!adds && count < VOTERS_LEAST + !has_machine)
		return;
	members->begun_index = world->facts->committed_last;
	members->step = STEP_ASKING;
	members->joiner =
		adds ? &world->nodes[changes_machine(world) - 1] : NULL;
	members->leaver = NULL;
	world->daemons->was_removal_refused = false;
	if (!adds || (count >= VOTERS_LEAST && world_chance(world, 0.5)))
		choose_leaver(members);
	if (world_chance(world, 0.5))
		members->due_ns =
			world->now_ns +
			hinder(fsmembers_draw(world, members->leaver));
}

/* --- the judgement --- */

static bool is_in_all_lists(const struct fsmembers *members, uint64_t chunk)
{
	const struct world *world = members->world;
	const uint32_t others =
		node_roles_now(world).data & ~bit_of(members->leaver);

	for (uint32_t i = 0; i < world->node_count; i++) {
		const struct storaged *s = world->daemons->nodes[i].storaged;

		if (others >> i & 1 &&
		    !(s && bad_chunks_has(&s->bad_chunks, chunk)))
			return false;
	}
	return true;
}

/* E4 leaves a silent node to the bad-chunk lists, and they cannot know of
 * damage that no scrub has reached. The operator therefore waits for the scrub.
 */
static bool lists_know_enough(struct fsmembers *members)
{
	struct fschunks *chunks = fsorder_chunks(members->order);

	for (struct fschunk *chunk = NULL;
	     (chunk = fschunks_next(chunks, chunk));)
		if (chunk->decayed &&
		    !fsdecay_can_spare(members->decay, members->leaver,
				       chunk) &&
		    !is_in_all_lists(members, chunk->id))
			return false;
	return true;
}

/* A removal was refused, or a learner does not get all data. Returns true if
 * only force can help. */
static bool help_along(struct fsmembers *members)
{
	struct fschunks *chunks = fsorder_chunks(members->order);
	struct node *node = members->leaver;
	bool is_needed = false, has_lost = false;

	if (!node->lost)
		return false;
	for (struct fschunk *chunk = NULL;
	     (chunk = fschunks_next(chunks, chunk));) {
		is_needed |= !fsdecay_can_spare(members->decay, node, chunk);
		has_lost |= chunk->is_lost;
	}
	/* A learner waits until all members say that a chunk is lost. */
	if (!is_needed && !(has_lost && members->joiner))
		return has_lost;
	fsmembers_switch_on(node);
	return false;
}

void fsmembers_ask_judge(const struct node *judge, const struct node *leaver,
			 bool is_replaced)
{
	struct task *before = task_enter(daemon_of(judge)->task);

	world_trace(judge->world, judge->id, "judges the removal of %u",
		    leaver->id);
	removal_begin(daemon_of(judge)->storaged->collect, leaver->id,
		      is_replaced);
	task_enter(before);
}

static void begin_judgement(struct fsmembers *members)
{
	const struct daemon *daemon =
		daemon_of(fsmembers_draw(members->world, members->leaver));
	const uint32_t leaver = members->leaver->id;

	if (!daemon->task || !task_runs(daemon->task))
		return;
	const bool is_known = lists_know_enough(members);
	struct task *before = task_enter(daemon->task);

	if (is_known ||
	    bad_chunks_collect_answers(daemon->storaged->collect, leaver)) {
		fsmembers_ask_judge(daemon->task->node, members->leaver,
				    members->joiner != NULL);
		members->judge = daemon->task;
	}
	task_enter(before);
}

enum copy_count_verdict fsmembers_verdict(const struct node *judge,
					  const struct node *leaver,
					  bool is_replaced)
{
	struct storaged *s = daemon_of(judge)->storaged;
	struct task *before = task_enter(daemon_of(judge)->task);
	enum copy_count_verdict verdict = COPY_COUNT_WAIT;
	struct kv kv;

	if (state_begin_read(s->state, &kv) == RFS_ERR_OK) {
		verdict = removal_judge(s->collect, &kv, leaver->id,
					is_replaced, false)
				  .verdict;
		state_end_read(s->state, &kv);
	}
	task_enter(before);
	return verdict;
}

/* Too few data nodes would remain for a majority of copies (N4). */
static bool must_stay_for_good(const struct fsmembers *members)
{
	const struct node_roles roles = node_roles_now(members->world);

	return !members->joiner && roles.data & bit_of(members->leaver) &&
	       __builtin_popcount(roles.data) - 1 <=
		       __builtin_popcount(roles.witnesses);
}

static void advance_judgement(struct fsmembers *members)
{
	if (!members->judge || members->judge->dead) {
		begin_judgement(members);
		return;
	}
	if (!task_runs(members->judge))
		return;
	const enum copy_count_verdict verdict = fsmembers_verdict(
		members->judge->node, members->leaver, members->joiner != NULL);

	if (verdict == COPY_COUNT_WAIT)
		return;
	world_trace(members->world, members->judge->node->id, "node %u %s",
		    members->leaver->id,
		    verdict == COPY_COUNT_MAY_LEAVE ? "may leave"
						    : "must stay");
	members->judge = NULL;
	members->judged_ns = members->world->now_ns;
	if (verdict == COPY_COUNT_MUST_STAY)
		world_cover(members->world, COVER_REMOVALS_REFUSED);
	if (verdict == COPY_COUNT_MAY_LEAVE || help_along(members))
		members->step = STEP_ASKING;
	else if (must_stay_for_good(members))
		give_up(members);
	else
		members->due_ns = members->judged_ns + NS_PER_SEC;
}

/* --- the change --- */

static void check_promotion(struct fsmembers *members)
{
	struct fschunks *chunks = fsorder_chunks(members->order);
	const struct node *node = members->joiner;

	if (node_roles_now(members->world).witnesses & bit_of(node))
		return;
	world_cover(members->world, COVER_LEARNERS_FILLED);
	for (struct fschunk *chunk = NULL;
	     (chunk = fschunks_next(chunks, chunk));)
		if (chunk->named_index <= members->begun_index &&
		    !(chunk->id & MACHINE_CHUNK_INLINE) && !chunk->decayed &&
		    !chunk->corrected_index &&
		    !fschunks_sound_blocks(chunks, chunk, bit_of(node)))
			world_violate(members->world, node->id,
				      "promoted-early",
				      "votes, and lacks chunk %016" PRIx64,
				      chunk->id);
}

static void end(struct fsmembers *members)
{
	struct world *world = members->world;
	struct node *leaver = members->leaver;

	if (!changes_settled(world))
		return;
	if (leaver) {
		world_cover(world,
			    leaver->lost ? COVER_LEFT_DEAD : COVER_LEFT_LIVING);
		fsmembers_switch_off(leaver);
	}
	become_idle(members);
}

static void ask(struct fsmembers *members)
{
	struct world *world = members->world;
	const struct raft_membership now = changes_committed(world);
	const uint32_t joiner = members->joiner ? members->joiner->id : 0;
	const uint32_t leaver = members->leaver ? members->leaver->id : 0;
	const struct raft_member *joined = raft_membership_find(&now, joiner);

	if (joined && joined->voter && members->begun_index) {
		check_promotion(members);
		members->begun_index = 0;
	}
	if (leaver && joined && !joined->voter &&
	    world->now_ns > members->judged_ns + FILL_NS)
		help_along(members);
	if (changes_is_asking(world) || now.joint || (joined && !joined->voter))
		return;
	if (joiner && !joined)
		changes_ask(world,
			    leaver ? RAFT_CHANGE_REPLACE : RAFT_CHANGE_ADD,
			    joiner, leaver);
	else if (leaver && world->daemons->was_removal_refused)
		give_up(members);
	else if (raft_membership_find(&now, leaver))
		changes_ask(world, RAFT_CHANGE_REMOVE, leaver, 0);
	else
		end(members);
}

static void tick(void *ctx)
{
	struct fsmembers *members = ctx;
	struct world *world = members->world;

	task_post_outside(world, TICK_NS, tick, members);
	if (world->now_ns < members->due_ns)
		return;
	if (members->step == STEP_JUDGING)
		advance_judgement(members);
	else if (members->step == STEP_ASKING)
		ask(members);
	else if (world->faults_on && world->facts->committed_last > 0 &&
		 changes_is_healthy(world))
		begin(members);
}

struct fsmembers *fsmembers_new(struct world *world, struct fsorder *order,
				struct fsdecay *decay)
{
	struct fsmembers *members = calloc(1, sizeof(*members));

	CHECK(members);
	members->world = world;
	members->order = order;
	members->decay = decay;
	members->due_ns = world_between(world, 3, 15) * NS_PER_SEC;
	task_post_outside(world, TICK_NS, tick, members);
	return members;
}

bool fsmembers_is_busy(const struct fsmembers *members)
{
	return members->step != STEP_IDLE;
}
