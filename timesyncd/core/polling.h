/* Decides when public servers are asked, and by which node (RFC 8633, section
 * 4).
 *
 * Only one node asks them. The other nodes "rest", and follow that node as
 * their relay (utc.h). A relay is a SYNCED node with references of its own.
 *
 *	resting --no relay agrees with us---------------------------> asking
 *	asking --a relay agrees, and has a lower id-----------------> resting
 *	asking --a relay agrees, and our references have no majority-> resting
 *
 * The node asks all servers at once, in rounds. So their intervals are narrow
 * at the same instant, and a falseticker shows.
 *
 *  - A server's "start" is a burst of requests after 0, 2, 4 ... 64 s. Up to
 *    two lost requests are repeated after 2 s. A server gets a new start at
 *    most once an hour.
 *  - Later rounds are 64 to 1024 s apart. The interval is as long as the
 *    wander of our clock, the noise of the path and the number of servers
 *    allow, but no longer than a configured interval.
 *  - While a program on any host reads the bound, rounds are at most 128 s
 *    apart. Each request to a node or relay says for how long that still holds.
 *  - A reported pause of the machine allows three requests, 2 s apart. A large
 *    step of UTC allows one, to confirm it. Neither holds once it is a habit
 *    (relapse.h).
 *  - A server with peer_poll_ns has rounds of its own, at exactly that
 *    interval.
 *  - A silent server gets two retries after 64 s, then ever fewer.
 *  - A kiss of death RATE doubles the interval, and ends the start.
 *
 * Resting nodes get their bounds from the asking node. If the servers prove
 * that node's bound wrong, it warns the resting nodes, which then ask the
 * servers themselves.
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
/* The longest interval while a program reads the bound, and for how many
 * seconds after its last use a reader still counts. */
#define POLLING_READ_NS	 (128 * NS_PER_SEC)
#define POLLING_READER_S 600u
/* A public server's last answer stays valid for this long, unless requests go
 * unanswered meanwhile. */
#define POLLING_PATIENCE_NS (2 * POLLING_MOST_NS + 4 * POLLING_LEAST_NS)

struct peer;
struct timesync;

/* The polling state of one public server. All zero before the initial burst of
 * requests. */
struct polling_server {
	/* The number of requests sent in the initial burst, or in its latest
	 * repetition. */
	uint32_t start_count;
	/* The number of requests since the server fell silent. */
	uint32_t silent_count;
	/* The number of requests that may still be sent out of turn, after a
	 * pause of the machine. */
	uint32_t early_count;
	/* Raw time at which the initial burst was last repeated; 0 if it never
	 * was. */
	int64_t restarted_ns;
	/* The least interval between requests, after the server has asked us to
	 * slow down (kiss of death RATE); 0 if it has not. */
	int64_t kissed_ns;
	/* True if the next request is sent as soon as allowed, without waiting
	 * for the next round of all servers. */
	bool urgent;
};

/* All zero at the start. */
struct polling {
	bool asking;
	/* True while another node asks the public servers. If neither `asking`
	 * nor this is set, this node still waits to hear the other nodes. */
	bool resting;
	/* Raw time at which this node began to ask the public servers. */
	int64_t since_ns;
	/* Raw time at which the last round of requests to the public servers
	 * began. */
	int64_t round_ns;
	int64_t interval_ns; /* The time from round_ns to the next round. */
	/* Raw time until which our requests warn the other nodes that our bound
	 * was wrong. */
	int64_t warns_until_ns;
};

/* Returns true unless the address is a loopback, link-local or private one (RFC
 * 1918, 4193, 6598). The address has 4 or 16 bytes, in network order. */
bool polling_is_public_address(const uint8_t *address, size_t bytes);

/* Decides whether this node or another one asks the public servers, and begins
 * a round of requests when that is due. Call it before any request is sent. */
void polling_update(struct timesync *t, int64_t raw_ns);

/* Call when the references have proved our bound wrong. If this node is the one
 * that asks the public servers, it then warns the other nodes. */
void polling_note_step(struct timesync *t, int64_t raw_ns);

/* Returns true if requests to nodes must carry the warning that our bound was
 * wrong. */
bool polling_warns(const struct timesync *t, int64_t raw_ns);

/* Call when a request of node `id` warned us that its bound for UTC was wrong.
 * Returns true if the core must get a TIMESYNC_EV_TICK at once. */
bool polling_warned_by(struct timesync *t, uint32_t id, int64_t raw_ns);

/* Call when the host has reported a suspend, pause or restore, after the core
 * has dropped its measurements. */
void polling_note_pause(struct timesync *t, int64_t raw_ns);

/* Records that a program reads the bound for the next for_s seconds, at most
 * POLLING_READER_S. The program runs here, or on a host that has asked us. */
void polling_note_reader(struct timesync *t, uint32_t for_s, int64_t raw_ns);

/* Returns the for_s that our requests pass on; 0 if nobody reads the bound. */
uint32_t polling_reader_s(const struct timesync *t, int64_t raw_ns);

/* Returns the raw time of the next request to the public server
 * t->peers[index]; INT64_MAX while this node does not ask. */
int64_t polling_due_ns(const struct timesync *t, uint32_t index);

/* Returns the regular interval between requests to the public server `peer`. */
int64_t polling_interval_ns(const struct timesync *t, const struct peer *peer);

void polling_sent(struct peer *peer);

/* Call when the least time between requests to the server (peer_gap_ns)
 * changes. A longer time means that the server sent a kiss of death RATE. */
void polling_gap_changed(const struct timesync *t, struct peer *peer,
			 int64_t old_ns, int64_t new_ns);

#endif
