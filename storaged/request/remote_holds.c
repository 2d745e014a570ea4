/* A list of the recalled holds, and a rate of requests for each client. */
#include "storaged/request/remote_holds.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/log.h"
#include "storaged/auth/access.h"
#include "storaged/core/command_fields.h"
#include "storaged/core/query.h"
#include "storaged/core/session/hold_records.h"
#include "storaged/request/recalls.h"
#include "storaged/disk/hash.h"
#include "storaged/disk/state.h"

#define LOOK_SEC 0.05

/* Each request costs time, and a client may be BURST_NS in debt. So it uses up
 * inode numbers about as fast as it could make files. A directory costs too,
 * because taking one empties the caches of all mounts. */
#define NUMBERS_COST_NS (50 * NS_PER_MS)
#define DIR_COST_NS	(2 * NS_PER_MS)
#define BURST_NS	(2 * NS_PER_SEC)

struct recalled {
	struct recalled *prev, *next;
	uint64_t number;
	uint64_t session;
	char label[ACCESS_LABEL_BYTES + 1];
	uint64_t epoch;
	int64_t since_raw_ns; /* the recall, or the start of that epoch */
	int64_t seen_raw_ns;  /* when it was last known not to have ended */
	bool has_paid;	      /* DELEGATIONS_PARTS_PAID */
	bool has_ended;
	bool guards;
	bool is_logged;
	uint64_t bytes;	       /* of its batches since the recall */
	uint64_t parts_before; /* with hash: of the last counted batch */
	uint8_t hash[HASH_BYTES];
};

struct remote_holds {
	struct remote_holds_deps deps;
	struct recalled *first;
	struct ev_timer look; /* runs while the list is not empty */
	int64_t paid_raw_ns[CONFIG_CLIENTS_MAX];
	int64_t waived_raw_ns[CONFIG_CLIENTS_MAX]; /* then it has all again */
};

/* --- the list --- */

static struct recalled *find(const struct remote_holds *holds, uint64_t number)
{
	struct recalled *recalled;

	DL_SEARCH_SCALAR(holds->first, recalled, number, number);
	return recalled;
}

static struct recalled *add(struct remote_holds *holds, struct kv *kv,
			    const struct hold *hold)
{
	struct recalled *recalled = calloc(1, sizeof(*recalled));
	struct query_session session;

	CHECK(recalled != NULL);
	recalled->number = hold->number;
	recalled->session = hold->session;
	recalled->guards = hold->guards;
	recalled->epoch = UINT64_MAX;
	if (query_session(kv, hold->session, &session) == RFS_ERR_OK)
		memcpy(recalled->label, session.label.data,
		       MIN(session.label.bytes, ACCESS_LABEL_BYTES));
	DL_APPEND(holds->first, recalled);
	return recalled;
}

/* The time begins anew with each epoch, as the silence does (H8): without a
 * leader, the holder cannot send. */
static void note_recalled(struct remote_holds *holds, struct kv *kv,
			  int64_t now_ns)
{
	struct hold hold = {.number = 0};
	struct meta meta;

	if (meta_load(kv, &meta) != RFS_ERR_OK)
		return;
	while (delegations_next(kv, &hold)) {
		if (!hold.recalled)
			continue;
		struct recalled *recalled = find(holds, hold.number);

		if (recalled == NULL)
			recalled = add(holds, kv, &hold);
		if (recalled->epoch != meta.epoch)
			recalled->since_raw_ns = now_ns;
		recalled->epoch = meta.epoch;
		recalled->seen_raw_ns = now_ns;
		recalled->has_ended = false;
		recalled->has_paid = hold.done >= DELEGATIONS_PARTS_PAID;
	}
}

static void update(struct remote_holds *holds, struct kv *kv)
{
	const int64_t now_ns = holds->deps.now_raw_ns();
	struct recalled *recalled, *next;

	DL_FOREACH (holds->first, recalled) {
		if (!recalled->has_ended)
			recalled->seen_raw_ns = now_ns;
		recalled->has_ended = true;
	}
	note_recalled(holds, kv, now_ns);
	DL_FOREACH_SAFE (holds->first, recalled, next) {
		if (now_ns - recalled->seen_raw_ns <= REMOTE_HOLDS_PAUSE_NS)
			continue;
		DL_DELETE(holds->first, recalled);
		free(recalled);
	}
	if (holds->first == NULL)
		ev_timer_stop(holds->deps.rt->loop, &holds->look);
	else if (!ev_is_active(&holds->look))
		ev_timer_again(holds->deps.rt->loop, &holds->look);
}

static void look(struct remote_holds *holds)
{
	struct kv kv;

	if (state_begin_read(holds->deps.state, &kv) != RFS_ERR_OK)
		return;
	update(holds, &kv);
	state_end_read(holds->deps.state, &kv);
}

static void on_look(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	look(timer->data);
}

void remote_holds_recalled(struct remote_holds *holds)
{
	if (holds->deps.rt->config->client_count > 0)
		look(holds);
}

/* --- requests --- */

static bool waive_pause(struct remote_holds *holds, size_t section,
			const struct recalled *recalled)
{
	const int64_t now_ns = holds->deps.now_raw_ns();
	const int64_t full_ns = MAX(holds->waived_raw_ns[section], now_ns) +
				REMOTE_HOLDS_WAIVER_NS;

	if (!recalled->has_ended || !recalled->has_paid ||
	    recalled->seen_raw_ns - recalled->since_raw_ns >
		    REMOTE_HOLDS_PAUSE_NS ||
	    full_ns - now_ns > REMOTE_HOLDS_WAIVERS * REMOTE_HOLDS_WAIVER_NS)
		return false;
	holds->waived_raw_ns[section] = full_ns;
	return true;
}

