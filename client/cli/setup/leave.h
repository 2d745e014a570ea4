/* The steps of `raftfs leave` that `init` and `join` use too. All return an
 * exit code. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_LEAVE_H
#define RAFTFS_CLIENT_CLI_SETUP_LEAVE_H

#include "client/cli/setup/newhost.h"

/* With --force on a terminal, asks the user to confirm before a running node
 * leaves its cluster. */
RFS_MUST_USE int leave_confirm(const struct cli *cli,
			       const struct newhost *host);

struct leave_outcome {
	bool is_clone;
	/* The cluster may still list this host as a member or client. */
	bool is_listed;
};

/* Take the configured host out of its cluster. The host itself is unchanged.
 * With is_forced it goes on even if the cluster would lose data, refuses, or
 * does not answer. */
RFS_MUST_USE int leave_begin(struct cli *cli, const struct newhost *host,
			     bool is_forced, struct leave_outcome *outcome);

/* Stops the host's service, and sets its data, keys and configuration aside. A
 * new key from newhost_next_key() stays. With host->is_replaced, the
 * configuration also stays in place, for newhost_write(). */
RFS_MUST_USE int leave_finish(const struct newhost *host,
			      const struct leave_outcome *outcome);

/* Runs the whole `raftfs leave`, for a host after newhost_open(). The host need
 * not be configured. */
RFS_MUST_USE int leave_host(struct cli *cli, const struct newhost *host,
			    bool is_forced);

/* Moves the node's files in data_dir, and its chunks in chunk_dir, into a new
 * directory "old-TIME" in each. The files stay on their disks, so this is quick
 * and needs no space. Fails while a node uses data_dir. A chunk_dir whose label
 * does not name this host's node is left alone, unless host->clears_chunk_dir
 * is set. */
RFS_MUST_USE int leave_set_aside(const struct newhost *host, bool keeps_chunks);

#endif
