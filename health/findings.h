/* The state that the checks of health.c share: the answers of the daemons, the
 * quorum, and the faults found so far. Pure. */
#ifndef RAFTFS_HEALTH_FINDINGS_H
#define RAFTFS_HEALTH_FINDINGS_H

#include "health/verdict.h"

struct findings {
	const struct collect_nodes *nodes;
	const char *target;
	char raftfs[CONFIG_PATH_MAX + 16]; /* "raftfs -d run", for advice */
	struct verdict *verdict;
	uint32_t size;	/* of the cluster: its voters */
	uint32_t alive; /* those known to take part in consensus */
	uint32_t away;	/* of those: witnesses that are too far behind */
	const DistributedFs__RaftStatus *newest; /* by its members; or NULL */
	const DistributedFs__RaftStatus *leader;
	const char *leader_name;
	bool degraded; /* by a fault that is neither a notice nor muted */
	struct verdict_fault overflow;
};

/* Add a fault of that node ("": of the cluster); the caller writes its texts.
 * Never NULL: a fault that does not fit is only counted. */
struct verdict_fault *findings_add(struct findings *found, enum fault_code code,
				   const char *node);

/* Name the first paths of file_count files in a fault. */
void findings_name_files(struct verdict_fault *fault, char *const *paths,
			 size_t path_count, uint64_t file_count);

/* False for a node that was removed or is not added yet. */
bool findings_is_member(const struct findings *found, const char *node);

bool findings_is_witness(const struct findings *found, const char *node);

/* A witness for which no write waits: its link and disk may be slow. */
bool findings_is_standby(const struct findings *found, const char *node);

/* Its disk has no log: it waits for the other founders, or has lost one. */
bool findings_has_no_log(const DistributedFs__RaftStatus *raft);

/* Format into an array; a text that is too long is cut. */
#define SAY(field, ...) findings_say(field, sizeof(field), __VA_ARGS__)
void findings_say(char *to, size_t bytes, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

#endif
