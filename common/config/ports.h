/* Are the ports of a node free, and if not, which process has them? */
#ifndef RAFTFS_COMMON_CONFIG_PORTS_H
#define RAFTFS_COMMON_CONFIG_PORTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/config/config.h"
#include "common/config/names.h"
#include "common/units.h"

/* Daemons that were just stopped give their ports back a moment later. */
#define PORTS_WAIT_NS (2 * NS_PER_SEC)

/* Checks the ports that a stopped node will bind, and waits for them until
 * until_ns of the raw clock. Returns false if some are still taken. tell() then
 * gets a line for each, with node, option, port and, if this user may see it,
 * the process. */
bool ports_are_free(const struct config *config, int64_t until_ns,
		    void (*tell)(const char *text));

/* The same for any description of this node. tell may be NULL. */
bool ports_of_node_are_free(const struct config_node *self, int64_t until_ns,
			    void (*tell)(const char *text));

/* Returns false if this host does not have that numeric address at present. For
 * a name, it checks the address of names_listen(). */
bool ports_address_is_local(const char *address);

/* Finds the address on which a service for clients listens: a numeric host
 * itself, or an address of the name that this machine has, with loopback as the
 * last choice. Returns NULL on success. Otherwise it returns the reason, and
 * has the name looked up again. */
const char *ports_find_address(const char *host,
			       char address[NAMES_ADDRESS_BYTES]);

/* Decide names_listen() for this node, if its address is a name. The node
 * listens on every address, because the name may be 127.0.1.1 here, unknown at
 * the start, or move. Two cases need one address: the name "localhost", and a
 * peer that has the same port at another address of this machine. Returns true
 * if the choice has changed. */
bool ports_choose_listen(const struct config *config);

#endif
