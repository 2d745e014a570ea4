/* Starts, signals and reaps the daemons of a node. Loop thread only. */
#ifndef RAFTFS_SUPERVISOR_CHILDREN_H
#define RAFTFS_SUPERVISOR_CHILDREN_H

#include "supervisor/supervisor.h"

/* Give one event to the child's state machine, and carry out its effects. */
void children_step(struct child *child, enum supervise_event event);

/* Checks whether the children with a late heartbeat are busy or stuck. Also
 * reports when a child that failed repeatedly has become stable. Call it every
 * RUNNING_PULSE_NS, and before a SUPERVISE_EV_TICK. */
void children_look(struct supervisor *supervisor);

/* While the node stops: stop the next child in order. Ends the loop when none
 * is left. */
void children_stop_next(struct supervisor *supervisor);

/* Copies the limits for restarting and stopping children from
 * supervisor->config into supervisor->policy. */
void children_set_policy(struct supervisor *supervisor);

/* Sends READY=1 to the init system, once. The host's boot waits for this
 * message, so the supervisor sends it even if the daemons are slow or cannot
 * start. */
void children_end_start(struct supervisor *supervisor);

/* Send the children's states to the init system; log a change of health. */
void children_tell_health(struct supervisor *supervisor);

/* Puts `fresh` in force and hands it to the children. If it changes this node's
 * address or ports, the children are restarted instead. After IO (logged),
 * nothing has changed. */
RFS_MUST_USE enum rfs_err children_configure(struct supervisor *supervisor,
					     const struct config *fresh);

/* Sends the children the addresses to which the configured host names resolve.
 * The children are restarted if this node must listen at another address as a
 * result. */
void children_follow_names(struct supervisor *supervisor);

#endif
