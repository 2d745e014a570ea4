/* Binds a client to one cluster, and to one history of that cluster's log. The
 * client's inode numbers, sessions and log indexes would mean something else in
 * another (M10 in MOUNT.md). A cluster is identified by its *lineage*, a random
 * number. A node of another cluster or history is *foreign*.
 *
 *	NEW    An answer names a lineage or an entry: BOUND.
 *	BOUND  A foreign node answers: DOUBT, or LOST without other nodes.
 *	DOUBT  A node of its own answers: BOUND. None does for 10 s: LOST.
 *	LOST   This state is final.
 *
 * Each request names the lineage and the latest log entry that the client has
 * seen, so a foreign node executes no request
 * (storaged/core/session/landmarks.h). Times are of the raw clock.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_BELONGING_H
#define RAFTFS_CLIENT_LIB_CORE_BELONGING_H

#include <stdbool.h>
#include <stdint.h>

#include "common/log_point.h"
#include "common/units.h"
#include "proto/files.pb-c.h"

#define BELONGING_DOUBT_NS (10 * NS_PER_SEC)

/* Identifies a client's cluster and its history: the cluster's random id
 * (lineage), and the latest log entry that the client has seen. Each request
 * names both. They are 0 while unknown. */
struct belonging_mark {
	uint64_t lineage;
	struct log_point seen;
};

/* A copy of struct belonging_mark in memory that outlives the process, so its
 * layout is fixed. `in_use` selects one of two slots, so a crash while one slot
 * is written leaves the other valid. */
struct belonging_saved {
	_Atomic uint64_t in_use;
	struct belonging_mark marks[2];
};

_Static_assert(sizeof(struct belonging_saved) == 72, "the layout is fixed");

/* The cluster to which a client is bound, and whether it was replaced. The
 * struct starts zeroed. */
struct belonging {
	struct belonging_mark mark;
	/* A copy of `mark` that survives a crash of the process; may be NULL.
	 */
	struct belonging_saved *saved;
	/* The time since which all answers have come from nodes of another
	 * cluster or log history; 0 if the last answer came from the client's
	 * own cluster. */
	int64_t doubt_ns;
	/* When a node of another cluster or history last answered. */
	int64_t refused_ns;
	bool is_lost;
};

/* Loads the cluster's id and the latest log entry from *saved, where an earlier
 * process has left them. Keeps *saved up to date from now on. */
void belonging_attach(struct belonging *belonging,
		      struct belonging_saved *saved);

void belonging_name(const struct belonging_mark *mark,
		    DistributedFs__FileRequest *request);

/* Returns true if a node with this lineage belongs to another cluster. Returns
 * false if either lineage is 0, which means unknown. */
bool belonging_excludes(const struct belonging_mark *mark, uint64_t lineage);

/* Updates the known cluster and log entry from an answer. Returns false if the
 * answer is from another cluster or history; the caller then calls
 * belonging_met_foreign(). */
bool belonging_take(struct belonging *belonging,
		    const DistributedFs__FileReply *reply);

/* Call when a node of the client's own cluster has answered. */
void belonging_met_own(struct belonging *belonging);

/* Call when a node of another cluster or history has answered. has_others says
 * that the client knows further nodes to try. Returns true if the client now
 * gives its own cluster up as lost. */
bool belonging_met_foreign(struct belonging *belonging, bool has_others,
			   int64_t now_ns);

#endif
