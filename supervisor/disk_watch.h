/* Watches the disk of data_dir. raftd and storaged die with that disk, so only
 * the supervisor can name it as the cause. */
#ifndef RAFTFS_SUPERVISOR_DISK_WATCH_H
#define RAFTFS_SUPERVISOR_DISK_WATCH_H

#include <ev.h>
#include <sys/types.h>

#include "common/config/node_disk.h"
#include "proto/control.pb-c.h"

struct disk_watch {
	struct node_disk_fault fault;
	char device[NODE_DISK_DEVICE_BYTES];	   /* of fault.dir */
	char chunk_device[NODE_DISK_DEVICE_BYTES]; /* as at the start; or "" */
	DistributedFs__DiskFailure reply;
	/* A write may hang, so a process of its own tries it; 0 if none runs.
	 */
	pid_t tester_pid;
	ev_io tested; /* watches the pipe from that process */
	/* Called when `fault` has begun, changed or ended. */
	void (*changed)(void *ctx);
	void *ctx;
	struct ev_loop *loop;
	const struct config *config;
};

void disk_watch_init(struct disk_watch *watch, struct ev_loop *loop,
		     const struct config *config, void (*changed)(void *ctx),
		     void *ctx);

/* Call it every few seconds. It writes nothing to a disk without a fault. */
void disk_watch_look(struct disk_watch *watch);

/* Begins a test with a write, as after a daemon has failed. */
void disk_watch_test(struct disk_watch *watch);

/* Sets the fields about disks. They point into `watch`. */
void disk_watch_fill(struct disk_watch *watch,
		     DistributedFs__SupervisorStatus *status);

#endif
