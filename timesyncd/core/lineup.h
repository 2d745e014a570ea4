/* Decides which NTP servers are asked, by assigning the configured names to
 * seats.
 *
 * A seat is one vote among the references (core/reference.h), and one peer of
 * the core. A single server has one seat. Each pool has at least one, and the
 * pools share more until there are LINEUP_FILLED seats in all.
 *
 *  - A seat without an address or keys counts as a server that does not
 *    answer, so the servers that are reached first do not decide at once.
 *  - A resolved pool has at most as many seats as it has members.
 *  - Of several seats with one address and port, only the first is asked. With
 *    NTS the others remain peers that never answer; otherwise they are no
 *    peers.
 *  - If max_seats is set, pools fill up to that number instead. Otherwise a
 *    larger min_seats raises the number. Names beyond max_seats are spares,
 *    which take turns to replace a dead server.
 *  - If any name has NTS, the names without NTS get no seat.
 *  - A dead seat has its name looked up again, and moves to another address.
 *    It then gets a new id, so that the core forgets the former server.
 *  - A seat also moves if its member of a pool is wrong or slow for
 *    LINEUP_STRIKES answers in a row. Each lookup replaces only the worst
 *    member, and the others are then judged anew. A bad member keeps its
 *    vote until a replacement is found.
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
/* A server counts as dead after this many exchanges in a row without a usable
 * answer. */
#define LINEUP_DEAD_MISSES 3
#define LINEUP_SHUNNED_MAX 8
#define LINEUP_STRIKES	   3

/* A server of a pool counts as slow if its error is more than LINEUP_SLOW_NS
 * above three times the median error. */
#define LINEUP_SLOW_NS (10 * NS_PER_MS)
/* A server of a pool that was replaced as wrong or slow is not used again for
 * this long. */
#define LINEUP_BAN_NS (3600 * NS_PER_SEC)

/* The first pause between two lookups of a name. It doubles each time. */
#define LINEUP_PAUSE_LEAST_NS (2 * NS_PER_SEC)
/* The longest pause between two lookups of a name while none of its servers is
 * good. */
#define LINEUP_PAUSE_URGENT_NS (64 * NS_PER_SEC)
#define LINEUP_PAUSE_MOST_NS   (1024 * NS_PER_SEC)

struct lineup_name {
	char host[LINEUP_HOST_BYTES];
	/* The port of NTP, or with NTS that of key establishment. */
	uint16_t port;
	bool numeric, pool, nts;
	/* The polling interval; 0 for automatic. A reload that changes only
	 * this field keeps the servers that are in use. */
	int64_t poll_ns;
};

struct lineup_endpoint {
	/* In canonical form, perhaps with % and an interface. Empty if there is
	 * no address. */
	char address[LINEUP_ADDRESS_BYTES + 16];
	uint16_t port;
};

struct lineup_entry {
	struct lineup_name name;
	/* The most servers (seats) that this name may supply. */
	uint32_t places;
	bool spare;
	bool looking;
	/* Raw time of the last lookup of the name, and the pause before the
	 * next lookup. */
	int64_t looked_ns, pause_ns;
	const char *unresolved; /* why the last lookup failed, or NULL */
};

struct lineup_seat {
	uint32_t id; /* The peer's id in the core; 0 if the seat is free. */
	uint32_t entry;
	/* The address to which the name was resolved. */
	struct lineup_endpoint where;
	/* Where NTP requests go. With NTS, the key server names the address. */
	struct lineup_endpoint target;
	bool duplicate;
	uint32_t misses;
	/* The server has answered since it last counted as dead. */
	bool has_answered;
	/* The number of requests that timed out unsent, for example because the
	 * address or the NTS keys were missing. */
	uint32_t holds;
	/* UTC minus raw time by the last answer, which came at heard_ns.
	 * heard_ns is 0 before the first answer. */
	struct interval claim;
	int64_t heard_ns;
	uint32_t strikes; /* answers in a row that were wrong or slow */
	struct keyring ring;
	/* Why the last fetch of keys failed; empty if it succeeded. */
	char fetch_fault[LINEUP_WHY_BYTES];
};

/* The NTP servers that are in use, one in each of `seats`. To begin without
 * servers, set `story` and leave the rest zero. Other code may read the fields.
 */
