/* The server's side of tierpacket.h: a node or relay answers followers.
 *
 * Every key of the configuration is admitted, and many hosts may share one. A
 * request without a valid cookie leaves no state. The first request with a
 * cookie opens a session, which holds the replay window, the rate limit and the
 * follower's description of itself. A session ends after three of the
 * follower's polls without a request.
 */
#ifndef RAFTFS_TIMESYNCD_TIERS_FOLLOWERS_H
#define RAFTFS_TIMESYNCD_TIERS_FOLLOWERS_H

#include "common/shiftline.h"
#include "common/units.h"
#include "proto/membership.h"
#include "timesyncd/tiers/tierpacket.h"
#include "timesyncd/net/udp.h"

/* The most sessions. When the table is full, the key with the most sessions
 * loses a session. */
#define FOLLOWERS_MAX 4096u
/* How long a cookie is valid for opening a session. No session ends sooner, so
 * a replayed request cannot open a session again. */
#define FOLLOWERS_COOKIE_NS (10 * NS_PER_SEC)

struct followers;

struct followers_host {
	void *ctx;
	/* Returns the clock that this host sends to its followers. The result
	 * is borrowed until the next call. */
	const struct timesync_clock *(*clock)(void *ctx);
	const struct shiftline_guarantee *(*guarantee)(void *ctx);
	/* Returns the cluster's internal time, to send to followers
	 * (core/tierline.h). May be NULL. */
	const struct timesync_clock *(*timeline)(void *ctx);
	/* Returns the bits that tell followers how certain the cluster's date
	 * is (core/standing.h). May be NULL. */
	uint32_t (*stance)(void *ctx);
	/* Points to a flag that is true while UTC is lost, so that clock()
	 * returns the cluster's own time. NULL if that never happens. */
	const bool *lacks_utc;
	struct follower_offer (*offer)(void *ctx);
	/* Reports a request's field reader_s (core/polling.h). May be NULL. */
	void (*read_for)(void *ctx, uint32_t for_s);
	/* Fills this host's row for `raftfs clock tree`; the row's texts are
	 * borrowed. */
	void (*describe)(void *ctx, DistributedFs__TimeHost *host);
	/* If `stamped` is set, the host must call followers_departed() for this
	 * packet. */
	void (*send)(void *ctx, const uint8_t *packet, size_t bytes,
		     const struct sockaddr_storage *to, socklen_t to_bytes,
		     bool stamped);
};

struct followers_counters {
	uint32_t following; /* sessions that ask for time */
	uint64_t answers;
	uint64_t refused_key, refused_mac, refused_replay, refused_rate;
};

/* Returns NULL if out of memory. `key` is borrowed for the object's life. */
struct followers *followers_new(const struct node_key *key,
				const struct followers_host *host);
void followers_free(struct followers *followers);

/* Admits the keys of this configuration. The sessions of other keys end. */
void followers_configure(struct followers *followers,
			 const struct config *config, int64_t raw_ns);

/* Sets the list of cluster members. Answers state its version from now on.
 * `image` is the encoded list, which followers may fetch from a node; it is
 * borrowed until the next call. On a relay, which only passes time on, `image`
 * is empty. */
void followers_set_members(struct followers *followers,
			   const struct membership *members,
			   struct bytes image);

/* Handles an ASK or a LIST that arrived at the raw time arrival_ns. */
void followers_take(struct followers *followers,
		    const struct timepacket_head *head,
		    const struct udp_datagram *datagram, int64_t arrival_ns);

/* Takes the kernel's departure stamp of an ANSWER. The session's next ANSWER
 * carries that stamp. */
void followers_departed(struct followers *followers,
			const struct timepacket_head *head, int64_t raw_ns);

/* Sends a NUDGE, which tells the followers to ask again. Call it when this
 * host's tier, quality or epoch has changed. Each follower gets at most one
 * NUDGE until it asks again. */
void followers_nudge(struct followers *followers);

/* Ends silent sessions. Call it about once a second. */
void followers_expire(struct followers *followers, int64_t raw_ns);

struct followers_counters followers_counters(const struct followers *followers);

#endif
