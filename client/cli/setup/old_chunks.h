/* Lets a joining host keep the chunks (file data) that an earlier node has left
 * on its disk (STORAGE.md D24).
 *
 * The host says which node had the chunks, and the cluster decides whether they
 * stay (storaged/enroll/join_rules.c). The new node then verifies each chunk by
 * its hash.
 */
#ifndef RAFTFS_CLIENT_CLI_SETUP_OLD_CHUNKS_H
#define RAFTFS_CLIENT_CLI_SETUP_OLD_CHUNKS_H

#include "client/cli/setup/newhost.h"
#include "proto/enroll.pb-c.h"

#define OLD_CHUNKS_IN_DATA_DIR "storaged/chunks"

struct old_chunks {
	char dir[CONFIG_PATH_MAX + 32];
	/* Says which node had the chunks, for the join request. It points to
	 * the fields below. origin.node is 0 if there are no old chunks. */
	DistributedFs__OldChunks origin;
	char cluster[CONFIG_NAME_MAX];
	uint8_t keys[CONFIG_NODES_MAX][CONFIG_KEY_BYTES];
};

/* Looks for old chunks in the directory that the new node will use. Writes
 * nothing. */
void old_chunks_find(const struct newhost *host, struct old_chunks *old);

/* Hands the old chunks over to the newly configured node, which must not run
 * yet. Returns an exit code, and prints the reason of a failure. */
RFS_MUST_USE int old_chunks_adopt(const struct newhost *host);

#endif
