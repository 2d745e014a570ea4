/* The cluster and the history to which a client belongs (rule M10, MOUNT.md).
 *
 *	NEW    An answer names a lineage or an entry: BOUND.
 *	BOUND  A foreign node answers: DOUBT, or LOST without other nodes.
 *	DOUBT  A node of its own answers: BOUND. None does for 10 s: LOST.
 *	LOST   This state is final.
 *
 * Each request names what the client has learned, so a foreign node executes
 * none (storaged/core/session/landmarks.h). Times are of the raw clock.
 */
#ifndef RAFTFS_CLIENT_LIB_CORE_BELONGING_H
#define RAFTFS_CLIENT_LIB_CORE_BELONGING_H

#include <stdbool.h>
#include <stdint.h>

#include "common/log_point.h"
#include "common/units.h"
#include "proto/files.pb-c.h"

#define BELONGING_DOUBT_NS (10 * NS_PER_SEC)

/* Each request names this cluster and log entry; 0: not known. */
struct belonging_mark {
	uint64_t lineage;
	struct log_point seen;
};

/* It lies in memory that outlives the process, so its layout is fixed. A crash
 * during a store leaves the other mark in use. */
struct belonging_saved {
	_Atomic uint64_t in_use;
	struct belonging_mark marks[2];
};

_Static_assert(sizeof(struct belonging_saved) == 72, "the layout is fixed");

/* Zero at first. */
struct belonging {
	struct belonging_mark mark;
	struct belonging_saved *saved; /* may be NULL */
	int64_t doubt_ns;	       /* when the doubt began; 0: none */
	int64_t refused_ns;	       /* when a foreign node last answered */
	bool is_lost;
};

/* Continues with what an earlier process has saved, and saves from now on. */
void belonging_attach(struct belonging *belonging,
		      struct belonging_saved *saved);

void belonging_name(const struct belonging_mark *mark,
		    DistributedFs__FileRequest *request);

/* Is a node with this lineage of another cluster? With 0 it cannot tell. */
bool belonging_excludes(const struct belonging_mark *mark, uint64_t lineage);

/* Learns from an answer. False: it is from another cluster or history, and the
 * host calls belonging_met_foreign(). */
bool belonging_take(struct belonging *belonging,
		    const DistributedFs__FileReply *reply);

/* A node of the client's own cluster has answered. */
void belonging_met_own(struct belonging *belonging);

/* has_others: the client knows further nodes. True: it is lost from now on. */
bool belonging_met_foreign(struct belonging *belonging, bool has_others,
			   int64_t now_ns);

#endif
