/* `raftfs-raftd --recover`: creates a new Raft log that continues from a
 * checkpoint in the object store.
 *
 * The result looks like the disk of a node that has just taken a snapshot and
 * dropped its log. Index, term and time stamps go on from the checkpoint. The
 * only member is this node. The cluster gets a new random identity (its
 * lineage), so no node of the old cluster is accepted.
 */
#ifndef RAFTFS_RAFTD_RECOVER_H
#define RAFTFS_RAFTD_RECOVER_H

#include <stdio.h>

#include "common/err.h"
#include "common/config/config.h"

/* Makes the folder "raftd" in the current directory. The checkpoint's manifest
 * (proto/archive.h) is read from `in`. Returns EXIST if the folder is already
 * there. It blocks, and logs its errors. */
RFS_MUST_USE enum rfs_err recover_log(const struct config *config, FILE *in);

#endif
