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

/* `config` is that of a node; it gets the members of data_dir. *known is set to
 * the members. NULL: this process cannot read the key, or has no memory. */
struct guest *guest_new(struct config *config, struct known *known);
void guest_free(struct guest *guest); /* may be NULL */

/* Blocks until a node other than its own is well, as dial_nodes(). The caller
 * sets known and until_raw_ns. is_at_host: also leave out the node that the
 * last search has found. */
RFS_MUST_USE enum rfs_err guest_search(struct guest *guest, bool is_at_host,
				       struct dial *dial);

/* Asks its own node whether it is well, is of the mark's history, and has
 * reached this log index. True:
 * the previous question has had a yes. Never blocks. */
bool guest_check_home(struct guest *guest, const char *socket,
		      const struct belonging_mark *mark, uint64_t known_index);
/* Takes back the last question. */
void guest_end_check(struct guest *guest);

#endif
