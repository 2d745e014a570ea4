/* Views, for the programs of this tree. */
#ifndef RAFTFS_CLIENT_LIB_VIEW_H
#define RAFTFS_CLIENT_LIB_VIEW_H

#include "client/lib/raftfs.h"

/* Like raftfs_view_open(), and gives the stamp of the view's entry. Stamps rise
 * with the log; cluster time can be set back. */
RFS_MUST_USE enum rfs_err view_open_stamped(struct raftfs *fs,
					    struct raftfs_view *view,
					    int64_t *stamp_ns);

#endif
