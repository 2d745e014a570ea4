/* The lease check on two pages, and everything that waits for the log. */
#include "tests/sim/storage.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "tests/sim/checks.h"
#include "tests/sim/clients.h"
#include "tests/sim/network.h"
#include "tests/sim/pages.h"
#include "tests/sim/record.h"

void storage_start(struct world *world, struct node *node)
{
	struct storage_host *storage = &node->storage;

	for (uint32_t i = 0; i < NODE_CLIENTS; i++)
		storage->requests[i].state = REQUEST_NONE;
	storage->early = (struct early_set){0};
	/* Its database survived, or is as old as its last snapshot. */
	if (world_chance(world, 0.5))
		replica_load(&storage->replica, storage->snapshots[0].image);
	node_post(world, node->index, PROC_STORAGED, NODE_IPC_NS,
		  (struct event){.kind = EVENT_STORAGE_COMMITTED,
				 .a = node->host.commit_index});
}

void storage_wipe(struct node *node)
{
	struct storage_host *storage = &node->storage;

	replica_load(&storage->replica, (struct bytes){0});
	for (uint32_t i = 0; i < NODE_SNAPSHOTS; i++)
		free((void *)storage->snapshots[i].image.data);
	memset(storage, 0, sizeof(*storage));
}

const struct stored_snapshot *storage_snapshot(const struct node *node,
					       uint64_t index)
{
	for (uint32_t i = 0; i < NODE_SNAPSHOTS; i++)
		if (index && node->storage.snapshots[i].meta.index == index)
			return &node->storage.snapshots[i];
	return NULL;
}

/* answer NULL: try again. */
static void reply(struct world *world, struct node *node,
		  struct host_request *request,
		  const struct register_answer *answer)
{
	struct storage_reply *sent = calloc(1, sizeof(*sent));

	CHECK(sent);
	if (answer)
		*sent = (struct storage_reply){true, *answer};
	request->state = REQUEST_NONE;
	world_trace(world, node->id, "reply to client %u: %s %" PRIx64,
		    request->client, answer ? "ok" : "try again",
		    sent->answer.state);
	world_post(world, clients_delay(world),
		   (struct event){.kind = EVENT_CLIENT_REPLY,
				  .node = request->client,
				  .a = request->token,
				  .b = sent->answer.state,
				  .payload = sent});
}

static void reply_from_state(struct world *world, struct node *node,
			     struct host_request *request)
{
	struct kv kv;

	replica_begin_read(&node->storage.replica, &kv);

	const struct register_answer answer = registers_read(&kv, &request->op);

	replica_end_read(&node->storage.replica);
	reply(world, node, request, &answer);
}

/* Add the commands after index `after` up to `last`, in log order. */
static void add_commands(struct conflicts *conflicts, struct kv *kv,
			 uint64_t after, const struct fact *last)
{
	const uint64_t count = last->index - after;
	const struct fact **row = calloc(count, sizeof(struct fact *));

	CHECK(row);
	for (uint64_t i = count; i-- > 0; last = last->previous)
		row[i] = last;
	for (uint64_t i = 0; i < count; i++)
		if (row[i]->kind == RAFT_ENTRY_COMMAND)
			conflicts_add(
				conflicts, kv,
				(struct bytes){row[i]->data, row[i]->bytes});
	free((void *)row);
}

static bool may_change(struct storage_host *storage,
		       const struct register_op *op)
{
	static struct conflicts *conflicts; /* scratch, for all nodes */
	const struct conflicts_query query = registers_query(op);
	struct kv kv;

	if (!conflicts)
		conflicts = conflicts_new();
	CHECK(conflicts);
	replica_begin_read(&storage->replica, &kv);
	conflicts_begin(conflicts, &kv);
	if (storage->early.last &&
	    storage->early.last->index > storage->replica.applied)
		add_commands(conflicts, &kv, storage->replica.applied,
			     storage->early.last);
	conflicts_end(conflicts);

	const bool answer = conflicts_may_change(conflicts, &kv, &query);

	replica_end_read(&storage->replica);
	return answer;
}

