/* Finds nodes and ports that cannot be reached, and links that are bad. */
#include <string.h>

#include "health/checks.h"
#include "health/recovery.h"
#include "common/units.h"
#include "proto/refusals.h"

/* In this time a daemon dials a peer again, and timesyncd asks one again. */
#define REDIAL_NS (1 * NS_PER_SEC)
#define REPOLL_NS (6 * NS_PER_SEC)
/* Bits of the last three time requests; the newest may be under way. */
#define RECENT_POLLS 0x07u

static const char *const linked[] = {"raftd", "storaged"};
#define LINKED_COUNT (sizeof(linked) / sizeof(linked[0]))

static bool is_only_asked(const struct findings *found,
			  const struct collect_node *node)
{
	return !node->reported && collect_is_alone(found->nodes);
}

static bool has_run_for(const struct collect_node *node, const char *daemon,
			int64_t least_ns)
{
	const DistributedFs__ChildStatus *child = collect_child(node, daemon);

	return child != NULL && child->uptime_ns > least_ns;
}

/* The node's view of a peer, if their raftds refuse each other; else NULL. */
static const DistributedFs__RaftPeer *refusal(const struct collect_node *node,
					      const char *peer)
{
	const DistributedFs__RaftStatus *raft = collect_raft(node);

	for (size_t i = 0; raft != NULL && i < raft->n_peers; i++)
		if (strcmp(raft->peers[i]->name, peer) == 0 &&
		    raft->peers[i]->refused[0] != '\0')
			return raft->peers[i];
	return NULL;
}

/* A later release may send an unknown code. That code gets the general fault,
 * whose text still gives the reason. */
static enum fault_code fault_of(const DistributedFs__RaftPeer *refused)
{
	if (strcmp(refused->refused_code, REFUSALS_CODE_VERSION) == 0)
		return FAULT_PROTOCOL_MISMATCH;
	if (strcmp(refused->refused_code, REFUSALS_CODE_LOST_LOG) == 0)
		return FAULT_LOG_MISSING;
	return FAULT_LINK_REFUSED;
}

/* The side without a leader has the keys that are out of date. */
static void advise_keys(const struct findings *found,
			const struct collect_node *node,
			struct verdict_fault *fault,
			const DistributedFs__RaftPeer *refused)
{
	const char *name = collect_name(node);
	const bool is_own =
		strcmp(refused->refused_code, REFUSALS_CODE_OWN_KEY) == 0;
	const char *renewed = is_own ? name : refused->name;
	const char *unaware = is_own ? refused->name : name;

	if (is_own == (collect_raft(node)->leader != 0))
		SAY(fault->next,
		    "if %s was off while all other nodes got new keys, on %s: "
		    "raftfs invite; then on %s: raftfs join --replace HOST "
		    "TOKEN",
		    unaware, renewed, unaware);
	else
		SAY(fault->next,
		    "if %s has a new key, still has its data and is no clone, "
		    "on %s: raftfs members update %s --key KEY, with the key "
		    "in its raftfs.conf",
		    renewed, unaware, renewed);
	recovery_advise_peer(found, fault, refused->name);
}

static void add_refused(struct findings *found, const struct collect_node *node,
			const DistributedFs__RaftPeer *refused)
{
	const enum fault_code code = fault_of(refused);
	const char *peer = refused->name;
	struct verdict_fault *fault;

	fault = findings_add(found, code, peer);
	SAY(fault->part, "%s", collect_name(node));
	SAY(fault->fault, "%s: no connection to %s: %s", collect_name(node),
	    peer, refused->refused);
	if (recovery_advise_if_given_up(found, fault))
		return;
	if (code == FAULT_PROTOCOL_MISMATCH)
		SAY(fault->next,
		    "on %s and %s: raftfs --version; upgrade the older one",
		    collect_name(node), peer);
	else if (code == FAULT_LOG_MISSING)
		checks_advise_lost_log(found, fault, peer);
	else if (strcmp(refused->refused_code, REFUSALS_CODE_OWN_KEY) == 0 ||
		 strcmp(refused->refused_code, REFUSALS_CODE_PEER_KEY) == 0)
		advise_keys(found, node, fault, refused);
	else
		SAY(fault->next, "on %s: raftfs status", peer);
}