static bool has_recalled(struct remote_holds *holds, size_t section,
			 const char *label)
{
	struct recalled *recalled, *next;

	DL_FOREACH_SAFE (holds->first, recalled, next) {
		if (strcmp(recalled->label, label) != 0)
			continue;
		if (!waive_pause(holds, section, recalled))
			return true;
		DL_DELETE(holds->first, recalled);
		free(recalled);
	}
	return false;
}

/* Each hold costs every command of the cluster a few reads. */
static bool has_too_many(struct kv *kv, const char *label)
{
	struct hold hold = {.number = 0};
	uint32_t count = 0;

	while (delegations_next(kv, &hold))
		count += access_owns_session(kv, label, hold.session) ==
			 RFS_ERR_OK;
	return count >= REMOTE_HOLDS_MAX;
}

static enum rfs_err pay(struct remote_holds *holds, size_t section,
			int64_t cost_ns)
{
	const int64_t now_ns = holds->deps.now_raw_ns();
	int64_t *paid_ns = &holds->paid_raw_ns[section];

	if (*paid_ns - now_ns > BURST_NS)
		return RFS_ERR_BUSY;
	*paid_ns = MAX(*paid_ns, now_ns) + cost_ns;
	return RFS_ERR_OK;
}

static bool takes_ahead(const struct command *command)
{
	return (command->hold_traits & HOLD_TREE) &&
	       command_reach(command).levels > 0;
}

enum rfs_err remote_holds_may_grow(struct remote_holds *holds, struct kv *kv,
				   size_t section, const char *label,
				   const struct command *command)
{
	if (command->op == COMMAND_HOLD_UNUSED)
		return command->length > REMOTE_HOLDS_NUMBERS_MAX
			       ? RFS_ERR_LIMIT
			       : pay(holds, section, NUMBERS_COST_NS);
	update(holds, kv);
	if (has_recalled(holds, section, label))
		return RFS_ERR_HELD;
	if (command->target != 0)
		return pay(holds, section,
			   takes_ahead(command) ? NUMBERS_COST_NS
						: DIR_COST_NS);
	/* The rate also bounds those that are on their way into the log. */
	return has_too_many(kv, label) ? RFS_ERR_LIMIT
				       : pay(holds, section, NUMBERS_COST_NS);
}

/* A batch that is sent again counts once. The offset alone does not tell: a
 * batch with an old offset may have new parts at its end. */
static bool is_overdue(struct recalled *recalled, const struct command *batch,
		       int64_t now_ns)
{
	uint8_t hash[HASH_BYTES];

	hash_bytes(batch->data.data, batch->data.bytes, hash);
	if (command_parts_before(batch) != recalled->parts_before ||
	    memcmp(hash, recalled->hash, HASH_BYTES) != 0)
		recalled->bytes += batch->data.bytes;
	recalled->parts_before = command_parts_before(batch);
	memcpy(recalled->hash, hash, HASH_BYTES);
	return now_ns - recalled->since_raw_ns >
		       (recalled->guards ? REMOTE_HOLDS_GUARD_RETURN_NS
					 : REMOTE_HOLDS_RETURN_NS) ||
	       recalled->bytes > REMOTE_HOLDS_RETURN_BYTES;
}

enum rfs_err remote_holds_may_send(struct remote_holds *holds, struct kv *kv,
				   const struct command *batch,
				   const struct remote_batch *parts)
{
	const struct remote_holds_deps *deps = &holds->deps;

	update(holds, kv);
	/* A hold can always be given back. */
	if (batch->data.bytes == 0 && (batch->flags & COMMAND_HOLD_END))
		return RFS_ERR_OK;
	/* A late batch delays nobody, but no recall can stop its sender. */
	if (batch->flags & COMMAND_HOLD_LATE)
		return parts->has_left		 ? RFS_ERR_HOLD_LOST
		       : *deps->is_majority_full ? RFS_ERR_NOSPC
						 : RFS_ERR_OK;
	struct recalled *recalled = find(holds, batch->target);

	if (recalled == NULL || recalled->session != batch->session) {
		const struct delegations_ask ask = {.ino = parts->held_ino};
		struct delegations_obstacle own;

		if (*deps->is_majority_full || parts->has_left)
			(void)!recalls_in_way(deps->recalls, kv, &ask, &own);
		return RFS_ERR_OK;
	}
	if (!is_overdue(recalled, batch, deps->now_raw_ns()))
		return RFS_ERR_OK;
	if (!recalled->is_logged)
		log_warn("%s has not returned hold %" PRIu64 " in time after a "
			 "recall; others %s for its changes",
			 recalled->label, recalled->number,
			 recalled->guards ? "still wait" : "no longer wait");
	recalled->is_logged = true;
	return RFS_ERR_HOLD_LOST;
}

struct remote_holds *remote_holds_new(const struct remote_holds_deps *deps)
{
	struct remote_holds *holds = calloc(1, sizeof(*holds));

	if (holds == NULL)
		return NULL;
	holds->deps = *deps;
	ev_timer_init(&holds->look, on_look, LOOK_SEC, LOOK_SEC);
	holds->look.data = holds;
	return holds;
}

void remote_holds_free(struct remote_holds *holds)
{
	struct recalled *recalled;

	if (holds == NULL)
		return;
	while ((recalled = DL_SHIFT(holds->first)) != NULL)
		free(recalled);
	ev_timer_stop(holds->deps.rt->loop, &holds->look);
	free(holds);
}
