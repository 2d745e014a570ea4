/* The UDP socket on raft_port. It carries the supervisors' notices that a raftd
 * has died or a disk has failed, and the probes that measure links. */
#ifndef RAFTFS_RAFTD_DATAGRAMS_H
#define RAFTFS_RAFTD_DATAGRAMS_H

#include <ev.h>
#include <stdint.h>

#include "common/config/config.h"
#include "proto/disk_notice.h"

#define DATAGRAMS_FRONT_BYTES DISK_NOTICE_BYTES_MAX

struct datagrams;

/* Called for each datagram, whose sender is not authenticated. `image` is
 * borrowed, and cut to DATAGRAMS_FRONT_BYTES. wall_ns is the time at which the
 * kernel received it. */
typedef void datagrams_read(void *ctx, const uint8_t *image, size_t bytes,
			    int64_t wall_ns);

/* Returns NULL if the socket cannot be bound (logged), or memory is short. */
struct datagrams *datagrams_new(struct ev_loop *ev,
				const struct config_node *self,
				datagrams_read *read, void *ctx);

/* The socket, for sending. It does not block. */
int datagrams_fd(const struct datagrams *datagrams);

void datagrams_free(struct datagrams *datagrams); /* may be NULL */

#endif
