/* Finds faults of the object store, and of each node's way to it. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "health/checks.h"
#include "health/store.h"
#include "common/output/show.h"
#include "common/units.h"

/* A checkpoint is late after so many intervals, plus the time to store one. */
#define LATE_INTERVALS 3
#define LATE_NS	       (5 * NS_PER_SEC)

static struct verdict_fault *add_unreachable(struct findings *found,
					     const char *name)
{
	struct verdict_fault *fault =
		findings_add(found, FAULT_STORE_UNREACHABLE, name);
	const enum role role = roles_of(found->nodes, name);

	if (role == ROLE_KEEP_ALL && roles_has_caught_up(found->nodes, name))
		fault->effect = "this node has all data, so its reads go on; "
				"the bucket lags while no node can upload";
	else if (store_fails_everywhere(found->nodes) &&
		 roles_whole_keeper(found->nodes) == NULL)
		fault->effect = "no node can use the store, which has the only "
				"copy of evicted data: reads may wait or fail; "
				"writes end when the disks are full";
	else if (role == ROLE_KEEP_ALL)
		fault->effect = "this node gets the data that it lacks only "
				"through others; nothing is lost";
	else if (role == ROLE_WITNESS)
		fault->effect = "this witness reads only through the data "
				"nodes; nothing is lost";
	return fault;
}

void checks_store_access(struct findings *found,
			 const struct collect_node *node)
{
	const DistributedFs__ObjectsStatus *store = store_of(node);
	const char *name = collect_name(node);
	struct verdict_fault *fault;
	char waiting[24];

	if (store_mode_is(store, "off") || !findings_is_member(found, name))
		return;
	if (!store->configured) {
		fault = add_unreachable(found, name);
		SAY(fault->fault, "%s: raftfs.conf has no section \"objects\"",
		    name);
		SAY(fault->next,
		    "copy the section and its files from another node to %s, "
		    "and reload it",
		    name);
	} else if (!store->reachable && store->fault[0] != '\0') {
		fault = add_unreachable(found, name);
		SAY(fault->fault, "%s: cannot use the object store: %s", name,
		    store->fault);
		SAY(fault->next, "on %s: raftfs objects check%s", name,
		    roles_of(found->nodes, name) == ROLE_KEEP_ALL
			    ? "; if the bucket is lost, make an empty one, "
			      "then: raftfs objects on --force"
			    : "");
	}
	if (store->slows_writers && store->waiting_bytes == 0) {
		fault = findings_add(found, FAULT_UPLOADS_BEHIND, name);
		SAY(fault->fault,
		    "%s: slows writers until its cache has made room", name);
		SAY(fault->next,
		    "free other space on %s, or check the store: %s objects",
		    name, found->raftfs);
	} else if (store->slows_writers) {
		fault = findings_add(found, FAULT_UPLOADS_BEHIND, name);
		SAY(fault->fault,
		    "%s: slows writers, because %s wait for their upload", name,
		    units_format_size(store->waiting_bytes, waiting,
				      sizeof(waiting)));
		SAY(fault->next,
		    "write less, or make the store faster; see: %s objects",
		    found->raftfs);
	}
}

/* Each node walks its tree by itself; one may have found more so far. */
static const DistributedFs__ObjectsStatus *
with_most_files(const struct findings *found,
		const DistributedFs__ObjectsStatus *best)
{
	for (size_t i = 0; i < found->nodes->count; i++) {
		const DistributedFs__ObjectsStatus *store =
			store_of(&found->nodes->node[i]);

		if (store != NULL && store->damaged_files > best->damaged_files)
			best = store;
	}
	return best;
}

/* Only a node that has read a damaged object knows the store's answer. */
static const char *damage_reason(const struct findings *found)
{
	for (size_t i = 0; i < found->nodes->count; i++) {
		const DistributedFs__ObjectsStatus *store =
			store_of(&found->nodes->node[i]);

		if (store != NULL && store->damage_reason[0] != '\0')
			return store->damage_reason;
	}
	return "";
}

static bool awaits_uploads(const struct findings *found)
{
	for (size_t i = 0; i < found->nodes->count; i++) {
		const DistributedFs__ObjectsStatus *store =
			store_of(&found->nodes->node[i]);

		if (store != NULL && store->checkpoint_awaits_uploads)
			return true;
	}
	return false;
}

static void add_damage(struct findings *found,
		       const DistributedFs__ObjectsStatus *store)
{
	struct verdict_fault *fault =
		findings_add(found, FAULT_OBJECTS_DAMAGED, "");
	const char *reason = damage_reason(found);

	SAY(fault->fault,
	    "%" PRIu64 " object%s missing or damaged in the store%s%s",
	    store->damaged_objects,
	    store->damaged_objects == 1 ? " is" : "s are",
	    reason[0] ? ": " : "", reason);
	if (roles_whole_keeper(found->nodes) != NULL) {
		fault->effect = "a node has all data, and it is uploaded "
				"again; until then a recovery would lack it";
		SAY(fault->next, "follow the uploads: %s objects",
		    found->raftfs);
		return;
	}
	store = with_most_files(found, store);
	findings_name_files(fault, store->damaged_paths, store->n_damaged_paths,
			    store->damaged_files);
	SAY(fault->next,
	    "get the objects back in the store; else restore or remove the "
	    "files that stay in this list: %s objects damaged",
	    found->raftfs);
}

static void look_at_checkpoint(struct findings *found,
			       const DistributedFs__ObjectsStatus *store)
{
	const bool has_one = store->checkpoint_age_ns >= 0;
	const int64_t age_ns =
		has_one ? store->checkpoint_age_ns : store->on_for_ns;
	struct verdict_fault *fault;
	char age[SHOW_SPAN_BYTES];

	if (!store_mode_is(store, "on") || !store->configured ||
	    (age_ns - LATE_NS) / LATE_INTERVALS <=
		    store->checkpoint_interval_ns)
		return;
	fault = findings_add(found, FAULT_CHECKPOINT_OLD, "");
	if (store->checkpoint_is_partial) {
		SAY(fault->fault,
		    "the bucket refuses checkpoints; the newest is %s old, and "
		    "may lack files that were changed or removed since",
		    show_span(age_ns, age));
		SAY(fault->next, "raise the quota of the bucket, or remove "
				 "files and snapshots");
		return;
	}
	if (has_one)
		SAY(fault->fault,
		    "the newest checkpoint in the bucket is %s old",
		    show_span(age_ns, age));
	else
		SAY(fault->fault, "the bucket has no checkpoint after %s",
		    show_span(age_ns, age));
	if (awaits_uploads(found))
		SAY(fault->next,
		    "it follows the upload of the waiting data; see: %s "
		    "objects",
		    found->raftfs);
	else
		SAY(fault->next, "on the leader: raftfs objects check; its log "
				 "has the reason");
}

void checks_store(struct findings *found)
{
	const DistributedFs__ObjectsStatus *store = store_newest(found->nodes);
	struct verdict_fault *fault;

	if (store_mode_is(store, "off"))
		return;
	if (store->damaged_objects > 0)
		add_damage(found, store);
	look_at_checkpoint(found, store);
	if (!store->forked)
		return;
	fault = findings_add(found, FAULT_OBJECTS_FORKED, "");
	SAY(fault->fault, "the older objects may belong to another cluster, "
			  "of which this one is a rescue, recovery or copy");
	SAY(fault->next,
	    "if that cluster is gone for good: %s objects adopt --force",
	    found->raftfs);
}
