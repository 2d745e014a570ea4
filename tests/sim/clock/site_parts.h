/* The internal interfaces between the files that implement site.h, the
 * simulation of whole hosts. */
#ifndef RAFTFS_TESTS_SIM_CLOCK_SITE_PARTS_H
#define RAFTFS_TESTS_SIM_CLOCK_SITE_PARTS_H

#include "tests/sim/clock/site.h"
#include "tests/sim/daemon/replace.h"

/* The host whose code runs. Each call into the product sets it first. */
extern struct site_host *site_running;

static inline bool site_is_paused(const struct site_host *host)
{
	return host->site->utc_ns < host->paused_until_ns;
}

static inline const char *site_server_address(const struct site *site)
{
	return site->is_public ? SITE_PUBLIC_ADDRESS : SITE_SERVER_ADDRESS;
}

/* -- site_kernel.c -- */

void site_kernel_boot(struct site_host *host, int64_t wall_ns);
void site_kernel_pass(struct site_host *host, int64_t by_ns);

/* -- site_loop.c -- */

/* The caller frees the loop with free(). */
struct ev_loop *site_loop_new(void);
/* Returns the raw time of the next timer, or INT64_MAX if there is none. */
int64_t site_loop_due_ns(const struct ev_loop *loop);
void site_loop_run_timers(struct site_host *host);
/* Calls the watcher of this descriptor, if there is one. */
void site_loop_readable(struct site_host *host, int fd);

/* -- site_net.c -- */

void site_net_reset(void);
void site_net_unplug(const struct site_host *host);
/* Returns UTC at the next arrival, or INT64_MAX if no datagram is under way. */
int64_t site_net_due_ns(void);
void site_net_deliver(struct site *site);

/* -- site_node.c -- */

/* Starts the simulated raftd and storaged, and gives their shared-memory pages
 * to the host's timesyncd. */
void site_node_start(struct site_host *host);
void site_node_stop(struct site_host *host);
bool site_node_set_date(struct site_host *host,
			const DistributedFs__ControlRequest *request);
void site_node_free(struct site_host *host);

#endif
