/* A process that serves the file behind the mount's loop device (rules
 * M14 and M15, MOUNT.md). That file is the root of a second FUSE mount, which
 * no mount table shows. It has only zeros.
 *
 * A write of that file is a sync (base/sync_page.h). The syncer asks the mount
 * to commit, and then answers the write. An unanswered write would block each
 * sync(2) of the host, and its suspend. So the syncer is a process of its own,
 * which keeps the time limit also if the mount's process is frozen or hangs.
 *
 * The syncer ends with the program that has started it. The mount and its
 * watcher keep the connection open, and the next syncer answers the open write.
 */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_SYNCER_H
#define RAFTFS_CLIENT_MOUNT_SETUP_SYNCER_H

#include <stdbool.h>
#include <stdint.h>

#define SYNCER_NAME	   "raftfs-syncer" /* its argv[0] */
#define SYNCER_WRITE_BYTES 65536u	   /* the longest read or write */

/* The syncer sends this to the mount, which returns it after the commit. */
struct syncer_message {
	uint64_t id;
	uint32_t is_committed;
	uint32_t unused;
};

/* Starts a syncer, which replaces any earlier one. `context_fd` is -1, or the
 * result of fspick(2) for a new mount. Returns a SOCK_SEQPACKET socket to the
 * syncer, or -1 with errno set. The syncer ends when that socket is closed. */
int syncer_start(int context_fd);

/* The syncer's main(). */
int syncer_main(int argc, char **argv);

#endif
