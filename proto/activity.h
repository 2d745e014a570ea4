/* The Activity message of control.proto: daemons fill it, raftfs(1) reads it.
 * Nothing here allocates memory. */
#ifndef RAFTFS_PROTO_ACTIVITY_H
#define RAFTFS_PROTO_ACTIVITY_H

#include "common/latency.h"
#include "proto/control.pb-c.h"

/* Starts a new Activity message that describes only this process. The message
 * is static. It stays valid, with all that the next two functions add, until
 * the next activity_begin(). Only one thread may use it. */
DistributedFs__Activity *activity_begin(void);

/* Converts a latency histogram into a value for a field of the message from
 * activity_begin(). The result borrows `latency`. */
DistributedFs__Durations *activity_durations(const struct latency *latency);

/* Adds CPU time and memory of the supervisor and of its children. `supervisor`
 * is NULL if its status is unknown. */
void activity_add_processes(const DistributedFs__SupervisorStatus *supervisor);

/* Returns NULL if reply is NULL or does not have this process. */
const DistributedFs__ProcessActivity *
activity_process(const DistributedFs__ControlReply *reply, int32_t pid);

/* The reverse of activity_durations(). NULL gives an empty histogram. */
void activity_read_durations(const DistributedFs__Durations *durations,
			     struct latency *latency);

#endif
