/* The links with which a client on a node fails over (core/failover.h).
 *
 * At another node the client is a guest. It proves the key of its own node, and
 * has root's rights as on its own socket. So only a process that can read that
 * key fails over.
 *
 * One thread at a time may search, and one may check.
 */
#ifndef RAFTFS_CLIENT_LIB_GUEST_H
#define RAFTFS_CLIENT_LIB_GUEST_H

#include <stdbool.h>
#include <stdint.h>

#include "client/lib/dial.h"
#include "common/config/config.h"

struct guest;

/* `config` is a node's configuration; its members are updated from data_dir.
 * *known is set to those members. Returns NULL if this process cannot read the
 * key, or if memory is lacking. */
struct guest *guest_new(struct config *config, struct known *known);
void guest_free(struct guest *guest); /* may be NULL */

/* Like dial_nodes(), blocks until a node other than the client's own is well.
 * The caller sets dial->known and dial->until_raw_ns. With is_at_host, the node
 * that the last search has found is left out too. */
RFS_MUST_USE enum rfs_err guest_search(struct guest *guest, bool is_at_host,
				       struct dial *dial);

/* Asks the client's own node whether it is well, has the mark's history, and
 * has reached known_index. Never blocks: it returns true if the node has
 * answered the previous question with yes. */
bool guest_check_home(struct guest *guest, const char *socket,
		      const struct belonging_mark *mark, uint64_t known_index);
/* Cancels the last question of guest_check_home(). */
void guest_end_check(struct guest *guest);

#endif
