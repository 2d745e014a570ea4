/* Runs the two clocks of a node that has an external reference, behind one step
 * function.
 *
 *	timeline  the leader's raw clock; leases and log stamps use only this
 *	UTC       follows the references, and what other nodes say of them
 *
 * Each clock is an instance of the clock core. The two share every exchange
 * with another node: either instance may ask, and the answer carries a clock
 * for each. So the loss of all references does not touch the timeline. See "Two
 * layers" in CLOCK.md.
 *
 * A server may be a raftfs cluster that has no reference. Such time is called
 * foreign. The instance for UTC refuses it, and a third instance follows it
 * without publishing a bound.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_LAYERS_H
#define RAFTFS_TIMESYNCD_CORE_LAYERS_H

#include <stddef.h>

#include "timesyncd/core/timesync.h"

/* The struct must not be moved in memory after layers_init(). */
struct layers {
	struct timesync *timeline;
	struct timesync *utc; /* NULL if there is no external reference */
	/* Follows NTP servers that are other raftfs clusters without UTC. NULL
	 * until such a server answers. */
	struct timesync *foreign;
	struct story story;
};

/* Creates the instances, like timesync_new(). `config` lists the nodes first,
 * and then the references. Can fail with RFS_ERR_NOMEM. Call layers_fini() even
 * after a failure. */
RFS_MUST_USE enum rfs_err layers_init(struct layers *layers,
				      const struct timesync_config *config,
				      bool has_reference, int64_t raw_ns);
void layers_fini(struct layers *layers);

/* Gives all clocks new settings, which apply from the next step on. */
void layers_configure(struct layers *layers,
		      const struct timesync_config *config);

/* Gives one event to all instances of the clock core, and merges their effects.
 * effects->clock is the cluster's internal time (the timeline). A node's answer
 * may carry two clocks: the timeline in the event, and UTC in server_utc.
 * server_utc is NULL if the answer had only one clock. */
void layers_step(struct layers *layers, const struct timesync_event *event,
		 const struct timesync_clock *server_utc,
		 struct timesync_effects *effects);

/* `first` and `second` are two instances of the clock core that share their
 * exchanges with peers. Call this after a step of `first`. It gives `event` to
 * `second`, and adds the resulting effects to *effects. If either instance
 * sends a request, both then wait for the answer. */
void layers_step_second(struct timesync *first, struct timesync *second,
			const struct timesync_event *event,
			struct timesync_effects *effects);

/* Returns the clock of UTC; NULL if there is no external reference. */
static inline const struct timesync_clock *
layers_utc(const struct layers *layers)
{
	return layers->utc != NULL ? timesync_clock(layers->utc) : NULL;
}

/* Returns true while the published UTC still catches up with a step of the
 * references. */
bool layers_utc_is_stepping(const struct layers *layers);

#endif
