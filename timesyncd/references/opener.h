/* Opens the configured devices and files that may appear after the start.
 *
 * Landlock admits only files that exist when the sandbox closes, and a rule for
 * their directory would admit all of /dev. So the helper process raftfs-opener
 * opens them and passes the descriptors. A request is only the number of an
 * item: the daemon cannot name a path. Loop thread only.
 */
#ifndef RAFTFS_TIMESYNCD_REFERENCES_OPENER_H
#define RAFTFS_TIMESYNCD_REFERENCES_OPENER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/config/config_refclocks.h"

enum opener_item {
	OPENER_VMCLOCK,
	OPENER_SERVERS, /* a file from server_files_collect() */
	/* The item OPENER_REFCLOCK + i is the device or bound socket of
	 * reference clock i. */
	OPENER_REFCLOCK,
	OPENER_ITEMS = OPENER_REFCLOCK + CONFIG_REFCLOCKS_MAX,
};

/* Starts the helper process that opens devices, if the configuration needs one.
 * Call it before the sandbox is set up. Set `alone` if this daemon runs without
 * a supervisor. The helper must then also open a VMClock device that appears
 * late. */
void opener_start(const struct config *config, bool alone);

/* Returns a descriptor that the caller owns, or -1 with errno set. Without a
 * helper, it opens the item itself. With a helper it never waits: errno is
 * EINPROGRESS, and a later call returns the result. */
int opener_open(const struct config *config, uint32_t item);

#endif
