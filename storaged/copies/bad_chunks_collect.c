/* Keeps the last answer of each member, with one request to it at a time. */
#include "storaged/copies/bad_chunks_collect.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/units.h"
#include "storaged/bucket/store_probe.h"
#include "storaged/copies/chunk_scrub.h"
#include "storaged/core/objects/catalog.h"
#include "storaged/core/query.h"
#include "storaged/data/backfill.h"
#include "storaged/data/bad_chunks.h"
#include "storaged/log/state_scrub.h"
#include "storaged/peer/cluster.h"
#include "storaged/peer/members.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/state.h"

#define DEPTH(name) DISTRIBUTED_FS__VERIFY_DEPTH__VERIFY_##name

#define REFRESH_NS (100 * NS_PER_MS)
#define SILENCE_NS (3 * NS_PER_SEC)
#define EXPIRY_NS  (60 * NS_PER_SEC) /* of an answer */

_Static_assert(CONFIG_NODES_MAX <= COPY_COUNT_NODES_MAX,
	       "a copy_count has all members");

struct id_list {
	uint64_t *ids;
	size_t count;
};

/* The last answer of one member. */
struct view {
	struct bad_chunks_collect *collect;
	uint32_t node;			  /* 0: the slot is free */
	int64_t asked_raw_ns;		  /* 0: no request is under way */
	int64_t answered_raw_ns;	  /* 0: it has not answered */
	DistributedFs__VerifyDepth depth; /* still to be sent */
	bool awaits_verify;		  /* it has not confirmed that yet */
	DistributedFs__VerifyDepth unfinished; /* it has not ended this one */
	bool is_working, is_complete, is_witness, is_empty;
	uint64_t applied_index;
	struct id_spans awaited;
	struct id_list bad, lost;
	bool has_scrub, has_store_scrub;
	DistributedFs__ScrubPass scrub, store_scrub;
};

struct bad_chunks_collect {
	struct bad_chunks_collect_deps deps;
	struct view views[2 * CONFIG_NODES_MAX]; /* also of members that left */
	struct view own;
	uint64_t own_changes; /* of the bad-chunk list, when it was listed */
	bool was_out;	      /* the disk for chunks, at that time */
	int64_t refreshed_raw_ns;
	uint64_t goal_index;
	int64_t goal_raw_ns;

	struct copy_count copy_count;
	uint64_t by_copies[COPY_COUNT_NODES_MAX + 1];
	uint64_t awaited_ids[2 * ID_SPANS_MAX];
	DistributedFs__CopiesStatus status;
	DistributedFs__NodeCopies nodes[CONFIG_NODES_MAX];
	DistributedFs__NodeCopies *node_list[CONFIG_NODES_MAX];
};

/* ids NULL: only make room. */
static void set_list(struct id_list *list, const uint64_t *ids, size_t count)
{
	free(list->ids);
	*list = (struct id_list){NULL, count};
	if (count == 0)
		return;
	list->ids = calloc(count, sizeof(*ids));
	CHECK(list->ids != NULL);
	if (ids != NULL)
		memcpy(list->ids, ids, count * sizeof(*ids));
}

static void forget_answer(struct view *view)
{
	set_list(&view->bad, NULL, 0);
	set_list(&view->lost, NULL, 0);
	view->answered_raw_ns = 0;
	view->awaited.count = 0;
	view->is_working = view->is_complete = view->is_empty = false;
	view->has_scrub = view->has_store_scrub = false;
}

static const struct view *find_view(const struct bad_chunks_collect *collect,
				    uint32_t node)
{
	for (uint32_t i = 0; i < 2 * CONFIG_NODES_MAX; i++)
		if (collect->views[i].node == node)
			return &collect->views[i];
	return NULL;
}

static struct view *peer_view(struct bad_chunks_collect *collect, uint32_t node)
{
	struct view *view = (struct view *)find_view(collect, node);

	if (view != NULL)
		return view;
	for (uint32_t i = 0;; i++) {
		CHECK(i < 2 * CONFIG_NODES_MAX);
		struct view *slot = &collect->views[i];

		if (slot->asked_raw_ns != 0 ||
		    members_find(collect->deps.members, slot->node))
			continue;
		forget_answer(slot);
		*slot = (struct view){.collect = collect, .node = node};
		return slot;
	}
}

/* A dying disk makes sound copies look bad, and they would count as lost (D23).
 */
static void list_own(const struct bad_chunks *bad_chunks, bool only_lost,
		     struct id_list *list)
{
	size_t kept = 0;

