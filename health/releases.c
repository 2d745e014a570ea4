/* Groups the nodes by the release that they run. */
#include "health/releases.h"

#include <stdio.h>
#include <string.h>

#define NODES_MAX (CONFIG_NODES_MAX + 1)

struct release {
	const char *node;
	const char *version;
	bool listed;
};

static void add(struct release *list, size_t *count, const char *node,
		const char *version)
{
	if (*count < NODES_MAX && version[0] != '\0')
		list[(*count)++] = (struct release){
			.node = node,
			.version = version,
		};
}

static bool speaks(const struct collect_nodes *nodes, const char *name)
{
	const struct collect_node *node = collect_named(nodes, name);

	return node != NULL && node->raft != NULL && node->raft->raft != NULL &&
	       !node->raft->raft->from_page;
}

/* A node that speaks for itself, and if it is the only one, what it knows of
 * the nodes that it has a connection to. */
static size_t collect(const struct collect_nodes *nodes, struct release *list)
{
	bool alone = collect_is_alone(nodes);
	size_t count = 0;

	for (size_t i = 0; i < nodes->count; i++) {
		const struct collect_node *node = &nodes->node[i];
		const DistributedFs__RaftStatus *raft =
			node->raft == NULL ? NULL : node->raft->raft;

		/* The page does not tell the version. */
		if (raft == NULL || raft->from_page)
			continue;
		add(list, &count, collect_name(node), raft->release);
		for (size_t p = 0; alone && i == 0 && p < raft->n_peers; p++)
			if (raft->peers[p]->connected &&
			    !speaks(nodes, raft->peers[p]->name))
				add(list, &count, raft->peers[p]->name,
				    raft->peers[p]->release);
	}
	return count;
}

const DistributedFs__StorageStatus *
releases_newest(const struct collect_nodes *nodes)
{
	const DistributedFs__StorageStatus *newest = NULL;

	for (size_t i = 0; i < nodes->count; i++) {
		const DistributedFs__StorageStatus *each =
			collect_storage(&nodes->node[i]);

		if (each == NULL || each->cluster_version == 0)
			continue;
		/* Only the leader says whom the next version awaits. */
		if (newest == NULL ||
		    each->cluster_version > newest->cluster_version ||
		    (each->cluster_version == newest->cluster_version &&
		     each->version_awaits[0] != '\0'))
			newest = each;
	}
	return newest;
}

bool releases_text(const struct collect_nodes *nodes,
		   char text[RELEASES_TEXT_MAX])
{
	struct release list[NODES_MAX];
	size_t count = collect(nodes, list);
	size_t used = 0, versions = 0;

	text[0] = '\0';
	for (size_t i = 0; i < count; i++)
		versions += strcmp(list[i].version, list[0].version) != 0;
	if (versions == 0) {
		if (count > 0)
			snprintf(text, RELEASES_TEXT_MAX, "%s",
				 list[0].version);
		return false;
	}
	for (size_t i = 0; i < count; i++) {
		if (list[i].listed)
			continue;
		used += (size_t)snprintf(text + used, RELEASES_TEXT_MAX - used,
					 "%s%s on", used > 0 ? ", " : "",
					 list[i].version);
		for (size_t k = i; k < count && used < RELEASES_TEXT_MAX; k++) {
			if (strcmp(list[k].version, list[i].version) != 0)
				continue;
			list[k].listed = true;
			used += (size_t)snprintf(text + used,
						 RELEASES_TEXT_MAX - used,
						 " %s", list[k].node);
		}
		if (used >= RELEASES_TEXT_MAX)
			break;
	}
	return versions > 0;
}
