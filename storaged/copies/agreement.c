/* Collects the digests of all members, and carries out the verdict. */
#include "storaged/copies/agreement.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/os/log.h"
#include "common/units.h"
#include "storaged/core/copies/agreement.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/log/applier.h"
#include "storaged/log/raftd_link.h"
#include "storaged/log/rebuild.h"
#include "storaged/peer/cluster.h"
#include "storaged/disk/state.h"

#define NAMES_BYTES (CONFIG_NODES_MAX * (CONFIG_NAME_MAX + 2))
/* A node that lacks a state may be the only one that could confirm this one. */
#define VOUCH_ALONE_NS (3 * NS_PER_SEC)

struct peer {
	struct agreement *agreement;
	uint32_t node; /* 0: the place is free */
	bool is_asked;
	struct digests digests; /* of its last answer */
};

struct agreement {
	struct agreement_deps deps;
	struct digests kept; /* of ended seconds */
	struct peer peers[CONFIG_NODES_MAX];
	uint64_t agreed_index;
	int64_t waiting_raw_ns;	  /* since when for more; 0: it does not wait */
	uint64_t differing_index; /* without a majority; 0: no node differs */
	int64_t differing_raw_ns;
	char differing[NAMES_BYTES];

	DistributedFs__StateDigest told[AGREEMENT_DIGESTS_MAX];
	DistributedFs__StateDigest *told_list[AGREEMENT_DIGESTS_MAX];
};

static void add_present(const struct agreement *agreement,
			struct digests *digests)
{
	struct digest digest;

	if (state_digest(agreement->deps.state, &digest) == RFS_ERR_OK)
		agreement_core_add(digests, &digest);
}

void agreement_keep_digest(struct agreement *agreement)
{
	add_present(agreement, &agreement->kept);
}

static struct peer *peer_of(struct agreement *agreement, uint32_t node)
{
	for (uint32_t i = 0; i < CONFIG_NODES_MAX; i++)
		if (agreement->peers[i].node == node)
			return &agreement->peers[i];
	return NULL;
}

/* --- the verdict --- */

static bool is_majority(const void *members, uint32_t set)
{
	return members_decide(members, set);
}

/* False for the only voter. */
static bool needs_confirmation(const struct agreement_deps *deps)
{
	const struct members *members = deps->members;

	for (uint32_t i = 0; i < members->count; i++) {
		const uint32_t node = members->list[i].node.id;

		if (node == runtime_self(deps->rt) &&
		    members_decide(members, 1u << i))
			return false;
	}
	return true;
}

uint64_t agreement_confirmed_index(const struct agreement *agreement)
{
	return needs_confirmation(&agreement->deps) ? agreement->agreed_index
						    : UINT64_MAX;
}

static bool vouches_alone(const struct agreement *agreement)
{
	return agreement->differing_index == 0 &&
	       agreement->waiting_raw_ns != 0 &&
	       clock_raw_ns() - agreement->waiting_raw_ns >= VOUCH_ALONE_NS;
}

/* Lets chunks be deleted and snapshots be sent. */
static void release(const struct agreement *agreement)
{
	const struct agreement_deps *deps = &agreement->deps;
	const uint64_t index = agreement_confirmed_index(agreement);

	chunk_gc_agreed(deps->chunk_gc, index);
	raftd_link_vouch(deps->raftd_link, vouches_alone(agreement)
						   ? state_applied(deps->state)
						   : index);
}

static void name_nodes(const struct members *members, uint32_t set,
		       char names[NAMES_BYTES])
{
	size_t used = 0;

	names[0] = '\0';
	for (uint32_t i = 0; i < members->count; i++)
		if (set >> i & 1)
			used += (size_t)snprintf(names + used,
						 NAMES_BYTES - used, "%s%s",
						 used > 0 ? ", " : "",
						 members->list[i].node.name);
}

static void follow_verdict(struct agreement *agreement,
			   const struct agreement_verdict *verdict)
{
	char reason[NAMES_BYTES + 64];

	name_nodes(agreement->deps.members, verdict->differing,
		   agreement->differing);
	snprintf(reason, sizeof(reason),
		 "it differed from that of %s at entry %" PRIu64,
		 agreement->differing, verdict->differing_index);
	if (verdict->is_outvoted) {
		/* The state is kept for a diagnosis. */
		applier_commit(agreement->deps.applier);
		rebuild_begin(agreement->deps.rebuild, reason);
		return;
	}
	if (verdict->differing != 0 && agreement->differing_index == 0) {
		log_warn("state: %s; no majority has decided yet", reason);
		agreement->differing_raw_ns = clock_raw_ns();
	}
	agreement->differing_index = verdict->differing_index;
	if (verdict->agreed_index > agreement->agreed_index) {
		agreement->agreed_index = verdict->agreed_index;
		agreement->waiting_raw_ns = 0;
	}
	release(agreement);
}