struct lineup {
	struct lineup_entry entries[LINEUP_SEATS];
	uint32_t entry_count;
	struct lineup_seat seats[LINEUP_SEATS];
	/* The last number that was passed to REFERENCE_SERVER_ID(). */
	uint32_t last_number;
	/* A ring of the servers that have denied us access. */
	struct lineup_endpoint shunned[LINEUP_SHUNNED_MAX];
	uint32_t shunned_count;
	/* A ring of the pools' servers that were replaced as wrong or slow. */
	struct {
		struct lineup_endpoint where;
		int64_t until_ns;
	} banned[LINEUP_SHUNNED_MAX];
	uint32_t banned_count;
	/* The possible rates of UTC against the raw clock. The servers' last
	 * answers are extrapolated to one instant at these rates, so that they
	 * can be compared. The caller sets this. */
	struct rate_range rate;
	/* The least and the most servers to use; 0 means no limit. The caller
	 * sets both before lineup_configure(). */
	uint32_t min_seats, max_seats;
	/* Configured names that are not in use take turns to replace dead
	 * servers. This is the index in `entries` of the name whose turn was
	 * last. */
	uint32_t spare_turn;
	int64_t spare_ns, spare_pause_ns;
	struct story story;
};

/* Sets the configured server names. A name that stays keeps its servers, ids
 * and NTS keys, and a new lookup or key fetch for it may begin at once. The
 * caller must cancel all lookups under way, and the key fetch of each seat
 * whose ring.fetching is now false. */
void lineup_configure(struct lineup *lineup, const struct lineup_name *names,
		      uint32_t count);

/* Returns how many servers would vote if all names were resolved and all pools
 * were full. */
uint32_t lineup_places(const struct lineup *lineup);

/* Replaces a dead server by a spare, which is a configured name beyond the
 * limit max_seats. Returns true if a replacement was due and was made. */
bool lineup_seat_spare(struct lineup *lineup, int64_t raw_ns);

/* Returns true if the seat's server must be listed among the peers of the clock
 * core. That excludes a free seat, and a duplicate without NTS. */
bool lineup_counts(const struct lineup *lineup, const struct lineup_seat *seat);

/* If this returns true, begin a lookup of that entry now. Report its end with
 * lineup_resolved() or lineup_unresolved(). The addresses must be distinct,
 * with the best first. `why` must be static text. */
bool lineup_begin_lookup(struct lineup *lineup, uint32_t entry, int64_t raw_ns);
void lineup_resolved(struct lineup *lineup, uint32_t entry,
		     const char addresses[][LINEUP_ADDRESS_BYTES],
		     uint32_t count);
void lineup_unresolved(struct lineup *lineup, uint32_t entry, const char *why);

/* If this returns true, begin to fetch NTS keys for the seat now. Report the
 * end with lineup_fetched() or lineup_fetch_failed(), which copies `why`. */
bool lineup_begin_fetch(struct lineup *lineup, struct lineup_seat *seat,
			int64_t raw_ns);
void lineup_fetched(struct lineup *lineup, struct lineup_seat *seat,
		    const struct keyring_keys *keys,
		    const struct lineup_endpoint *target, int64_t raw_ns);
void lineup_fetch_failed(struct lineup *lineup, struct lineup_seat *seat,
			 const char *why);

/* Returns when the next lookup or fetch is due; INT64_MAX if none is wanted. */
int64_t lineup_due_ns(const struct lineup *lineup);

/* Each of these four reports how a request to the seat's server ended. In
 * lineup_answered(), `claim` is the interval for UTC minus raw time at raw_ns
 * that the answer proves. lineup_held() means that the request could not be
 * sent; lineup_obstacle() says why. */
void lineup_answered(struct lineup *lineup, struct lineup_seat *seat,
		     struct interval claim, int64_t raw_ns);
void lineup_held(struct lineup_seat *seat);
void lineup_missed(struct lineup *lineup, struct lineup_seat *seat);
void lineup_denied(struct lineup *lineup, struct lineup_seat *seat);

/* Returns static text that says why no request can be sent; NULL if one can. */
const char *lineup_obstacle(const struct lineup *lineup,
			    const struct lineup_seat *seat);

/* Writes to `text` why no request can be sent to the seat's server, or else the
 * last fault of NTS, with details. The text is empty if there is no problem. */
void lineup_explain(const struct lineup *lineup, const struct lineup_seat *seat,
		    char *text, size_t size);

#endif
