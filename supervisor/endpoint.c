/* Chooses this node's endpoint by trying to bind it. */
#include "supervisor/endpoint.h"

#include <stdio.h>
#include <string.h>

#include "common/os/clock.h"
#include "common/config/ports.h"

/* The running daemons may hold it: raftd also listens as raftfs.conf says. */
static bool is_own(const struct endpoint_choices *choices, const char *address,
		   uint16_t port)
{
	const struct config_node *used = choices->in_use;

	if (used == NULL)
		return false;
	if (host_may_overlap(address, choices->written->address) &&
	    port == choices->written->raft_port)
		return true;
	return host_may_overlap(address, used->address) &&
	       (port == used->raft_port || port == used->storage_port ||
		port == used->time_port);
}

static bool can_bind(const struct endpoint_choices *choices,
		     const struct config_node *node)
{
	struct config_node tried = *node;
	uint16_t *const ports[] = {&tried.raft_port, &tried.storage_port,
				   &tried.time_port};
	int64_t wait_ns = choices->in_use == NULL ? PORTS_WAIT_NS : 0;

	for (size_t i = 0; i < sizeof(ports) / sizeof(ports[0]); i++)
		if (is_own(choices, node->address, *ports[i]))
			*ports[i] = 0; /* any port, which is always free */
	return ports_address_is_local(node->address) &&
	       ports_of_node_are_free(&tried, clock_raw_ns() + wait_ns, NULL);
}

const struct config_node *
endpoint_choose(const struct endpoint_choices *choices)
{
	const struct config_node *usual =
		choices->in_use != NULL ? choices->in_use : choices->logged;

	if ((config_same_endpoint(choices->logged, choices->written) &&
	     config_same_endpoint(choices->logged, usual)) ||
	    can_bind(choices, choices->logged))
		return choices->logged;
	if (choices->in_use != NULL && can_bind(choices, choices->in_use))
		return choices->in_use;
	return can_bind(choices, choices->written) ? choices->written : usual;
}

static bool has_clash(const struct config_members *members)
{
	for (uint32_t i = 0; i < members->count; i++)
		for (uint32_t k = 0; k < i; k++)
			if (config_node_clash(&members->nodes[k],
					      &members->nodes[i]) != NULL)
				return true;
	return false;
}

bool endpoint_apply(struct config *config, const struct config_node *endpoint,
		    const struct config *written)
{
	struct config_members members = {.count = config->node_count};

	memcpy(members.nodes, config->nodes, sizeof(members.nodes));
	config_copy_endpoint(&members.nodes[config->self_index], endpoint);
	if (has_clash(&members)) {
		for (uint32_t i = 0; i < members.count; i++) {
			const struct config_node *peer =
				config_node(written, members.nodes[i].id);

			if (peer != NULL && i != config->self_index)
				config_copy_endpoint(&members.nodes[i], peer);
		}
	}
	if (has_clash(&members))
		return false;
	config_set_members(config, &members);
	return true;
}

const char *endpoint_text(const struct config_node *node,
			  char text[ENDPOINT_TEXT_BYTES])
{
	snprintf(text, ENDPOINT_TEXT_BYTES, "%s ports %u, %u, %u",
		 node->address, node->raft_port, node->storage_port,
		 node->time_port);
	return text;
}

void endpoint_advise(const struct endpoint_choices *choices,
		     const struct config_node *chosen,
		     char text[ENDPOINT_ADVICE_BYTES])
{
	char logged[ENDPOINT_TEXT_BYTES];
	char other[ENDPOINT_TEXT_BYTES];

	text[0] = '\0';
	endpoint_text(choices->logged, logged);
	if (!config_same_endpoint(chosen, choices->logged))
		snprintf(text, ENDPOINT_ADVICE_BYTES,
			 "cannot listen on %s, where " CONFIG_MEMBERS_FILE
			 " has this node; using %s; if the node has moved, run "
			 "\"raftfs members update %s\": see MOVING NODES in "
			 "raftfs(7)",
			 logged, endpoint_text(chosen, other), chosen->name);
	else if (!config_same_endpoint(chosen, choices->written))
		snprintf(text, ENDPOINT_ADVICE_BYTES,
			 "this node is on %s by " CONFIG_MEMBERS_FILE
			 ", but on %s by its node section; correct the "
			 "section, or run \"raftfs members update %s\": see "
			 "MOVING NODES in raftfs(7)",
			 logged, endpoint_text(choices->written, other),
			 chosen->name);
}
