/* The versions of the tree, and the changes that clients have sent. */
#include "tests/sim/files/fsorder.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/check.h"
#include "common/clone_list.h"
#include "common/pastino.h"
#include "common/undo_point.h"
#include "storaged/core/snapshot/history.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/facts.h"
#include "tests/sim/files/fswire.h"
#include "tests/sim/replica.h"

#define CALLS_MAX (1u << 20)

struct session {
	uint64_t number; /* the index of its entry */
	uint32_t node_id;
	bool given;
};

struct fsorder {
	struct world *world;
	struct fschunks *chunks;
	struct replica replica;
	struct meta before;    /* the entry that is being followed */
	uint64_t window_index; /* of the last entry that set the window */
	bool has_risen;
	bool had_limit; /* a default window has had a limit of bytes */
	uint32_t seen;	/* the newest version of any finished operation */
	uint32_t version_count, change_count, session_count;
	const struct fs_tree *versions[CALLS_MAX + 1];
	struct fs_call *changes[CALLS_MAX];
	struct session sessions[CALLS_MAX];
};

struct fsorder *fsorder_new(struct world *world, struct fschunks *chunks)
{
	struct fsorder *order = calloc(1, sizeof(*order));

	CHECK(order);
	order->world = world;
	order->chunks = chunks;
	order->versions[order->version_count++] = fsmodel_empty();
	return order;
}

/* --- following the log --- */

static struct fs_call *change_of(const struct fsorder *order,
				 const struct machine_result *result)
{
	for (uint32_t i = order->change_count; i-- > 0;)
		if (order->changes[i]->session == result->session &&
		    order->changes[i]->seq == result->seq)
			return order->changes[i];
	return NULL;
}

/* The errors listed here say that the command was not carried out. */
static bool took_effect(const struct machine_result *result)
{
	return result->seq > 0 && !result->duplicate &&
	       result->err != RFS_ERR_NO_SESSION &&
	       result->err != RFS_ERR_STALE && result->err != RFS_ERR_FULL &&
	       result->err != RFS_ERR_BUSY && result->err != RFS_ERR_HELD;
}

static uint64_t number_made(struct fsorder *order, const struct fs_op *op,
			    const struct machine_result *result)
{
	struct moment moment;
	struct kv kv;

	if (op->kind == FS_COPY)
		return result->value;
	if (op->kind == FS_CLONE)
		return clone_list_unpack(result->value).first_ino;
	if (op->kind != FS_SNAPSHOT)
		return result->attr.ino;
	replica_begin_read(&order->replica, &kv);
	if (moment_by_name(&kv, fswire_name(op->name), &moment) != RFS_ERR_OK)
		moment.tag = 0;
	replica_end_read(&order->replica);
	return moment.tag;
}

static void place_change(struct fsorder *order,
			 const struct machine_result *result)
{
	struct world *world = order->world;
	struct fs_call *call = change_of(order, result);
	const uint64_t index = order->replica.applied;

	if (!call || call->index) {
		world_violate(world, 0, "file-exactly-once",
			      "entry %" PRIu64 " carries out %" PRIu64
			      ".%" PRIu64 ", which %s",
			      index, result->session, result->seq,
			      call ? "was done before" : "nobody sent");
		return;
	}
	if (call->refused)
		world_violate(world, 0, "false-refusal",
			      "%s was refused, and entry %" PRIu64 " does it",
			      fswire_op_text(&call->op).text, index);
	call->index = index;
	call->version = order->version_count++;
	order->versions[call->version] = fsmodel_change(
		order->versions[call->version - 1], &call->op,
		number_made(order, &call->op, result), &call->expected);
	world_trace(world, 0, "entry %" PRIu64 " makes version %u: %s: %s",
		    index, call->version, fswire_op_text(&call->op).text,
		    rfs_err_name(call->expected.err));
}

/* A node may remove an undo point without a client, but only the oldest (V11).
 * False: the command is no such removal. */
