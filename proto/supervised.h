/* A daemon's end of the channel from the supervisor (handout.h). Over it, the
 * daemon gets its configuration, shared memory and sockets, and notices when
 * the supervisor ends. The message START ends the first batch.
 *
 * supervised_begin() waits for START, and returns the configuration.
 * supervised_attend() gives the daemon the descriptors that came before START.
 * supervised_watch() passes on later ones, from the event loop.
 */
#ifndef RAFTFS_PROTO_SUPERVISED_H
#define RAFTFS_PROTO_SUPERVISED_H

#include <ev.h>
#include <stdbool.h>

#include "common/err.h"
#include "common/config/config.h"
#include "common/os/keys.h"
#include "proto/handout.h"

#define SUPERVISED_EARLY_MAX 16

struct supervised_events {
	/* Called with a reloaded configuration, which may replace the one in
	 * force. Its log.level applies already. */
	void (*reloaded)(void *ctx, const struct config *fresh);
	/* Called when the supervisor hands over the descriptor of a
	 * shared-memory page or of a link. If the callback returns true, it has
	 * taken ownership of fd; otherwise fd is closed. May be NULL. */
	bool (*handed)(void *ctx, const struct handout *handout, int fd);
	/* The supervisor may send several descriptors together. This is called
	 * after handed() was called for the last of them. May be NULL. */
	void (*handed_all)(void *ctx);
	/* Called when the supervisor is gone, which was logged. The daemon must
	 * stop. */
	void (*left)(void *ctx);
};

struct supervised {
	const struct config *config; /* the one in force; borrowed */
	const struct supervised_events *events;
	void *ctx;
	/* What the supervisor handed over before its START message. */
	struct {
		struct handout handout;
		int fd;
	} early[SUPERVISED_EARLY_MAX];
	unsigned int early_count;
	/* the number of the last reload of the configuration */
	uint64_t config_generation;
	ev_io channel;
};

/* Whether a supervisor started this process. */
bool supervised_is(void);

/* Prepares raftd or storaged for opening its data. It hardens the process,
 * calls supervised_begin(), and loads the node's key. It also locks data_dir
 * against a second daemon named `role`, until the process ends. Errors are
 * logged. */
RFS_MUST_USE enum rfs_err supervised_start(struct supervised *supervised,
					   const char *role,
					   struct config *config,
					   struct node_key *key);

/* Blocks until the supervisor has sent the configuration and START. Sets the
 * node name and the level for log messages. Fills *config, which stays
 * borrowed: the daemon keeps the configuration in force there. Errors are
 * logged. */
RFS_MUST_USE enum rfs_err supervised_begin(struct supervised *supervised,
					   struct config *config);

void supervised_attend(struct supervised *supervised,
		       const struct supervised_events *events, void *ctx);
void supervised_watch(struct supervised *supervised, struct ev_loop *loop);
void supervised_unwatch(struct supervised *supervised, struct ev_loop *loop);

/* Tells the supervisor the result of a reload; call it from the reloaded()
 * callback. `fault` says why the new configuration is not in force, or is NULL
 * if it is. Without this call, a waiting --reload asks again. */
void supervised_tell_applied(const struct supervised *supervised,
			     const char *fault);

#endif
