/* Scenarios `storm_*`: the seed draws oscillators up to 10 % off, pauses that
 * no host reports, changes of rate, outages, restarts and a wrong source. They
 * overlap. The last STORM_CALM_S have only the oscillators and the wrong
 * source.
 *
 * A node's interval may miss the true time only between a pause and the first
 * answer that reveals the pause. Such a node is called blind.
 */
#ifndef RAFTFS_TESTS_SIM_CLOCK_STORM_H
#define RAFTFS_TESTS_SIM_CLOCK_STORM_H

#include <stdbool.h>
#include <stdint.h>

#define STORM_CALM_S 1500

struct sim;

struct storm {
	uint32_t blind;	   /* a bit for each blind node's index */
	uint32_t paused_s; /* the last second in which a node was blind */
	/* The true time at which a server's answer first revealed the last
	 * pause; 0 before that. */
	int64_t shown_ns;
	uint32_t started_s; /* the second in which a node last started */
	uint32_t outage_until_s;
	/* Seconds without SYNCED in the last part of the calm, summed over all
	 * nodes. */
	uint32_t unsynced_s;
};

/* The script. With second 0 it draws the oscillators. */
void storm_second(struct sim *sim, uint32_t second);

/* The node has taken an answer with a claim from the source with that id. */
void storm_answered(struct sim *sim, uint32_t index, uint32_t id);

bool storm_is_blind(const struct sim *sim, uint32_t index);

/* Returns true if the nodes were not SYNCED for over a third of the calm's last
 * part. */
bool storm_keeps_down(const struct sim *sim);

#endif
