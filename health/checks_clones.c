/* Finds hosts that run with the key of a node, and are refused for it. */
#include <string.h>

#include "health/checks.h"
#include "proto/refusals.h"

#define NEXT                                                                   \
	"%s leave; or, to add it as a node, with a token of \"raftfs "         \
	"invite\": %s join --replace --name NEW HOST TOKEN"

/* Each peer of the node reports its clone. */
static bool is_named(const struct verdict *verdict, const char *text)
{
	for (size_t i = 0; i < verdict->fault_count; i++)
		if (strcmp(verdict->faults[i].fault, text) == 0)
			return true;
	return false;
}

static void add_clone(struct findings *found,
		      const DistributedFs__LinkStatus *link,
		      const char *address)
{
	struct verdict_fault *fault;
	char text[sizeof(fault->fault)];

	SAY(text, "%s: a clone of its machine runs at %s", link->name, address);
	if (is_named(found->verdict, text))
		return;
	fault = findings_add(found, FAULT_NODE_CLONED, link->name);
	SAY(fault->part, "%s", address);
	SAY(fault->fault, "%s", text);
	SAY(fault->next, "on %s: " NEXT, address, "raftfs", "raftfs");
}

void checks_clones(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__RaftStatus *raft = collect_raft(node);

	for (size_t i = 0; raft != NULL && i < raft->n_links; i++)
		for (size_t k = 0; k < raft->links[i]->n_clones; k++)
			add_clone(found, raft->links[i],
				  raft->links[i]->clones[k]);
}

bool checks_own_clone(struct findings *found)
{
	const struct collect_node *node = &found->nodes->node[0];
	const DistributedFs__RaftStatus *raft = collect_raft(node);

	if (!collect_is_alone(found->nodes) || raft == NULL ||
	    raft->leader != 0)
		return false;
	for (size_t i = 0; i < raft->n_peers; i++) {
		const DistributedFs__RaftPeer *peer = raft->peers[i];
		struct verdict_fault *fault;

		if (strcmp(peer->refused_code, REFUSALS_CODE_CLONE) != 0)
			continue;
		SAY(found->verdict->line,
		    "shut out: this host is a clone of %s", raft->node);
		found->verdict->exit = CLI_FAILED;
		fault = findings_add(found, FAULT_NODE_CLONED, raft->node);
		SAY(fault->fault, "%s says: %s", peer->name, peer->refused);
		SAY(fault->next, "on the clone: " NEXT, found->raftfs,
		    found->raftfs);
		return true;
	}
	return false;
}
