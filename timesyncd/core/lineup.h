/* The NTP servers that are asked: from the configured names to seats.
 *
 * A seat is one vote of core/reference.h, and one peer of the core. A single
 * server has one seat, and pools share the others.
 *
 *  - A seat counts while it has no address or no keys, so the servers that are
 *    reached first cannot form a majority of their own.
 *  - A pool that is resolved has as many seats as it has members.
 *  - Of several seats with one address and port, only the first is asked. The
 *    others count only with NTS: addresses are not authenticated, and must not
 *    lower the number of votes needed.
 *  - If any name has NTS, the names without it get no seat.
 *  - A dead seat has its name looked up again, and moves to another address. It
 *    gets a new id then, so the core forgets the former server.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_LINEUP_H
#define RAFTFS_TIMESYNCD_CORE_LINEUP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/story.h"
#include "common/units.h"
#include "timesyncd/core/keyring.h"

#define LINEUP_SEATS	     8
#define LINEUP_HOST_BYTES    256
#define LINEUP_ADDRESS_BYTES 46
#define LINEUP_WHY_BYTES     256
#define LINEUP_DEAD_MISSES   3 /* exchanges in a row without a usable answer */
#define LINEUP_SHUNNED_MAX   8

/* The pause between two lookups of a name doubles. */
#define LINEUP_PAUSE_LEAST_NS (2 * NS_PER_SEC)
#define LINEUP_PAUSE_URGENT_NS                                                 \
	(64 * NS_PER_SEC) /* at most, if none answers                          \
			   */
#define LINEUP_PAUSE_MOST_NS (1024 * NS_PER_SEC)

struct lineup_name {
	char host[LINEUP_HOST_BYTES];
	uint16_t port; /* of NTP, or of key establishment */
	bool numeric, pool, nts;
};

struct lineup_endpoint {
	char address[LINEUP_ADDRESS_BYTES]; /* canonical; "": none */
	uint16_t port;
};

struct lineup_entry {
	struct lineup_name name;
	uint32_t places; /* seats at most */
	bool looking;
	int64_t looked_ns, pause_ns; /* raw, as all instants here */
	const char *unresolved;	     /* why the last lookup failed, or NULL */
};

struct lineup_seat {
	uint32_t id; /* 0: the seat is free */
	uint32_t entry;
	struct lineup_endpoint where; /* from the name */
	struct lineup_endpoint
		target; /* of NTP: with NTS the server names it */
	bool duplicate;
	uint32_t misses;
	bool has_answered; /* since it was last dead */
	struct keyring ring;
	char fetch_fault[LINEUP_WHY_BYTES]; /* "": the last fetch succeeded */
};

/* All zeros, and a story: no servers. The shell reads the fields. */
struct lineup {
	struct lineup_entry entries[LINEUP_SEATS];
	uint32_t entry_count;
	struct lineup_seat seats[LINEUP_SEATS];
	uint32_t last_number; /* of REFERENCE_SERVER_ID() */
	struct lineup_endpoint shunned[LINEUP_SHUNNED_MAX]; /* deny access */
	uint32_t shunned_count;
	struct story story;
};

/* Names that stay keep their seats, ids and keys; their pauses end. Lookups
 * under way must be cancelled, and so must fetches where ring.fetching is
 * cleared. */
void lineup_configure(struct lineup *lineup, const struct lineup_name *names,
		      uint32_t count);

/* The seat is a peer of the core. */
bool lineup_counts(const struct lineup *lineup, const struct lineup_seat *seat);

/* True: begin a lookup of that entry now, and report its end by one of the next
 * two. The addresses are distinct, the best first; why is static text. */
bool lineup_begin_lookup(struct lineup *lineup, uint32_t entry, int64_t raw_ns);
void lineup_resolved(struct lineup *lineup, uint32_t entry,
		     const char addresses[][LINEUP_ADDRESS_BYTES],
		     uint32_t count);
void lineup_unresolved(struct lineup *lineup, uint32_t entry, const char *why);

/* The same for keys. why is copied. */
bool lineup_begin_fetch(struct lineup *lineup, struct lineup_seat *seat,
			int64_t raw_ns);
void lineup_fetched(struct lineup *lineup, struct lineup_seat *seat,
		    const struct keyring_keys *keys,
		    const struct lineup_endpoint *target, int64_t raw_ns);
void lineup_fetch_failed(struct lineup *lineup, struct lineup_seat *seat,
			 const char *why);

/* How a request to the seat's target has ended. */
void lineup_answered(struct lineup_seat *seat);
void lineup_missed(struct lineup *lineup, struct lineup_seat *seat);
void lineup_denied(struct lineup *lineup, struct lineup_seat *seat);

/* Static text: why no request can be sent. NULL: one can. */
const char *lineup_obstacle(const struct lineup *lineup,
			    const struct lineup_seat *seat);

/* The obstacle or the last fault of NTS in full; "" if there is none. */
void lineup_explain(const struct lineup *lineup, const struct lineup_seat *seat,
		    char *text, size_t size);

#endif
