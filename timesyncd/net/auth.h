/* Checks of packets: MACs and replay windows.
 *
 * Packets have a MAC, but are not encrypted, because nothing in them is secret.
 * Keys are derived, never configured: BLAKE2b over the two nodes' X25519
 * secret, the cluster's id, both node ids and both boot ids, in the order
 * sender, receiver.
 */
#ifndef RAFTFS_TIMESYNCD_NET_AUTH_H
#define RAFTFS_TIMESYNCD_NET_AUTH_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/config/config.h"
#include "common/os/keys.h"
#include "proto/timepacket.h"

/* The secret that two nodes share, and the cluster's id. The keys of their MACs
 * are derived from these. */
struct auth {
	uint8_t secret[32];
	char cluster_id[CONFIG_NAME_MAX];
};

/* Returns INVALID if the peer's public key is not a valid key. Wipe *auth with
 * auth_fini(). */
RFS_MUST_USE enum rfs_err auth_init(struct auth *auth,
				    const struct node_key *own,
				    const uint8_t peer_public[KEY_PUBLIC_BYTES],
				    const char *cluster_id);
void auth_fini(struct auth *auth);

/* Returns true if `a` and `b` derive the same keys. */
bool auth_same(const struct auth *a, const struct auth *b);

/* Writes the MAC into the packet. `head` names sender and receiver. */
void auth_seal(const struct auth *auth, const struct timepacket_head *head,
	       uint8_t packet[TIMEPACKET_BYTES]);

/* Returns DENIED if the MAC is wrong. */
RFS_MUST_USE enum rfs_err auth_check(const struct auth *auth,
				     const struct timepacket_head *head,
				     const uint8_t packet[TIMEPACKET_BYTES]);

/* Like auth_seal() and auth_check(), for a packet of another size, whose last
 * bytes are the MAC. */
void auth_seal_sized(const struct auth *auth,
		     const struct timepacket_head *head, uint8_t *packet,
		     size_t bytes);
RFS_MUST_USE enum rfs_err auth_check_sized(const struct auth *auth,
					   const struct timepacket_head *head,
					   const uint8_t *packet, size_t bytes);

/* The replay window, similar to RFC 6479. Each peer has one, which is reset
 * when the peer restarts. It accepts each packet counter once, and no counter
 * that is more than REPLAY_WINDOW behind the highest. */
#define REPLAY_WINDOW 1024u

struct replay {
	uint64_t highest; /* 0 before the first packet; counters start at 1 */
	uint64_t seen[REPLAY_WINDOW / 64];
};

void replay_reset(struct replay *replay);

/* Returns true only the first time for each counter. Call it only for packets
 * that have passed auth_check(). */
bool replay_accept(struct replay *replay, uint64_t counter);

#endif
