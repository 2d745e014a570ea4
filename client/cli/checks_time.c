/* Finds clocks that are not synchronised, and file times that are wrong. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/checks.h"
#include "client/cli/show.h"
#include "common/filetime.h"
#include "common/units.h"

/* A fault that was found before, and can take a source from the clocks. */
static const struct judge_fault *find_cause(const struct judge_verdict *verdict)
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
			return &verdict->faults[i];
		default:
			break;
		}
	}
	return NULL;
}

void checks_clock(struct findings *found, const struct ask_node *node)
{
	const DistributedFs__TimesyncStatus *clock = ask_clock(node);
	const struct judge_fault *cause = find_cause(found->verdict);
	char first[160] = "";
	struct judge_fault *fault;

	/* A node without a log has no leader whose time it could follow. */
	if (clock == NULL || strcmp(clock->quality, "SYNCED") == 0 ||
	    (ask_raft(node) != NULL && findings_has_no_log(ask_raft(node))))
		return;
	fault = findings_add(found,
			     strcmp(clock->quality, "HOLDOVER") == 0
				     ? FAULT_CLOCK_HOLDOVER
				     : FAULT_CLOCK_UNSYNCED,
			     ask_name(node));
	SAY(fault->fault, "%s: clock %s%s%s", ask_name(node), clock->quality,
	    clock->why[0] != '\0' ? ": " : "", clock->why);
	if (cause != NULL)
		SAY(first, "fix %s of %s first, which can cause this; then ",
		    faults_kind(cause->code)->name, cause->node);
	if (node->reported)
		SAY(fault->next, "%son %s: raftfs clock", first,
		    ask_name(node));
	else
		SAY(fault->next, "%s%s clock", first, found->raftfs);
}

void checks_file_time(struct findings *found, const struct ask_node *node)
{
	const DistributedFs__StorageStatus *storage = ask_storage(node);
	char exact[24], rough[SHOW_SPAN_BYTES];
	struct judge_fault *fault;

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
