/* The steps by which a directory becomes part of a hold. */
#include "client/mount/core/holder_acquire.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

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
static bool may_acquire(const struct holder *holder)
{
	return holder->state != HOLDER_ENDING;
}

static bool is_held(struct holder *holder, uint64_t dir)
{
	uint64_t change;

	return holder->state == HOLDER_ACTIVE &&
	       deleg_tree_place(holder->tree, dir, &change) == DELEG_TREE_HERE;
}

bool holder_acquire_pays(struct holder *holder, struct holder_now now,
			 uint64_t dir, struct holder_heat *heat)
{
	if (is_held(holder, dir))
		return false;
	if (now.raw_ns - heat->since_raw_ns > RECENT_NS) {
		heat->since_raw_ns = now.raw_ns;
		heat->changes = 0;
	}
	heat->changes++;
	return heat->changes >= CHANGES_ENOUGH &&
	       now.raw_ns >= heat->not_before_raw_ns &&
	       now.raw_ns >= holder->not_before_raw_ns && !holder->stopping &&
	       may_acquire(holder);
}

void holder_acquire_cool(struct holder_heat *heat, struct holder_now now,
			 enum holder_obstacle obstacle)
{
	const bool is_quota =
		obstacle == HOLDER_COUNTING || obstacle == HOLDER_QUOTA_FULL;

	heat->not_before_raw_ns =
		now.raw_ns + (obstacle == HOLDER_LEASED ? LEASED_NS
			      : is_quota		? QUOTA_NS
							: REFUSED_NS);
}

/* --- requests --- */

void holder_acquire_begin(struct holder *holder, struct holder_acquire *acquire,
			  uint64_t dir)
{
	*acquire = (struct holder_acquire){.dir = dir};
	holder->acquirer_count++;
}

/* The lease counts from before the first request. */
static void start(struct holder *holder, struct holder_now now,
		  struct holder_acquire *acquire)
{
	holder->is_acquiring = true;
	acquire->is_new = holder->state != HOLDER_ACTIVE;
	acquire->number = acquire->is_new ? 0 : holder->number;
	acquire->lease.start = now;
	acquire->stage = is_held(holder, acquire->dir) || !may_acquire(holder)
				 ? HOLDER_NEEDLESS
				 : HOLDER_GRANTING;
}

static void request_numbers(uint64_t number,
			    DistributedFs__FileRequest *request)
{
	request->op = DISTRIBUTED_FS__FILE_OP__OP_HOLD_NUMBERS;
	request->target_ino = number;
	request->length = NUMBERS;
}

/* A change that the cluster is making could be missing in the list of names. */
enum holder_acquire_step
holder_acquire_next(struct holder *holder, struct holder_now now,
		    struct holder_acquire *acquire,
		    DistributedFs__FileRequest *request)
{
	if (acquire->stage == HOLDER_QUEUED) {
		if (holder->is_acquiring || holder->outside_count > 0)
			return HOLDER_ACQUIRE_WAIT;
		start(holder, now, acquire);
	}
	if (acquire->err != RFS_ERR_OK)
		return HOLDER_ACQUIRE_END;
	switch (acquire->stage) {
	case HOLDER_GRANTING:
		request->op = DISTRIBUTED_FS__FILE_OP__OP_HOLD_LEASED;
		request->ino = acquire->dir;
		request->target_ino = acquire->number;
		request->cookie = acquire->cookie;
		request->reserves = true;
		return HOLDER_ACQUIRE_SEND;
	case HOLDER_NUMBERING:
		request_numbers(acquire->number, request);
		return HOLDER_ACQUIRE_SEND;
	case HOLDER_LISTING:
		return HOLDER_ACQUIRE_READ;
	default:
		return HOLDER_ACQUIRE_END;
	}
}

/* --- answers --- */

static void list_names(struct holder_acquire *acquire)
{
	acquire->stage =
		acquire->attr.size > 0 ? HOLDER_LISTING : HOLDER_COMPLETE;
}

static void keep_terms(struct holder_acquire *acquire,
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
static void granted(struct holder_acquire *acquire,
		    const struct holder_answer *answer)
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
		acquire->stage = HOLDER_NUMBERING;
	else
		list_names(acquire);
}

/* Of NOTSUP. A node that refuses without an entry names no log index. */
static enum holder_obstacle unsupported(const DistributedFs__FileReply *reply)
{
	if (reply == NULL || reply->raft_index == 0)
		return HOLDER_NOT_OFFERED;
	switch (reply->value) {
	case RESERVATIONS_TOO_MANY_NAMES:
		return HOLDER_TOO_MANY_NAMES;
	case RESERVATIONS_COUNTING:
		return HOLDER_COUNTING;
	case RESERVATIONS_FOREIGN_FILE:
		return HOLDER_FOREIGN_FILE;
	default:
		return HOLDER_OLD_CLUSTER;
	}
}