/* Does it know all entries that the state lacks up to the read index? */
static bool knows_entries(const struct storage_host *storage,
			  const struct lease_point *lease)
{
	const struct early_set *set = &storage->early;

	return set->last && set->term == lease->term &&
	       set->last->index >= lease->read_index &&
	       storage->replica.applied >= set->after;
}

/* G4, L4: can no entry that the state lacks, and others may have committed,
 * change the answer? */
static bool is_settled(struct storage_host *storage,
		       const struct lease_point *lease,
		       const struct register_op *op)
{
	if (storage->replica.applied >= lease->read_index)
		return true;
	return knows_entries(storage, lease) && !may_change(storage, op);
}

void storage_early(struct world *world, struct event *event)
{
	struct storage_host *storage = &world->nodes[event->node].storage;

	storage->early = *(struct early_set *)event->payload;
	world_drop(event);
}

static void cover_read(struct world *world, const struct node *node,
		       const struct lease_point *lease, uint32_t key)
{
	const struct consensus_page *page = &node->page;
	const struct fact *last = facts_committed(world, page->commit_index);
	bool past = node->storage.replica.applied < lease->read_index;

	if (page->role != RAFT_LEADER) {
		world_cover(world, COVER_READS_READER);
		if (past)
			world_cover(world, COVER_READS_PAST_RECEIVED);
		record(world, node->id,
		       "reader-read %" PRIu64 " %" PRIu64 " %" PRIu64 " %u",
		       node->storage.replica.applied, page->received_index,
		       page->term, key);
		return;
	}
	world_cover(world, COVER_READS_LEASE);
	if (page->limbo_index > 0 && past)
		world_cover(world, COVER_LIMBO_READS);
	if (last && last->term != page->term)
		world_cover(world, COVER_READS_INHERITED);
	record(world, node->id, "lease-read %" PRIu64 " %u %" PRIu64,
	       page->commit_index, key, node->storage.replica.applied);
}

static void start_read(struct world *world, struct node *node,
		       struct host_request *request)
{
	struct lease_point lease;
	bool holds = pages_check_lease(world, node, &lease);

	/* Or else the lease would only be renewed when it is over. */
	if (holds && node->page.role != RAFT_LEADER && world_chance(world, 0.2))
		holds = false;
	if (holds && is_settled(&node->storage, &lease, &request->op)) {
		cover_read(world, node, &lease, request->op.key);
		world_trace(world, node->id,
			    "read by lease at %" PRIu64 ", received %" PRIu64,
			    node->storage.replica.applied, lease.read_index);
		reply_from_state(world, node, request);
		return;
	}
	if (holds && world_chance(world, 0.5)) {
		request->state = REQUEST_READING;
		request->index = lease.read_index;
		return;
	}
	request->state = REQUEST_ASKED;
	node_post(world, node->index, PROC_RAFTD, NODE_IPC_NS,
		  (struct event){.kind = EVENT_RAFT_READ, .a = request->token});
}

static void start_write(struct world *world, struct node *node,
			struct host_request *request)
{
	struct gathered *proposal = calloc(1, sizeof(*proposal));

	CHECK(proposal);
	proposal->token = request->token;
	proposal->bytes = registers_encode(&request->op, proposal->image);
	request->state = REQUEST_PROPOSED;
	node_post(world, node->index, PROC_RAFTD, NODE_IPC_NS,
		  (struct event){.kind = EVENT_RAFT_PROPOSE,
				 .payload = proposal});
}

void storage_request(struct world *world, struct event *event)
{
	struct node *node = &world->nodes[event->node];
	const struct host_request *asked = event->payload;
	struct host_request *request = &node->storage.requests[asked->client];

	*request = *asked;
	world_drop(event);
	if (!node->procs[PROC_RAFTD].alive)
		reply(world, node, request, NULL);
	else if (registers_is_read(request->op.kind))
		start_read(world, node, request);
	else
		start_write(world, node, request);
}

static struct host_request *request_of(struct node *node, uint64_t token,
				       enum request_state state)
{
	for (uint32_t i = 0; i < NODE_CLIENTS; i++) {
		struct host_request *request = &node->storage.requests[i];

		if (request->state == state && request->token == token)
			return request;
	}
	return NULL;
}

