/* NTS key establishment over TLS 1.3, on the loop, without blocking.
 *
 *	connect --> handshake --> request --> response --> look up the NTP host
 *
 * Any step may fail, and all together have KEYFETCH_TIMEOUT_S. The certificate
 * must come from a trusted authority, and be issued to the configured host.
 */
#ifndef RAFTFS_TIMESYNCD_REFERENCES_KEYFETCH_H
#define RAFTFS_TIMESYNCD_REFERENCES_KEYFETCH_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/os/resolver.h"
#include "timesyncd/core/lineup.h"

#define KEYFETCH_TIMEOUT_S 15

struct keyfetch_trust; /* the trusted certificate authorities */
struct keyfetch;

/* `ca` is a PEM file, a directory of hashed names, or "" for the system's
 * authorities. A file is read again when it has changed. A file that cannot be
 * read is logged, and is given as the reason of each failed fetch. Returns NULL
 * if out of memory. */
struct keyfetch_trust *keyfetch_trust_new(const char *ca);
void keyfetch_trust_free(struct keyfetch_trust *trust); /* may be NULL */

/* The time that a certificate's dates are compared with. */
enum keyfetch_clock {
	KEYFETCH_CLUSTER_TIME,
	KEYFETCH_WALL_CLOCK,
	/* The dates are not checked here, but are passed on in struct
	 * keyring_keys. */
	KEYFETCH_NO_CLOCK,
};

struct keyfetch_order {
	const char *host; /* as configured: name or address */
	struct lineup_endpoint where;
	enum keyfetch_clock clock;
	int64_t unix_ns;
	/* The number of earlier attempts. It selects among the addresses of the
	 * NTP host. */
	uint32_t attempt;
	/* Called once, from the loop, after the fetch was freed. Exactly one of
	 * `keys` and `why` is NULL. `target` is the NTP server for which the
	 * keys are valid. */
	void (*done)(void *ctx, const struct keyring_keys *keys,
		     const struct lineup_endpoint *target, const char *why);
	void *ctx;
};

/* Begins to fetch NTS keys; *order is copied. Returns NULL if out of memory. */
struct keyfetch *keyfetch_begin(struct ev_loop *loop,
				struct keyfetch_trust *trust,
				struct resolver *resolver,
				const struct keyfetch_order *order);
/* Stops and frees the fetch; done() will not be called. `fetch` may be NULL. */
void keyfetch_cancel(struct keyfetch *fetch);

#endif
