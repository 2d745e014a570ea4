/* Scenarios `storm_*`: the seed draws oscillators up to 10 % off, pauses that
 * no host reports, changes of rate, outages, restarts and a wrong source. They
 * overlap. The last STORM_CALM_S have only the oscillators and the wrong
 * source.
 *
 * A node may miss the truth only between a pause and the answer that shows it.
 */
#ifndef RAFTFS_TESTS_SIM_CLOCK_STORM_H
#define RAFTFS_TESTS_SIM_CLOCK_STORM_H

#include <stdbool.h>
#include <stdint.h>

#define STORM_CALM_S 1500

struct sim;

struct storm {
	uint32_t blind;	    /* bits by index: paused, and no answer since */
	uint32_t paused_s;  /* the last second in which a node was blind */
	int64_t shown_ns;   /* true time: a server first showed the pause; 0 */
	uint32_t started_s; /* the last start of a node */
	uint32_t outage_until_s;
	uint32_t unsynced_s; /* at the end of the calm, summed over nodes */
};

/* The script. With second 0 it draws the oscillators. */
void storm_second(struct sim *sim, uint32_t second);

/* The node has taken an answer with a claim from the source with that id. */
void storm_answered(struct sim *sim, uint32_t index, uint32_t id);

bool storm_is_blind(const struct sim *sim, uint32_t index);

/* The nodes were not SYNCED for most of the calm's end. */
bool storm_keeps_down(const struct sim *sim);

#endif
