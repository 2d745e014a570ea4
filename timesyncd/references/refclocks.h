/* The reference clocks of time_sync.refclocks, asked as NTP servers are
 * (references.h): PTP hardware clocks, and sockets to which gpsd and others
 * send samples in chrony's SOCK protocol.
 *
 * A clock that cannot be opened is no error. It stays a peer that does not
 * answer, with the reason, until refclocks_look() can open it.
 */
#ifndef RAFTFS_TIMESYNCD_REFERENCES_REFCLOCKS_H
#define RAFTFS_TIMESYNCD_REFERENCES_REFCLOCKS_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/config/config.h"
#include "timesyncd/core/refclock.h"
#include "timesyncd/references/references_host.h"

struct refclocks;

/* Opens the devices and binds the sockets, so call it before the sandbox is set
 * up. Returns NULL if out of memory. `host` is copied; config is borrowed. */
struct refclocks *refclocks_new(struct ev_loop *loop,
				const struct config *config,
				const struct references_host *host);
void refclocks_free(struct refclocks *refclocks); /* may be NULL */

/* Opens the clocks that were missing or have been replaced. Returns true if it
 * has opened a new clock. */
bool refclocks_look(struct refclocks *refclocks);

/* Appends the clocks to the core's peers. */
void refclocks_settings(const struct refclocks *refclocks,
			struct timesync_config *settings);

/* Begins one reading of the clock `id`. The host's replied() or failed()
 * follows. For a socket, the reading is the next sample that arrives. */
void refclocks_ask(struct refclocks *refclocks, uint32_t id);

/* Sets *stratum to 0, and *refid to the NTP reference id for this kind of
 * clock. Returns false if `id` is no reference clock, or has never been read.
 */
bool refclocks_rank(const struct refclocks *refclocks, uint32_t id,
		    uint8_t *stratum, uint32_t *refid);

/* Writes one row for each clock, and returns their number. */
uint32_t refclocks_rows(const struct refclocks *refclocks,
			struct references_row *rows);

#endif