/* A node with an empty disk knows only the nodes of its raftfs.conf. It refuses
 * the others as strangers, so they do not learn that it has lost its log. */
static const struct collect_node *
find_best_informed(const struct findings *found, const char *peer)
{
	for (size_t i = 0; i < found->nodes->count; i++) {
		const struct collect_node *node = &found->nodes->node[i];
		const DistributedFs__RaftPeer *refused = refusal(node, peer);

		if (refused != NULL && fault_of(refused) == FAULT_LOG_MISSING)
			return node;
	}
	return &found->nodes->node[0];
}

/* --- nodes that report nothing --- */

static bool reaches(const struct collect_node *node, const char *peer)
{
	for (size_t d = 0; d < LINKED_COUNT; d++) {
		const DistributedFs__LinkStatus *link =
			collect_link(node, linked[d], peer);

		if (link != NULL && link->out)
			return true;
	}
	return false;
}

static bool any_reaches(const struct collect_nodes *nodes, const char *peer)
{
	for (size_t i = 0; i < nodes->count; i++)
		if (reaches(&nodes->node[i], peer))
			return true;
	return false;
}

static void add_unreachable(struct findings *found,
			    const struct collect_node *node, const char *peer)
{
	const DistributedFs__LinkStatus *raft =
		collect_link(node, "raftd", peer);
	const DistributedFs__LinkStatus *data =
		collect_link(node, "storaged", peer);
	const struct collect_node *other = collect_named(found->nodes, peer);
	enum fault_code code = FAULT_NODE_DOWN;
	struct verdict_fault *fault;
	char ports[640] = "";

	/* While our own links have not timed out, those of others prove
	 * nothing. */
	if (other != NULL && (other->raft_err == RFS_ERR_TIMEDOUT ||
			      other->storage_err == RFS_ERR_TIMEDOUT))
		code = FAULT_NODE_SILENT;
	else if (!reaches(node, peer) && any_reaches(found->nodes, peer))
		code = FAULT_LINK_DOWN;
	fault = findings_add(found, code, peer);
	if (raft != NULL && data != NULL)
		SAY(ports, " (%s ports %u and %u)%s%s", raft->address,
		    raft->port, data->port, raft->why[0] != '\0' ? ": " : "",
		    raft->why);
	if (code == FAULT_NODE_SILENT && other->raft_err == RFS_ERR_OK)
		SAY(fault->fault,
		    "%s: takes part, but its status is late; its link may be "
		    "full",
		    peer);
	else if (code == FAULT_NODE_SILENT)
		SAY(fault->fault,
		    "%s: connected but does not answer; it may be paused",
		    peer);
	else
		SAY(fault->fault, "%s: no connection to %s%s",
		    collect_name(node), peer, ports);
	if (code == FAULT_LINK_DOWN)
		SAY(fault->next,
		    "other nodes reach %s: look for a firewall between %s and "
		    "%s",
		    peer, collect_name(node), peer);
	else if (code == FAULT_NODE_DOWN)
		SAY(fault->next,
		    "bring %s back into the network; then on %s: raftfs status",
		    peer, peer);
	else
		SAY(fault->next, "on %s: raftfs status", peer);
	if (code == FAULT_NODE_DOWN)
		recovery_advise_peer(found, fault, peer);
	if (found->leader == NULL)
		fault->effect = "it does not count for a majority here";
}

