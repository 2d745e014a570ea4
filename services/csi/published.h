/* Saves the request that has published a volume at a path, for a later repair.
 *
 * The request is kept in an extended attribute of the path's parent directory.
 * There it outlives the driver, and unlike a file it cannot keep a kubelet from
 * removing that directory. Any thread, but one at a time for a path.
 */
#ifndef RAFTFS_SERVICES_CSI_PUBLISHED_H
#define RAFTFS_SERVICES_CSI_PUBLISHED_H

#include "proto/csi.pb-c.h"

/* Saves the request in an extended attribute of the parent of its target path,
 * without its secrets. A failure is logged. */
void published_save(const Csi__Publish *request);

/* Returns the saved request, or NULL if there is none. Free the request with
 * arena_free(). */
Csi__Publish *published_load(const char *target);

void published_remove(const char *target);

#endif
