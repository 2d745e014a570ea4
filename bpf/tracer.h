/* The tracer: the process behind `raftfs probes on`.
 *
 * It holds the links of the probes that slow the host down, and pins only their
 * maps (bpf/traced.h). So nothing stays attached, however it ends. It is not a
 * child of the supervisor: USDT needs CAP_SYS_ADMIN, which a node need not
 * have.
 */
#ifndef RAFTFS_BPF_TRACER_H
#define RAFTFS_BPF_TRACER_H

#include <sys/types.h>

#include "common/err.h"

/* Attach to the node in that cgroup, then go to the background: the calling
 * process exits with 0. Returns there once the supervisor has ended or
 * TRACED_SWITCH is removed. Returns OK at once if the node has a tracer. Errors
 * are logged. Once per process. */
RFS_MUST_USE enum rfs_err tracer_run(const char *cgroup, pid_t supervisor);

#endif
