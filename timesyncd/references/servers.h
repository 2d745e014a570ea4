/* Runs the DNS lookups and NTS key establishments for the NTP servers that are
 * in use (core/lineup.h). Numeric addresses without NTS need neither; in that
 * case nothing is opened, and no timer runs.
 *
 * A certificate's dates are compared with cluster time while that has a bound,
 * and else with the wall clock. With nts_bootstrap the server's own time takes
 * the place of the wall clock; it must not be before the last cluster time.
 */
#ifndef RAFTFS_TIMESYNCD_REFERENCES_SERVERS_H
#define RAFTFS_TIMESYNCD_REFERENCES_SERVERS_H

#include <ev.h>
#include <stdbool.h>

#include "common/config/config.h"
#include "timesyncd/core/lineup.h"
#include "timesyncd/core/timesync.h"
#include "timesyncd/references/references_host.h"

struct servers;

struct servers_host {
	void *ctx;
	/* Reports that the NTP servers in use may have other ids, addresses or
	 * keys. Called only from the loop. */
	void (*changed)(void *ctx);
	const struct timesync_clock *(*clock)(void *ctx);
};

/* Call it before the sandbox closes. config is borrowed for the servers' life.
 * Returns NULL if out of memory. */
struct servers *servers_new(struct ev_loop *loop, const struct config *config,
			    const struct servers_host *host);
void servers_free(struct servers *servers); /* may be NULL */

/* Call it when the configuration has changed. It does not call changed(). */
void servers_configure(struct servers *servers);

/* Reads time_sync.servers_dir again, and replaces a dead server by a configured
 * one that is not in use. */
void servers_look(struct servers *servers);

/* If the directory time_sync.servers_dir is unreadable or empty, fills *row
 * with that message for `raftfs clock`, and returns true. */
bool servers_dir_row(const struct servers *servers, struct references_row *row);

/* Begins the lookups and key establishments that are due. Call it after each
 * change of the struct lineup; a timer begins those that become due later. */
void servers_tend(struct servers *servers);

struct lineup *servers_lineup(struct servers *servers);

#endif
