/* The datagrams between a follower and a server, which is a node or a relay:
 * the header of proto/timepacket.h, a TierBody, padding, and the MAC of auth.h.
 *
 *	ASK   what time is it?  -> ANSWER   a TimeReply, and my offer
 *	LIST  who follows you?  -> HOSTS    some of them
 *	LIST  with has_members  -> HOSTS    a part of the members' image
 *	either, without a valid cookie -> COOKIE   a new cookie, and my offer
 *	either, with a wrong key       -> REFUSAL  the header alone, no MAC
 *	after an ANSWER, at most once:    NUDGE    a new offer; ask again
 *
 * All but a REFUSAL have one size. The cookie proves that the follower receives
 * at its address, so a replayed packet cannot aim more than its own size at a
 * third party. A REFUSAL is a hint for the log and decides nothing.
 *
 * The header identifies the follower by tierpacket_key_tag() of its key, and
 * the server by tierpacket_tag() of its name. A request has the cookie in
 * to_boot.
 */
#ifndef RAFTFS_TIMESYNCD_TIERS_TIERPACKET_H
#define RAFTFS_TIMESYNCD_TIERS_TIERPACKET_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/time_tiers.pb-c.h"
#include "proto/timepacket.h"
#include "timesyncd/net/auth.h"
#include "timesyncd/core/follower.h"
#include "timesyncd/net/packet.h"

/* The size of a packet. The kernel reports a departure stamp together with a
 * copy of the sent packet and its network headers. All that must fit into
 * struct udp_datagram. */
#define TIERPACKET_BYTES	 448u
#define TIERPACKET_REFUSAL_BYTES TIMEPACKET_BODY_AT
#define TIERPACKET_BODY_MAX                                                    \
	(TIERPACKET_BYTES - TIMEPACKET_BODY_AT - TIMEPACKET_MAC_BYTES)
#define TIERPACKET_ADDRESS_MAX 80

enum tierpacket_kind {
	TIERPACKET_ASK = 9,
	TIERPACKET_ANSWER = 10,
	TIERPACKET_COOKIE = 11,
	TIERPACKET_NUDGE = 12,
	TIERPACKET_REFUSAL = 13,
	TIERPACKET_LIST = 14,
	TIERPACKET_HOSTS = 15,
};

/* The reason of a REFUSAL, which is sent in the header's field `counter`. */
enum tierpacket_refusal {
	TIERPACKET_UNKNOWN_KEY = 1,
	TIERPACKET_WRONG_MAC = 2,
	TIERPACKET_FULL = 3,
};

/* Returns the hash that identifies a node, relay or site of this cluster in
 * packets; 0 only for an empty name. */
uint32_t tierpacket_tag(const char *cluster_id, const char *name);
uint32_t tierpacket_key_tag(const uint8_t key[KEY_PUBLIC_BYTES]);

/* Parses the header. Returns false if the datagram is not of an enum
 * tierpacket_kind, or has the wrong size. */
bool tierpacket_head(const uint8_t *packet, size_t bytes,
		     struct timepacket_head *head);

/* Packs the header, the body and the MAC into `packet`, and sets
 * head->body_bytes. The body must fit. */
void tierpacket_seal(uint8_t packet[TIERPACKET_BYTES], const struct auth *auth,
		     struct timepacket_head *head,
		     const DistributedFs__TierBody *body);
bool tierpacket_is_authentic(const uint8_t packet[TIERPACKET_BYTES],
			     const struct auth *auth,
			     const struct timepacket_head *head);

/* Returns NULL if the body is not a TierBody. The caller frees the result with
 * tierpacket_free(), which accepts NULL. */
DistributedFs__TierBody *tierpacket_open(const uint8_t packet[TIERPACKET_BYTES],
					 const struct timepacket_head *head);
void tierpacket_free(DistributedFs__TierBody *body);

/* Fills *message from *offer, a server's description of itself. *message points
 * into *offer afterwards. */
void tierpacket_put_offer(DistributedFs__TierOffer *message,
			  struct follower_offer *offer);
/* Returns false if the body has no offer, or an offer with impossible
 * values. */
bool tierpacket_get_offer(const DistributedFs__TierBody *body,
			  struct follower_offer *offer);

/* Encodes `answer` as the reply in *body. body->reply points into scratch
 * afterwards. */
void tierpacket_put_reply(DistributedFs__TierBody *body,
			  const struct packet_answer *answer,
			  uint8_t scratch[TIMEPACKET_BYTES]);
bool tierpacket_get_reply(const DistributedFs__TierBody *body,
			  struct packet_answer *answer);

/* Adds `timeline`, the cluster's internal time, to a complete ANSWER, if there
 * is room. `carrier` is the id of the node whose raw clock defines that time.
 * `answer` must be the same as for tierpacket_put_reply(), but `scratch` must
 * be a different buffer. */
void tierpacket_put_timeline(DistributedFs__TierBody *body,
			     const struct packet_answer *answer,
			     const struct timesync_clock *timeline,
			     uint32_t carrier,
			     uint8_t scratch[TIMEPACKET_BYTES]);
/* Returns the cluster's internal time (the timeline) from an ANSWER. The result
 * is UNSYNCED if the answer has only UTC. */
struct timesync_clock
tierpacket_get_timeline(const DistributedFs__TierBody *body,
			const struct packet_answer *answer);

struct sockaddr_storage;

/* Writes a text such as "192.0.2.1:7103" or "[2001:db8::1]:7103", and returns
 * `text`. */
char *tierpacket_address_text(const struct sockaddr_storage *address,
			      char text[TIERPACKET_ADDRESS_MAX]);

#endif
