/* Requests about locks, each bound to the session that has them. */
#include "client/lib/locks.h"

#include <stdlib.h>

#include "client/lib/session.h"
#include "common/os/clock.h"

#define EVENT_LIMIT_NS (5 * NS_PER_SEC)

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

/* Flags of storaged/core/command.h. */
enum { RELEASE = 1, CANCEL = 2, WAIT = 4 };
enum { BORROWS = 1 };

bool locks_is_outage(enum rfs_err err)
{
	return err == RFS_ERR_UNKNOWN || err == RFS_ERR_TIMEDOUT ||
	       err == RFS_ERR_CLOSED || err == RFS_ERR_NO_QUORUM ||
	       err == RFS_ERR_NOT_LEADER || err == RFS_ERR_FULL;
}

bool locks_is_old_cluster(enum rfs_err err)
{
	return err == RFS_ERR_INVALID || err == RFS_ERR_NOTSUP;
}

/* Run the call with an image of these locks as its data. */
static enum rfs_err run(const struct locks_of *of, struct call *call,
			const struct locktable *table)
{
	const size_t bytes = table->count * LOCKTABLE_LOCK_BYTES;
	uint8_t *image = malloc(bytes + 1);
	struct writer w;

	if (image == NULL)
		return RFS_ERR_NOMEM;
	writer_init(&w, image, bytes);
	locktable_write(&w, table);
	call->request.ino = of->ino;
	call->request.data.data = image;
	call->request.data.len = bytes;
	enum rfs_err err = session_run(of->fs, call);

	free(image);
	return session_in_use(of->fs) != of->session ? RFS_ERR_NO_SESSION : err;
}

/* value: NULL, or for the number in the answer. */
static enum rfs_err command(const struct locks_of *of, DistributedFs__FileOp op,
			    uint32_t flags, const struct locktable *table,
			    uint64_t *value)
{
	struct call call;

	call_init(&call, op);
	call.mutation = true;
	call.takes_busy = true;
	call.fence = of->session;
	call.request.flags = flags;
	enum rfs_err err = run(of, &call, table);

	/* BUSY is not recorded, so an earlier attempt may still take effect. */
	if (err == RFS_ERR_BUSY && call.maybe_done)
		err = RFS_ERR_UNKNOWN;
	if (err == RFS_ERR_OK && value != NULL)
		*value = call.reply->ticket;
	call_fini(&call);
	return err;
}

static enum rfs_err change(const struct locks_of *of, uint32_t flags,
			   struct lock lock, uint64_t *value)
{
	const struct locktable one = {.locks = &lock, .count = 1};

	return command(of, OP(LOCK), flags, &one, value);
}

enum rfs_err locks_take(const struct locks_of *of, const struct lock *lock,
			uint64_t *ticket)
{
	return change(of, ticket != NULL ? WAIT : 0, *lock, ticket);
}

enum rfs_err locks_release(const struct locks_of *of, const struct lock *lock)
{
	return change(of, RELEASE, *lock, NULL);
}

enum rfs_err locks_cancel(const struct locks_of *of, uint64_t ticket,
			  bool *waited)
{
	const struct lock lock = {.ticket = ticket, .last = LOCKTABLE_END};
	uint64_t was = 0;
	enum rfs_err err = change(of, CANCEL, lock, &was);

	*waited = was != 0;
	return err;
}

struct sight {
	bool waits; /* the ticket */
	bool lent;  /* a client decides about this file, and must be asked */
	bool found;
	struct lock in_way;
};

static enum rfs_err look(const struct locks_of *of, uint64_t ticket,
			 const struct locktable *wanted, struct sight *sight)
{
	struct locktable in_way;
	struct reader r;
	struct call call;

	*sight = (struct sight){.found = false};
	call_init(&call, OP(LOCKS));
	call.request.session = of->session;
	call.request.cookie = ticket;
	enum rfs_err err = run(of, &call, wanted);

	if (err == RFS_ERR_OK) {
		sight->waits = call.reply->lock_waits;
		sight->lent = call.reply->locks_lent;
		reader_init(&r, call.reply->data.data, call.reply->data.len);
		err = locktable_read(&r, &in_way);
		sight->found = err == RFS_ERR_OK && in_way.count == 1;
		if (sight->found)
			sight->in_way = in_way.locks[0];
		locktable_fini(&in_way);
	}
	call_fini(&call);
	return err;
}

enum rfs_err locks_wait_is_over(const struct locks_of *of, uint64_t ticket,
				bool *over)
{
	const struct locktable none = {.count = 0};
	struct sight sight;
	enum rfs_err err = look(of, ticket, &none, &sight);

	/* The end of its session takes a request out of the queue as well. */
	if (err == RFS_ERR_OK && !sight.waits)
		err = session_confirm(of->fs, of->session);
	*over = err == RFS_ERR_OK && !sight.waits;
	return err;
}

enum rfs_err locks_test(const struct locks_of *of, const struct lock *wanted,
			struct lock *in_way, bool *found)
{
	struct lock copy = *wanted;
	const struct locktable one = {.locks = &copy, .count = 1};
	struct sight sight;
	bool waited;
	enum rfs_err err = look(of, 0, &one, &sight);

	/* Cancelling nothing has the table returned. */
	if (err == RFS_ERR_OK && sight.lent) {
		err = locks_cancel(of, 0, &waited);
		if (err == RFS_ERR_OK)
			err = RFS_ERR_BUSY;
	}
	*found = err == RFS_ERR_OK && sight.found;
	if (*found)
		*in_way = sight.in_way;
	return err;
}

enum rfs_err locks_decide(const struct locks_of *of)
{
	const struct locktable none = {.count = 0};

	return command(of, OP(LOCK_BORROW), 0, &none, NULL);
}

enum rfs_err locks_give_back(const struct locks_of *of,
			     const struct locktable *table)
{
	return command(of, OP(LOCK_RETURN), 0, table, NULL);
}

enum rfs_err locks_restate(const struct locks_of *of,
			   const struct locktable *table, bool *decides)
{
	uint64_t borrowed = 0;
	enum rfs_err err = command(of, OP(LOCK_RESET), decides ? BORROWS : 0,
				   table, &borrowed);

	if (decides != NULL)
		*decides = borrowed != 0;
	return err;
}

enum rfs_err locks_next_event(struct raftfs *fs, struct locks_event *event)
{
	struct call call;

	call_init(&call, OP(LOCK_EVENTS));
	call.request.session = session_ensure(fs, session_deadline_ns(fs));
	call.request.cookie = event->index;
	call.deadline_ns = units_add_sat(clock_raw_ns(), EVENT_LIMIT_NS);
	enum rfs_err err = session_run_plain(fs, &call);

	if (err == RFS_ERR_OK) {
		event->index = call.reply->raft_index;
		event->ino = call.reply->locks_ino;
		event->recalled = call.reply->locks_lent;
	}
	call_fini(&call);
	return err;
}
