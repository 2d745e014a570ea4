/* The newest format of log commands that was ever applied here.
 *
 * It gives the cluster's version (log/version.h). A node that cannot apply a
 * command stops there.
 *
 * The format is kept in a record of the host (KV_HOST_PREFIX), which is written
 * in the same transaction as the entry.
 */
#ifndef RAFTFS_STORAGED_DISK_FORMAT_H
#define RAFTFS_STORAGED_DISK_FORMAT_H

#include <stdint.h>

#include "storaged/core/record/kv.h"

#define FORMAT_KEY 0xfe

/* All nodes apply this format: it is that of RAFTFS_OLDEST_PEER. */
#define FORMAT_OLDEST 26u
/* A new cluster has at least this version. Later formats only add speed. */
#define FORMAT_FOUNDING 27u

/* Returns 0 if no format is recorded. */
uint32_t format_load(struct kv *kv);

/* Records the format of a command that is being applied, if it is newer than
 * *newest. Initialize *newest with format_load(). */
void format_note(struct kv *kv, struct bytes command, uint32_t *newest);

#endif