static void try_read(struct world *world, struct node *node,
		     struct host_request *request)
{
	if (node->storage.replica.applied < request->index)
		return;
	if (node->page.role != RAFT_LEADER)
		world_cover(world, COVER_READS_FOLLOWER);
	reply_from_state(world, node, request);
}

/* Its index was applied and no result has answered it: another entry took its
 * place, or the result came before raftd's answer or inside a snapshot. */
static void try_write(struct world *world, struct node *node,
		      struct host_request *request)
{
	if (node->storage.replica.applied >= request->index)
		reply(world, node, request, NULL);
}

/* A write is known by (session, seq), whoever proposed it; the opening of a
 * session by its place in the log. */
static bool is_result_of(const struct host_request *request,
			 const struct fact *fact,
			 const struct machine_result *result)
{
	if (request->op.kind == REGISTER_OPEN_SESSION)
		return request->state == REQUEST_APPENDED &&
		       request->index == fact->index &&
		       request->term == fact->term;
	return (request->state == REQUEST_PROPOSED ||
		request->state == REQUEST_APPENDED) &&
	       request->op.session == result->session &&
	       request->op.sequence == result->seq;
}

static void answer_writer(struct world *world, struct node *node,
			  const struct fact *fact,
			  const struct machine_result *result)
{
	if (fact->kind != RAFT_ENTRY_COMMAND || result->err != RFS_ERR_OK)
		return;
	for (uint32_t i = 0; i < NODE_CLIENTS; i++) {
		struct host_request *request = &node->storage.requests[i];

		if (!is_result_of(request, fact, result))
			continue;

		const struct register_answer answer = registers_result(result);

		if (result->duplicate)
			world_cover(world, COVER_DUPLICATES);
		reply(world, node, request, &answer);
	}
}

static void answer_waiting(struct world *world, struct node *node)
{
	for (uint32_t i = 0; i < NODE_CLIENTS; i++) {
		struct host_request *request = &node->storage.requests[i];

		if (request->state == REQUEST_READING)
			try_read(world, node, request);
		else if (request->state == REQUEST_APPENDED)
			try_write(world, node, request);
	}
}

/* Takes the image. */
static void keep_snapshot(struct node *node, struct bytes image,
			  const struct raft_snapshot_meta *meta)
{
	struct storage_host *storage = &node->storage;

	free((void *)storage->snapshots[1].image.data);
	storage->snapshots[1] = storage->snapshots[0];
	storage->snapshots[0].meta = *meta;
	storage->snapshots[0].image = image;
}

static void take_snapshot(struct world *world, struct node *node)
{
	struct storage_host *storage = &node->storage;
	const struct fact *fact =
		facts_committed(world, storage->replica.applied);
	struct raft_snapshot_meta meta = {
		.index = fact->index, .term = fact->term, .stamp = fact->stamp};

	keep_snapshot(node, replica_save(&storage->replica), &meta);
	node_post(world, node->index, PROC_RAFTD,
		  world_exponential(world, 5 * NS_PER_MS),
		  (struct event){.kind = EVENT_RAFT_SNAPSHOT_TAKEN,
				 .a = fact->index});
}

void storage_committed(struct world *world, struct event *event)
{
	struct node *node = &world->nodes[event->node];
	struct storage_host *storage = &node->storage;

	while (storage->replica.applied < event->a) {
		const struct fact *fact =
			facts_committed(world, storage->replica.applied + 1);
		struct machine_result result;
		struct machine_effects effects;

		CHECK(fact);

		enum rfs_err err = replica_apply(&storage->replica, fact,
						 &result, &effects);

		checks_applied(world, node, fact, err, &result);
		answer_writer(world, node, fact, &result);
	}
	answer_waiting(world, node);
	if (storage->replica.applied >=
	    storage->snapshots[0].meta.index + world->profile.snapshot_every)
		take_snapshot(world, node);
}

