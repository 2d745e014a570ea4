/* NTP server: any NTP client can follow the cluster clock (RFC 5905, UDP).
 *
 * Questions of clients (mode 3) are answered, nothing else is; an answer is
 * never longer than its question. Each address may ask a few times a second,
 * and all addresses together a few thousand times. Further questions get no
 * answer. The only state for each client is its rate limit.
 */
#ifndef RAFTFS_TIMESYNCD_OUTPUT_NTPSERVE_H
#define RAFTFS_TIMESYNCD_OUTPUT_NTPSERVE_H

#include <ev.h>
#include <stdint.h>

#include "timesyncd/core/ntp.h"
#include "timesyncd/core/timesync.h"

struct ntpserve;

struct ntpserve_host {
	void *ctx;
	/* These give the clock to serve, which is borrowed until the next call,
	 * and the server's NTP identity. */
	const struct timesync_clock *(*clock)(void *ctx);
	void (*identify)(void *ctx, struct ntp_identity *identity);
};

/* Binds address and port. On failure, logs the reason and returns NULL. */
struct ntpserve *ntpserve_new(struct ev_loop *loop, const char *address,
			      uint16_t port, const struct ntpserve_host *host);
void ntpserve_free(struct ntpserve *serve); /* may be NULL */

#endif
