/* Resolves host names to numeric addresses in the event loop, without threads
 * or blocking.
 *
 * c-ares reads /etc/hosts and asks the name servers of /etc/resolv.conf. It
 * loads no NSS module. It asks by UDP, and by TCP if the answer is truncated. A
 * daemon whose sandbox forbids that uses resolver_start_helper().
 */
#ifndef RAFTFS_COMMON_OS_RESOLVER_H
#define RAFTFS_COMMON_OS_RESOLVER_H

#include <ev.h>
#include <stdint.h>

#include "common/os/confine.h"

#define RESOLVER_ADDRESSES_MAX 16
#define RESOLVER_ADDRESS_BYTES 46 /* INET6_ADDRSTRLEN */

struct resolver;
struct resolver_lookup;

struct resolver_answer {
	/* If count is 0, a static text that says why the lookup failed;
	 * otherwise NULL. */
	const char *why;
	uint32_t count;
	/* Canonical and distinct, the most promising first (RFC 6724). */
	char addresses[RESOLVER_ADDRESSES_MAX][RESOLVER_ADDRESS_BYTES];
};

/* Opens nothing before the first lookup. Returns NULL if memory is lacking. */
struct resolver *resolver_new(struct ev_loop *loop);
/* Pending lookups end without a call of `done`. `resolver` may be NULL. */
void resolver_free(struct resolver *resolver);

/* Starts a lookup of `host`. `done` is called once, from the event loop and
 * never from within this call. The returned lookup is no longer valid by then.
 * A numeric host resolves to itself. Returns NULL if memory is lacking. */
struct resolver_lookup *
resolver_lookup(struct resolver *resolver, const char *host,
		void (*done)(void *ctx, const struct resolver_answer *answer),
		void *ctx);
/* Cancels a lookup, so that its `done` is not called. `lookup` may be NULL. */
void resolver_cancel(struct resolver_lookup *lookup);

/* Later lookups of this process are made by a child, raftfs-resolver, which
 * ends with it. Call this once, before confine_files() and before there are
 * threads; all resolvers must then use one thread. If the child cannot start or
 * has ended, lookups of names fail and say so. */
void resolver_start_helper(void);

/* Confines a process that only looks names up: it can read /etc, and use UDP
 * and TCP. Needs no_new_privs. */
void resolver_confine(void);

#endif
