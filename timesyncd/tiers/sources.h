/* The asker's side of tierpacket.h: links to all nodes and relays of the
 * configuration. Followers ask them for time; every host asks them for the
 * tree.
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
#define SOURCES_SELF_ID	       1999999u /* of a follower, for its clock core */

struct sources;

struct source {
	uint32_t id;
	uint32_t tag; /* of its name */
	bool is_relay, is_self;
	char name[CONFIG_NAME_MAX];
	char address[HOST_BYTES];
	uint16_t port;
	const char *refusal; /* static text; NULL: none since its last answer */
	struct shiftline_promise promise; /* of that answer; epoch 0: none */
	bool lacks_utc;			  /* that answer had a fall-back */
	/* Of the exchange that `refined` or `heard` reports. */
	struct timesync_clock timeline;
};

struct sources_host {
	void *ctx;
	/* This host's row of the tree; its texts are borrowed. */
	void (*describe)(void *ctx, DistributedFs__TimeHost *host);
	void (*send)(void *ctx, const uint8_t *packet, size_t bytes,
		     const struct sockaddr_storage *to, socklen_t to_bytes,
		     bool stamped);
	/* The exchange before, with the kernel's T3; `heard` follows. */
	void (*refined)(void *ctx, const struct timesync_exchange *exchange);
	/* exchange is NULL for a probe. */
	void (*heard)(void *ctx, uint32_t id,
		      const struct follower_offer *offer, int64_t rtt_ns,
		      const struct timesync_exchange *exchange);
	void (*missed)(void *ctx, uint32_t id, bool probe);
	void (*nudged)(void *ctx, uint32_t id);
	/* A HOSTS packet, which the callee frees; NULL: no answer. */
	void (*listed)(void *ctx, uint32_t id, DistributedFs__TierBody *body);
	/* An answer names this membership; `heard` follows. */
	void (*hinted)(void *ctx, uint32_t id, uint64_t index,
		       uint64_t cluster);
	/* A HOSTS packet, borrowed; NULL: no answer. */
	void (*fetched)(void *ctx, uint32_t id,
			const DistributedFs__TierBody *body);
};

/* NULL: out of memory. key is borrowed for the object's life. */
struct sources *sources_new(struct ev_loop *loop, const struct node_key *key,
			    const struct sources_host *host);
void sources_free(struct sources *sources);

/* Links that stay keep their requests. Those of the others get no callback. */
void sources_configure(struct sources *sources, const struct config *config);

/* Until the next sources_configure(): this source has another address, too.
 * They take turns while it is silent. */
void sources_set_second(struct sources *sources, uint32_t id,
			const char address[HOST_BYTES], uint16_t port);

/* By index, or by id. NULL: there is none. Valid until sources_configure(). */
const struct source *sources_at(const struct sources *sources, uint32_t index);
const struct source *sources_find(const struct sources *sources, uint32_t id);

/* One exchange, or one probe, which leaves no state at the server. Exactly one
 * of heard and missed follows, unless the next call for this id comes first. */
void sources_ask(struct sources *sources, uint32_t id, bool probe,
		 int64_t timeout_ns);

/* One page of the source's followers; `listed` follows. */
void sources_list(struct sources *sources, uint32_t id, uint32_t place,
		  int64_t timeout_ns);

/* The members' image from byte `place` on; `fetched` follows. */
void sources_fetch(struct sources *sources, uint32_t id, uint32_t place,
		   int64_t timeout_ns);

/* Any packet but an ASK or a LIST. False: it was not awaited, or is forged. */
bool sources_take(struct sources *sources, const struct timepacket_head *head,
		  const struct udp_datagram *datagram, int64_t arrival_ns);

/* The kernel's stamp of an ASK. */
void sources_departed(struct sources *sources,
		      const struct timepacket_head *head, int64_t raw_ns);

#endif
