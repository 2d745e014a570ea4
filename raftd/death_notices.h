/* Death notices: signed datagrams on raft_port (UDP), see proto/death.h. */
#ifndef RAFTFS_RAFTD_DEATH_NOTICES_H
#define RAFTFS_RAFTD_DEATH_NOTICES_H

#include <ev.h>
#include <stdint.h>

#include "common/config/config.h"
#include "raftd/roster.h"

struct death_notices;

/* The supervisor of that node has signed, for this cluster, that this
 * incarnation of its raftd is dead. The caller checks whether it knows that
 * incarnation. term_led: the term that it led when it died; 0: it did not lead.
 */
typedef void death_notices_read(void *ctx, uint32_t node, uint64_t incarnation,
				uint64_t term_led);

/* config and roster (its keys verify the notices) are borrowed for its life.
 * NULL: cannot bind, no memory (logged). */
struct death_notices *death_notices_new(struct ev_loop *ev,
					const struct config *config,
					const struct roster *roster,
					death_notices_read *read, void *ctx);
/* notices may be NULL. */
void death_notices_free(struct death_notices *notices);

#endif
