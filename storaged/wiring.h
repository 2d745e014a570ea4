/* Passes the events of a module to the modules above it. The context of each
 * callback is the struct storaged. */
#ifndef RAFTFS_STORAGED_WIRING_H
#define RAFTFS_STORAGED_WIRING_H

#include "storaged/housekeeping.h"
#include "storaged/log/checkpoint.h"
#include "storaged/log/raftd_link.h"
#include "storaged/peer/cluster.h"
#include "storaged/storaged.h"

extern const struct state_events wiring_state;
extern const struct raftd_link_events wiring_raftd_link;
extern const struct checkpoint_events wiring_checkpoint;
extern const struct cluster_events wiring_cluster;
extern const struct housekeeping_events wiring_housekeeping;

/* Stops storaged because its state is unusable. It is the callback
 * runtime.on_fail. */
void wiring_fail(void *ctx, enum rfs_err why);

/* Tells the modules that a snapshot has replaced the state. It is the callback
 * restore_deps.restored. */
void wiring_restored(void *ctx, const struct id_spans *changed);

/* If the list of admitted remote clients has changed, tells all modules that
 * depend on it. */
void wiring_follow_clients(struct storaged *s);

/* Called when the last log entry of a second is applied, at which point nodes
 * can compare their states. It is the callback applier_deps.second_ended. */
void wiring_second_ended(void *ctx);

#endif
