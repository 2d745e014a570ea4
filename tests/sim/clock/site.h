/* Whole hosts, from the exchanges to the kernel's clock and the NTP port: one
 * or three nodes with one server, and a single host whose server is the first
 * node. That node always leads, and there is no shift. */
#ifndef RAFTFS_TESTS_SIM_CLOCK_SITE_H
#define RAFTFS_TESTS_SIM_CLOCK_SITE_H

#include "common/prng.h"
#include "timesyncd/core/ntp.h"
#include "timesyncd/core/sysclock.h"
#include "timesyncd/core/upstream.h"

#define SITE_NODES  3u
#define SITE_CLIENT SITE_NODES /* its index among the hosts */
#define SITE_HOSTS  (SITE_NODES + 1)

/* A host's options. */
struct site_policy {
	struct sysclock_config steering;
	int64_t void_after_ns; /* 0: not set */
	uint32_t growth_ppb;
	bool serve_local;
};

struct site_host {
	struct site_policy policy;
	int64_t oscillator_ppb;
	int64_t raw_ns, wall_ns;
	struct sysclock_orders kernel;
	int64_t step_count; /* since its start */
	uint64_t boot;

	struct layers layers; /* no timeline: the host is down */
	struct fallback fallback;
	struct aim aim;
	struct sysclock sysclock;
	struct upstream upstream;
	int64_t deadline_ns;
	/* From each node, and then from the server. */
	struct site_answer {
		int64_t due_ns; /* UTC; 0: none is under way */
		struct timesync_event event;
		struct timesync_clock utc;
	} answers[SITE_NODES + 1];
};

struct site {
	struct prng prng;
	int64_t utc_ns;
	uint32_t node_count;
	bool has_server; /* the nodes have a reference */
	bool silent;	 /* it does not answer */
	int64_t server_ahead_ns;
	int64_t uplink_ns;	    /* round trip to it */
	int64_t timeline_offset_ns; /* against the first node's raw clock */
	struct site_host hosts[SITE_HOSTS];
};

/* Starts the daemon anew, on a wall clock that is off_ns ahead of UTC. */
void site_boot(struct site *site, uint32_t index, int64_t off_ns);

/* Advances to the next event, or by a quarter of a second. */
void site_step(struct site *site);

/* The host's answer to an NTP client at present. */
struct ntp_packet site_serve(const struct site_host *host);

static inline bool site_has_reference(const struct site *site, uint32_t index)
{
	return site->has_server || index == SITE_CLIENT;
}

#endif
