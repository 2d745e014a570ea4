/* This daemon's role in the tree that distributes the time: nodes, then relays,
 * then followers. A node or relay answers followers (followers.h); a follower
 * chooses and asks its sources (core/follower.h, sources.h); each can survey
 * the tree (survey.h).
 *
 * All of it uses the socket of peers.h.
 */
#ifndef RAFTFS_TIMESYNCD_TIERS_TIERS_H
#define RAFTFS_TIMESYNCD_TIERS_TIERS_H

#include <ev.h>

#include "proto/control_server.h"
#include "timesyncd/core/fallback.h"
#include "timesyncd/peers/peers.h"

struct tiers;

/* The pointers are borrowed for the object's life. */
struct tiers_host {
	struct ev_loop *loop;
	const struct node_key *key;
	struct peers *peers;
	struct timesync *timesync;
	/* On a follower, the second instance of the clock core. It measures the
	 * cluster's internal time (core/tierline.h). */
	struct timesync *timeline;
	uint64_t seed;
	/* The callbacks for exchanges with other nodes. A follower's exchanges
	 * with its sources are reported through them too. */
	struct peers_host exchanges;
	/* Returns the clock that users read. It is called with
	 * exchanges.ctx. */
	const struct timesync_clock *(*shown)(void *ctx);
	/* Returns the cluster's internal time, as the clock that is sent to
	 * followers. It is called with exchanges.ctx. */
	const struct timesync_clock *(*served_timeline)(void *ctx);
	/* Borrowed. fallback->lost, which says that UTC is lost, is sent to
	 * followers. fallback->sources_lost is set from the answers of this
	 * host's sources. */
	struct fallback *fallback;
	/* Steps the core with a TICK. It is called with exchanges.ctx. */
	void (*tick)(void *ctx);
};

/* Returns NULL if out of memory (logged). Call tiers_configure() next. */
struct tiers *tiers_new(const struct tiers_host *host);
void tiers_free(struct tiers *tiers);

/* Call it at the start and at each reload, before `settings` go to the core. On
 * a follower, it enters the present sources into *settings. config is the whole
 * file, and is borrowed until the next call. */
void tiers_configure(struct tiers *tiers, const struct config *config,
		     struct timesync_config *settings);

/* Passes `event` to the core instance that measures the cluster's internal
 * time, and adds that instance's effects to *effects. Call it on a follower,
 * after the main instance has taken the event. */
void tiers_step_timeline(struct tiers *tiers,
			 const struct timesync_event *event,
			 struct timesync_effects *effects);

/* Returns true if this follower has learned new members, and needs
 * tiers_configure(). */
bool tiers_has_learned(const struct tiers *tiers);

/* Takes over `fd`, the socket on which storaged sends the members and clients
 * (HANDOUT_ROLL). */
void tiers_set_roll_link(struct tiers *tiers, int fd);

/* Lets a follower choose its sources and epoch. Call it after each step of the
 * core. If it returns true, step the core again with *event. */
bool tiers_stepped(struct tiers *tiers, struct timesync_event *event);

/* Tells the followers to ask again if our clock has changed: its epoch, its
 * quality, or its offset to cluster time. Call it after each publication. */
void tiers_shown(struct tiers *tiers);

/* Begins one exchange with a source of this follower. Either replied() or
 * timed_out() of host->exchanges follows. */
void tiers_ask(struct tiers *tiers, uint32_t id, int64_t timeout_ns);

/* Ends the sessions of silent followers, and does a follower's own periodic
 * work. Call it once a second. */
void tiers_second(struct tiers *tiers);

/* Adds this host's role, tier and counters to *status. On a follower, it also
 * adds the sources' names and all possible sources. The added fields are valid
 * until the next call. */
void tiers_status(struct tiers *tiers, DistributedFs__TimesyncStatus *status);

/* Returns the name of a follower's source, valid until the next event. */
const char *tiers_source_name(const struct tiers *tiers, uint32_t id);

/* Begins to collect the rows of `raftfs clock tree`, and answers the request
 * CONTROL_TREE when they are complete. Errors: BUSY, NOMEM. */
RFS_MUST_USE enum rfs_err tiers_survey(struct tiers *tiers,
				       struct control_server *server);

#endif
