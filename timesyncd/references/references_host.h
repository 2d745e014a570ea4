/* Reports of NTP servers and reference clocks to the daemon (references.h). */
#ifndef RAFTFS_TIMESYNCD_REFERENCES_REFERENCES_HOST_H
#define RAFTFS_TIMESYNCD_REFERENCES_REFERENCES_HOST_H

#include <stdbool.h>
#include <stdint.h>

#include "timesyncd/core/timesync.h"

struct references_host {
	void *ctx;
	/* As of struct peers_host. Never called from within references_ask().
	 */
	void (*replied)(void *ctx, const struct timesync_exchange *exchange);
	/* No usable answer. why: static text, or NULL for silence. */
	void (*failed)(void *ctx, uint32_t id, const char *why);
	/* references_settings() has other ids or gaps; the core must get them
	 * before its next step. */
	void (*changed)(void *ctx);
	const struct timesync_clock *(*clock)(void *ctx);
};

/* For `raftfs clock`. */
struct references_row {
	uint32_t id;	  /* 0: configured, but no peer of the core */
	const char *name; /* as configured, or "system"; until the next event */
	bool nts;
	uint32_t cookies;
	char address[72]; /* with the port; "": none */
	char why[320];	  /* "": the core's reason stands */
};

#endif
