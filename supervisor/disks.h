/* Watches the disk of data_dir. raftd and storaged die with that disk, so only
 * the supervisor can name it as the cause. */
#ifndef RAFTFS_SUPERVISOR_DISKS_H
#define RAFTFS_SUPERVISOR_DISKS_H

#include <ev.h>
#include <sys/types.h>

#include "common/config/node_disk.h"
#include "proto/control.pb-c.h"

struct disks {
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

void disks_init(struct disks *disks, struct ev_loop *loop,
		const struct config *config, void (*changed)(void *ctx),
		void *ctx);

/* Call it every few seconds. It writes nothing to a disk without a fault. */
void disks_look(struct disks *disks);

/* Begins a test with a write, as after a daemon has failed. */
void disks_test(struct disks *disks);

/* Sets the fields about disks. They point into `disks`. */
void disks_fill(struct disks *disks, DistributedFs__SupervisorStatus *status);

#endif
