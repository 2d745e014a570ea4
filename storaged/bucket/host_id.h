/* Computes a node's "home": a hash that identifies the host and the directory
 * in which the node keeps its data. If the home has changed, the node may
 * belong to a copy of the cluster, which must not delete the original's objects
 * (generation.h). */
#ifndef RAFTFS_STORAGED_BUCKET_HOST_ID_H
#define RAFTFS_STORAGED_BUCKET_HOST_ID_H

#include <stdint.h>

#define HOST_ID_FILE "/etc/machine-id"

/* Returns a hash, never 0, that identifies the host and the node's data
 * directory. The hash survives a reboot. It differs for a copy of the
 * directory, for another path, and for another content of host_file, which may
 * be absent. The replicated state stores the hash, so its calculation must
 * never change. */
uint64_t host_id_of(const char *data_dir, const char *host_file);

#endif
