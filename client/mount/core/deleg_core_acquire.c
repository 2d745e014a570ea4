/* The steps by which a directory becomes part of a delegation. */
#include "client/mount/core/deleg_core_acquire.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/units.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/reservations.h"

#define RECENT_NS      (10 * NS_PER_SEC)
#define REFUSED_NS     (30 * NS_PER_SEC)
#define QUOTA_NS       (2 * NS_PER_SEC) /* its state changes sooner */
#define LEASED_NS      (10 * NS_PER_MS)
#define CHANGES_ENOUGH 2u
#define NUMBERS	       4096u /* inode numbers requested at a time */

/* --- when it pays --- */

/* The cluster must know all earlier changes. */
static bool may_acquire(const struct deleg_core *core)
{
	return core->state != DELEG_CORE_ENDING;
}

static bool is_delegated(struct deleg_core *core, uint64_t dir)
{
	uint64_t change;

	return core->state == DELEG_CORE_ACTIVE &&
	       deleg_tree_place(core->tree, dir, &change) == DELEG_TREE_HERE;
}

bool deleg_core_acquire_pays(struct deleg_core *core, struct deleg_core_now now,
			     uint64_t dir, struct deleg_core_heat *heat)
{
	if (is_delegated(core, dir))
		return false;
	if (now.raw_ns - heat->since_raw_ns > RECENT_NS) {
		heat->since_raw_ns = now.raw_ns;
		heat->changes = 0;
	}
	heat->changes++;
	return heat->changes >= CHANGES_ENOUGH &&
	       now.raw_ns >= heat->not_before_raw_ns &&
	       now.raw_ns >= core->not_before_raw_ns && !core->stopping &&
	       may_acquire(core);
}

void deleg_core_acquire_cool(struct deleg_core_heat *heat,
			     struct deleg_core_now now,
			     enum deleg_core_obstacle obstacle)
{
	const bool is_quota = obstacle == DELEG_CORE_COUNTING ||
			      obstacle == DELEG_CORE_QUOTA_FULL;

	heat->not_before_raw_ns =
		now.raw_ns + (obstacle == DELEG_CORE_LEASED ? LEASED_NS
			      : is_quota		    ? QUOTA_NS
							    : REFUSED_NS);
}

/* --- requests --- */

#define TO(stage) (1u << DELEG_CORE_##stage)

static void set_stage(struct deleg_core_acquire *acquire,
		      enum deleg_core_stage stage)
{
	static const unsigned int moves[] = {
		[DELEG_CORE_QUEUED] = TO(GRANTING) | TO(NEEDLESS),
		[DELEG_CORE_GRANTING] =
			TO(NUMBERING) | TO(LISTING) | TO(COMPLETE),
		[DELEG_CORE_NUMBERING] = TO(LISTING) | TO(COMPLETE),
		[DELEG_CORE_LISTING] = TO(COMPLETE),
		[DELEG_CORE_COMPLETE] = 0,
		[DELEG_CORE_NEEDLESS] = 0,
	};

	CHECK(moves[acquire->stage] & 1u << stage);
	acquire->stage = stage;
}

void deleg_core_acquire_begin(struct deleg_core *core,
			      struct deleg_core_acquire *acquire, uint64_t dir)
{
	*acquire = (struct deleg_core_acquire){.dir = dir};
	core->acquirer_count++;
}

/* The lease counts from before the first request. */
static void start(struct deleg_core *core, struct deleg_core_now now,
		  struct deleg_core_acquire *acquire)
{
	core->is_acquiring = true;
	acquire->is_new = core->state != DELEG_CORE_ACTIVE;
	acquire->number = acquire->is_new ? 0 : core->number;
	acquire->lease.start = now;
	set_stage(acquire,
		  is_delegated(core, acquire->dir) || !may_acquire(core)
			  ? DELEG_CORE_NEEDLESS
			  : DELEG_CORE_GRANTING);
}

static void request_numbers(uint64_t number,
			    DistributedFs__FileRequest *request)
{
	request->op = DISTRIBUTED_FS__FILE_OP__OP_HOLD_NUMBERS;
	request->target_ino = number;
	request->length = NUMBERS;
}

