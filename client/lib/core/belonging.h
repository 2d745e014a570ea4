/* Binds a client to one history of one cluster, because its inode numbers,
 * sessions and log indexes would mean something else in another (M10 in
 * MOUNT.md). A node of another cluster or history is *foreign*.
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

/* The cluster and the log entry that each request names; 0 while unknown. */
struct belonging_mark {
	uint64_t lineage;
	struct log_point seen;
};

/* A copy of the mark in memory that outlives the process, so its layout is
 * fixed. A crash while one mark is written leaves the other mark in use. */
struct belonging_saved {
	_Atomic uint64_t in_use;
	struct belonging_mark marks[2];
};

_Static_assert(sizeof(struct belonging_saved) == 72, "the layout is fixed");

/* Zero at first. */
struct belonging {
	struct belonging_mark mark;
	struct belonging_saved *saved; /* may be NULL */
	/* When the doubt began; 0 without doubt. */
	int64_t doubt_ns;
	int64_t refused_ns; /* when a foreign node last answered */
	bool is_lost;
};

/* Continues with what an earlier process has saved, and saves from now on. */
void belonging_attach(struct belonging *belonging,
		      struct belonging_saved *saved);

void belonging_name(const struct belonging_mark *mark,
		    DistributedFs__FileRequest *request);

/* Returns true if a node with this lineage belongs to another cluster. Returns
 * false if either lineage is 0, which means unknown. */
bool belonging_excludes(const struct belonging_mark *mark, uint64_t lineage);

/* Updates the mark from an answer. Returns false if the answer is from another
 * cluster or history; the host then calls belonging_met_foreign(). */
bool belonging_take(struct belonging *belonging,
		    const DistributedFs__FileReply *reply);

/* A node of the client's own cluster has answered. */
void belonging_met_own(struct belonging *belonging);

/* A foreign node has answered. has_others says that the client knows further
 * nodes. Returns true if the state becomes LOST. */
bool belonging_met_foreign(struct belonging *belonging, bool has_others,
			   int64_t now_ns);

#endif
