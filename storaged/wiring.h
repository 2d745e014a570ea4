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

/* As runtime.on_fail. */
void wiring_fail(void *ctx, enum rfs_err why);

/* As restore_deps.restored. */
void wiring_restored(void *ctx, const struct id_spans *changed);

/* Tell all that depend on the remote clients, if the roll has changed. */
void wiring_follow_clients(struct storaged *s);

/* As applier_deps.second_ended. */
void wiring_second_ended(void *ctx);

#endif
