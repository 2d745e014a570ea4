/* Picks the reports about the object store from the answers of the nodes. */
#include "health/store.h"

#include <stdio.h>
#include <string.h>

#include "common/output/show.h"
#include "common/units.h"

const DistributedFs__ObjectsStatus *store_of(const struct collect_node *node)
{
	const DistributedFs__StorageStatus *storage = collect_storage(node);

	return storage == NULL ? NULL : storage->objects;
}

const DistributedFs__ObjectsStatus *
store_newest(const struct collect_nodes *nodes)
{
	const DistributedFs__StorageStatus *best = NULL;

	for (size_t i = 0; i < nodes->count; i++) {
		const DistributedFs__StorageStatus *storage =
			collect_storage(&nodes->node[i]);

		if (storage == NULL)
			continue;
		if (best == NULL ||
		    storage->applied_index > best->applied_index ||
		    (storage->applied_index == best->applied_index &&
		     best->objects == NULL))
			best = storage;
	}
	return best == NULL ? NULL : best->objects;
}

bool store_is_known(const struct collect_nodes *nodes)
{
	for (size_t i = 0; i < nodes->count; i++)
		if (collect_storage(&nodes->node[i]) != NULL)
			return true;
	return false;
}

bool store_mode_is(const DistributedFs__ObjectsStatus *store, const char *mode)
{
	return strcmp(store == NULL ? "off" : store->mode, mode) == 0;
}

bool store_fails_everywhere(const struct collect_nodes *nodes)
{
	bool fails = false;

	for (size_t i = 0; i < nodes->count; i++) {
		const DistributedFs__ObjectsStatus *store =
			store_of(&nodes->node[i]);

		if (store == NULL)
			continue;
		if (store->reachable)
			return false;
		fails = fails || !store->configured || store->fault[0] != '\0';
	}
	return fails;
}

uint64_t store_cached_bytes(const struct collect_nodes *nodes)
{
	uint64_t most = 0;

	for (size_t i = 0; i < nodes->count; i++) {
		const DistributedFs__ObjectsStatus *store =
			store_of(&nodes->node[i]);

		if (store != NULL && store->cached_bytes > most)
			most = store->cached_bytes;
	}
	return most;
}

const char *store_text(uint64_t stored_bytes, uint64_t cached_bytes,
		       uint64_t waiting_bytes, char text[STORE_TEXT_MAX])
{
	char stored[24], cached[24], waiting[24];

	snprintf(text, STORE_TEXT_MAX, "%s stored, %s cached, %s waiting",
		 units_format_size(stored_bytes, stored, sizeof(stored)),
		 units_format_size(cached_bytes, cached, sizeof(cached)),
		 units_format_size(waiting_bytes, waiting, sizeof(waiting)));
	return text;
}

const char *store_lag_text(const struct collect_nodes *nodes,
			   char text[STORE_TEXT_MAX])
{
	const DistributedFs__ObjectsStatus *store = store_newest(nodes);
	char age[SHOW_SPAN_BYTES];

	if (store == NULL || store->checkpoint_age_ns < 0)
		snprintf(text, STORE_TEXT_MAX, "no recovery is possible yet");
	else if (store_fails_everywhere(nodes))
		snprintf(text, STORE_TEXT_MAX,
			 "no node can use the bucket, so a recovery may fail "
			 "(last checkpoint %s ago)",
			 show_span(store->checkpoint_age_ns, age));
	else
		snprintf(text, STORE_TEXT_MAX,
			 "a recovery gives %sthe state of %s ago",
			 store->damaged_objects > 0 ||
					 store->checkpoint_is_partial
				 ? "only a part of "
				 : "",
			 show_span(store->checkpoint_age_ns, age));
	return text;
}
