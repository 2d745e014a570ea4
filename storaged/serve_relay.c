/* Reads the chunk or proposes the command, and sends the reply back by way of
 * raftd. */
#include "storaged/serve_relay.h"

#include <stdlib.h>

#include "common/check.h"
#include "common/os/log.h"
#include "storaged/log/raftd_link.h"
#include "storaged/data/readchunk.h"

/* Answers being made: more questions are dropped. */
#define SERVED_MAX 256u

struct serve_relay {
	struct serve_relay_deps deps;
	uint32_t served_count;
};

struct served {
	struct serve_relay *server;
	uint32_t node;
	uint64_t id;
	uint64_t chunk;
};

/* Once for each; answer has all but whom it is for. */
static void served_end(struct served *served, DistributedFs__Relay *answer)
{
	answer->node = served->node;
	answer->id = served->id;
	answer->chunk = served->chunk;
	answer->answer = true;
	served->server->served_count--;
	/* Not sent: the asker's time limit ends it. */
	if (raftd_link_relay(served->server->deps.raftd_link, answer) !=
	    RFS_ERR_OK)
		log_debug("relay: no answer to node %u", answer->node);
	free(served);
}

static void read_done(void *ctx, enum rfs_err err, const uint8_t *data,
		      uint32_t bytes)
{
	DistributedFs__Relay answer = DISTRIBUTED_FS__RELAY__INIT;

	answer.err = err;
	answer.data.data = (uint8_t *)data;
	answer.data.len = bytes;
	served_end(ctx, &answer);
}

static void propose_done(void *ctx, enum rfs_err err, uint64_t index,
			 uint64_t term)
{
	DistributedFs__Relay answer = DISTRIBUTED_FS__RELAY__INIT;

	answer.err = err;
	answer.index = index;
	answer.term = term;
	served_end(ctx, &answer);
}

void serve_relay_answer(struct serve_relay *server,
			const DistributedFs__Relay *asked)
{
	if (server->served_count == SERVED_MAX)
		return;
	struct served *served = malloc(sizeof(*served));

	CHECK(served != NULL);
	*served = (struct served){.server = server,
				  .node = asked->node,
				  .id = asked->id,
				  .chunk = asked->chunk};
	server->served_count++;
	if (asked->chunk != 0) {
		readchunk_start(server->deps.readchunk, asked->chunk, NULL,
				read_done, served);
		return;
	}
	const struct bytes command = {.data = asked->command.data,
				      .bytes = asked->command.len};
	enum rfs_err err = raftd_link_propose_for_peer(
		server->deps.raftd_link, command, propose_done, served);
	if (err != RFS_ERR_OK)
		propose_done(served, err, 0, 0);
}

struct serve_relay *serve_relay_new(const struct serve_relay_deps *deps)
{
	struct serve_relay *server = calloc(1, sizeof(*server));

	if (server)
		server->deps = *deps;
	return server;
}

void serve_relay_free(struct serve_relay *server)
{
	free(server);
}