/* A change that the cluster is making could be missing in the list of names. */
enum deleg_core_acquire_step
deleg_core_acquire_next(struct deleg_core *core, struct deleg_core_now now,
			struct deleg_core_acquire *acquire,
			DistributedFs__FileRequest *request)
{
	if (acquire->stage == DELEG_CORE_QUEUED) {
		if (core->is_acquiring || core->outside_count > 0)
			return DELEG_CORE_ACQUIRE_WAIT;
		start(core, now, acquire);
	}
	if (acquire->err != RFS_ERR_OK)
		return DELEG_CORE_ACQUIRE_END;
	switch (acquire->stage) {
	case DELEG_CORE_GRANTING:
		request->op = DISTRIBUTED_FS__FILE_OP__OP_HOLD_LEASED;
		request->ino = acquire->dir;
		request->target_ino = acquire->number;
		request->cookie = acquire->cookie;
		request->reserves = true;
		request->lapses = true;
		return DELEG_CORE_ACQUIRE_SEND;
	case DELEG_CORE_NUMBERING:
		request_numbers(acquire->number, request);
		return DELEG_CORE_ACQUIRE_SEND;
	case DELEG_CORE_LISTING:
		return DELEG_CORE_ACQUIRE_READ;
	default:
		return DELEG_CORE_ACQUIRE_END;
	}
}

/* --- answers --- */

static void list_names(struct deleg_core_acquire *acquire)
{
	set_stage(acquire, acquire->attr.size > 0 ? DELEG_CORE_LISTING
						  : DELEG_CORE_COMPLETE);
}

static void keep_terms(struct deleg_core_acquire *acquire,
		       ProtobufCBinaryData terms)
{
	if (terms.len == 0)
		return;
	acquire->terms = malloc(terms.len);
	if (acquire->terms == NULL) {
		acquire->err = RFS_ERR_NOMEM;
		return;
	}
	memcpy(acquire->terms, terms.data, terms.len);
	acquire->terms_bytes = terms.len;
}

/* Each request gets some files of the directory; cookie 0: that was all. */
static void granted(struct deleg_core_acquire *acquire,
		    const struct deleg_core_answer *answer)
{
	if (acquire->number == 0) {
		acquire->number = answer->reply->raft_index;
		acquire->session = answer->session;
		acquire->lease.whole_ns =
			delegations_lease_ns(answer->session_ns);
	}
	acquire->attr = answer->attr;
	acquire->cookie = answer->reply->value;
	if (acquire->cookie != 0)
		return;
	keep_terms(acquire, answer->reply->terms);
	if (acquire->is_new)
		set_stage(acquire, DELEG_CORE_NUMBERING);
	else
		list_names(acquire);
}

/* Of NOTSUP. A node that refuses without an entry names no log index. */
static enum deleg_core_obstacle
unsupported(const DistributedFs__FileReply *reply)
{
	if (reply == NULL || reply->raft_index == 0)
		return DELEG_CORE_NOT_OFFERED;
	switch (reply->value) {
	case RESERVATIONS_TOO_MANY_NAMES:
		return DELEG_CORE_TOO_MANY_NAMES;
	case RESERVATIONS_COUNTING:
		return DELEG_CORE_COUNTING;
	case RESERVATIONS_FOREIGN_FILE:
		return DELEG_CORE_FOREIGN_FILE;
	default:
		return DELEG_CORE_OLD_CLUSTER;
	}
}

static enum deleg_core_obstacle
obstacle_of(const struct deleg_core_answer *answer)
{
	switch (answer->err) {
	case RFS_ERR_NOTSUP:
		return unsupported(answer->reply);
	case RFS_ERR_PERM: /* nodes of earlier releases */
	case RFS_ERR_INVALID:
		return DELEG_CORE_NOT_OFFERED;
	case RFS_ERR_LOCKED:
		return answer->reply != NULL && answer->reply->value ==
							DELEGATIONS_LEASED
			       ? DELEG_CORE_LEASED
			       : DELEG_CORE_SHARED;
	case RFS_ERR_NOSPC:
		return DELEG_CORE_DISK_FULL;
	case RFS_ERR_ROFS:
		return DELEG_CORE_READ_ONLY;
	case RFS_ERR_ACCESS:
		return DELEG_CORE_NO_ACCESS;
	case RFS_ERR_LIMIT:
		return DELEG_CORE_TOO_MANY_MOUNTS;
	default:
		return DELEG_CORE_NO_OBSTACLE;
	}
}

void deleg_core_acquire_heard(struct deleg_core_acquire *acquire,
			      const struct deleg_core_answer *answer)
{
	acquire->err = answer->err;
	acquire->obstacle = obstacle_of(answer);
	if (answer->err != RFS_ERR_OK)
		return;
	if (acquire->stage == DELEG_CORE_GRANTING) {
		granted(acquire, answer);
		return;
	}
	acquire->first_ino = answer->reply->value;
	list_names(acquire);
}

