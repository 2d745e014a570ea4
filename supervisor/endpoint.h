/* The endpoint (address and ports) at which the daemons of this node listen.
 *
 * The first of these that this host can bind is used:
 *
 *	1. the one in members.conf, because the peers dial it
 *	2. the one in use, if the node runs
 *	3. the one in raftfs.conf: the host has moved, and the log is behind
 *
 * Every choice is safe, because peers identify a node by its id and key.
 */
#ifndef RAFTFS_SUPERVISOR_ENDPOINT_H
#define RAFTFS_SUPERVISOR_ENDPOINT_H

#include <stdbool.h>

#include "common/config/config.h"

struct endpoint_choices {
	const struct config_node *logged;
	/* The address and ports at which the daemons listen now; NULL while
	 * they do not run. */
	const struct config_node *in_use;
	const struct config_node *written;
};

/* Returns the first of `logged`, `in_use` and `written` whose address and ports
 * this host can bind. If it can bind none, returns `in_use`, or `logged` if
 * that is NULL. Without `in_use` it may block for 2 s, until killed daemons
 * have closed their ports. */
const struct config_node *
endpoint_choose(const struct endpoint_choices *choices);

/* Sets this node's address and ports in *config to those of `endpoint`. A peer
 * may still have that same address and port in *config. The peers must then
 * have moved too, so their addresses are taken from `written`, the content of
 * raftfs.conf. Returns false, and leaves *config unchanged, if two nodes would
 * still share a port. */
bool endpoint_apply(struct config *config, const struct config_node *endpoint,
		    const struct config *written);

/* The message for a failure of endpoint_apply(); %s is the path of
 * raftfs.conf. */
#define ENDPOINT_CLASH                                                         \
	"%s: " CONFIG_MEMBERS_FILE " has another node at the new address of "  \
	"this one; add that node's section with its present address"

#define ENDPOINT_TEXT_BYTES (HOST_BYTES + 32)

/* Writes a text such as "10.0.0.1 ports 7101, 7102, 7103", and returns
 * `text`. */
const char *endpoint_text(const struct config_node *node,
			  char text[ENDPOINT_TEXT_BYTES]);

#define ENDPOINT_ADVICE_BYTES (2 * ENDPOINT_TEXT_BYTES + 320)

/* Writes a message for the operator that says how the endpoints in `choices`
 * differ, and what to do. The text is "" if they agree. */
void endpoint_advise(const struct endpoint_choices *choices,
		     const struct config_node *chosen,
		     char text[ENDPOINT_ADVICE_BYTES]);

#endif
