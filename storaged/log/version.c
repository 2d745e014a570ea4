/* Decides when the version rises, and proposes the entry. */
#include "storaged/log/version.h"

#include <stdio.h>

#include "common/version.h"
#include "storaged/log/read_barrier.h"
#include "storaged/peer/cluster.h"
#include "storaged/store/state.h"

#define NEWEST_SINCE "0.16.0" /* the first release with COMMAND_VERSION */

/* No session has this number, so the command changes only the version. */
static const struct command rise = {.op = COMMAND_EXPIRE_CLAIMING,
				    .target = UINT64_MAX};
_Static_assert(COMMAND_VERSION == COMMAND_VERSION_CLAIMS,
	       "a new format needs its own rise and NEWEST_SINCE");

static bool wants_rise(const struct version *version)
{
	return state_format(version->state) < COMMAND_VERSION &&
	       runtime_leader(version->rt, NULL) == runtime_self(version->rt);
}

static bool holds_back(const struct version *version, uint32_t node)
{
	return node != runtime_self(version->rt) &&
	       cluster_peer_format(version->cluster, node) < COMMAND_VERSION;
}

static bool is_due(const struct version *version)
{
	if (!wants_rise(version) || version->raising.is_under_way)
		return false;
	if (state_format(version->state) == 0)
		return true;
	for (uint32_t i = 0; i < version->members->count; i++)
		if (holds_back(version, version->members->list[i].node.id))
			return false;
	return true;
}

static void on_fresh(void *ctx, enum rfs_err err)
{
	struct version *version = ctx;

	version->awaits_barrier = false;
	if (err == RFS_ERR_OK && is_due(version))
		submit_once(version->submit, &version->raising, &rise);
}

/* Only the barrier tells a new cluster from a state that is being rebuilt. */
void version_look(struct version *version)
{
	if (version->awaits_barrier || !is_due(version))
		return;
	version->awaits_barrier = true;
	read_barrier_pass(version->read_barrier, NULL, 0, on_fresh, version);
}

void version_report(const struct version *version,
		    DistributedFs__StorageStatus *status)
{
	static char awaits[CONFIG_NODES_MAX * (CONFIG_NAME_MAX + 32)];
	size_t used = 0;

	if (state_format(version->state) == 0)
		return;
	status->cluster_version = cluster_version(version->cluster);
	status->needed_release = status->cluster_version == COMMAND_VERSION
					 ? NEWEST_SINCE
					 : RAFTFS_OLDEST_PEER;
	for (uint32_t i = 0; i < version->members->count; i++) {
		const struct config_node *node =
			&version->members->list[i].node;

		if (!wants_rise(version) || !holds_back(version, node->id))
			continue;
		used += (size_t)snprintf(
			awaits + used, sizeof(awaits) - used, "%s%s (%s)",
			used > 0 ? ", " : "", node->name,
			cluster_is_connected(version->cluster, node->id)
				? "needs release " NEWEST_SINCE
				: "not connected");
		status->version_awaits = awaits;
	}
}
