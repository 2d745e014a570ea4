/* The poll for recalls in a simulated mount. It drives
 * client/mount/core/recall.h as client/mount/base/recall_listener.c does.
 *
 * A simulated mount holds one kind of delegation or lease, but a real mount
 * holds several. So the listener also asks for other kinds at random times, and
 * its polls replace each other.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LISTENER_H
#define RAFTFS_TESTS_SIM_CLIENT_LISTENER_H

#include "client/mount/core/recall.h"
#include "tests/sim/client/library.h"

struct listener {
	struct library *library;
	enum recall_kind kind;
	/* As in struct recall_holder. */
	bool (*listens)(void *ctx);
	int64_t (*heard)(void *ctx, const struct recall_notice *notice);
	void *ctx;

	/* The fields below are private. */
	struct recall_polls polls;
	struct listener_poll {
		struct listener *listener;
	} slots[RECALL_POLLS_MAX];
	unsigned int other_kinds;
	int64_t rests_until_raw_ns;
	bool is_awake;
	bool is_opening;
	enum rfs_err open_err;
};

/* Call it after setting the public fields, and again after library_crash(). */
void listener_reset(struct listener *listener);

/* As recall_listener_wake(). */
void listener_wake(struct listener *listener);

/* Returns true if a poll for the mount's kind is open, or will be opened
 * without a call of listener_wake(). */
bool listener_is_awake(const struct listener *listener);

#endif
