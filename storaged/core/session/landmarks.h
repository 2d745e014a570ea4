/* Decides whether a client has used another cluster, or another history of this
 * one (rule M10, MOUNT.md). Its inode numbers would mean other files here.
 *
 * A client names the lineage and the latest entry of which a node has told it.
 * A new cluster, a rescue and a recovery from the bucket have a new lineage. A
 * cluster that went back to disk images keeps its lineage, so the node compares
 * the entry with *landmarks*: entries of its own history. Index, term and stamp
 * rise together in one log (I4). A history that went back continues in a new
 * term, so the entries on both sides of each change of term are landmarks.
 *
 * An older client names neither. It is foreign if it names a session or a log
 * index that this cluster has never given.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_LANDMARKS_H
#define RAFTFS_STORAGED_CORE_SESSION_LANDMARKS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/log_point.h"

#define LANDMARKS_MAX 256u
/* Only a young cluster is asked for the sessions of its predecessor. */
#define LANDMARKS_SESSION_INDEXES (1u << 20)

/* Zero at first. */
struct landmarks {
	uint64_t lineage; /* 0: not known, or the cluster has none */
	struct log_point latest;
	struct log_point points[LANDMARKS_MAX]; /* a ring */
	uint64_t added_count;
	/* A bit for each log index whose entry has opened no session. */
	uint8_t is_no_session[LANDMARKS_SESSION_INDEXES / 8];
};

/* The cluster and log entry that a request's client has seen; 0: none. */
struct landmarks_claim {
	uint64_t lineage;
	struct log_point seen;
	/* These count only without the two above. */
	uint64_t session;
	uint64_t known_index;
};

enum landmarks_verdict {
	LANDMARKS_OWN,
	LANDMARKS_UNSURE, /* this node may be behind */
	LANDMARKS_OTHER_CLUSTER,
	LANDMARKS_OTHER_HISTORY,
	LANDMARKS_NEVER_GIVEN,
};

/* The state has this entry. */
void landmarks_reach(struct landmarks *landmarks, struct log_point point);

/* The entry with this index has opened no session. */
void landmarks_note_no_session(struct landmarks *landmarks, uint64_t index);

/* is_current: the node has passed a read barrier since the request came. */
enum landmarks_verdict landmarks_judge(const struct landmarks *landmarks,
				       const struct landmarks_claim *claim,
				       uint64_t applied_index, bool is_current);

#endif
