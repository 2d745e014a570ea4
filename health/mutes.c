/* Matches faults with mutes. */
#include "health/mutes.h"

#include <string.h>

const DistributedFs__Mute *mutes_at(const struct collect_nodes *nodes, size_t i)
{
	const DistributedFs__StorageStatus *newest = NULL;

	for (size_t n = 0; n < nodes->count; n++) {
		const DistributedFs__StorageStatus *storage =
			collect_storage(&nodes->node[n]);

		if (storage != NULL && storage->tells_mutes &&
		    (newest == NULL ||
		     storage->applied_index > newest->applied_index))
			newest = storage;
	}
	return newest != NULL && i < newest->n_mutes ? newest->mutes[i] : NULL;
}

bool mutes_has_ended(const struct collect_nodes *nodes,
		     const DistributedFs__Mute *mute)
{
	return mute->until_wall_ns != 0 &&
	       mute->until_wall_ns <= nodes->wall_ns;
}

bool mutes_cover(const struct collect_nodes *nodes, enum fault_code code,
		 const char *node)
{
	const struct fault_kind *kind = faults_kind(code);
	const DistributedFs__Mute *mute;

	if (kind->severity == FAULT_CRITICAL)
		return false;
	for (size_t i = 0; (mute = mutes_at(nodes, i)) != NULL; i++)
		if (strcmp(mute->fault_code, kind->name) == 0 &&
		    (mute->only_node[0] == '\0' ||
		     strcmp(mute->only_node, node) == 0) &&
		    !mutes_has_ended(nodes, mute))
			return true;
	return false;
}
