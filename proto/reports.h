/* Collects reports of all nodes: raftfs(1) asks one daemon, and that one asks
 * the same daemon on each other node.
 *
 *	raftfs(1) -> control socket -> this daemon -> each peer
 *	          <-                <-             <-
 *
 * Every member is in the answer: with its status, or with the reason why there
 * is none. Peers have REPORTS_LIMIT_NS to answer.
 *
 * Also keeps the status of this node's supervisor, which goes with this
 * daemon's own: so other nodes learn of daemons that are down here.
 */
#ifndef RAFTFS_PROTO_REPORTS_H
#define RAFTFS_PROTO_REPORTS_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"
#include "proto/control_server.h"
#include "proto/forward.pb-c.h"
#include "proto/links.h"

#define REPORTS_LIMIT_NS (1 * NS_PER_SEC)
#define REPORTS_AT_ONCE	 8u
/* The first id of this module's questions to peers. Other modules that ask over
 * the same links use lower ids. */
#define REPORTS_FIRST_ID (UINT64_C(1) << 48)

struct reports;

/* The daemon's callback that sends a status question to a peer. It sends over
 * link->out, which is ready. */
typedef enum rfs_err reports_ask(struct link *link,
				 const DistributedFs__PeerControl *question);

/* Returns NULL if memory is lacking. */
struct reports *reports_new(struct ev_loop *ev, reports_ask *ask);
/* `reports` may be NULL. Free the control server first. */
void reports_free(struct reports *reports);

/* Asks all peers for their status. Call it while answering the request
 * CONTROL_CLUSTER. If it returns OK, this module sends the answer later.
 * Returns FULL if too many such requests are running. The fields `detailed` and
 * `load` of `asked` are passed on to the peers. */
RFS_MUST_USE enum rfs_err
reports_gather(struct reports *reports, const struct links *links,
	       struct control_server *server,
	       const DistributedFs__ControlRequest *asked);

/* Takes a peer's answer. Returns false if it answers a question of another
 * module. */
bool reports_take(struct reports *reports, uint32_t node,
		  const DistributedFs__PeerControlDone *done);
/* The link to that node broke. */
void reports_lost(struct reports *reports, uint32_t node);

/* Reads the supervisor's new status from `fd`, which came as HANDOUT_STATUS.
 * `fd` is borrowed. */
void reports_set_supervisor(struct reports *reports, int fd);
/* Returns the supervisor's present status, or NULL if it has sent none. Valid
 * until the next call of this function or of reports_set_supervisor(). */
DistributedFs__SupervisorStatus *reports_supervisor(struct reports *reports);

#endif
