/* Finds data with one sound copy or none, and scrubs that are overdue. */
#include <inttypes.h>

#include "health/checks.h"
#include "common/output/show.h"
#include "health/store.h"
#include "health/usage_summary.h"

static const DistributedFs__CopiesStatus *
copies_of(const struct findings *found, const struct collect_node *node)
{
	const DistributedFs__StorageStatus *storage = collect_storage(node);

	return storage != NULL && findings_is_member(found, collect_name(node))
		       ? storage->copies
		       : NULL;
}

void checks_scrub(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__CopiesStatus *copies = copies_of(found, node);
	const char *name = collect_name(node);
	struct verdict_fault *fault;
	char age[SHOW_SPAN_BYTES];

	if (copies == NULL || copies->scrub == NULL || !copies->scrub->overdue)
		return;
	fault = findings_add(found, FAULT_SCRUB_OVERDUE, name);
	SAY(fault->fault, "%s: no scrub has ended for %s", name,
	    show_span(copies->scrub->age_ns, age));
	SAY(fault->next, "%s scrub; if it is slow, raise storage.scrub_rate",
	    found->raftfs);
}

void checks_excuses(struct findings *found)
{
	const char *excused = roles_excused(found->nodes);

	if (excused == NULL)
		return;
	struct verdict_fault *fault = findings_add(found, FAULT_ONE_COPY, "");

	SAY(fault->fault,
	    "one-copy is on: the witness %s takes no second copy of new data",
	    excused);
	SAY(fault->next,
	    "bring all data nodes back, with room; it ends when they have all "
	    "data, or by: %s members one-copy off",
	    found->raftfs);
}

static bool has_damaged_objects(const struct findings *found)
{
	for (size_t i = 0; i < found->nodes->count; i++) {
		const DistributedFs__ObjectsStatus *store =
			store_of(&found->nodes->node[i]);

		if (store != NULL && store->damaged_objects > 0)
			return true;
	}
	return false;
}

void checks_lost_data(struct findings *found)
{
	const DistributedFs__CopiesStatus *worst = NULL;

	/* Each node walks its tree by itself; one may have found more so far.
	 */
	for (size_t i = 0; i < found->nodes->count; i++) {
		const DistributedFs__CopiesStatus *copies =
			copies_of(found, &found->nodes->node[i]);

		if (copies != NULL && copies->chunks_lost > 0 &&
		    (worst == NULL || copies->lost_files > worst->lost_files))
			worst = copies;
	}
	if (worst == NULL)
		return;
	struct verdict_fault *fault = findings_add(found, FAULT_DATA_LOST, "");

	SAY(fault->fault, "no node has a sound copy of %" PRIu64 " chunk%s",
	    worst->chunks_lost, worst->chunks_lost == 1 ? "" : "s");
	findings_name_files(fault, worst->lost_paths, worst->n_lost_paths,
			    worst->lost_files);
	SAY(fault->next,
	    "%s%srestore or remove the files in this list: %s scrub damaged%s",
	    /* A rescue leaves fewer than three voters. */
	    found->size < 3 ? "if a former node has only its chunk_dir left, "
			      "that may have this data, so first run there: "
			      "raftfs join --replace HOST TOKEN; otherwise "
			    : "",
	    has_damaged_objects(found)
		    ? "first see OBJECTS_DAMAGED: the store may still have "
		      "this data; then "
		    : "",
	    found->raftfs,
	    usage_summary_of(found->nodes).window_reach_ns >= 0
		    ? "; the window then keeps this fault until it has passed, "
		      "or until: raftfs snapshot forget"
		    : "");
	for (size_t i = 0; i < found->nodes->count; i++)
		if (collect_disk_is_full(&found->nodes->node[i]))
			SAY(fault->next,
			    "first free space on %s: its log may still have "
			    "this data",
			    collect_name(&found->nodes->node[i]));
}
