/* The scenarios `storm_*`, with many overlapping clock faults. The seed draws
 * oscillators up to 10 % off, pauses that no host reports, changes of rate,
 * outages, restarts and a wrong time source. In the last STORM_CALM_S seconds,
 * only the bad oscillators and the wrong source remain.
 *
 * A node's error bound may miss the true time only between a pause and the
 * first answer that reveals the pause. Such a node is called "blind".
 */
#ifndef RAFTFS_TESTS_SIM_CLOCK_STORM_H
#define RAFTFS_TESTS_SIM_CLOCK_STORM_H

#include <stdbool.h>
#include <stdint.h>

#define STORM_CALM_S 1500

struct sim;

struct storm {
	/* A bit for the index of each node that was paused and cannot know it
	 * yet. */
	uint32_t blind;
	uint32_t paused_s; /* The last second in which `blind` had a bit set. */
	/* The true time at which a server's answer first revealed the last
	 * pause; 0 before that. */
	int64_t shown_ns;
	uint32_t started_s; /* the second in which a node last started */
	uint32_t outage_until_s;
	/* The seconds in which a node was not SYNCED, summed over all nodes.
	 * Only the last part of the final, calm phase counts. */
	uint32_t unsynced_s;
};

/* Injects the faults of this second; it is the scenario's each_second. For
 * second 0 it draws the oscillators. */
void storm_second(struct sim *sim, uint32_t second);

/* Call it when the node has accepted an answer with a time from the source with
 * this id. */
void storm_answered(struct sim *sim, uint32_t index, uint32_t id);

bool storm_is_blind(const struct sim *sim, uint32_t index);

/* Returns true if the nodes failed to recover: they were not SYNCED for over a
 * third of the last part of the calm phase. */
bool storm_keeps_down(const struct sim *sim);

#endif