static enum holder_obstacle obstacle_of(const struct holder_answer *answer)
{
	switch (answer->err) {
	case RFS_ERR_NOTSUP:
		return unsupported(answer->reply);
	case RFS_ERR_PERM: /* nodes of earlier releases */
	case RFS_ERR_INVALID:
		return HOLDER_NOT_OFFERED;
	case RFS_ERR_LOCKED:
		return answer->reply != NULL && answer->reply->value ==
							DELEGATIONS_LEASED
			       ? HOLDER_LEASED
			       : HOLDER_SHARED;
	case RFS_ERR_NOSPC:
		return HOLDER_DISK_FULL;
	case RFS_ERR_ROFS:
		return HOLDER_READ_ONLY;
	case RFS_ERR_ACCESS:
		return HOLDER_NO_ACCESS;
	case RFS_ERR_LIMIT:
		return HOLDER_TOO_MANY_MOUNTS;
	default:
		return HOLDER_NO_OBSTACLE;
	}
}

void holder_acquire_heard(struct holder_acquire *acquire,
			  const struct holder_answer *answer)
{
	acquire->err = answer->err;
	acquire->obstacle = obstacle_of(answer);
	if (answer->err != RFS_ERR_OK)
		return;
	if (acquire->stage == HOLDER_GRANTING) {
		granted(acquire, answer);
		return;
	}
	acquire->first_ino = answer->reply->value;
	list_names(acquire);
}

void holder_acquire_read(struct holder_acquire *acquire, enum rfs_err err,
			 const struct raftfs_page *page)
{
	acquire->err = err;
	if (err != RFS_ERR_OK)
		return;
	acquire->pages[acquire->page_count++] = *page;
	if (page->count > 0)
		acquire->cookie = page->entries[page->count - 1].cookie;
	if (page->end) {
		acquire->stage = HOLDER_COMPLETE;
	} else if (acquire->page_count == HOLDER_PAGES_MAX) {
		acquire->err = RFS_ERR_FULL;
		acquire->obstacle = HOLDER_TOO_MANY_NAMES;
	}
}

/* --- the result --- */

static bool begin_hold(struct holder *holder, struct holder_now now,
		       const struct holder_acquire *acquire, uint64_t session)
{
	if (session != acquire->session || acquire->number <= holder->returned)
		return false;
	struct deleg_tree *tree = deleg_tree_new(holder->change);

	if (tree == NULL || !outbox_init(&holder->outbox, session)) {
		deleg_tree_free(tree);
		return false;
	}
	holder->outbox.background_bytes = holder->background_bytes;
	holder->state = HOLDER_ACTIVE;
	holder->number = acquire->number;
	holder->lease = acquire->lease;
	holder->tree = tree;
	holder->done = 0;
	holder->next_ino = acquire->first_ino;
	holder->end_ino = acquire->first_ino + NUMBERS;
	holder->ts_ns = MAX(holder->ts_ns, acquire->attr.ctime_ns);
	holder->taken_raw_ns = holder->used_raw_ns = now.raw_ns;
	holder->effects |= HOLDER_FLUSH | HOLDER_LISTEN;
	return true;
}

static bool add_to_tree(struct holder *holder,
			const struct holder_acquire *acquire)
{
	if (holder->state != HOLDER_ACTIVE || holder->number != acquire->number)
		return false;
	deleg_tree_add_dir(
		holder->tree, &acquire->attr,
		(struct bytes){acquire->terms, acquire->terms_bytes});
	for (size_t p = 0; p < acquire->page_count; p++)
		for (size_t i = 0; i < acquire->pages[p].count; i++)
			deleg_tree_add_name(holder->tree, acquire->dir,
					    &acquire->pages[p].entries[i]);
	if (deleg_tree_is_broken(holder->tree))
		holder_begin_end(holder);
	return holder->state == HOLDER_ACTIVE;
}

enum holder_acquired holder_acquire_end(struct holder *holder,
					struct holder_now now,
					struct holder_acquire *acquire,
					uint64_t session)
{
	bool is_good = acquire->err == RFS_ERR_OK;

	holder->is_acquiring = false;
	holder->acquirer_count--;
	holder->effects |= HOLDER_WAKE;
	if (acquire->stage == HOLDER_NEEDLESS)
		return is_held(holder, acquire->dir) ? HOLDER_HELD
						     : HOLDER_NOT_NOW;
	if (acquire->is_new) {
		is_good = is_good && begin_hold(holder, now, acquire, session);
		/* A grant without an answer may have made a hold, too. */
		if (!is_good &&
		    (acquire->number != 0 || acquire->err == RFS_ERR_UNKNOWN))
			holder_return_unused(holder, acquire->number);
	}
	is_good = is_good && add_to_tree(holder, acquire);
	free(acquire->terms);
	acquire->terms = NULL;
	return is_good ? HOLDER_HELD : HOLDER_REFUSED;
}

/* --- more inode numbers --- */

void holder_acquire_numbers(const struct holder *holder,
			    DistributedFs__FileRequest *request)
{
	request_numbers(holder->number, request);
}

void holder_acquire_numbers_heard(struct holder *holder,
				  const DistributedFs__FileRequest *request,
				  enum rfs_err err,
				  const DistributedFs__FileReply *reply)
{
	if (holder->number != request->target_ino)
		return;
	if (err != RFS_ERR_OK) {
		holder_begin_end(holder);
		return;
	}
	holder->next_ino = reply->value;
	holder->end_ino = reply->value + NUMBERS;
}