/* False: this node is no member, or has failed. */
static bool judge(struct agreement *agreement)
{
	const struct agreement_deps *deps = &agreement->deps;
	const struct members *members = deps->members;
	const struct member *self =
		members_find(members, runtime_self(deps->rt));
	struct digests digests[CONFIG_NODES_MAX];

	if (!self || *deps->rt->failed)
		return false;
	const struct agreement_nodes nodes = {
		.digests = digests,
		.count = members->count,
		.self = (uint32_t)(self - members->list),
		.agreed_index = agreement->agreed_index,
		.is_majority = is_majority,
		.ctx = members,
	};

	for (uint32_t i = 0; i < members->count; i++) {
		const struct peer *peer =
			peer_of(agreement, members->list[i].node.id);

		digests[i] = peer ? peer->digests : (struct digests){0};
	}
	digests[nodes.self] = agreement->kept;
	add_present(agreement, &digests[nodes.self]);
	const struct agreement_verdict verdict = agreement_core_judge(&nodes);

	follow_verdict(agreement, &verdict);
	return !verdict.is_outvoted;
}

/* --- the peers --- */

static void on_answer(void *ctx, const DistributedFs__StorageStatus *status)
{
	struct peer *peer = ctx;

	peer->is_asked = false;
	peer->digests.count = 0;
	if (!status)
		return;
	for (size_t i = 0; i < status->n_digests; i++) {
		const DistributedFs__StateDigest *told = status->digests[i];

		agreement_core_add(&peer->digests,
				   &(struct digest){told->index, told->term,
						    told->ts_ns, told->sum});
	}
	(void)judge(peer->agreement);
}

static void ask(struct agreement *agreement, uint32_t node)
{
	struct cluster *cluster = agreement->deps.cluster;
	struct peer *peer = peer_of(agreement, node);

	if (!peer)
		peer = peer_of(agreement, 0);
	if (!peer || peer->is_asked)
		return;
	peer->node = node;
	peer->is_asked = cluster_ask_digests(cluster, node, on_answer, peer) ==
			 RFS_ERR_OK;
	if (!peer->is_asked)
		peer->digests.count = 0;
}

static void forget_former_members(struct agreement *agreement)
{
	for (uint32_t i = 0; i < CONFIG_NODES_MAX; i++) {
		struct peer *peer = &agreement->peers[i];

		if (!peer->is_asked &&
		    !members_find(agreement->deps.members, peer->node))
			*peer = (struct peer){.agreement = agreement};
	}
}

void agreement_tick(struct agreement *agreement)
{
	const struct agreement_deps *deps = &agreement->deps;

	forget_former_members(agreement);
	if (!judge(agreement) ||
	    agreement->agreed_index >= state_applied(deps->state)) {
		agreement->waiting_raw_ns = 0;
		return;
	}
	/* Without a leader the nodes may stand at different entries. */
	if (!needs_confirmation(deps) || runtime_leader(deps->rt, NULL) == 0)
		agreement->waiting_raw_ns = 0;
	else if (agreement->waiting_raw_ns == 0)
		agreement->waiting_raw_ns = clock_raw_ns();
	for (uint32_t i = 0; i < deps->members->count; i++)
		if (deps->members->list[i].node.id != runtime_self(deps->rt))
			ask(agreement, deps->members->list[i].node.id);
}

void agreement_tell_digests(struct agreement *agreement,
			    DistributedFs__StorageStatus *status)
{
	struct digests digests = agreement->kept;

	add_present(agreement, &digests);
	for (uint32_t i = 0; i < digests.count; i++) {
		DistributedFs__StateDigest *told = &agreement->told[i];

		distributed_fs__state_digest__init(told);
		told->index = digests.list[i].index;
		told->term = digests.list[i].term;
		told->ts_ns = digests.list[i].ts_ns;
		told->sum = digests.list[i].sum;
		agreement->told_list[i] = told;
	}
	status->digests = agreement->told_list;
	status->n_digests = digests.count;
}

/* --- the status --- */

void agreement_report(struct agreement *agreement,
		      DistributedFs__StorageStatus *status)
{
	struct rebuild *rebuild = agreement->deps.rebuild;
	const int64_t now_ns = clock_raw_ns();

	status->agreed_index = agreement->agreed_index;
	if (agreement->waiting_raw_ns != 0)
		status->uncompared_ns = now_ns - agreement->waiting_raw_ns;
	if (agreement->differing_index != 0) {
		status->differing_index = agreement->differing_index;
		status->differing_nodes = agreement->differing;
		status->differing_ns = now_ns - agreement->differing_raw_ns;
	}
	status->rebuilding = rebuild->is_under_way;
	if (rebuild->reason[0] != '\0') {
		status->rebuild_reason = rebuild->reason;
		status->rebuild_age_ns =
			clock_wall_ns() - rebuild->began_wall_ns;
	}
}

/* --- life --- */

void agreement_restart(struct agreement *agreement)
{
	agreement->kept.count = 0;
	agreement->agreed_index = agreement->differing_index = 0;
	agreement->waiting_raw_ns = 0;
	release(agreement);
}

struct agreement *agreement_new(const struct agreement_deps *deps)
{
	struct agreement *agreement = calloc(1, sizeof(*agreement));

	if (!agreement)
		return NULL;
	agreement->deps = *deps;
	forget_former_members(agreement);
	release(agreement);
	return agreement;
}

void agreement_free(struct agreement *agreement)
{
	free(agreement);
}