void deleg_core_acquire_read(struct deleg_core_acquire *acquire,
			     enum rfs_err err, const struct raftfs_page *page)
{
	acquire->err = err;
	if (err != RFS_ERR_OK)
		return;
	acquire->pages[acquire->page_count++] = *page;
	if (page->count > 0)
		acquire->cookie = page->entries[page->count - 1].cookie;
	if (page->end) {
		set_stage(acquire, DELEG_CORE_COMPLETE);
	} else if (acquire->page_count == DELEG_CORE_PAGES_MAX) {
		acquire->err = RFS_ERR_FULL;
		acquire->obstacle = DELEG_CORE_TOO_MANY_NAMES;
	}
}

/* --- the result --- */

static bool begin_delegation(struct deleg_core *core, struct deleg_core_now now,
			     const struct deleg_core_acquire *acquire,
			     uint64_t session)
{
	if (session != acquire->session || acquire->number <= core->returned)
		return false;
	struct deleg_tree *tree = deleg_tree_new(core->change);

	if (tree == NULL || !outbox_init(&core->outbox, session)) {
		deleg_tree_free(tree);
		return false;
	}
	core->outbox.background_bytes = core->background_bytes;
	core->number = acquire->number;
	core->lease = acquire->lease;
	core->tree = tree;
	deleg_core_move(core, DELEG_CORE_ACTIVE);
	core->done = 0;
	core->next_ino = acquire->first_ino;
	core->end_ino = acquire->first_ino + NUMBERS;
	core->ts_ns = MAX(core->ts_ns, acquire->attr.ctime_ns);
	core->taken_raw_ns = core->used_raw_ns = now.raw_ns;
	core->effects |= DELEG_CORE_FLUSH | DELEG_CORE_LISTEN;
	return true;
}

static bool add_to_tree(struct deleg_core *core,
			const struct deleg_core_acquire *acquire)
{
	if (core->state != DELEG_CORE_ACTIVE || core->number != acquire->number)
		return false;
	deleg_tree_add_dir(
		core->tree, &acquire->attr,
		(struct bytes){acquire->terms, acquire->terms_bytes});
	for (size_t p = 0; p < acquire->page_count; p++)
		for (size_t i = 0; i < acquire->pages[p].count; i++)
			deleg_tree_add_name(core->tree, acquire->dir,
					    &acquire->pages[p].entries[i]);
	if (deleg_tree_is_broken(core->tree))
		deleg_core_begin_end(core);
	return core->state == DELEG_CORE_ACTIVE;
}

enum deleg_core_acquired
deleg_core_acquire_end(struct deleg_core *core, struct deleg_core_now now,
		       struct deleg_core_acquire *acquire, uint64_t session)
{
	bool is_good = acquire->err == RFS_ERR_OK;

	core->is_acquiring = false;
	core->acquirer_count--;
	core->effects |= DELEG_CORE_WAKE;
	if (acquire->stage == DELEG_CORE_NEEDLESS)
		return is_delegated(core, acquire->dir) ? DELEG_CORE_HELD
							: DELEG_CORE_NOT_NOW;
	if (acquire->is_new) {
		is_good = is_good &&
			  begin_delegation(core, now, acquire, session);
		/* A grant without an answer may have made a delegation, too. */
		if (!is_good &&
		    (acquire->number != 0 || acquire->err == RFS_ERR_UNKNOWN))
			deleg_core_return_unused(core, acquire->number);
	}
	is_good = is_good && add_to_tree(core, acquire);
	free(acquire->terms);
	acquire->terms = NULL;
	return is_good ? DELEG_CORE_HELD : DELEG_CORE_REFUSED;
}

/* --- more inode numbers --- */

void deleg_core_acquire_numbers(const struct deleg_core *core,
				DistributedFs__FileRequest *request)
{
	request_numbers(core->number, request);
}

void deleg_core_acquire_numbers_heard(struct deleg_core *core,
				      const DistributedFs__FileRequest *request,
				      enum rfs_err err,
				      const DistributedFs__FileReply *reply)
{
	if (core->number != request->target_ino)
		return;
	if (err != RFS_ERR_OK) {
		deleg_core_begin_end(core);
		return;
	}
	core->next_ino = reply->value;
	core->end_ino = reply->value + NUMBERS;
}
