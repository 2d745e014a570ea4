/* The disk of chunk_dir, which most nodes have with --roles, and its faults. It
 * lies inside the node's volume, so it also shares the faults of volume.h.
 *
 *  disk-untouched  D22: a node writes nothing into a bare mount point, or onto
 *                  another node's disk, even if the operator has accepted that
 *  disk-doubted    D22: if one of its disks has gone back to an image from
 *                  before its last start, a node treats all ids as unproven
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_SECOND_DISK_H
#define RAFTFS_TESTS_SIM_DAEMON_SECOND_DISK_H

#include "common/config/config.h"
#include "tests/sim/node.h"

enum second_disk_fault {
	SECOND_DISK_WELL,
	SECOND_DISK_HANGS,
	SECOND_DISK_UNMOUNTED,
	SECOND_DISK_FOREIGN,
	/* Each of the following faults loses data when it ends. */
	SECOND_DISK_DIES, /* an empty disk replaces it */
	/* It returns to the content that it had when the fault began. */
	SECOND_DISK_GOES_BACK,
	SECOND_DISK_STAYS_AHEAD, /* data_dir goes back instead */
};

struct second_disk {
	enum second_disk_fault fault;
	int64_t begun_ns;
	int64_t opened_ns; /* when storaged last started with the disk */
	/* When a disk went back to an image from before opened_ns; 0 if none
	 * has. */
	int64_t went_back_ns;
	bool is_open; /* storaged took the disk at its last start */
};

/* Sets chunk_dir before a start, if the node has such a disk. */
void second_disk_configure(const struct node *node, struct config *config);

/* Call it after storaged's start, even if the start has failed. */
void second_disk_started(const struct node *node);

/* The node must have such a disk, without a fault. */
void second_disk_begin_fault(struct node *node, enum second_disk_fault fault);

/* Ends the fault, with the steps that the manual gives the operator. */
void second_disk_end_fault(struct node *node);

/* Returns true if the node's storaged runs without the disk. */
bool second_disk_is_out(const struct node *node);

#endif
