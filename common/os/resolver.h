/* Host names to numeric addresses, on the loop, without threads or blocking.
 *
 * c-ares reads /etc/hosts and asks the name servers of /etc/resolv.conf. It
 * loads no NSS module, and only UDP is used. So a confined daemon needs
 * datagram sockets and resolver_files(), nothing else.
 */
#ifndef RAFTFS_COMMON_OS_RESOLVER_H
#define RAFTFS_COMMON_OS_RESOLVER_H

#include <ev.h>
#include <stdint.h>

#include "common/os/confine.h"

#define RESOLVER_ADDRESSES_MAX 16
#define RESOLVER_ADDRESS_BYTES 46 /* INET6_ADDRSTRLEN */
#define RESOLVER_FILES	       4

struct resolver;
struct resolver_lookup;

struct resolver_answer {
	const char *why; /* static text if count is 0; else NULL */
	uint32_t count;
	/* Canonical and distinct, the most promising first (RFC 6724). */
	char addresses[RESOLVER_ADDRESSES_MAX][RESOLVER_ADDRESS_BYTES];
};

/* Opens nothing before the first lookup. NULL: out of memory. */
struct resolver *resolver_new(struct ev_loop *loop);
/* Lookups under way end without a call. May be NULL. */
void resolver_free(struct resolver *resolver);

/* `done` is called once, from the loop and never from within this call; the
 * lookup is gone by then. A numeric host is its own answer. NULL: out of
 * memory. */
struct resolver_lookup *
resolver_lookup(struct resolver *resolver, const char *host,
		void (*done)(void *ctx, const struct resolver_answer *answer),
		void *ctx);
/* `done` will not be called. May be NULL. */
void resolver_cancel(struct resolver_lookup *lookup);

/* The paths that confine_files() must allow. Landlock binds a rule to the
 * inode: a file of /etc that is later replaced by a rename is out of reach. The
 * log says so, and the name servers that were known stay in use. */
void resolver_files(struct confine_path paths[RESOLVER_FILES]);

#endif
