/* Our state for one NTP server: how often it may be asked, and why its answers
 * are not used (RFC 5905, section 7.4).
 *
 * A kiss of death RATE lengthens the least gap between requests. A run of good
 * answers halves the gap again. Each kiss doubles the length of that run, so we
 * test a server's fixed limit less and less often.
 *
 * A router or a NAT may drop one flow for good, while other flows pass. So
 * requests that get no answer make us change our source port.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_UPSTREAM_H
#define RAFTFS_TIMESYNCD_CORE_UPSTREAM_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"
#include "timesyncd/core/ntp.h"

/* The longer timeout for a server that has once answered after the default
 * timeout. */
#define UPSTREAM_PATIENCE_NS (4 * NS_PER_SEC)

struct upstream {
	/* The configured polling interval, or 0. After a kiss of death RATE,
	 * the gap between requests is at least twice this, up to 1024 s. */
	int64_t poll_ns;
	int64_t gap_ns;	     /* least time between two requests */
	uint32_t good_count; /* good answers since the gap changed */
	uint32_t good_needed;
	/* The requests from our present source port since the server's last
	 * datagram. */
	uint32_t unanswered_count;
	bool was_late;
	/* The server sent DENY or RSTR, so it gets no further request. */
	bool denied;
	/* Static text that says why an answer to the present request was
	 * rejected; NULL if none was. */
	const char *why;
	uint32_t told_mask; /* A bit for each verdict that was logged. */
	/* Roughly UTC minus our raw clock. It is subtracted from the server's
	 * stamps, so that the core gets small numbers. */
	int64_t base_ns;
	/* How often base_ns was set. The core gets this as server_boot, and so
	 * drops the server's old samples after a change. */
	uint64_t bases;
};

void upstream_init(struct upstream *upstream);

/* Call with the server's time minus our raw clock. That offset becomes base_ns
 * if there is no base yet, or if the server has stepped by many years. */
void upstream_rebase(struct upstream *upstream, int64_t offset_ns);

/* Records an answer's verdict, which may change gap_ns. Returns true if the
 * answer is rejected for a reason that is new for this server, and so is worth
 * a log line. */
bool upstream_note(struct upstream *upstream, enum ntp_verdict verdict,
		   const struct ntp_packet *answer);

/* Call before each request is sent. Returns true if the request must leave from
 * a new source port. */
bool upstream_send(struct upstream *upstream);

/* Call for each datagram from the server, even if it is late or invalid. */
void upstream_hear(struct upstream *upstream);

/* Ends an exchange that had no usable answer. Returns the reason, or NULL if
 * the server was silent. */
const char *upstream_fail(struct upstream *upstream);

#endif
