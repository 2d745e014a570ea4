/* The two clocks of a node with an external reference, as one step function.
 *
 *	timeline  as with reference = cluster; leases and stamps use only this
 *	UTC       follows the references, and what other nodes say of them
 *
 * Each is an instance of the clock core. They share every exchange with a node:
 * either may ask, and the answer carries a clock for each. So the loss of all
 * references does not touch the timeline. See "Two layers" in CLOCK.md.
 *
 * A server may be a raftfs cluster that has no reference. Its time is foreign:
 * UTC refuses it, and a third instance follows it without giving a bound.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_LAYERS_H
#define RAFTFS_TIMESYNCD_CORE_LAYERS_H

#include <stddef.h>

#include "timesyncd/core/timesync.h"

/* It must not move after layers_init(). */
struct layers {
	struct timesync *timeline;
	struct timesync *utc;	  /* NULL: there is no external reference */
	struct timesync *foreign; /* NULL until a server gives such time */
	struct story story;
};

/* As timesync_new(). config lists the nodes and then the references. NOMEM;
 * layers_fini() is due in any case. */
RFS_MUST_USE enum rfs_err layers_init(struct layers *layers,
				      const struct timesync_config *config,
				      bool has_reference, int64_t raw_ns);
void layers_fini(struct layers *layers);

/* As timesync_configure(). */
void layers_configure(struct layers *layers,
		      const struct timesync_config *config);

/* As timesync_step(); effects->clock is the timeline. For an exchange with a
 * node, server_utc is the second clock of its answer. NULL: there was none. A
 * node before 0.9.0 has UTC in the place of the timeline. */
void layers_step(struct layers *layers, const struct timesync_event *event,
		 const struct timesync_clock *server_utc,
		 struct timesync_effects *effects);

/* Steps `second`, and adds its effects to those of the last step of `first`.
 * Both instances then await every answer. */
void layers_step_second(struct timesync *first, struct timesync *second,
			const struct timesync_event *event,
			struct timesync_effects *effects);

/* NULL: there is no external reference. */
static inline const struct timesync_clock *
layers_utc(const struct layers *layers)
{
	return layers->utc != NULL ? timesync_clock(layers->utc) : NULL;
}

/* True while the line of UTC is on its way to references that have stepped. */
bool layers_utc_is_stepping(const struct layers *layers);

#endif
