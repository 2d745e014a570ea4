/* Are the ports of a node free, and if not, which process has them? */
#ifndef RAFTFS_COMMON_CONFIG_PORTS_H
#define RAFTFS_COMMON_CONFIG_PORTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/config/config.h"
#include "common/config/names.h"
#include "common/units.h"

/* How long to wait for a port that is taken, because daemons that were just
 * stopped release their ports a little later. */
#define PORTS_WAIT_NS (2 * NS_PER_SEC)

/* Checks that the ports that a stopped node will bind are free, and waits for
 * them until until_ns (CLOCK_MONOTONIC_RAW). Returns false if some are still
 * taken. tell() then gets one line for each such port. The line names node,
 * option and port, and the process that has the port if this user may see it.
 */
bool ports_are_free(const struct config *config, int64_t until_ns,
		    void (*tell)(const char *text));

/* Like ports_are_free(), but takes the ports from `self` instead of a whole
 * configuration. tell may be NULL. */
bool ports_of_node_are_free(const struct config_node *self, int64_t until_ns,
			    void (*tell)(const char *text));

/* Returns false if this host does not have the address at present. If `address`
 * is a host name, the function checks the numeric address that names_listen()
 * gives for it. */
bool ports_address_is_local(const char *address);

/* Finds the address on which a service for clients should listen. A numeric
 * `host` is used as it is. For a name, it picks one of the name's addresses
 * that this machine has, with loopback as the last choice. Returns NULL on
 * success. Otherwise it returns the reason, and starts a new lookup of the
 * name. */
const char *ports_find_address(const char *host,
			       char address[NAMES_ADDRESS_BYTES]);

/* Chooses the address on which this node listens (names_listen()), if its
 * configured address is a host name. Returns true if the choice has changed.
 *
 * Normally the node listens on every address, because the name may resolve to
 * 127.0.1.1 here, be unknown at the start, or move. It listens on a single
 * address in two cases: the name is "localhost", or a peer uses the same port
 * at another address of this machine.
 */
bool ports_choose_listen(const struct config *config);

#endif