	set_list(list, NULL, bad_chunks_list(bad_chunks, only_lost, NULL));
	bad_chunks_list(bad_chunks, only_lost, list->ids);
	for (size_t i = 0; i < list->count; i++)
		if (!bad_chunks_is_out(bad_chunks, list->ids[i]))
			list->ids[kept++] = list->ids[i];
	list->count = kept;
}

static const struct view *own_view(struct bad_chunks_collect *collect)
{
	const struct bad_chunks *bad_chunks = collect->deps.bad_chunks;
	struct view *own = &collect->own;
	const bool is_out = chunks_are_out(bad_chunks->chunks);

	if (collect->own_changes != bad_chunks->changes ||
	    collect->was_out != is_out) {
		collect->was_out = is_out;
		list_own(bad_chunks, false, &own->bad);
		list_own(bad_chunks, true, &own->lost);
		collect->own_changes = bad_chunks->changes;
	}
	own->is_working = chunk_scrub_is_working(collect->deps.scrub) ||
			  state_scrub_is_working(collect->deps.state_scrub);
	own->is_complete = chunk_scrub_is_complete(collect->deps.scrub);
	own->is_witness = members_is_witness(collect->deps.members,
					     runtime_self(collect->deps.rt));
	own->applied_index = state_applied(collect->deps.state);
	own->awaited.count = 0;
	backfill_awaited(collect->deps.backfill, &own->awaited);
	own->has_scrub = true;
	chunk_scrub_status(collect->deps.scrub, &own->scrub);
	return own;
}

static const struct view *view_of(struct bad_chunks_collect *collect,
				  uint32_t node)
{
	return node == runtime_self(collect->deps.rt)
		       ? own_view(collect)
		       : peer_view(collect, node);
}

/* --- asking --- */

static bool copy_pass(DistributedFs__ScrubPass *to,
		      const DistributedFs__ScrubPass *from)
{
	if (from == NULL)
		return false;
	*to = *from;
	to->base.n_unknown_fields = 0;
	to->base.unknown_fields = NULL;
	return true;
}

static void take_awaited(struct view *view,
			 const DistributedFs__CopiesStatus *copies)
{
	const uint64_t *ids = copies->awaited_ids;

	for (size_t i = 0; i + 1 < copies->n_awaited_ids; i += 2)
		id_spans_add(&view->awaited, ids[i], MAX(ids[i], ids[i + 1]));
}

/* The node may restart, and forget a verification that it has accepted. */
static void on_link_lost(struct view *view)
{
	if (view->is_working && view->unfinished != DEPTH(NOTHING)) {
		view->depth = MAX(view->depth, view->unfinished);
		view->awaits_verify = true;
	}
	forget_answer(view);
}

static void ask(struct view *view);

static void on_answer(void *ctx, const DistributedFs__StorageStatus *status)
{
	struct view *view = ctx;

	view->asked_raw_ns = 0;
	if (status == NULL) {
		on_link_lost(view);
		return;
	}
	const DistributedFs__CopiesStatus *copies = status->copies;

	forget_answer(view);
	view->answered_raw_ns = clock_raw_ns();
	view->applied_index = status->applied_index;
	/* A disk that is out may have any chunk. */
	view->is_empty = status->applied_index == 0 &&
			 status->chunk_bytes == 0 &&
			 (status->chunk_disk == NULL ||
			  status->chunk_disk->fault[0] == '\0');
	view->awaits_verify = view->depth != DEPTH(NOTHING);
	if (copies == NULL) {
		/* A release without a bad-chunk list knows only what is absent.
		 */
		view->is_complete = status->chunks_missing == 0 &&
				    status->files_lacking == 0;
	} else {
		view->is_working = copies->working;
		view->is_complete = copies->complete;
		view->is_witness = copies->witness;
		take_awaited(view, copies);
		set_list(&view->bad, copies->bad_ids, copies->n_bad_ids);
		set_list(&view->lost, copies->lost_ids, copies->n_lost_ids);
		view->has_scrub = copy_pass(&view->scrub, copies->scrub);
		view->has_store_scrub =
			status->objects != NULL &&
			copy_pass(&view->store_scrub, status->objects->scrub);
	}
	if (view->awaits_verify)
		ask(view);
	else if (!view->is_working)
		view->unfinished = DEPTH(NOTHING);
}

