/* Tells the node which users and programs work on which paths of this mount,
 * while raftfs top watches (storaged/request/load.h).
 *
 * It counts the kernel's requests. So it does not matter whether a cache, a
 * delegation or a chunk's descriptor answers them, or who sends the data later.
 *
 * A process has one mount, so the state is global.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_LOAD_REPORTS_H
#define RAFTFS_CLIENT_MOUNT_FILE_LOAD_REPORTS_H

#include "client/mount/cache/inodes.h"

/* Starts counting requests and reporting them. Call it before any thread reads
 * requests. Both arguments must stay valid until load_reports_stop(). */
void load_reports_start(struct raftfs *fs, struct inodes *inodes);
void load_reports_stop(void);

#endif