static bool check_yielding(struct fsorder *order, const struct command *command)
{
	char name[UNDO_POINT_NAME_BYTES] = "";
	struct moment other;
	int64_t end_ns = 0;
	struct kv kv;

	if (command->op != COMMAND_REMOVE_SNAPSHOT ||
	    command->name.bytes >= sizeof(name))
		return false;
	memcpy(name, command->name.data, command->name.bytes);
	if (!undo_point_is_name(name))
		return false;
	const uint64_t index = strtoull(strrchr(name, '-') + 1, NULL, 10);

	replica_begin_read(&order->replica, &kv);
	while ((end_ns = moment_after(&kv, KEY_EXPIRING, end_ns)) != 0 &&
	       moment_of_member(&kv, KEY_EXPIRING, end_ns, &other) ==
		       RFS_ERR_OK)
		if (other.index < index)
			world_violate(order->world, 0, "undo-oldest-first",
				      "%s is removed before %s", name,
				      other.name);
	if (history_is_default(&order->before) && index > order->window_index &&
	    moment_load(&kv,
			moment_after(&kv, KEY_WINDOW,
				     order->before.history.since_ns - 1),
			&other) == RFS_ERR_OK &&
	    other.index + 1 < index)
		world_violate(order->world, 0, "window-first",
			      "%s is removed while the window reaches back to "
			      "entry %" PRIu64,
			      name, other.index);
	replica_end_read(&order->replica);
	return true;
}

static bool has_lacked_room(const struct fsorder *order)
{
	for (uint32_t i = 0; i < order->world->node_count; i++)
		if (daemon_of(&order->world->nodes[i])->volume.was_short)
			return true;
	return order->had_limit || order->before.has_catalog;
}

static void follow_window(struct fsorder *order, struct kv *kv,
			  const struct command *command,
			  const struct machine_result *result)
{
	const struct meta before = order->before;

	CHECK(meta_load(kv, &order->before) == RFS_ERR_OK);
	order->has_risen |= command->rise == COMMAND_VERSION;
	order->had_limit |= order->before.history.limit_bytes > 0;
	if (command_sets_window(command->op))
		order->window_index = order->replica.applied;
	if (command->op != COMMAND_THIN_WINDOW &&
	    command->op != COMMAND_SHORTEN_WINDOW)
		return;
	const bool has_shortened =
		before.history.since_ns != order->before.history.since_ns;

	if (result->value > 0)
		world_cover(order->world, COVER_WINDOW_THINNED);
	else if (has_shortened)
		world_cover(order->world, COVER_WINDOW_SHORTENED);
	if (!has_lacked_room(order) && (result->value || has_shortened))
		world_violate(order->world, 0, "window-has-room",
			      "entry %" PRIu64 " takes moments from it",
			      order->replica.applied);
	if (!history_is_default(&before) && (result->value || has_shortened))
		world_violate(order->world, 0, "window-of-admin",
			      "entry %" PRIu64 " takes moments from it",
			      order->replica.applied);
}

static void follow(struct fsorder *order, const struct fact *fact)
{
	struct machine_result result;
	struct machine_effects effects;
	struct command command;
	struct kv kv;

	CHECK(replica_apply(&order->replica, fact, &result, &effects) ==
	      RFS_ERR_OK);
	if (result.duplicate)
		world_cover(order->world, COVER_FILE_DUPLICATES);
	if (effects.command.bytes == 0)
		command = (struct command){.op = COMMAND_NOOP};
	else
		CHECK(command_decode(fact->data, fact->bytes, &command) ==
		      RFS_ERR_OK);
	if (took_effect(&result) && !check_yielding(order, &command))
		place_change(order, &result);
	if (command.op == COMMAND_COMPACT && result.value > 0 &&
	    order->world->faults_on)
		world_cover(order->world, COVER_FILE_COMPACTIONS);
	if (command.op == COMMAND_RELOCATE && result.value > 0)
		world_cover(order->world, COVER_FILE_RELOCATIONS);
	if (command_opens_session(command.op)) {
		CHECK(order->session_count < CALLS_MAX);
		order->sessions[order->session_count++] =
			(struct session){fact->index, command.node, false};
	}
	replica_begin_read(&order->replica, &kv);
	follow_window(order, &kv, &command, &result);
	fschunks_applied(order->chunks, &kv, fact->index, &command, &result,
			 &effects);
	fschunks_note_uploads(order->chunks, &kv, &command, &result);
	replica_end_read(&order->replica);
}

