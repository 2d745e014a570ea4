/* The state that the health checks share: the answers of the daemons, the
 * number of live voters, and the faults found so far. The functions do no I/O.
 */
#ifndef RAFTFS_HEALTH_FINDINGS_H
#define RAFTFS_HEALTH_FINDINGS_H

#include <string.h>

#include "health/verdict.h"

struct findings {
	const struct collect_nodes *nodes;
	const char *target;
	/* The start of each command that is suggested to the user, for example
	 * "raftfs -d run". */
	char raftfs[CONFIG_PATH_MAX + 16];
	struct verdict *verdict;
	uint32_t size;	/* the number of voters in the cluster */
	uint32_t alive; /* voters that are known to take part in consensus */
	/* How many voters in `alive` have a failed disk, or are witnesses
	 * (nodes that normally keep no file data) that lag too far behind. */
	uint32_t away;
	/* The status with the newest list of members, or NULL. */
	const DistributedFs__RaftStatus *newest;
	const DistributedFs__RaftStatus *leader;
	const char *leader_name;
	/* True if there is a fault that is neither a notice nor muted. */
	bool degraded;
	struct verdict_fault overflow;
};

/* Adds a fault of `node`, or of the cluster if `node` is "". The caller writes
 * the fault's texts. Never returns NULL: a fault that does not fit into the
 * verdict is only counted. */
struct verdict_fault *findings_add(struct findings *found, enum fault_code code,
				   const char *node);

/* Lists `paths` in a fault. They are the first path_count of the file_count
 * files that the fault affects. */
void findings_name_files(struct verdict_fault *fault, char *const *paths,
			 size_t path_count, uint64_t file_count);

/* Returns true if the node is a member of the cluster, and false if it was
 * removed or is not added yet. */
bool findings_is_member(const struct findings *found, const char *node);

/* Returns true if the node has the fault DISK_FAILED. What it still reports
 * about its room and its copies is then out of date. */
bool findings_has_failed_disk(const struct findings *found, const char *node);

bool findings_is_witness(const struct findings *found, const char *node);

/* Returns true if the node is a witness (a voter that normally keeps no file
 * data), and no write needs its answer at present. The link and the disk of
 * such a witness may be slow. */
bool findings_is_standby(const struct findings *found, const char *node);

/* Returns true if the node's disk has no Raft log. Either the node waits for
 * the other nodes to found a new cluster, or it has lost its log. */
bool findings_has_no_log(const DistributedFs__RaftStatus *raft);

/* Format into an array; a text that is too long is cut. */
#define SAY(field, ...) findings_say(field, sizeof(field), __VA_ARGS__)
/* Like SAY(), but appends to the text that the array has. */
#define SAY_MORE(field, ...)                                                   \
	findings_say((field) + strlen(field), sizeof(field) - strlen(field),   \
		     __VA_ARGS__)
void findings_say(char *to, size_t bytes, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

#endif
