/* Asks another daemon of this node for its status, on behalf of all calls that
 * need the status at the same time.
 *
 * At most one question is under way. Calls that arrive meanwhile get the same
 * answer. However many clients ask, raftd sees at most one question in 20 ms.
 */
#ifndef RAFTFS_SERVICES_GRPC_INQUIRY_H
#define RAFTFS_SERVICES_GRPC_INQUIRY_H

#include <ev.h>

#include "services/grpc/h2.h"
#include "common/config/config.h"

/* After this time, the waiting calls are told that the daemon does not
 * answer. */
#define INQUIRY_NS (2 * INT64_C(1000000000))

struct inquiry;

/* `socket` names the daemon's control socket in run_dir. Returns NULL if out of
 * memory. */
struct inquiry *inquiry_new(struct ev_loop *loop, const char *run_dir,
			    const char *socket);
void inquiry_free(struct inquiry *inquiry); /* may be NULL */

/* Lets the gRPC call wait until the daemon has sent its status. resume() gets
 * the status as `answer`: a borrowed DistributedFs__ControlReply, or NULL if
 * the daemon does not answer. resume() must answer the call. It is never called
 * from inside inquiry_ask(). */
void inquiry_ask(struct inquiry *inquiry, struct h2_call *call,
		 void (*resume)(struct h2_call *call, void *ctx,
				const void *answer));

#endif
