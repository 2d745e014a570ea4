/* Reports of NTP servers and reference clocks to the daemon (references.h). */
#ifndef RAFTFS_TIMESYNCD_REFERENCES_REFERENCES_HOST_H
#define RAFTFS_TIMESYNCD_REFERENCES_REFERENCES_HOST_H

#include <stdbool.h>
#include <stdint.h>

#include "timesyncd/core/timesync.h"

struct references_host {
	void *ctx;
	/* Reports a complete exchange, which is borrowed for the call. Never
	 * called from within references_ask(). */
	void (*replied)(void *ctx, const struct timesync_exchange *exchange);
	/* Reports that no usable answer came. `why` is a static text, or NULL
	 * if the reference was silent. */
	void (*failed)(void *ctx, uint32_t id, const char *why);
	/* Reports that references_settings() now gives other ids, or other
	 * least times between requests. The core must get the new settings
	 * before its next step. */
	void (*changed)(void *ctx);
	const struct timesync_clock *(*clock)(void *ctx);
};

/* One reference, as `raftfs clock` shows it. */
struct references_row {
	/* The peer id; 0 if the reference is configured, but is not a peer of
	 * the core. */
	uint32_t id;
	/* The name as configured, or "system". Valid until the next event. */
	const char *name;
	bool nts;
	uint32_t cookies;
	char address[72]; /* with the port; "" if there is no address */
	/* Why the reference is not used; "" if timesync_peer_view.why gives the
	 * reason. */
	char why[320];
};

#endif
