/* Keeps the last report of `raftfs alarm watch`, for the supervisor's status.
 */
#ifndef RAFTFS_SUPERVISOR_ALARM_REPORT_H
#define RAFTFS_SUPERVISOR_ALARM_REPORT_H

#include "common/err.h"
#include "proto/control.pb-c.h"

/* Copies the report. Returns INVALID if it is NULL or too large. */
RFS_MUST_USE enum rfs_err
alarm_report_take(const DistributedFs__AlarmStatus *report, int64_t now_raw_ns);

/* Returns the report with its present age, or NULL if none has come. It is
 * valid until the next alarm_report_take(). */
DistributedFs__AlarmStatus *alarm_report_get(int64_t now_raw_ns);

#endif
