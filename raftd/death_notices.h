/* Checks death notices: signed UDP datagrams on raft_port, by which a node's
 * supervisor reports that its raftd has died (proto/death.h). Also keeps the
 * latest disk notice of each node (proto/disk_notice.h). */
#ifndef RAFTFS_RAFTD_DEATH_NOTICES_H
#define RAFTFS_RAFTD_DEATH_NOTICES_H

#include <stdint.h>

#include "common/config/config.h"
#include "proto/control.pb-c.h"
#include "raftd/roster.h"

/* Called for a valid notice: the node's supervisor has signed, for this
 * cluster, that this incarnation (run) of its raftd is dead. The callee checks
 * whether it knows that incarnation. term_led is the term that the raftd led
 * when it died; 0 if it did not lead. */
typedef void death_notices_read(void *ctx, uint32_t node, uint64_t incarnation,
				uint64_t term_led);

/* The owner sets the first four fields; the others begin as zero. */
struct death_notices {
	const struct config *config;
	const struct roster *roster; /* its keys verify the notices */
	death_notices_read *read;
	void *ctx;
	int64_t second_began_ns;
	unsigned int checks;
	struct death_notices_disk {
		uint32_t node;
		int64_t came_raw_ns;
		DistributedFs__SupervisorStatus *status; /* NULL: unused */
	} disks[CONFIG_NODES_MAX];
};

/* Calls `read` if the datagram is a valid death notice. */
void death_notices_take(struct death_notices *notices, const uint8_t *image,
			size_t bytes);

/* Returns the node's disk notice, or NULL if no recent one has come. It is
 * valid until the next death_notices_take(). */
DistributedFs__SupervisorStatus *
death_notices_disk(const struct death_notices *notices, uint32_t node);

void death_notices_fini(struct death_notices *notices);

#endif
