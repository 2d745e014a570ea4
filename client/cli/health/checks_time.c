/* Finds clocks that drift or are not synchronised, and wrong file times. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/health/checks.h"
#include "client/cli/output/show.h"
#include "common/filetime.h"
#include "common/units.h"

/* A fault that was found before, and can take a source from the clocks. */
static const struct verdict_fault *find_cause(const struct verdict *verdict)
{
	for (size_t i = 0; i < verdict->fault_count; i++) {
		switch (verdict->faults[i].code) {
		case FAULT_NODE_DOWN:
		case FAULT_NODE_SILENT:
		case FAULT_DAEMON_DOWN:
		case FAULT_DAEMON_HELD:
		case FAULT_DAEMON_SILENT:
		case FAULT_LOG_MISSING:
		case FAULT_TIME_LINK_DOWN:
		case FAULT_CLOCK_DRIFT:
			return &verdict->faults[i];
		default:
			break;
		}
	}
	return NULL;
}

static bool drifts(const DistributedFs__TimesyncPeer *peer)
{
	return peer->drifting && peer->reach != 0;
}

/* A drift is a difference of two clocks. The observer's own clock is the odd
 * one if the other is an external reference, or if most sources drift alike. */
static bool is_own_drift(const DistributedFs__TimesyncStatus *clock,
			 const DistributedFs__TimesyncPeer *seen)
{
	size_t heard = 0, alike = 0;

	for (size_t i = 0; i < clock->n_peers; i++) {
		const DistributedFs__TimesyncPeer *peer = clock->peers[i];

		heard += peer->chosen && peer->reach != 0;
		alike += drifts(peer) &&
			 (peer->drift_ppb > 0) == (seen->drift_ppb > 0);
	}
	return seen->time_port == 0 || (alike > 1 && 2 * alike > heard);
}

static bool has_drift_fault(const struct verdict *verdict, const char *node)
{
	for (size_t i = 0; i < verdict->fault_count; i++)
		if (verdict->faults[i].code == FAULT_CLOCK_DRIFT &&
		    strcmp(verdict->faults[i].node, node) == 0)
			return true;
	return false;
}

void checks_drift(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__TimesyncStatus *clock = collect_clock(node);

	for (size_t i = 0; clock != NULL && i < clock->n_peers; i++) {
		const DistributedFs__TimesyncPeer *peer = clock->peers[i];
		bool own = is_own_drift(clock, peer);
		const char *name = own ? collect_name(node) : peer->name;
		struct verdict_fault *fault;

		if (!drifts(peer) || has_drift_fault(found->verdict, name))
			continue;
		fault = findings_add(found, FAULT_CLOCK_DRIFT, name);
		SAY(fault->fault,
		    "%s: its clock runs %.1f ppm %s than that of %s, beyond "
		    "time_sync.drift_threshold",
		    name, fabs(peer->drift_ppb / 1000.0),
		    (peer->drift_ppb > 0) != own ? "faster" : "slower",
		    own ? peer->name : collect_name(node));
		SAY(fault->next,
		    "check the clocksource and the temperature of %s; see: %s "
		    "clock sources",
		    name, found->raftfs);
	}
}

void checks_clock_quality(struct findings *found,
			  const struct collect_node *node)
{
	const DistributedFs__TimesyncStatus *clock = collect_clock(node);
	const struct verdict_fault *cause = find_cause(found->verdict);
	char first[160] = "";
	struct verdict_fault *fault;

	/* A node without a log has no leader whose time it could follow. */
	if (clock == NULL || strcmp(clock->quality, "SYNCED") == 0 ||
	    (collect_raft(node) != NULL &&
	     findings_has_no_log(collect_raft(node))))
		return;
	fault = findings_add(found,
			     strcmp(clock->quality, "HOLDOVER") == 0
				     ? FAULT_CLOCK_HOLDOVER
				     : FAULT_CLOCK_UNSYNCED,
			     collect_name(node));
	SAY(fault->fault, "%s: clock %s%s%s", collect_name(node),
	    clock->quality, clock->why[0] != '\0' ? ": " : "", clock->why);
	if (cause != NULL)
		SAY(first, "fix %s of %s first, which can cause this; then ",
		    faults_kind(cause->code)->name, cause->node);
	if (node->reported)
		SAY(fault->next, "%son %s: raftfs clock", first,
		    collect_name(node));
	else
		SAY(fault->next, "%s%s clock", first, found->raftfs);
}

void checks_file_time(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__StorageStatus *storage = collect_storage(node);
	char exact[24], rough[SHOW_SPAN_BYTES];
	struct verdict_fault *fault;

	/* Only the leader's storaged reports file time. */
	if (storage == NULL || storage->file_time_ns == 0)
		return;
	int64_t ahead_ns = storage->file_time_ns - found->nodes->wall_ns;

	/* Answers take a moment, which makes file time look later. */
	if (llabs(ahead_ns) <= FILETIME_WRONG_NS + NS_PER_SEC)
		return;
	fault = findings_add(found, FAULT_FILE_TIME_WRONG, "");
	SAY(fault->fault, "file times are %s %s this host's clock (%s)",
	    units_format_duration(llabs(ahead_ns), exact, sizeof(exact)),
	    ahead_ns > 0 ? "ahead of" : "behind",
	    show_span(llabs(ahead_ns), rough));
	SAY(fault->next,
	    "set the clocks of all nodes%s; see FILE TIMES in raftfs(7)",
	    ahead_ns > 0 ? ", then restart one node after the other" : "");
}
