/* Names the commands that replace a disk or a node. */
#include "health/recovery.h"

#include <stdlib.h>
#include <string.h>

#include "common/output/quote.h"
#include "proto/refusals.h"

/* A node other than `lost` that works, and the same from whichever node it is
 * asked. The advice may be read on any host, so it names one if it can. */
static const char *find_helper(const struct findings *found, const char *lost)
{
	const char *first = NULL;

	for (size_t i = 0; i < found->nodes->count; i++) {
		const struct collect_node *node = &found->nodes->node[i];
		const DistributedFs__RaftStatus *raft = collect_raft(node);
		const char *name = collect_name(node);

		if (raft != NULL && raft->leader != 0 &&
		    collect_storage(node) != NULL && strcmp(name, lost) != 0 &&
		    findings_is_member(found, name) &&
		    !findings_has_failed_disk(found, name) &&
		    (first == NULL || strcmp(name, first) < 0))
			first = name;
	}
	return first != NULL ? first : "another node";
}

static void advise_join(struct verdict_fault *fault, const char *helper,
			const char *name)
{
	SAY_MORE(fault->next,
		 "on %s: raftfs invite; then on %s: raftfs join --replace "
		 "--name %s HOST TOKEN",
		 helper, name, name);
}

static void begin_choice_of_loss(struct verdict_fault *fault, const char *name)
{
	SAY_MORE(fault->next, "; if %s has lost its disk or was reinstalled, ",
		 name);
}

void recovery_advise_peer(const struct findings *found,
			  struct verdict_fault *fault, const char *name)
{
	if (found->leader == NULL)
		return;
	begin_choice_of_loss(fault, name);
	advise_join(fault, find_helper(found, name), name);
	SAY_MORE(fault->next, " # a new system needs its --chunk-dir again");
}

void recovery_advise_disk(const struct findings *found,
			  struct verdict_fault *fault,
			  const DistributedFs__SupervisorStatus *supervisor,
			  const char *dir)
{
	const char *name = fault->node;
	/* A node without raftd cannot see whether the others have a leader. */
	const bool has_majority = found->size > 2 && (found->leader != NULL ||
						      found->newest == NULL);
	char *word = quote_name(dir);

	if (supervisor == NULL)
		SAY(fault->next, "on %s, ", name);
	else if (supervisor->is_standalone)
		SAY(fault->next,
		    "on %s, stop raftfs-supervisor (process %d); then ", name,
		    supervisor->pid);
	else
		SAY(fault->next, "on %s: systemctl stop raftfs; then ", name);
	SAY_MORE(fault->next, "mount a new disk at %s", word ? word : dir);
	free(word);
	if (!has_majority) {
		SAY_MORE(fault->next,
			 ", and keep the old one, which may have the only copy "
			 "of some changes; then on %s: raftfs status",
			 name);
		return;
	}
	SAY_MORE(fault->next, "; then ");
	advise_join(fault, find_helper(found, name), name);
}

void recovery_advise_empty_host(const struct findings *found,
				struct verdict_fault *fault)
{
	const struct collect_node *node = &found->nodes->node[0];
	const DistributedFs__RaftStatus *raft = collect_raft(node);
	const char *first = NULL;
	uint32_t keeper_count =
		0; /* peers that have shown that they have logs */

	for (size_t i = 0; raft != NULL && i < raft->n_peers; i++) {
		const DistributedFs__RaftPeer *peer = raft->peers[i];

		if (strcmp(peer->refused_code, REFUSALS_CODE_LOST_LOG) != 0)
			continue;
		keeper_count++;
		if (first == NULL || strcmp(peer->name, first) < 0)
			first = peer->name;
	}
	begin_choice_of_loss(fault, collect_name(node));
	if (first == NULL) {
		advise_join(fault, "another node", collect_name(node));
		SAY_MORE(fault->next,
			 "; if a majority is lost, " RECOVERY_SEE_MANUAL);
	} else if (keeper_count > (raft->n_peers + 1) / 2) {
		advise_join(fault, first, collect_name(node));
	} else {
		SAY_MORE(fault->next, "on %s: raftfs status", first);
	}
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
