/* Asks the other voters for their status, and raftd for the transfer. */
#include "storaged/objects/handover.h"

#include <string.h>

#include "common/os/log.h"
#include "storaged/log/raftd_link.h"
#include "storaged/peer/cluster.h"

/* A bucket at its quota would refuse the next leader too. */
static bool is_stalled(const struct handover *handover)
{
	const char *fault = store_probe_fault(handover->deps->store_probe);

	return fault[0] != '\0' && strstr(fault, "Quota") == NULL;
}

static void on_report(void *ctx, const DistributedFs__StorageStatus *status)
{
	struct handover *handover = ctx;
	const struct member *heir =
		members_find(handover->deps->members, handover->asked);
	const DistributedFs__ObjectsStatus *store =
		status ? status->objects : NULL;
	const bool can_upload = store && store->reachable &&
				!store->was_refused && is_stalled(handover);

	handover->asked = 0;
	if (heir == NULL || !upload_stall_hear(&handover->stall, heir->node.id,
					       can_upload, clock_raw_ns()))
		return;
	log_warn("object store: this node cannot use it, and asks %s to lead",
		 heir->node.name);
	raftd_link_hand_over(handover->raftd_link, heir->node.id);
}

void handover_tick(struct handover *handover, bool leads)
{
	const struct members *members = handover->deps->members;
	uint32_t voters[CONFIG_NODES_MAX], count = 0;

	if (!upload_stall_should_ask(&handover->stall,
				     leads && is_stalled(handover),
				     clock_raw_ns()) ||
	    handover->asked != 0)
		return;
	for (uint32_t i = 0; i < members->count; i++) {
		const struct member *member = &members->list[i];

		if (member->voter && member->node.role != ROLE_WITNESS &&
		    cluster_is_connected(handover->cluster, member->node.id))
			voters[count++] = member->node.id;
	}
	if (count == 0)
		return;
	const uint32_t node = voters[handover->stall.turn % count];

	if (cluster_report(handover->cluster, node, on_report, handover) ==
	    RFS_ERR_OK)
		handover->asked = node;
}