void checks_peers(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__RaftStatus *raft = collect_raft(node);

	if (!is_only_asked(found, node))
		return;
	for (size_t i = 0; raft != NULL && i < raft->n_peers; i++) {
		const DistributedFs__RaftPeer *peer = raft->peers[i];
		const struct collect_node *other =
			collect_named(found->nodes, peer->name);

		if (other == NULL && peer->connected)
			continue; /* its version sends no reports */
		const struct collect_node *teller =
			find_best_informed(found, peer->name);

		if (peer->refused[0] != '\0')
			add_refused(found, teller, refusal(teller, peer->name));
		else if (other == NULL || other->supervisor == NULL)
			add_unreachable(found, node, peer->name);
	}
	/* Without raftd, the members are those that storaged asked. */
	for (size_t i = 1; raft == NULL && i < found->nodes->count; i++)
		if (found->nodes->node[i].supervisor == NULL)
			add_unreachable(found, node,
					found->nodes->node[i].name);
}

/* --- links between daemons that work --- */

static void add_port(struct findings *found, const struct collect_node *node,
		     const char *daemon, const DistributedFs__LinkStatus *link)
{
	struct verdict_fault *fault =
		findings_add(found, FAULT_LINK_DOWN, link->name);

	SAY(fault->part, "%s %s", collect_name(node), daemon);
	SAY(fault->fault, "%s: no connection to %s of %s (%s port %u)%s%s",
	    collect_name(node), daemon, link->name, link->address, link->port,
	    link->why[0] != '\0' ? ": " : "", link->why);
	SAY(fault->next,
	    "look for a firewall between the two nodes; see: %s status nodes",
	    found->raftfs);
}

static bool report_was_lost(const struct collect_node *node, const char *daemon)
{
	return (strcmp(daemon, "raftd") == 0
			? node->raft_err
			: node->storage_err) == RFS_ERR_CLOSED;
}

static void check_link(struct findings *found, const struct collect_node *from,
		       const struct collect_node *to, const char *daemon)
{
	const DistributedFs__LinkStatus *link =
		collect_link(from, daemon, collect_name(to));
	const DistributedFs__RaftPeer *refused =
		refusal(from, collect_name(to));
	bool only_asked = is_only_asked(found, from);

	if (link == NULL || !collect_works(to, daemon))
		return;
	if (collect_link_works(link) &&
	    !(only_asked && report_was_lost(to, daemon)))
		return;
	/* A link that should have carried a report counts at once. Others get
	 * the time to dial. */
	if (!only_asked && (link->out_ns < REDIAL_NS ||
			    !has_run_for(to, daemon, 2 * REDIAL_NS)))
		return;
	if (refused == NULL)
		add_port(found, from, daemon, link);
	else if (!collect_is_alone(found->nodes) &&
		 strcmp(daemon, "raftd") == 0)
		add_refused(found, from, refused);
}

/* Other checks explain why a node takes no part. */
static bool takes_part(const struct findings *found,
		       const struct collect_node *node)
{
	const DistributedFs__RaftStatus *raft = collect_raft(node);

	return findings_is_member(found, collect_name(node)) &&
	       (raft == NULL || raft->standing_why[0] == '\0') &&
	       (!node->reported ||
		refusal(&found->nodes->node[0], node->name) == NULL);
}

void checks_links(struct findings *found, const struct collect_node *node)
{
	if (!takes_part(found, node))
		return;
	for (size_t i = 0; i < found->nodes->count; i++) {
		const struct collect_node *to = &found->nodes->node[i];

		if (!takes_part(found, to))
			continue;
		for (size_t d = 0; d < LINKED_COUNT; d++)
			check_link(found, node, to, linked[d]);
	}
}

/* --- links that are slow or lose packets --- */

/* Both ends report a link. */
static bool has_flaw_between(const struct verdict *verdict, const char *a,
			     const char *b)
{
	for (size_t i = 0; i < verdict->fault_count; i++) {
		const struct verdict_fault *fault = &verdict->faults[i];

		if ((fault->code == FAULT_LINK_LOSSY ||
		     fault->code == FAULT_LINK_SLOW) &&
		    strcmp(fault->node, a) == 0 && strcmp(fault->part, b) == 0)
			return true;
	}
	return false;
}

