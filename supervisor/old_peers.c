/* Greets each raftd without a node id. Its refusal names its release. */
#include "supervisor/old_peers.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/config/names.h"
#include "common/os/log.h"
#include "common/units.h"
#include "common/version.h"
#include "proto/conn.h"
#include "proto/peer.pb-c.h"
#include "proto/tls.h"

#define PATIENCE_SEC 2.0
#define QUEUE_BYTES  (64 * KIB)
/* In the lock file: the members have been asked, with this limit. */
#define ASKED_MARK "peers-from-" RAFTFS_OLDEST_PEER

static void on_opened(struct conn *conn, void *ctx)
{
	const DistributedFs__PeerHello hello = DISTRIBUTED_FS__PEER_HELLO__INIT;

	(void)ctx;
	if (conn_send(conn, FRAME_PEER_HELLO, &hello.base, -1) != RFS_ERR_OK)
		conn_close(conn);
}

static void on_frame(struct conn *conn, void *ctx, const struct frame *frame)
{
	const struct config_node *node = ctx;
	DistributedFs__PeerHelloReply *reply = NULL;

	if (frame->type == FRAME_PEER_HELLO_REPLY)
		reply = (void *)frame_unpack(
			frame, &distributed_fs__peer_hello_reply__descriptor);
	if (reply && version_is_before(reply->release, RAFTFS_OLDEST_PEER)) {
		log_error("cannot start: %s runs a release before %s; this "
			  "node's data is unchanged; upgrade all nodes to %s "
			  "first, or stop them all: see UPGRADES in raftfs(7)",
			  node->name, RAFTFS_OLDEST_PEER, RAFTFS_OLDEST_PEER);
		_exit(EXIT_FAILURE);
	}
	frame_free(reply);
	conn_close(conn);
}

static void on_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	const struct config_node *node = ctx;

	(void)conn;
	log_debug("%s does not tell its release: %s", node->name,
		  rfs_err_text(why));
}

static void on_timeout(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)timer;
	(void)events;
	ev_break(loop, EVBREAK_ALL);
}

/* Returns the exit status of the child. */
static int ask_members(const struct config *written, const struct node_key *key)
{
	static const struct conn_events events = {
		.opened = on_opened, .frame = on_frame, .closed = on_closed};
	static struct config config;
	static ev_timer patience;
	struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
	struct tls *tls = tls_new(key);
	enum config_standing standing;

	if (loop == NULL || tls == NULL) {
		log_error("cannot ask the members for their releases");
		return EXIT_FAILURE;
	}
	config = *written;
	(void)!config_overlay(&config, &config_errors_log, &standing);
	names_await(&config);
	for (uint32_t i = 0; i < config.node_count; i++) {
		struct config_node *node = &config.nodes[i];
		const char *address;

		if (i == config.self_index)
			continue;
		for (uint32_t k = 0;
		     (address = names_address(node->address, k)); k++)
			conn_dial_tls(loop, tls, address, node->raft_port,
				      node->key, QUEUE_BYTES, &events, node);
	}
	ev_now_update(loop);
	ev_timer_init(&patience, on_timeout, PATIENCE_SEC, 0.);
	ev_timer_start(loop, &patience);
	ev_unref(loop); /* the loop ends with the last connection */
	ev_run(loop, 0);
	return EXIT_SUCCESS;
}

static bool has_asked_here(const struct config *config)
{
	char path[CONFIG_PATH_MAX + 32], mark[32];

	snprintf(path, sizeof(path), "%s/supervisor.lock", config->data_dir);
	FILE *file = fopen(path, "re");

	if (file == NULL)
		return false;
	const bool has_mark = fscanf(file, "%*s %31s", mark) == 1;

	fclose(file);
	return has_mark && strcmp(mark, ASKED_MARK) == 0;
}

/* A child asks, so that the supervisor does not keep OpenSSL's memory. */
bool old_peers_allow_start(const struct config *config,
			   const struct node_key *key)
{
	int status;

	if (has_asked_here(config))
		return true;
	signal(SIGCHLD,
	       SIG_DFL); /* an inherited SIG_IGN would drop the status */
	const pid_t child = fork();

	if (child == 0)
		_exit(ask_members(config, key));
	if (child > 0 && waitpid(child, &status, 0) == child)
		return status == 0;
	log_errno("ask the members for their releases");
	return false;
}

/* After a failure, the next start asks again. */
void old_peers_note_start(int lock_fd)
{
	if (lock_fd >= 0 && lseek(lock_fd, 0, SEEK_END) > 0)
		dprintf(lock_fd, "%s\n", ASKED_MARK);
}
