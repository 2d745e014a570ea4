/* The exit codes of raftfs(1), which also grade the health of a cluster. */
#ifndef RAFTFS_COMMON_OUTPUT_EXIT_CODE_H
#define RAFTFS_COMMON_OUTPUT_EXIT_CODE_H

enum cli_exit {
	CLI_OK = 0,	/* done; for `raftfs status`, healthy */
	CLI_FAILED = 1, /* not done; for `raftfs status`, degraded */
	CLI_USAGE = 2,
	CLI_NO_QUORUM = 3, /* no leader, or no majority */
	CLI_UNREACHABLE = 4,
};

#endif
