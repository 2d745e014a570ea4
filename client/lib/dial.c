/* One attempt for each node: connect, TLS, hello, welcome. */
#include "client/lib/dial.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "client/lib/tlslink.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "proto/files.pb-c.h"
#include "proto/frame.h"

#define OTHERS_NS (100 * NS_PER_MS) /* after the first welcome */

/* From worst to best. */
enum outcome {
	OUTCOME_PENDING,
	OUTCOME_FAILED,
	OUTCOME_WRONG_KEY,
	OUTCOME_REFUSED,
	OUTCOME_AVOIDED,
	OUTCOME_FOLLOWER,
	OUTCOME_LEADER,
};

struct attempt {
	struct link link;
	enum outcome outcome;
	const char *why;    /* it failed */
	size_t hello_bytes; /* sent */
	DistributedFs__FileWelcome *welcome;
};

static void begin_attempt(struct attempt *attempt, struct tls *tls,
			  const struct config_node *node)
{
	*attempt = (struct attempt){.why = "no answer in time"};
	link_init(&attempt->link);
	attempt->link.ssl = tlslink_open(tls, node);
	if (attempt->link.ssl != NULL) {
		attempt->link.fd = SSL_get_rfd(attempt->link.ssl);
		return;
	}
	attempt->outcome = OUTCOME_FAILED;
	attempt->why = strerror(errno);
}

static enum rfs_err greet(struct attempt *attempt)
{
	const struct frame_head head = {.type = FRAME_FILES_HELLO,
					.version = FRAME_VERSION};
	uint8_t hello[FRAME_HEAD_BYTES];
	const struct iovec part = {hello, sizeof(hello)};
	uint16_t type;
	uint8_t *body;
	size_t bytes;

	frame_head_encode(&head, hello);
	enum rfs_err err =
		link_send(&attempt->link, &part, 1, &attempt->hello_bytes);

	if (err == RFS_ERR_OK)
		err = link_receive(&attempt->link);
	if (err == RFS_ERR_OK)
		err = link_frame(&attempt->link, &type, &body, &bytes);
	if (err != RFS_ERR_OK)
		return err;
	if (type == FRAME_FILES_WELCOME)
		attempt->welcome =
			distributed_fs__file_welcome__unpack(NULL, bytes, body);
	return attempt->welcome != NULL ? RFS_ERR_OK : RFS_ERR_INVALID;
}

static enum outcome advance(struct attempt *attempt,
			    const struct config_node *node, bool avoid)
{
	enum rfs_err err = tlslink_shake_hands(attempt->link.ssl, node->key);

	if (err == RFS_ERR_DENIED) {
		attempt->why = "it does not have the key of its node section";
		return OUTCOME_WRONG_KEY;
	}
	if (err == RFS_ERR_OK)
		err = greet(attempt);
	if (err == RFS_ERR_BUSY)
		return OUTCOME_PENDING;
	if (err != RFS_ERR_OK) {
		attempt->why = attempt->hello_bytes > 0
				       ? "it hung up; does it run a release "
					 "without remote clients?"
				       : strerror(errno);
		return OUTCOME_FAILED;
	}
	attempt->why = attempt->welcome->reason;
	if (attempt->welcome->err != RFS_ERR_OK)
		return OUTCOME_REFUSED;
	if (avoid)
		return OUTCOME_AVOIDED;
	return attempt->welcome->leads ? OUTCOME_LEADER : OUTCOME_FOLLOWER;
}

/* Returns how many are still pending; `waits` gets their descriptors. */
static nfds_t advance_all(const struct dial *dial, struct attempt *attempts,
			  struct pollfd *waits)
{
	nfds_t count = 0;

	for (size_t i = 0; i < dial->endpoints->count; i++) {
		struct attempt *attempt = &attempts[i];

		if (attempt->outcome == OUTCOME_PENDING)
			attempt->outcome =
				advance(attempt, &dial->endpoints->nodes[i],
					dial->avoid[i]);
		if (attempt->outcome != OUTCOME_PENDING)
			continue;
		waits[count].fd = attempt->link.fd;
		waits[count++].events =
			SSL_want_write(attempt->link.ssl) ? POLLOUT : POLLIN;
	}
	return count;
}

static size_t find_best(const struct attempt *attempts, size_t count,
			size_t first)
{
	size_t best = first;

	for (size_t i = 0; i < count; i++)
		if (attempts[i].outcome > attempts[best].outcome)
			best = i;
	return best;
}

static void wait_for_best(struct dial *dial, struct attempt *attempts)
{
	struct pollfd waits[CONFIG_NODES_MAX];
	const size_t first = dial->index;
	int64_t until_ns = dial->until_raw_ns;

	for (;;) {
		const nfds_t count = advance_all(dial, attempts, waits);

		dial->index =
			find_best(attempts, dial->endpoints->count, first);
		const enum outcome best = attempts[dial->index].outcome;
		const int64_t now_ns = clock_raw_ns();

		if (count == 0 || best == OUTCOME_LEADER || now_ns >= until_ns)
			return;
		if (best >= OUTCOME_AVOIDED && now_ns + OTHERS_NS < until_ns)
			until_ns = now_ns + OTHERS_NS;
		(void)poll(waits, count,
			   (int)((until_ns - now_ns) / NS_PER_MS) + 1);
	}
}

static enum rfs_err take_result(struct dial *dial, struct attempt *best)
{
	struct dial_export *export = &dial->export;

	if (best->outcome < OUTCOME_AVOIDED) {
		snprintf(dial->reason, sizeof(dial->reason),
			 "cannot connect to %s: %s",
			 dial->endpoints->path[dial->index], best->why);
		return best->welcome != NULL ? (enum rfs_err)best->welcome->err
					     : RFS_ERR_CLOSED;
	}
	snprintf(export->allow.path, sizeof(export->allow.path), "%s",
		 best->welcome->path);
	export->allow.writes = best->welcome->writes;
	export->trusts_root = best->welcome->trusts_root;
	export->squashes_all = best->welcome->squashes_all;
	export->gives_holds = best->welcome->anon_uid != 0;
	export->anon_uid = best->welcome->anon_uid;
	export->anon_gid = best->welcome->anon_gid;
	dial->link = best->link;
	link_init(&best->link);
	return RFS_ERR_OK;
}

enum rfs_err dial_nodes(struct dial *dial)
{
	const struct endpoints *endpoints = dial->endpoints;
	struct attempt attempts[CONFIG_NODES_MAX] = {0};

	for (size_t i = 0; i < endpoints->count; i++)
		begin_attempt(&attempts[i], endpoints->tls,
			      &endpoints->nodes[i]);
	wait_for_best(dial, attempts);
	enum rfs_err err = take_result(dial, &attempts[dial->index]);

	for (size_t i = 0; i < endpoints->count; i++) {
		link_fini(&attempts[i].link);
		distributed_fs__file_welcome__free_unpacked(attempts[i].welcome,
							    NULL);
	}
	return err;
}
