/* When public servers are asked, and by which node (RFC 8633, section 4).
 *
 * Only one node asks them; the others rest and follow that node (utc.h).
 *
 *	resting --no SYNCED node with references of its own agrees--> asking
 *	asking --such a node agrees, and has a lower id-------------> resting
 *	asking --such a node agrees, and ours give no majority------> resting
 *
 * The node asks all servers at once, in rounds, so that their intervals are
 * narrow at the same instant and a falseticker shows.
 *
 *  - The start has requests after 0, 2, 4 ... 64 s; two retries come after 2 s.
 *    A server gets a new start at most once an hour.
 *  - Then rounds are 64 to 1024 s apart: as far as the wander of our clock, the
 *    noise of the path and the number of servers allow, and no further than a
 *    configured interval.
 *  - A server with peer_poll_ns has rounds of its own, exactly so far apart.
 *  - A silent server gets two retries after 64 s, then ever fewer.
 *  - A kiss of death RATE doubles the interval, and ends the start.
 *
 * Resting nodes have their bounds from the asking node. When the servers prove
 * its bound wrong, it warns them, and they ask the servers themselves.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_POLLING_H
#define RAFTFS_TIMESYNCD_CORE_POLLING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/units.h"

#define POLLING_LEAST_NS       (64 * NS_PER_SEC)
#define POLLING_MOST_NS	       (1024 * NS_PER_SEC)
#define POLLING_START_REQUESTS 7u
#define POLLING_RESTART_GAP_NS (3600 * NS_PER_SEC)
/* An answer counts this long, unless requests go unanswered meanwhile. */
#define POLLING_PATIENCE_NS (2 * POLLING_MOST_NS + 4 * POLLING_LEAST_NS)

struct peer;
struct timesync;

/* One public server. All zero: its start is to come. */
struct polling_server {
	uint32_t start_count;  /* requests of the present start */
	uint32_t silent_count; /* requests since it fell silent */
	int64_t restarted_ns;  /* raw; 0: never */
	int64_t kissed_ns;     /* least interval since a RATE; 0: none */
	bool urgent;	       /* it does not wait for the next round */
};

/* All zero at the start. */
struct polling {
	bool asking;
	bool resting;		/* neither: the other nodes are awaited */
	int64_t since_ns;	/* raw: asking since */
	int64_t round_ns;	/* raw: the last round began */
	int64_t interval_ns;	/* from then to the next round */
	int64_t warns_until_ns; /* raw */
};

/* True unless the address is a loopback, link-local or private one (RFC 1918,
 * 4193, 6598). It has 4 or 16 bytes, in network order. */
bool polling_is_public_address(const uint8_t *address, size_t bytes);

/* Before any request: decides whether this node asks, and begins rounds. */
void polling_update(struct timesync *t, int64_t raw_ns);

/* The references have proved the bound wrong. */
void polling_note_step(struct timesync *t, int64_t raw_ns);

/* True: a request to a node carries the warning. */
bool polling_warns(const struct timesync *t, int64_t raw_ns);

/* A request of the node with that id carried it. True: a TICK is due at once.
 */
bool polling_warned_by(struct timesync *t, uint32_t id, int64_t raw_ns);

/* The raw instant of the next request to the public server at that index;
 * INT64_MAX while this node does not ask. */
int64_t polling_due_ns(const struct timesync *t, uint32_t index);

/* The interval between the rounds of that server. */
int64_t polling_interval_ns(const struct timesync *t, const struct peer *peer);

void polling_sent(struct peer *peer);

/* The server's peer_gap_ns changes. A longer one is a kiss of death RATE. */
void polling_gap_changed(const struct timesync *t, struct peer *peer,
			 int64_t old_ns, int64_t new_ns);

#endif
