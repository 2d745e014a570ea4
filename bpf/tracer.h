/* The tracer: the process behind `raftfs probes on`.
 *
 * The tracer holds the links of the probes that slow the host down, and pins
 * only their maps (bpf/traced.h). Therefore no probe stays attached after the
 * tracer ends, even after a crash. The tracer is not a child of the supervisor:
 * USDT needs CAP_SYS_ADMIN, which a node need not have.
 */
#ifndef RAFTFS_BPF_TRACER_H
#define RAFTFS_BPF_TRACER_H

#include <sys/types.h>

#include "common/err.h"

/* Attaches the probes to the node in `cgroup`, and then goes to the background:
 * the calling process exits with 0. In the background process, the call returns
 * when the supervisor has ended or TRACED_SWITCH is removed. Returns OK at once
 * if the node already has a tracer. Errors are logged. Call it only once in a
 * process. */
RFS_MUST_USE enum rfs_err tracer_run(const char *cgroup, pid_t supervisor);

#endif
