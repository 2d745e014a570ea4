/* Names the commands that replace one node, a majority, or all nodes. */
#include "health/recovery.h"

#include <string.h>

#include "proto/refusals.h"

static void advise_replacement(struct verdict_fault *fault, const char *name)
{
	SAY_MORE(fault->next,
		 "; if %s has lost its disk or was reinstalled, on another "
		 "node: raftfs invite; then on %s: raftfs join --replace "
		 "--name %s HOST TOKEN",
		 name, name, name);
}

void recovery_advise_peer(const struct findings *found,
			  struct verdict_fault *fault, const char *name)
{
	if (found->leader == NULL)
		return;
	advise_replacement(fault, name);
	SAY_MORE(fault->next, " # a new system needs its --chunk-dir again");
}

void recovery_advise_empty_host(struct verdict_fault *fault, const char *name)
{
	if (name != NULL)
		advise_replacement(fault, name);
	SAY_MORE(fault->next, "; if %s, on a remaining node: raftfs status",
		 name != NULL ? "a majority is lost" : "this host was a node");
	SAY_MORE(fault->next,
		 "; if all nodes are lost, on one data node: raftfs init%s; "
		 "then there: raftfs restore DIR; if only a bucket is left, "
		 "on one data node: raftfs objects recover %s",
		 name != NULL ? " --replace" : "",
		 name != NULL ? "--replace" : "--endpoint URL --bucket NAME");
	if (name == NULL)
		SAY_MORE(fault->next,
			 "; add --chunk-dir for a second disk, and "
			 "--witness on a witness");
}

bool recovery_advise_if_given_up(const struct findings *found,
				 struct verdict_fault *fault)
{
	const struct collect_node *node = &found->nodes->node[0];
	const DistributedFs__RaftStatus *raft = collect_raft(node);

	for (size_t i = 0; raft != NULL && i < raft->n_peers; i++) {
		const char *peer = raft->peers[i]->name;

		if (strcmp(raft->peers[i]->refused_code,
			   REFUSALS_CODE_GIVEN_UP) != 0)
			continue;
		SAY(fault->next,
		    "write nothing here, and start no other old node; if %s "
		    "was rescued, on %s: raftfs invite; then on %s: raftfs "
		    "join --replace --force HOST TOKEN; otherwise see ANOTHER "
		    "CLUSTER in raftfs-raftd(8)",
		    peer, peer, collect_name(node));
		return true;
	}
	return false;
}