const struct fs_tree *fsorder_present(struct fsorder *order)
{
	const struct fact *fact;

	while ((fact = facts_committed(order->world,
				       order->replica.applied + 1)))
		follow(order, fact);
	fschunks_check_new(order->chunks);
	return order->versions[order->version_count - 1];
}

void fsorder_begin_read(struct fsorder *order, struct kv *kv)
{
	fsorder_present(order);
	replica_begin_read(&order->replica, kv);
}

void fsorder_end_read(struct fsorder *order)
{
	replica_end_read(&order->replica);
}

struct fschunks *fsorder_chunks(struct fsorder *order)
{
	fsorder_present(order);
	return order->chunks;
}

struct world *fsorder_world(const struct fsorder *order)
{
	return order->world;
}

/* --- what clients see --- */

struct fs_call *fsorder_begin(struct fsorder *order, const struct fs_op *op,
			      uint64_t session, uint64_t seq)
{
	struct fs_call *call = malloc(sizeof(*call));

	CHECK(call && order->change_count < CALLS_MAX);
	*call = (struct fs_call){.op = *op,
				 .session = session,
				 .seq = seq,
				 .floor = order->seen};
	if (!fsmodel_is_read(op->kind))
		order->changes[order->change_count++] = call;
	return call;
}

static void see(struct fsorder *order, uint32_t version)
{
	if (order->seen < version)
		order->seen = version;
}

static void check_read(struct fsorder *order, const struct fs_call *call,
		       uint32_t node, const struct fs_answer *answer)
{
	for (uint32_t i = call->floor; i < order->version_count; i++) {
		const struct fs_answer expected =
			fsmodel_read(order->versions[i], &call->op);

		if (fsmodel_same(answer, &expected)) {
			see(order, i);
			return;
		}
	}
	const struct fs_answer oldest =
		fsmodel_read(order->versions[call->floor], &call->op);

	world_violate(order->world, node + 1,
		      pastino_is(call->op.ino) ? "snapshot-unchanged"
					       : "file-linearizability",
		      "%s got %s, as in no version from %u to %u; the first "
		      "has %s",
		      fswire_op_text(&call->op).text,
		      fswire_answer_text(answer).text, call->floor,
		      order->version_count - 1,
		      fswire_answer_text(&oldest).text);
}

void fsorder_answered(struct fsorder *order, struct fs_call *call,
		      uint32_t node, const struct fs_answer *answer,
		      uint64_t raft_index)
{
	fsorder_present(order);
	if (fsmodel_is_read(call->op.kind)) {
		check_read(order, call, node, answer);
		return;
	}
	if (call->index == 0 || call->index != raft_index ||
	    !fsmodel_same(answer, &call->expected))
		world_violate(order->world, node + 1, "file-linearizability",
			      "%s got %s at entry %" PRIu64
			      "; the model has %s at entry %" PRIu64,
			      fswire_op_text(&call->op).text,
			      fswire_answer_text(answer).text, raft_index,
			      fswire_answer_text(&call->expected).text,
			      call->index);
	see(order, call->version);
}

void fsorder_refused(struct fsorder *order, struct fs_call *call, uint32_t node,
		     enum rfs_err err, bool final)
{
	fsorder_present(order);
	if (call->index)
		world_violate(order->world, node + 1, "false-refusal",
			      "%s got %s, but entry %" PRIu64 " has done it",
			      fswire_op_text(&call->op).text, rfs_err_name(err),
			      call->index);
	call->refused = final;
}

void fsorder_session(struct fsorder *order, uint32_t node, uint64_t session,
		     uint64_t after_index)
{
	fsorder_present(order);
	for (uint32_t i = order->session_count; i-- > 0;) {
		struct session *made = &order->sessions[i];

		if (made->number == session && session > after_index &&
		    made->node_id == node + 1 && !made->given) {
			made->given = true;
			return;
		}
	}
	world_violate(order->world, node + 1, "own-session",
		      "answers with session %" PRIu64
		      ", which was not opened for this request",
		      session);
}

bool fsorder_has_risen(const struct fsorder *order)
{
	return order->has_risen;
}