static void ask(struct view *view)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__CopiesRequest copies =
		DISTRIBUTED_FS__COPIES_REQUEST__INIT;

	if (view->asked_raw_ns != 0)
		return;
	/* An answer that was lost may have been that to a verification. */
	copies.verify = view->depth == DEPTH(NOTHING) && view->awaits_verify
				? DEPTH(RECENT)
				: view->depth;
	request.copies = &copies;
	if (cluster_ask_report(view->collect->deps.cluster, view->node,
			       &request, on_answer, view) != RFS_ERR_OK) {
		on_link_lost(view);
		return;
	}
	view->asked_raw_ns = clock_raw_ns();
	view->depth = DEPTH(NOTHING);
}

void bad_chunks_collect_refresh(struct bad_chunks_collect *collect)
{
	const struct members *members = collect->deps.members;

	if (clock_raw_ns() - collect->refreshed_raw_ns < REFRESH_NS)
		return;
	collect->refreshed_raw_ns = clock_raw_ns();
	for (uint32_t i = 0; i < members->count; i++)
		if (members->list[i].node.id != runtime_self(collect->deps.rt))
			ask(peer_view(collect, members->list[i].node.id));
}

void bad_chunks_collect_set_goal(struct bad_chunks_collect *collect)
{
	collect->goal_index = state_applied(collect->deps.state);
	collect->goal_raw_ns = clock_raw_ns();
}

void bad_chunks_collect_verify(struct bad_chunks_collect *collect,
			       DistributedFs__VerifyDepth depth,
			       uint32_t except)
{
	const struct members *members = collect->deps.members;

	for (uint32_t i = 0; i < members->count; i++) {
		const uint32_t node = members->list[i].node.id;

		if (node == except)
			continue;
		if (node == runtime_self(collect->deps.rt)) {
			chunk_scrub_verify(collect->deps.scrub, depth);
			continue;
		}
		struct view *view = peer_view(collect, node);

		view->unfinished = view->depth = MAX(view->depth, depth);
		view->awaits_verify = true;
		ask(view);
	}
}

void bad_chunks_collect_tick(struct bad_chunks_collect *collect)
{
	bool has_bad = bad_chunks_count(collect->deps.bad_chunks) > 0;

	for (uint32_t i = 0; i < 2 * CONFIG_NODES_MAX; i++) {
		struct view *view = &collect->views[i];

		if (clock_raw_ns() - view->answered_raw_ns > EXPIRY_NS)
			forget_answer(view);
		has_bad |= view->bad.count > 0;
	}
	if (has_bad)
		bad_chunks_collect_refresh(collect);
}

bool bad_chunks_collect_answers(const struct bad_chunks_collect *collect,
				uint32_t node)
{
	const struct view *view = find_view(collect, node);

	return node == runtime_self(collect->deps.rt) ||
	       (cluster_is_connected(collect->deps.cluster, node) &&
		(view == NULL || view->asked_raw_ns == 0 ||
		 clock_raw_ns() - view->asked_raw_ns < SILENCE_NS));
}

bool bad_chunks_collect_is_fresh(const struct bad_chunks_collect *collect,
				 uint32_t node)
{
	const struct view *view = find_view(collect, node);

	return node == runtime_self(collect->deps.rt) ||
	       (view != NULL && view->answered_raw_ns != 0 &&
		clock_raw_ns() - view->answered_raw_ns < NS_PER_SEC);
}

bool bad_chunks_collect_is_witness(const struct bad_chunks_collect *collect,
				   uint32_t node)
{
	return members_is_witness(collect->deps.members, node);
}

/* --- results --- */

static bool needs_nodes(void *ctx, uint64_t chunk)
{
	struct query_chunk record;

	return query_chunk(ctx, chunk, &record) != RFS_ERR_OK ||
	       (record.state == QUERY_CHUNK_USED &&
		!catalog_may_evict(ctx, chunk));
}

/* A former witness may not know its new role yet. */
static struct copy_count_node node_of(struct bad_chunks_collect *collect,
				      const struct member *member)
{
	const uint32_t id = member->node.id;
	const struct view *view = view_of(collect, id);
	const bool answers = bad_chunks_collect_answers(collect, id);

	return (struct copy_count_node){
		.id = id,
		.is_voter = member->voter,
		.is_witness = member->node.role == ROLE_WITNESS,
		.keeps_all = member->node.role == ROLE_KEEP_ALL,
		.answers = answers,
		.is_empty = view->is_empty &&
			    bad_chunks_collect_is_fresh(collect, id),
		.is_working =
			answers && (view->is_working || view->awaits_verify),
		.is_complete = view->is_complete &&
			       (!view->is_witness ||
				member->node.role == ROLE_WITNESS),
		.is_behind =
			answers && view->applied_index < collect->goal_index,
		.awaited = view->awaited,
		.bad = {view->bad.ids, view->bad.count},
		.lost = {view->lost.ids, view->lost.count},
	};
}

