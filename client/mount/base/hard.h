/* -o hard: requests wait for the cluster without a time limit.
 *
 * Such a wait still ends in two cases. The option timeout counts again once the
 * mount ends, so that a signal or a forced unmount ends the process. And a
 * killed program stops waiting, unless that would lose data of its file.
 *
 * FUSE_INTERRUPT cannot serve for the latter: Linux sends it once, for any
 * signal, and programs do not expect EINTR from stat(2) or fsync(2). So the
 * waiting thread looks at the signals of its caller.
 *
 * A process has one mount. All functions but hard_start() are thread-safe, and
 * do nothing on a soft mount.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_HARD_H
#define RAFTFS_CLIENT_MOUNT_BASE_HARD_H

#include <stdbool.h>

struct fuse_session;
struct raftfs;

/* Removes the time limit of fs. Call it before requests are served. */
void hard_start(struct raftfs *fs, struct fuse_session *session);

/* No more requests are served: the time limit counts again, from now on. Call
 * it before the device is closed. */
void hard_end(void);

bool hard_is_on(void);

/* Has the mount ended, and its time limit passed since? */
bool hard_is_overdue(void);

/* Should this thread stop a wait that it can leave without harm? It is slow, so
 * ask it only every CHANNEL_ASK_NS. */
bool hard_gives_up(void);

#endif
