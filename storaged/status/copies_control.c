/* Passes requests to the scrub and the collect, and their results to the walks
 * that find paths. */
#include "storaged/status/copies_control.h"

#include <stdlib.h>

#include "storaged/copies/bad_chunks_collect.h"
#include "storaged/copies/damaged.h"
#include "storaged/copies/removal.h"
#include "storaged/copies/chunk_scrub.h"
#include "storaged/counters.h"
#include "storaged/log/state_scrub.h"
#include "storaged/objects/object_scrub.h"
#include "storaged/disk/state.h"

#define DEPTH(name) DISTRIBUTED_FS__VERIFY_DEPTH__VERIFY_##name

/* A search for the files with the last copy on a node, or with few copies. */
struct search {
	struct bad_chunks_collect *collect;
	uint32_t leaving; /* 0: copies_max decides */
	uint32_t copies_max;
	bool wants_unreachable;		     /* instead of both */
	const struct copy_count *copy_count; /* during a slice of the walk */
	struct damaged *walk;
};

struct copies_control {
	struct copies_control_deps deps;
	struct search lost;  /* for the status */
	struct search asked; /* for a command */
	bool has_begun_removal;
	DistributedFs__CopiesReport report;
};

static bool search_has_any(void *ctx, struct kv *kv)
{
	struct search *search = ctx;
	bool has_any = search->leaving != 0;

	/* A long walk would outlast the answers. */
	if (search->copies_max > 0)
		bad_chunks_collect_refresh(search->collect);
	search->copy_count = bad_chunks_collect_copies(search->collect, kv);
	if (search->copies_max > 0)
		return copy_count_has_doubts(search->copy_count);
	for (uint32_t i = 0; i < search->copy_count->count; i++)
		has_any |= search->copy_count->nodes[i].bad.count > 0;
	return has_any;
}

static bool search_counts(void *ctx, struct kv *kv, uint64_t chunk,
			  bool in_snapshot)
{
	const struct search *search = ctx;
	const struct copy_count *copy_count = search->copy_count;

	(void)in_snapshot;
	if (search->wants_unreachable)
		return copy_count_is_unreachable(copy_count, chunk) &&
		       copy_count->needs_nodes(kv, chunk);
	if (search->leaving != 0)
		return copy_count_is_last_copy(copy_count, search->leaving,
					       chunk);
	const uint32_t copies = copy_count_of(copy_count, chunk);

	return copies <= search->copies_max &&
	       copies < copy_count_full(copy_count) &&
	       copy_count->needs_nodes(kv, chunk);
}

static bool search_init(struct search *search,
			const struct copies_control_deps *deps)
{
	const struct damaged_rule rule = {search_has_any, search_counts,
					  search};

	search->collect = deps->collect;
	search->walk = damaged_new(deps->rt, deps->state, &rule);
	return search->walk != NULL;
}

static enum rfs_err list_files(struct search *search,
			       const DistributedFs__ControlRequest *request,
			       DistributedFs__ControlReply *reply)
{
	const DistributedFs__CopiesRequest *wanted = request->copies;

	if (request->damaged_walk == 0 &&
	    (wanted->leaving != search->leaving ||
	     wanted->unreachable != search->wants_unreachable ||
	     wanted->copies_max != search->copies_max)) {
		damaged_forget(search->walk);
		search->leaving = wanted->leaving;
		search->wants_unreachable = wanted->unreachable;
		search->copies_max = wanted->copies_max;
	}
	return damaged_answer(search->walk, request, reply);
}