static bool doubts_store(const struct bad_chunks_collect *collect,
			 struct kv *kv)
{
	struct catalog catalog;

	return catalog_load(kv, &catalog) != RFS_ERR_OK ||
	       (catalog.mode == CATALOG_ON &&
		!store_probe_is_trusted(collect->deps.store_probe));
}

const struct copy_count *
bad_chunks_collect_copies(struct bad_chunks_collect *collect, struct kv *kv)
{
	const struct members *members = collect->deps.members;
	struct copy_count *copy_count = &collect->copy_count;

	copy_count->count = members->count;
	copy_count->doubts_store = doubts_store(collect, kv);
	copy_count->needs_nodes = needs_nodes;
	copy_count->ctx = kv;
	for (uint32_t i = 0; i < members->count; i++)
		copy_count->nodes[i] = node_of(collect, &members->list[i]);
	return copy_count;
}

DistributedFs__CopiesStatus *
bad_chunks_collect_status(struct bad_chunks_collect *collect, struct kv *kv,
			  bool with_ids)
{
	DistributedFs__CopiesStatus *status = &collect->status;
	const struct view *own = own_view(collect);

	distributed_fs__copies_status__init(status);
	status->scrub = &collect->own.scrub;
	status->bad = own->bad.count;
	status->complete = own->is_complete;
	status->working = own->is_working;
	status->witness = own->is_witness;
	status->overflowed = !bad_chunks_is_complete(collect->deps.bad_chunks);
	if (with_ids) {
		status->bad_ids = own->bad.ids;
		status->n_bad_ids = own->bad.count;
		status->lost_ids = own->lost.ids;
		status->n_lost_ids = own->lost.count;
		status->awaited_ids = collect->awaited_ids;
		status->n_awaited_ids = 2 * (size_t)own->awaited.count;
		for (size_t i = 0; i < own->awaited.count; i++) {
			status->awaited_ids[2 * i] = own->awaited.list[i].first;
			status->awaited_ids[2 * i + 1] =
				own->awaited.list[i].last;
		}
		return status;
	}
	copy_count_sum(bad_chunks_collect_copies(collect, kv),
		       collect->by_copies);
	status->by_copies = collect->by_copies;
	status->n_by_copies = copy_count_full(&collect->copy_count);
	status->chunks_lost = collect->by_copies[0];
	for (size_t i = 1; i < status->n_by_copies; i++)
		status->chunks_short += collect->by_copies[i];
	return status;
}

void bad_chunks_collect_report(struct bad_chunks_collect *collect,
			       DistributedFs__CopiesReport *report)
{
	const struct members *members = collect->deps.members;

	report->nodes = collect->node_list;
	report->n_nodes = members->count;
	report->current = true;
	for (uint32_t i = 0; i < members->count; i++) {
		const struct member *member = &members->list[i];
		const struct copy_count_node known = node_of(collect, member);
		struct view *view = (struct view *)view_of(collect, known.id);
		DistributedFs__NodeCopies *node = &collect->nodes[i];

		distributed_fs__node_copies__init(node);
		node->id = known.id;
		node->name = (char *)member->node.name;
		node->answers = known.answers;
		node->working = known.is_working;
		node->complete = known.is_complete;
		node->behind = known.is_behind;
		node->witness = known.is_witness;
		node->bad = known.bad.count;
		node->scrub = view->has_scrub ? &view->scrub : NULL;
		node->store_scrub =
			view->has_store_scrub ? &view->store_scrub : NULL;
		collect->node_list[i] = node;
		report->current &=
			!known.answers ||
			bad_chunks_collect_is_fresh(collect, known.id);
		report->current &=
			!known.is_behind ||
			clock_raw_ns() - collect->goal_raw_ns > NS_PER_SEC;
	}
}

struct bad_chunks_collect *
bad_chunks_collect_new(const struct bad_chunks_collect_deps *deps)
{
	struct bad_chunks_collect *collect = calloc(1, sizeof(*collect));

	if (collect != NULL)
		collect->deps = *deps;
	return collect;
}

void bad_chunks_collect_free(struct bad_chunks_collect *collect)
{
	if (collect == NULL)
		return;
	for (uint32_t i = 0; i < 2 * CONFIG_NODES_MAX; i++)
		forget_answer(&collect->views[i]);
	forget_answer(&collect->own);
	free(collect);
}
