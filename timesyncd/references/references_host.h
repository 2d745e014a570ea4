/* Reports of NTP servers and reference clocks to the daemon (references.h). */
#ifndef RAFTFS_TIMESYNCD_REFERENCES_REFERENCES_HOST_H
#define RAFTFS_TIMESYNCD_REFERENCES_REFERENCES_HOST_H

#include <stdbool.h>
#include <stdint.h>

#include "timesyncd/core/timesync.h"

struct references_host {
	void *ctx;
	/* As in struct peers_host. Never called from within
	 * references_ask(). */
	void (*replied)(void *ctx, const struct timesync_exchange *exchange);
	/* Reports that no usable answer came. `why` is a static text, or NULL
	 * if the reference was silent. */
	void (*failed)(void *ctx, uint32_t id, const char *why);
	/* Reports that references_settings() now gives other ids or gaps. The
	 * core must get them before its next step. */
	void (*changed)(void *ctx);
	const struct timesync_clock *(*clock)(void *ctx);
};

/* For `raftfs clock`. */
struct references_row {
	/* 0 if it is configured, but not a peer of the core */
	uint32_t id;
	/* The name as configured, or "system". Valid until the next event. */
	const char *name;
	bool nts;
	uint32_t cookies;
	char address[72]; /* with the port; "" if there is no address */
	/* Why the reference is not used; "" if the core's own reason
	 * applies. */
	char why[320];
};

#endif
