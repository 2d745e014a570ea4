/* Simulated public NTP servers outside the cluster, good and bad, for scenarios
 * that set `pool`. The simulator's true time is UTC. The packets go through
 * core/ntp.h, as in the daemon. */
#ifndef RAFTFS_TESTS_SIM_CLOCK_POOL_H
#define RAFTFS_TESTS_SIM_CLOCK_POOL_H

#include <stdbool.h>
#include <stdint.h>

#include "timesyncd/core/ntp.h"
#include "timesyncd/core/upstream.h"

#define POOL_MAX 4

/* Unix times: 1 December 2026, 1 January 2027, 1 January 2040. */
#define POOL_DECEMBER_S INT64_C(1796083200)
#define POOL_NEW_YEAR_S INT64_C(1798761600)
#define POOL_2040_S	INT64_C(2208988800)

struct sim;

struct pool_server {
	int64_t ahead_ns;
	bool silent;
	uint32_t asked;
	int64_t answered_ns; /* true time of its last answer, or 0 */
};

/* A zeroed pool has good servers. */
struct pool {
	struct pool_server servers[POOL_MAX];
	int64_t leapt_ns; /* what leap seconds have added to UTC */
	enum timesync_leap leap;
	/* The servers' clock tick, as log2 of seconds; 0 for clocks without
	 * ticks. */
	int8_t precision;
	/* A request that comes sooner than this after an answer gets the kiss
	 * code RATE; 0 for no limit. */
	int64_t limit_ns;
	int64_t detour_ns; /* added to the delay of each request */
	/* The true time since which all servers are silent; 0 if they are
	 * not. */
	int64_t gone_ns;
};

int64_t pool_utc_ns(const struct sim *sim, int64_t true_ns);

/* Counts a request that reaches the server with that id at true_ns. Returns
 * false if the server sends no answer. */
bool pool_answer(struct sim *sim, uint32_t id, uint64_t nonce, int64_t true_ns,
		 struct ntp_packet *answer);

uint32_t pool_most_asked(const struct pool *pool);

/* Returns true if every node must have noticed by now that no server
 * answers. */
bool pool_is_long_gone(const struct sim *sim);

/* Scripts for scenario.each_second. They are also called for second 0, before
 * the nodes start. */
void pool_calm(struct sim *sim, uint32_t second);
void pool_turns(struct sim *sim, uint32_t second);
void pool_bad(struct sim *sim, uint32_t second);
void pool_outage(struct sim *sim, uint32_t second);
void pool_detour(struct sim *sim, uint32_t second);
void pool_kiss(struct sim *sim, uint32_t second);
void pool_leap(struct sim *sim, uint32_t second);
void pool_false_leap(struct sim *sim, uint32_t second);
void pool_coarse(struct sim *sim, uint32_t second);

#endif
