/* The home of a node: a number for the place where its data lies. A node whose
 * home has changed may belong to a copy of the cluster (generation.h). */
#ifndef RAFTFS_STORAGED_BUCKET_HOST_ID_H
#define RAFTFS_STORAGED_BUCKET_HOST_ID_H

#include <stdint.h>

#define HOST_ID_FILE "/etc/machine-id"

/* It stays over a reboot. It differs in a copy of the directory, at another
 * path, and with another content of host_file, which may be absent. Never 0.
 * It is stored in the catalog, so the calculation is for ever. */
uint64_t host_id_of(const char *data_dir, const char *host_file);

#endif
