/* -o hard: requests wait for the cluster without a time limit.
 *
 * Such a wait still ends in two cases. The option timeout counts again once the
 * mount ends, so that a signal or a forced unmount ends the process. And a
 * killed program stops waiting; its cached data stays.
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

struct asker;
struct call;
struct raftfs;

/* Says whether a signal or an unmount has ended the mount. Any thread calls it.
 */
typedef bool hard_has_ended(void *ctx);

/* Removes the time limit of fs. Call it before requests are served. */
void hard_start(struct raftfs *fs, hard_has_ended *has_ended, void *ctx);

/* No more requests are served: the time limit counts again, from now on, and
 * has_ended() is no longer asked. */
void hard_end(void);

/* Should the wait for this asker end? `call` is the one that would fail, or
 * NULL if only the caller's request would. This is slow, so ask only after a
 * wait.
 */
bool hard_gives_up(const struct asker *asker, const struct call *call);

#endif
