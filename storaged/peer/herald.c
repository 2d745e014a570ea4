/* Makes the image once a membership is committed. */
#include "storaged/peer/herald.h"

#include "storaged/auth/ticketing.h"
#include "storaged/store/state.h"

/* The replacement of a lost node may have its name, key or address. */
static bool is_superseded(const struct members *members,
			  const struct config_node *node)
{
	for (uint32_t i = 0; i < members->count; i++)
		if (members->list[i].node.id > node->id &&
		    config_node_clash(&members->list[i].node, node) != NULL)
			return true;
	return false;
}

void herald_report(struct herald *herald, const struct members *members)
{
	struct membership *reported = &herald->reported;

	reported->index = members->index;
	reported->count = 0;
	for (uint32_t i = 0; i < members->count; i++)
		if (!is_superseded(members, &members->list[i].node))
			reported->nodes[reported->count++] =
				members->list[i].node;
	if (members_find(members, runtime_self(herald->deps.rt)) == NULL)
		reported->count = 0;
	herald->waits = reported->count > 0;
}

/* True: the number was not known before. */
static bool learn_cluster(struct herald *herald)
{
	static const uint8_t text[] = "members";

	if (herald->cluster != 0 ||
	    !ticketing_has_secret(herald->deps.ticketing))
		return false;
	herald->cluster =
		ticketing_sign(herald->deps.ticketing, text, sizeof(text));
	return true;
}

bool herald_look(struct herald *herald)
{
	if (!herald->waits ||
	    herald->reported.index > state_applied(herald->deps.state))
		return false;
	herald->waits = false;
	(void)learn_cluster(herald);
	herald->reported.cluster = herald->cluster;
	membership_encode(&herald->reported,
			  herald->deps.rt->config->cluster_id, &herald->image);
	return true;
}

bool herald_tick(struct herald *herald)
{
	if (learn_cluster(herald))
		herald->waits = herald->reported.count > 0;
	return herald_look(herald);
}
