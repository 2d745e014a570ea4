/* The limits of an AlarmStatus (control.proto). `raftfs alarm watch` gives it
 * to the supervisor of its host. As a part of the supervisor's status it then
 * reaches the other nodes, with or without a majority. */
#ifndef RAFTFS_PROTO_ALARM_STATUS_H
#define RAFTFS_PROTO_ALARM_STATUS_H

#include <stdbool.h>

#include "common/units.h"
#include "proto/control.pb-c.h"

/* Packed. The supervisor's whole status must fit into 16 KiB. */
#define ALARM_STATUS_BYTES_MAX 10240
/* A status is sent again after this time, even if it has not changed. */
#define ALARM_STATUS_EVERY_NS (10 * NS_PER_SEC)

/* Returns false if the sender has ended, or hangs. `status` may be NULL. */
static inline bool
alarm_status_is_live(const DistributedFs__AlarmStatus *status)
{
	return status != NULL && status->age_ns < 3 * ALARM_STATUS_EVERY_NS;
}

#endif
