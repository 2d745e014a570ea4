/* This daemon's place in the tiers of CLOCK.md. A node or relay answers
 * followers (followers.h); a follower chooses and asks its sources
 * (core/follower.h, sources.h); each can survey the tree (survey.h).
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
	struct timesync *timeline; /* on a follower: core/tierline.h */
	uint64_t seed;
	/* Exchanges with sources are reported like those with peers. */
	struct peers_host exchanges;
	/* The clock that users read; gets exchanges.ctx. */
	const struct timesync_clock *(*shown)(void *ctx);
	/* The clock of `timeline` to tell followers; gets exchanges.ctx. */
	const struct timesync_clock *(*served_timeline)(void *ctx);
	/* Borrowed. Followers are told `lost`; sources set `sources_lost`. */
	struct fallback *fallback;
	/* Step the core by a TICK; gets exchanges.ctx. */
	void (*tick)(void *ctx);
};

/* NULL: out of memory, logged. tiers_configure() must follow. */
struct tiers *tiers_new(const struct tiers_host *host);
void tiers_free(struct tiers *tiers);

/* At the start and at each reload, before `settings` go to the core: on a
 * follower it enters the present sources there. config is the whole file, and
 * is borrowed until the next call. */
void tiers_configure(struct tiers *tiers, const struct config *config,
		     struct timesync_config *settings);

/* On a follower, after the core has taken `event`: tierline_step(). */
void tiers_step_timeline(struct tiers *tiers,
			 const struct timesync_event *event,
			 struct timesync_effects *effects);

/* True: this follower has learned members, and needs tiers_configure(). */
bool tiers_has_learned(const struct tiers *tiers);

/* Takes the descriptor of HANDOUT_ROLL. */
void tiers_set_roll_link(struct tiers *tiers, int fd);

/* After each step of the core. True: step it by *event. */
bool tiers_stepped(struct tiers *tiers, struct timesync_event *event);

/* After each publication: followers learn of a new epoch or shift at once. */
void tiers_shown(struct tiers *tiers);

/* Like peers_ask(), for a source of this follower. */
void tiers_ask(struct tiers *tiers, uint32_t id, int64_t timeout_ns);

/* Once a second. */
void tiers_second(struct tiers *tiers);

/* Adds role, tier and counters, and on a follower names and all candidates.
 * The added fields are valid until the next call. */
void tiers_status(struct tiers *tiers, DistributedFs__TimesyncStatus *status);

/* Answers CONTROL_TREE, later. Errors: BUSY, NOMEM. */
RFS_MUST_USE enum rfs_err tiers_survey(struct tiers *tiers,
				       struct control_server *server);

#endif
