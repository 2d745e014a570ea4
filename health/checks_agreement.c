/* Finds states that differ, are not compared, or were given up. */
#include <inttypes.h>

#include "health/checks.h"
#include "common/output/show.h"
#include "common/units.h"

/* The answers that decide a difference may come a few seconds later. */
#define DIFFERING_NS  (5 * NS_PER_SEC)
#define UNCOMPARED_NS (20 * NS_PER_SEC)
#define STANDBY_NS    (60 * NS_PER_SEC) /* the same for a lagging witness */
#define REBUILT_NS    (24 * 3600 * NS_PER_SEC) /* for so long it is shown */

static void check_comparison(struct findings *found, const char *name,
			     const DistributedFs__StorageStatus *storage)
{
	const int64_t limit_ns =
		findings_is_standby(found, name) ? STANDBY_NS : UNCOMPARED_NS;
	struct verdict_fault *fault;
	char span[SHOW_SPAN_BYTES];

	if (storage->differing_ns >= DIFFERING_NS) {
		fault = findings_add(found, FAULT_STATES_DIFFER, name);
		SAY(fault->fault,
		    "%s: its state differs from that of %s at entry %" PRIu64
		    ", and no majority has one state",
		    name, storage->differing_nodes, storage->differing_index);
		SAY(fault->next,
		    "start all voters; if that does not decide, choose the "
		    "right node, and on the others: touch "
		    "DATA_DIR/storaged/rebuild, then restart raftfs");
	} else if (storage->uncompared_ns >= limit_ns && !storage->rebuilding) {
		fault = findings_add(found, FAULT_STATE_UNCOMPARED, name);
		SAY(fault->fault,
		    "%s: no majority has confirmed its state for %s", name,
		    show_span(storage->uncompared_ns, span));
		SAY(fault->next,
		    "%s must keep up with the log and reach the storage ports "
		    "of a majority: %s status nodes",
		    name, found->raftfs);
	}
}

static void check_rebuild(struct findings *found, const char *name,
			  const DistributedFs__StorageStatus *storage)
{
	struct verdict_fault *fault;
	char span[SHOW_SPAN_BYTES];

	if (storage->rebuilding) {
		fault = findings_add(found, FAULT_STATE_REBUILDING, name);
		SAY(fault->fault, "%s: rebuilds its state: %s", name,
		    storage->rebuild_reason);
		SAY(fault->next,
		    "keep the other nodes running; without any, see "
		    "STATE_REBUILDING in raftfs(7)");
	} else if (storage->rebuild_reason[0] != '\0' &&
		   storage->rebuild_age_ns < REBUILT_NS) {
		fault = findings_add(found, FAULT_STATE_REBUILT, name);
		SAY(fault->fault, "%s: its state was rebuilt %s ago: %s", name,
		    show_span(storage->rebuild_age_ns, span),
		    storage->rebuild_reason);
		SAY(fault->next,
		    "check the memory and disk of %s; its old state is in "
		    "DATA_DIR/storaged/wrong.mdb",
		    name);
	}
}

void checks_agreement(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__StorageStatus *storage = collect_storage(node);

	if (storage == NULL)
		return;
	check_comparison(found, collect_name(node), storage);
	check_rebuild(found, collect_name(node), storage);
}
