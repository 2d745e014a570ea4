/* The NTP servers that are asked: from the configured names to seats.
 *
 * A seat is one vote of core/reference.h, and one peer of the core. A single
 * server has one seat. Pools have one each, and fill up to LINEUP_FILLED seats.
 *
 *  - A seat without an address or keys is a server that does not answer, so the
 *    servers that are reached first do not decide at once.
 *  - A pool that is resolved has as many seats as it has members.
 *  - Of several seats with one address and port, only the first is asked. The
 *    others are peers only with NTS, and never answer.
 *  - Pools fill up to max_seats instead, or to a larger min_seats. Names beyond
 *    max_seats are spares, and take turns in place of a dead one.
 *  - If any name has NTS, the names without it get no seat.
 *  - A dead seat has its name looked up again, and moves to another address. It
 *    gets a new id then, so the core forgets the former server.
 *  - So does a member of a pool that is wrong or slow for LINEUP_STRIKES
 * answers in a row. Each lookup replaces one, the worst; the others are then
 * judged anew. It keeps its vote until a replacement is found.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_LINEUP_H
#define RAFTFS_TIMESYNCD_CORE_LINEUP_H

#include <stdbool.h>
#include <stdint.h>

#include "common/interval.h"
#include "common/story.h"
#include "common/units.h"
#include "timesyncd/core/rate.h"
#include "timesyncd/core/keyring.h"

#define LINEUP_SEATS	     8
#define LINEUP_FILLED	     4
#define LINEUP_HOST_BYTES    256
#define LINEUP_ADDRESS_BYTES 46
#define LINEUP_WHY_BYTES     256
#define LINEUP_DEAD_MISSES   3 /* exchanges in a row without a usable answer */
#define LINEUP_SHUNNED_MAX   8
#define LINEUP_STRIKES	     3

/* A member is slow if its error is this much above three times the median. */
#define LINEUP_SLOW_NS (10 * NS_PER_MS)
/* A member that was replaced gets no seat for this long. */
#define LINEUP_BAN_NS (3600 * NS_PER_SEC)

/* The pause between two lookups of a name doubles. */
#define LINEUP_PAUSE_LEAST_NS (2 * NS_PER_SEC)
/* The longest pause while no server of the name is good. */
#define LINEUP_PAUSE_URGENT_NS (64 * NS_PER_SEC)
#define LINEUP_PAUSE_MOST_NS   (1024 * NS_PER_SEC)

struct lineup_name {
	char host[LINEUP_HOST_BYTES];
	uint16_t port; /* of NTP, or of key establishment */
	bool numeric, pool, nts;
	int64_t poll_ns; /* 0: automatic; a change keeps the seats */
};

struct lineup_endpoint {
	/* Canonical, perhaps with % and an interface; "": none. */
	char address[LINEUP_ADDRESS_BYTES + 16];
	uint16_t port;
};

struct lineup_entry {
	struct lineup_name name;
	uint32_t places; /* seats at most */
	bool spare;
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
	uint32_t holds;	   /* requests that timed out before they were sent */
	/* UTC minus raw by its last answer, at heard_ns; 0: no answer yet. */
	struct interval claim;
	int64_t heard_ns;
	uint32_t strikes; /* answers in a row that were wrong or slow */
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
	struct {
		struct lineup_endpoint where;
		int64_t until_ns;
	} banned[LINEUP_SHUNNED_MAX]; /* were wrong or slow */
	uint32_t banned_count;
	struct rate_range rate; /* by which claims age; the shell sets it */
	/* The shell sets both before lineup_configure(); 0: no such limit. */
	uint32_t min_seats, max_seats;
	uint32_t spare_turn; /* the entry that was last seated as a spare */
	int64_t spare_ns, spare_pause_ns;
	struct story story;
};

/* Names that stay keep their seats, ids and keys; their pauses end. Lookups
 * under way must be cancelled, and so must fetches where ring.fetching is
 * cleared. */
void lineup_configure(struct lineup *lineup, const struct lineup_name *names,
		      uint32_t count);

/* The number of votes if all names are resolved and all pools are full. */
uint32_t lineup_places(const struct lineup *lineup);

/* True: a spare has taken the seat of a dead server. */
bool lineup_seat_spare(struct lineup *lineup, int64_t raw_ns);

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

/* When the next lookup or fetch is due; INT64_MAX: none is wanted. */
int64_t lineup_due_ns(const struct lineup *lineup);

/* The end of a request to the seat's target. claim: UTC minus raw at raw_ns,
 * as proven by this answer. held: an obstacle kept it from being sent. */
void lineup_answered(struct lineup *lineup, struct lineup_seat *seat,
		     struct interval claim, int64_t raw_ns);
void lineup_held(struct lineup_seat *seat);
void lineup_missed(struct lineup *lineup, struct lineup_seat *seat);
void lineup_denied(struct lineup *lineup, struct lineup_seat *seat);

/* Static text: why no request can be sent. NULL: one can. */
const char *lineup_obstacle(const struct lineup *lineup,
			    const struct lineup_seat *seat);

/* The obstacle or the last fault of NTS in full; "" if there is none. */
void lineup_explain(const struct lineup *lineup, const struct lineup_seat *seat,
		    char *text, size_t size);

#endif
