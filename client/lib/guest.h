/* The network connections with which a client that runs on a node fails over to
 * other nodes (core/failover.h).
 *
 * At another node the client is a *guest*. It authenticates with the key of its
 * own node, and has root's rights, as on its own node's socket. So only a
 * process that can read that key can fail over.
 *
 * Only one thread at a time may call guest_search(), and only one
 * guest_check_home().
 */
#ifndef RAFTFS_CLIENT_LIB_GUEST_H
#define RAFTFS_CLIENT_LIB_GUEST_H

#include <stdbool.h>
#include <stdint.h>

#include "client/lib/dial.h"
#include "common/config/config.h"

struct guest;

/* Prepares failover for a client on the node that `config` describes. The
 * members in `config` are updated from data_dir, and copied to *known. Returns
 * NULL if this process cannot read the node's key, or if memory is lacking. */
struct guest *guest_new(struct config *config, struct known *known);
void guest_free(struct guest *guest); /* `guest` may be NULL */

/* Connects to a healthy node other than the one on the client's host, and
 * blocks like dial_nodes(). The caller sets dial->known and dial->until_raw_ns.
 * is_at_host says that the client has already failed over to the node that the
 * last search found; that node is then skipped too. */
RFS_MUST_USE enum rfs_err guest_search(struct guest *guest, bool is_at_host,
				       struct dial *dial);

/* Asks the node on the client's host whether the client can return to it. The
 * node must be healthy, have the cluster and history of `mark`, and have
 * reached the log index known_index. The function does not wait for the answer.
 * It returns true if the question of an earlier call has been answered with
 * yes. */
bool guest_check_home(struct guest *guest, const char *socket,
		      const struct belonging_mark *mark, uint64_t known_index);
/* Cancels the last question of guest_check_home(). */
void guest_end_check(struct guest *guest);

#endif