static void add_flaw(struct findings *found, const char *name,
		     const DistributedFs__RaftPeer *peer)
{
	const bool slow = strcmp(peer->link_flaw, "slow") == 0;
	const char *from = peer->link_flaw_inbound ? peer->name : name;
	const char *to = peer->link_flaw_inbound ? name : peer->name;
	const char *suspect = peer->link_flaw_here ? name : peer->name;
	struct verdict_fault *fault = findings_add(
		found, slow ? FAULT_LINK_SLOW : FAULT_LINK_LOSSY, suspect);

	SAY(fault->part, "%s", peer->link_flaw_here ? peer->name : name);
	if (slow) {
		SAY(fault->fault,
		    "%s: the link from %s to %s carries only %.1f Mbit/s, much "
		    "less than other links",
		    suspect, from, to, peer->link_bytes_per_sec * 8e-6);
		SAY(fault->next,
		    "on %s: check the speed of the port (ethtool) and rate "
		    "limits (tc qdisc)",
		    suspect);
	} else if (strcmp(peer->link_flaw, "mtu") == 0) {
		SAY(fault->fault,
		    "%s: the link from %s to %s drops large packets (%u bytes "
		    "of "
		    "data); an MTU on the path is probably too small",
		    suspect, from, to, peer->link_dropped_bytes);
		SAY(fault->next,
		    "compare the MTU of %s (ip link) with that of its switch "
		    "port and of tunnels",
		    suspect);
	} else {
		SAY(fault->fault,
		    "%s: the link between %s and %s loses %.1f%% of the "
		    "packets",
		    suspect, from, to, peer->link_loss_permille / 10.);
		SAY(fault->next,
		    "on %s: check the cable, the switch port and the error "
		    "counters (ip -s link)",
		    suspect);
	}
}

void checks_link_flaws(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__RaftStatus *raft = collect_raft(node);
	const char *name = collect_name(node);

	for (size_t i = 0; raft != NULL && i < raft->n_peers; i++) {
		const DistributedFs__RaftPeer *peer = raft->peers[i];

		if (strcmp(peer->link_flaw, "slow") == 0 &&
		    (findings_is_standby(found, name) ||
		     findings_is_standby(found, peer->name)))
			continue;
		if (peer->link_flaw[0] != '\0' &&
		    !has_flaw_between(found->verdict, name, peer->name) &&
		    !has_flaw_between(found->verdict, peer->name, name))
			add_flaw(found, name, peer);
	}
}

void checks_time_links(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__TimesyncStatus *clock = collect_clock(node);

	for (size_t i = 0; clock != NULL && i < clock->n_peers; i++) {
		const DistributedFs__TimesyncPeer *peer = clock->peers[i];
		const struct collect_node *to =
			collect_named(found->nodes, peer->name);
		struct verdict_fault *fault;

		if (!peer->chosen || peer->time_port == 0 ||
		    peer->timeouts < 2 || (peer->reach & RECENT_POLLS) != 0)
			continue;
		if (to == NULL || !takes_part(found, to) ||
		    !has_run_for(to, "timesyncd", REPOLL_NS))
			continue;
		fault = findings_add(found, FAULT_TIME_LINK_DOWN, peer->name);
		SAY(fault->part, "%s timesyncd", collect_name(node));
		SAY(fault->fault,
		    "%s: no answer from timesyncd of %s (%s UDP port %u)",
		    collect_name(node), peer->name, peer->time_address,
		    peer->time_port);
		SAY(fault->next,
		    "look for a firewall between the two nodes; on %s: %s "
		    "clock sources",
		    collect_name(node), found->raftfs);
	}
}
