/* Asks the cluster which copies of file data exist, for the commands `scrub`,
 * `members` and `objects`. Each function that returns an exit code prints the
 * reason of a failure. */
#ifndef RAFTFS_CLIENT_CLI_ADMIN_COPIES_H
#define RAFTFS_CLIENT_CLI_ADMIN_COPIES_H

#include <stdio.h>

#include "client/cli/cli.h"
#include "health/collect.h"

/* Send the request, and show the progress on stderr until is_over() accepts a
 * report. Free *reply with collect_free() after CLI_OK. A timeout_ns of 0 means
 * no limit. */
RFS_MUST_USE int
copies_await(struct cli *cli, const char *what,
	     DistributedFs__CopiesRequest request, int64_t timeout_ns,
	     bool (*is_over)(const DistributedFs__CopiesReport *report),
	     DistributedFs__ControlReply **reply);

/* Prints the paths of the files that `wanted` selects, one on each line. If
 * `wanted` is NULL, it prints the files that have data in damaged objects.
 * `count` may be NULL. */
RFS_MUST_USE int copies_list_files(struct cli *cli, const char *what,
				   const DistributedFs__CopiesRequest *wanted,
				   FILE *out, uint64_t *count);

struct copies_removal {
	const char *what; /* begins each message, such as "members remove n1" */
	uint32_t id;
	const char *name;
	bool is_replaced;
	bool is_unlinked; /* the leader is not connected to this node */
	bool is_forced;
	int64_t timeout_ns;
};

/* Checks that the removal of a node loses no file data. Returns CLI_OK if the
 * node may leave. Sets *loses_data if the removal does lose data, and is
 * allowed only because it is forced. */
RFS_MUST_USE int copies_check_removal(struct cli *cli,
				      const struct copies_removal *removal,
				      bool *loses_data);

#endif
