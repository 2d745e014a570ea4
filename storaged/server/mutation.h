/* Carries out requests that change something. */
#ifndef RAFTFS_STORAGED_SERVER_MUTATION_H
#define RAFTFS_STORAGED_SERVER_MUTATION_H

#include <stdbool.h>

#include "storaged/runtime.h"
#include "storaged/request/request.h"

struct mutations;

struct mutation_deps {
	const struct runtime *rt;
	struct state *state;
	struct cluster *cluster;
	struct submit *submit;
	struct read_barrier *read_barrier;
	struct chunk_ids *chunk_ids;
	struct uploads *uploads;
	const struct members *members;
	struct staging *staging;
	struct dating *dating;
	struct ticketing *ticketing;
	struct recalls *recalls;
	const struct space_deps *space;
	struct undo_room *undo_room;
	struct counters *counters;
};

/* Returns NULL if out of memory. */
struct mutations *mutations_new(const struct mutation_deps *deps);
/* Submits the writes and session renewals that this module has delayed in order
 * to group them. Call it before submit_stop(). Accepts NULL. */
void mutations_stop(struct mutations *mutations);
void mutations_free(struct mutations *mutations); /* may be NULL */

/* Carries out a request that changes something, and answers it when its log
 * command is applied or has failed. */
void mutation_start(struct mutations *mutations, struct request *request);

/* Answers a request with FileRequest.awaits_streams. The node normally holds
 * back some writes, in order to sync several together. This request says that a
 * program now waits for the client's earlier writes, so they are no longer held
 * back. */
void mutations_await_streams(struct mutations *mutations,
			     struct request *request);

#endif
