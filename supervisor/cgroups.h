/* One cgroup2 directory for each child: <own>/raftfs/<self>/<child>. <own> is
 * the supervisor's cgroup, which is the root of the cgroup mount unless an init
 * system gave the supervisor another.
 *
 * The cgroups serve for the accounting of each daemon, for attaching the
 * network probes, and for killing a stuck child with all its descendants.
 * Without cgroup2, or without the right to use it, everything else works, and
 * one log line says so.
 */
#ifndef RAFTFS_SUPERVISOR_CGROUPS_H
#define RAFTFS_SUPERVISOR_CGROUPS_H

#include "supervisor/core/order.h"

struct cgroups {
	char path[1024];	/* the node's directory; "" without cgroups */
	int lock_fd;		/* that directory, locked with flock(2) */
	int fd[ORDER_CHILDREN]; /* the children's directories, or -1 */
	char warning[256];	/* why there are no cgroups, or "" */
};

/* Makes the cgroups. It never fails: a problem is logged and noted in
 * groups->warning. `names` are the names of the children's directories. */
void cgroups_open(struct cgroups *groups, const char *self,
		  const char *const names[ORDER_CHILDREN]);

/* Sends SIGKILL to all processes in the child's cgroup. Does nothing if the
 * child has no cgroup. */
void cgroups_kill(const struct cgroups *groups, enum order_child which);

/* Remove the directories; the children must be gone. */
void cgroups_close(struct cgroups *groups,
		   const char *const names[ORDER_CHILDREN]);

#endif
