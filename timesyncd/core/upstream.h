/* Our standing with one NTP server: how often it may be asked, and why its
 * answers are not used (RFC 5905, section 7.4).
 *
 * A kiss of death RATE lengthens the least gap between requests. A run of good
 * answers halves it again. Each kiss doubles the length of that run, so a
 * server with a fixed limit is tried ever more rarely.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_UPSTREAM_H
#define RAFTFS_TIMESYNCD_CORE_UPSTREAM_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"
#include "timesyncd/core/ntp.h"

/* The timeout for a server whose answer has missed the default one. */
#define UPSTREAM_PATIENCE_NS (4 * NS_PER_SEC)

struct upstream {
	int64_t poll_ns;     /* configured, or 0; a RATE slows down from it */
	int64_t gap_ns;	     /* least time between two requests */
	uint32_t good_count; /* answers since the gap changed */
	uint32_t good_needed;
	bool was_late;
	bool denied;	    /* DENY or RSTR: no further request is sent */
	const char *why;    /* static text for the exchange under way; NULL: no
			     * answer was rejected */
	uint32_t told_mask; /* verdicts that were logged */
	/* UTC minus our raw clock, roughly. The core gets the server's stamps
	 * less this, as small numbers. */
	int64_t base_ns;
	uint64_t bases; /* how many there were: the core's server_boot */
};

void upstream_init(struct upstream *upstream);

/* The server's time is about offset_ns from our raw clock. This becomes the
 * base if there is none, or if the server has stepped by many years. */
void upstream_rebase(struct upstream *upstream, int64_t offset_ns);

/* Take note of an answer's verdict; gap_ns may change. True: the answer is
 * rejected for a reason that is new for this server and worth a log line. */
bool upstream_note(struct upstream *upstream, enum ntp_verdict verdict,
		   const struct ntp_packet *answer);

/* The exchange ends without a usable answer: the reason, or NULL for silence.
 */
const char *upstream_fail(struct upstream *upstream);

#endif
