/* -o hard: requests wait for the cluster without a time limit.
 *
 * Such a wait still ends in two cases. The option `timeout` applies again once
 * the mount is ending, so that a signal or a forced unmount ends the process.
 * And a killed program stops waiting; its cached data stays.
 *
 * FUSE_INTERRUPT cannot tell that a program was killed: Linux sends it once,
 * for any signal, and programs do not expect EINTR from stat(2) or fsync(2). So
 * the waiting thread looks at the signals of its caller.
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

/* Call when the mount serves no more requests. From now on the time limit
 * applies again, and has_ended() is no longer called. */
void hard_end(void);

/* Returns true if a request of `asker` should stop waiting for the cluster,
 * because the program was killed or the mount is ending. `call` is the call to
 * the node that would then fail; NULL if only the program's FUSE request would
 * fail. This function is slow, so call it only after having waited. */
bool hard_gives_up(const struct asker *asker, const struct call *call);

#endif
