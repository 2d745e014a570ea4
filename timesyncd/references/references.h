/* References outside the cluster, asked as peers are (core/reference.h): the
 * NTP servers of `servers` (core/lineup.h), or this host's clock with the
 * kernel's maxerror.
 *
 * An answer must come from the server's address and carry the 64 random bits of
 * the question. With NTS, nothing in an answer is used unless the answer is
 * authentic, not even a kiss of death. Servers are believed by majority only.
 */
#ifndef RAFTFS_TIMESYNCD_REFERENCES_REFERENCES_H
#define RAFTFS_TIMESYNCD_REFERENCES_REFERENCES_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/config/config.h"
#include "common/config/config_refclocks.h"
#include "timesyncd/core/timesync.h"
#include "timesyncd/references/references_host.h"

#define REFERENCES_ROWS_MAX (2 * CONFIG_SERVERS_MAX + CONFIG_REFCLOCKS_MAX + 1)

struct references;

/* On failure, logs the reason and returns NULL. config is borrowed for the
 * references' life. No function of the host is called before the loop runs or
 * references_ask() is called. */
struct references *references_new(struct ev_loop *loop,
				  const struct config *config,
				  const struct references_host *host);
void references_free(struct references *references); /* may be NULL */

/* Call it when the configuration has changed, and then call
 * references_settings(). Servers that stay keep their ids, keys and requests
 * under way. */
void references_configure(struct references *references);

/* Call it once a second. It finds devices and servers that have appeared. */
void references_look(struct references *references);

/* Replaces the references among the peers in *settings by the present
 * references, with the least gap between requests that each allows. */
void references_settings(const struct references *references,
			 struct timesync_config *settings);

/* Begins one exchange with the reference `id`. Either replied() or failed() of
 * the host follows, unless that reference is removed first. */
void references_ask(struct references *references, uint32_t id,
		    int64_t timeout_ns);

/* Gives the last stratum and refid of an NTP server or a reference clock.
 * Returns false if the reference has never answered, or is the host's own
 * clock. */
bool references_rank(const struct references *references, uint32_t id,
		     uint8_t *stratum, uint32_t *refid);

uint32_t references_rows(const struct references *references,
			 struct references_row rows[REFERENCES_ROWS_MAX]);

/* Sets the rate of UTC against the raw clock, as a first guess for new
 * servers. */
void references_expect_rate(struct references *references, int32_t rate_ppb);

/* Sets the possible rates of UTC against the raw clock. To compare the servers
 * of an NTP pool, their last answers are extrapolated to one instant at these
 * rates. */
void references_age_by(struct references *references, struct rate_range range);

#endif
