/* A node's second disk for file data (the option chunk_dir), and its faults.
 * Most nodes have one with --roles. It is a directory inside the node's main
 * simulated disk, so it also shares the faults of volume.h. The invariants:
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
	/* The disk returns to the content that it had when the fault began. */
	SECOND_DISK_GOES_BACK,
	/* The main disk (data_dir) returns to earlier content, while this disk
	 * keeps its own. */
	SECOND_DISK_STAYS_AHEAD,
};

struct second_disk {
	enum second_disk_fault fault;
	int64_t begun_ns;
	int64_t opened_ns; /* when storaged last started with the disk */
	/* The time at which one of the node's two disks was restored from a
	 * copy older than opened_ns; 0 if that has not happened. */
	int64_t went_back_ns;
	/* true if storaged has used the disk since its last start */
	bool is_open;
};

/* Sets the option chunk_dir before storaged starts, if the node has a second
 * disk for file data. */
void second_disk_configure(const struct node *node, struct config *config);

/* Call it after storaged's start, even if the start has failed. */
void second_disk_started(const struct node *node);

/* Begins a fault of the node's second disk. The node must have such a disk,
 * without a fault. */
void second_disk_begin_fault(struct node *node, enum second_disk_fault fault);

/* Ends the fault, with the steps that the manual gives the operator. */
void second_disk_end_fault(struct node *node);

/* Returns true if the node's storaged runs without the disk. */
bool second_disk_is_out(const struct node *node);

#endif