static enum rfs_err judge_removal(struct copies_control *control,
				  const DistributedFs__CopiesRequest *request,
				  DistributedFs__ControlReply *reply)
{
	const struct copies_control_deps *deps = &control->deps;
	DistributedFs__CopiesReport *report = &control->report;
	struct kv kv;

	/* The command may have begun before this process. */
	if (request->verify != DEPTH(NOTHING) || !control->has_begun_removal)
		removal_begin(deps->collect, request->leaving,
			      request->replaced);
	control->has_begun_removal = true;
	enum rfs_err err = state_begin_read(deps->state, &kv);

	if (err != RFS_ERR_OK)
		return err;
	const struct copy_count_removal removal =
		removal_judge(deps->collect, &kv, request->leaving,
			      request->replaced, request->unlinked);

	err = kv.failed ? RFS_ERR_IO : RFS_ERR_OK;
	state_end_read(deps->state, &kv);
	report->verdict = removal.verdict;
	report->needed_copies = removal.needed_copies;
	report->answering_nodes = removal.answer_count;
	report->complete_nodes = removal.complete_count;
	report->short_chunks = removal.short_count;
	report->last_chunks = removal.last_count;
	if (removal.needs_store)
		reply->reason =
			(char *)"The object store cannot be used, and no other "
				"node keeps all data; see: raftfs objects";
	return err;
}

static bool finds_unreachable(const struct copies_control_deps *deps)
{
	struct kv kv;

	if (state_begin_read(deps->state, &kv) != RFS_ERR_OK)
		return false;
	const bool has_one = copy_count_has_unreachable(
		bad_chunks_collect_copies(deps->collect, &kv));

	state_end_read(deps->state, &kv);
	return has_one;
}

enum rfs_err copies_control_answer(struct copies_control *control,
				   const DistributedFs__ControlRequest *request,
				   DistributedFs__ControlReply *reply)
{
	const struct copies_control_deps *deps = &control->deps;
	const DistributedFs__CopiesRequest *copies = request->copies;
	enum rfs_err err = RFS_ERR_OK;

	if (request->kind == DISTRIBUTED_FS__CONTROL_KIND__CONTROL_DAMAGED)
		return list_files(&control->asked, request, reply);
	distributed_fs__copies_report__init(&control->report);
	if (copies->sets_goal)
		bad_chunks_collect_set_goal(deps->collect);
	if (copies->leaving != 0)
		err = judge_removal(control, copies, reply);
	else if (copies->verify != DEPTH(NOTHING))
		bad_chunks_collect_verify(deps->collect, copies->verify, 0);
	if (copies->leaving == 0 && copies->verify == DEPTH(ALL)) {
		object_scrub_hurry(deps->object_scrub);
		state_scrub_hurry(deps->state_scrub);
	}
	bad_chunks_collect_refresh(deps->collect);
	bad_chunks_collect_report(deps->collect, &control->report);
	control->report.has_unreachable = finds_unreachable(deps);
	reply->copies = &control->report;
	return err;
}

void copies_control_refresh(struct copies_control *control)
{
	bad_chunks_collect_refresh(control->deps.collect);
}

DistributedFs__CopiesStatus *
copies_control_status(struct copies_control *control,
		      const DistributedFs__CopiesRequest *of_peer)
{
	const struct copies_control_deps *deps = &control->deps;
	struct kv kv;

	if (of_peer != NULL)
		chunk_scrub_verify(deps->scrub, of_peer->verify);
	if (of_peer != NULL && of_peer->verify == DEPTH(ALL)) {
		object_scrub_hurry(deps->object_scrub);
		state_scrub_hurry(deps->state_scrub);
	}
	if (state_begin_read(deps->state, &kv) != RFS_ERR_OK)
		return NULL;
	DistributedFs__CopiesStatus *status =
		bad_chunks_collect_status(deps->collect, &kv, of_peer != NULL);

	state_end_read(deps->state, &kv);
	status->hashes_corrected = deps->counters->hashes_corrected;
	if (of_peer != NULL)
		return status;
	const struct damaged_summary lost =
		damaged_report(control->lost.walk, status->chunks_lost);

	status->lost_files = lost.file_count;
	status->lost_paths = lost.paths;
	status->n_lost_paths = lost.path_count;
	return status;
}

struct copies_control *
copies_control_new(const struct copies_control_deps *deps)
{
	struct copies_control *control = calloc(1, sizeof(*control));

	if (control == NULL)
		return NULL;
	control->deps = *deps;
	if (search_init(&control->lost, deps) &&
	    search_init(&control->asked, deps))
		return control;
	copies_control_free(control);
	return NULL;
}

void copies_control_free(struct copies_control *control)
{
	if (control == NULL)
		return;
	damaged_free(control->lost.walk);
	damaged_free(control->asked.walk);
	free(control);
}
