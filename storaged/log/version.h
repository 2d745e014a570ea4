/* The cluster's version: the format of log commands that nodes may propose.
 *
 * The version is the newest format in the log (disk/format.h), but at least
 * COMMAND_VERSION_OLDEST. So it never falls. When all members can apply a newer
 * format, the leader raises the version by proposing one entry of that format.
 * The leader raises a new or older log to the lowest version at once, without
 * waiting for absent members.
 * docs/internals/COMPATIBILITY.md has the reasons. */
#ifndef RAFTFS_STORAGED_LOG_VERSION_H
#define RAFTFS_STORAGED_LOG_VERSION_H

#include "proto/control.pb-c.h"
#include "storaged/log/submit.h"

struct version {
	const struct runtime *rt;
	const struct state *state;
	const struct members *members;
	const struct cluster *cluster;
	struct submit *submit;
	struct read_barrier *read_barrier;

	/* The fields below are private, and zero at first. */
	bool awaits_barrier;
	struct submit_once raising;
};

/* On the leader, proposes a newer version (format of log commands) for the
 * cluster once all members can apply it. Call it on each tick, and when log
 * entries arrive. */
void version_look(struct version *version);

/* Fills in the fields of *status that describe the cluster's version. The
 * strings are valid until the next call. */
void version_report(const struct version *version,
		    DistributedFs__StorageStatus *status);

#endif
