/* The asker's side of tierpacket.h: links to all nodes and relays of the
 * configuration. Followers ask them for time; every host asks them for the rows
 * of `raftfs clock tree`.
 *
 * A node's link has the node's id. A relay's link gets an id above those of
 * nodes, which stays the same as long as the relay stays in the configuration.
 */
#ifndef RAFTFS_TIMESYNCD_TIERS_SOURCES_H
#define RAFTFS_TIMESYNCD_TIERS_SOURCES_H

#include <ev.h>

#include "common/shiftline.h"
#include "timesyncd/tiers/tierpacket.h"
#include "timesyncd/net/udp.h"

#define SOURCES_FIRST_RELAY_ID 1000001u
/* The id that a follower's clock core uses for the follower itself. */
#define SOURCES_SELF_ID 1999999u

struct sources;

struct source {
	uint32_t id;
	uint32_t tag; /* tierpacket_tag() of the source's name */
	bool is_relay, is_self;
	char name[CONFIG_NAME_MAX];
	char address[HOST_BYTES];
	uint16_t port;
	/* Why the source refused, as static text; NULL if it has not refused
	 * since its last answer. */
	const char *refusal;
	/* The offset from the source's clock to cluster time, from its last
	 * answer. The epoch is 0 if there is none. */
	struct shiftline_guarantee guarantee;
	/* True if the source had lost UTC at its last answer, and sent the
	 * cluster's own time instead. */
	bool lacks_utc;
	/* The cluster's internal time that the source sent. It belongs to the
	 * exchange that the callback refined() or heard() is reporting. */
	struct timesync_clock timeline;
};

struct sources_host {
	void *ctx;
	/* Fills this host's row for `raftfs clock tree`; the row's texts are
	 * borrowed. */
	void (*describe)(void *ctx, DistributedFs__TimeHost *host);
	/* Gives a request's field reader_s (core/polling.h). May be NULL. */
	uint32_t (*reader_s)(void *ctx);
	void (*send)(void *ctx, const uint8_t *packet, size_t bytes,
		     const struct sockaddr_storage *to, socklen_t to_bytes,
		     bool stamped);
	/* Reports the previous exchange again, with a more exact T3: the
	 * kernel's departure stamp of the answer. heard() follows. */
	void (*refined)(void *ctx, const struct timesync_exchange *exchange);
	/* Reports an answer of the source `id`. `offer` is the source's
	 * description of itself. exchange is NULL if the request was only a
	 * probe, which asks for that description and not for the time. */
	void (*heard)(void *ctx, uint32_t id,
		      const struct follower_offer *offer, int64_t rtt_ns,
		      const struct timesync_exchange *exchange);
	void (*missed)(void *ctx, uint32_t id, bool probe);
	void (*nudged)(void *ctx, uint32_t id);
	/* Gets the HOSTS packet for sources_list(), or NULL if no answer came.
	 * The callee frees `body`. */
	void (*listed)(void *ctx, uint32_t id, DistributedFs__TierBody *body);
	/* Called before heard() if an answer names the version of the cluster's
	 * member list that the source knows. */
	void (*hinted)(void *ctx, uint32_t id, uint64_t index,
		       uint64_t cluster);
	/* Gets the HOSTS packet for sources_fetch(), or NULL if no answer came.
	 * `body` is borrowed. */
	void (*fetched)(void *ctx, uint32_t id,
			const DistributedFs__TierBody *body);
};

/* Returns NULL if out of memory. `key` is borrowed for the object's life. */
struct sources *sources_new(struct ev_loop *loop, const struct node_key *key,
			    const struct sources_host *host);
void sources_free(struct sources *sources);

/* Makes a link to each node and relay of `config`. A link that stays keeps its
 * requests under way. The requests of removed links get no callback. */
void sources_configure(struct sources *sources, const struct config *config);

/* Gives a source a second address, until the next sources_configure(). While
 * the source is silent, its two addresses are tried in turn. */
void sources_set_second(struct sources *sources, uint32_t id,
			const char address[HOST_BYTES], uint16_t port);

/* Find a source by index or by id, or return NULL. The result is valid until
 * sources_configure(). */
const struct source *sources_at(const struct sources *sources, uint32_t index);
const struct source *sources_find(const struct sources *sources, uint32_t id);

/* Begins one exchange. With `probe`, it asks only for the server's description
 * of itself, and opens no session there. Exactly one of heard() and missed()
 * follows, unless the next call for this id comes first. */
void sources_ask(struct sources *sources, uint32_t id, bool probe,
		 int64_t timeout_ns);

/* Asks for one page of the source's followers; listed() follows. */
void sources_list(struct sources *sources, uint32_t id, uint32_t place,
		  int64_t timeout_ns);

/* Asks for the encoded list of the cluster's members, from byte `place` on;
 * fetched() follows. */
void sources_fetch(struct sources *sources, uint32_t id, uint32_t place,
		   int64_t timeout_ns);

/* Handles any packet but an ASK or a LIST. Returns false if the packet was not
 * expected, or is forged. */
bool sources_take(struct sources *sources, const struct timepacket_head *head,
		  const struct udp_datagram *datagram, int64_t arrival_ns);

/* Takes the kernel's departure stamp of an ASK. */
void sources_departed(struct sources *sources,
		      const struct timepacket_head *head, int64_t raw_ns);

#endif