void storage_proposed(struct world *world, struct event *event)
{
	struct node *node = &world->nodes[event->node];
	struct host_request *request =
		request_of(node, event->a, REQUEST_PROPOSED);

	if (!request)
		return;
	if (event->b == 0) {
		reply(world, node, request, NULL);
		return;
	}
	request->state = REQUEST_APPENDED;
	request->index = event->b;
	request->term = event->c;
	try_write(world, node, request);
}

void storage_read(struct world *world, struct event *event)
{
	struct node *node = &world->nodes[event->node];
	struct host_request *request =
		request_of(node, event->a, REQUEST_ASKED);

	if (!request)
		return;
	if (event->b == 0) {
		reply(world, node, request, NULL);
		return;
	}
	const struct lease_point limbo = {.read_index = event->b,
					  .term = event->c};

	if (limbo.term != 0 &&
	    node->storage.replica.applied < limbo.read_index) {
		if (is_settled(&node->storage, &limbo, &request->op)) {
			world_cover(world, COVER_LIMBO_PASSES);
			reply_from_state(world, node, request);
			return;
		}
		world_cover(world, COVER_LIMBO_PARKS);
	}
	request->state = REQUEST_READING;
	request->index = event->b;
	try_read(world, node, request);
}

static bool body_arrived(struct world *world, const struct snapshot_body *body)
{
	const struct network *network = world->network;
	const struct node *node = &world->nodes[body->to];

	/* The header went before it, on the same stream: its term is known. */
	return node->disk.term >= body->meta.term &&
	       node->founding.phase == RAFT_FOUNDED &&
	       !node->host.hard_in_flight && node->procs[PROC_STORAGED].alive &&
	       node->procs[PROC_RAFTD].alive &&
	       network->blocked[body->from][body->to] == 0 &&
	       network->streams[body->from][body->to].generation ==
		       body->generation &&
	       !(world->faults_on && world_chance(world, 0.1));
}

/* The sender's host has sent the last byte, if it still lives. */
static void body_ended(struct world *world, const struct snapshot_body *body)
{
	struct node *sender = &world->nodes[body->from];

	if (sender->procs[PROC_RAFTD].incarnation == body->incarnation)
		sender->host.streaming[body->to] = false;
}

/* The sender's host notices that its stream broke, if it still lives. */
static void body_failed(struct world *world, const struct snapshot_body *body)
{
	if (world->nodes[body->from].procs[PROC_RAFTD].incarnation ==
	    body->incarnation)
		node_post(world, body->from, PROC_RAFTD,
			  world_exponential(world, 100 * NS_PER_MS),
			  (struct event){.kind = EVENT_RAFT_SNAPSHOT_FAILED,
					 .a = body->to + 1});
}

static void install(struct world *world, struct node *node,
		    const struct snapshot_body *body)
{
	struct storage_host *storage = &node->storage;
	uint8_t *copy;

	if (body->meta.index > storage->replica.applied) {
		replica_load(&storage->replica,
			     (struct bytes){body->image, body->bytes});
		checks_snapshot(world, node);
	}
	if (body->meta.index <= storage->snapshots[0].meta.index)
		return;
	copy = malloc(body->bytes);
	CHECK(copy);
	memcpy(copy, body->image, body->bytes);
	keep_snapshot(node, (struct bytes){copy, body->bytes}, &body->meta);
}

void storage_body(struct world *world, struct event *event)
{
	struct node *node = &world->nodes[event->node];
	struct storage_host *storage = &node->storage;
	struct snapshot_body *body = event->payload;

	if (!body_arrived(world, body)) {
		body_failed(world, body);
		world_drop(event);
		return;
	}
	if (node->procs[PROC_STORAGED].paused_until_ns > world->now_ns) {
		world_post(world, 20 * NS_PER_MS, *event);
		return;
	}
	body_ended(world, body);
	install(world, node, body);
	world_cover(world, COVER_SNAPSHOTS_INSTALLED);
	node_post(world, node->index, PROC_RAFTD,
		  world_exponential(world, NS_PER_MS),
		  (struct event){.kind = EVENT_RAFT_SNAPSHOT_INSTALLED,
				 .a = storage->snapshots[0].meta.index});
	world_drop(event);
	answer_waiting(world, node);
}
