/* Taking, waiting for and releasing the lock of a whole file. */
#include "client/lib/core/applock.h"

#include <stdlib.h>

#include "common/check.h"

#define PAUSE_MIN_NS (5 * NS_PER_MS) /* doubles until it is beyond: */
#define PAUSE_MAX_NS (200 * NS_PER_MS)

static struct lockcall whole_file(enum lockcall_op op, uint64_t ino,
				  uint64_t session, uint32_t pid)
{
	return (struct lockcall){
		.op = op,
		.next = op,
		.ino = ino,
		.session = session,
		.lock = {.last = LOCKTABLE_END, .pid = pid, .kind = LOCK_FILE},
	};
}

/* --- doubts --- */

void applock_add_doubt(struct applock_doubt **doubts,
		       const struct applock *applock)
{
	struct applock_doubt *doubt = malloc(sizeof(*doubt));

	CHECK(doubt != NULL);
	*doubt = (struct applock_doubt){.ino = applock->ino,
					.session = applock->session,
					.pid = applock->pid};
	DL_PREPEND(*doubts, doubt);
}

bool applock_next_doubt(const struct applock_doubt *doubts,
			struct lockcall *call)
{
	if (doubts != NULL)
		*call = whole_file(LOCKCALL_CLEAR, doubts->ino, doubts->session,
				   doubts->pid);
	return doubts != NULL;
}

enum rfs_err applock_doubt_answered(struct applock_doubt **doubts,
				    const struct lockcall *call)
{
	if (lockcall_is_outage(call->err) || call->err == RFS_ERR_BUSY ||
	    call->err == RFS_ERR_NOMEM)
		return call->err;
	free(DL_SHIFT(*doubts));
	return RFS_ERR_OK;
}

void applock_free_doubts(struct applock_doubt **doubts)
{
	while (*doubts != NULL)
		free(DL_SHIFT(*doubts));
}

/* --- steps --- */

struct step {
	struct applock *applock;
	struct fences *fences;
	int64_t now_ns;
};

/* A lock that the program has on the file ends with the doubt. */
static void doubt(const struct step *step)
{
	const uint64_t ino = step->applock->ino;

	if (fences_get(step->fences, ino) != 0)
		(void)!fences_set(step->fences, ino, FENCES_SHUT);
	step->applock->in_doubt = true;
}

static enum applock_need ask(struct applock *applock, enum lockcall_op op,
			     int state)
{
	applock->call =
		whole_file(op, applock->ino, applock->session, applock->pid);
	applock->call.lock.exclusive = applock->exclusive;
	applock->call.lock.ticket = applock->ticket;
	applock->state = state;
	return APPLOCK_NEEDS_CALL;
}

/* A request that is still queued is cancelled first. */
static enum applock_need end_with(const struct step *step, enum rfs_err err)
{
	struct applock *applock = step->applock;

	applock->err = err;
	if (applock->ticket != 0)
		return ask(applock, LOCKCALL_CANCEL, APPLOCK_CANCELLING);
	if (err != RFS_ERR_OK)
		return APPLOCK_NEEDS_NOTHING;
	applock->err = fences_set(step->fences, applock->ino, applock->session);
	if (applock->err != RFS_ERR_OK)
		doubt(step);
	return APPLOCK_NEEDS_NOTHING;
}

/* One attempt has ended. A request that has begun to wait does so through
 * outages and new sessions. */
static enum applock_need attempted(const struct step *step, enum rfs_err err)
{
	struct applock *applock = step->applock;
	int64_t limit_ns = applock->wait_ns;

	applock->has_waited |= err == RFS_ERR_LOCKED || err == RFS_ERR_BUSY;
	if (err == RFS_ERR_BUSY && limit_ns < LOCKCALL_RECALL_NS)
		limit_ns = LOCKCALL_RECALL_NS;
	else if (err == RFS_ERR_NO_SESSION || lockcall_is_outage(err))
		limit_ns = applock->has_waited ? limit_ns : applock->timeout_ns;
	else if (err != RFS_ERR_LOCKED && err != RFS_ERR_BUSY)
		return end_with(step, err);
	if (step->now_ns - applock->begun_ns >= limit_ns)
		return end_with(step,
				err == RFS_ERR_BUSY ? RFS_ERR_LOCKED : err);
	if (applock->pause_ns == 0)
		applock->pause_ns = PAUSE_MIN_NS;
	else if (applock->pause_ns < PAUSE_MAX_NS)
		applock->pause_ns *= 2;
	applock->state = APPLOCK_PAUSING;
	return APPLOCK_NEEDS_PAUSE;
}

static enum applock_need attempt(struct applock *applock)
{
	if (applock->ticket != 0)
		return ask(applock, LOCKCALL_POLL, APPLOCK_POLLING);
	applock->state = APPLOCK_SETTLING;
	return APPLOCK_NEEDS_SETTLE;
}

static enum applock_need opened(const struct step *step)
{
	struct applock *applock = step->applock;

	applock->session = applock->call.session;
	if (fences_get(step->fences, applock->ino) == applock->session)
		return ask(applock, LOCKCALL_TAKE, APPLOCK_CONVERTING);
	return ask(applock,
		   applock->wait_ns > 0 ? LOCKCALL_WAIT : LOCKCALL_TAKE,
		   APPLOCK_TAKING);
}

static enum applock_need commanded(const struct step *step, enum rfs_err err)
{
	struct applock *applock = step->applock;

	/* As flock(2): two holders that both convert must not wait for each
	 * other. */
	if (applock->state == APPLOCK_CONVERTING && err == RFS_ERR_LOCKED &&
	    applock->wait_ns > 0)
		return ask(applock, LOCKCALL_RELEASE, APPLOCK_YIELDING);
	if (applock->state == APPLOCK_YIELDING && err == RFS_ERR_OK) {
		fences_remove(step->fences, applock->ino);
		err = RFS_ERR_LOCKED;
	}
	if (err == RFS_ERR_UNKNOWN)
		doubt(step);
	if (applock->call.op == LOCKCALL_WAIT)
		applock->ticket = applock->call.value;
	return attempted(step, applock->ticket != 0 ? RFS_ERR_LOCKED : err);
}

static enum applock_need polled(const struct step *step, enum rfs_err err)
{
	if (err == RFS_ERR_OK && step->applock->call.value != 0)
		err = RFS_ERR_LOCKED;
	if (err == RFS_ERR_OK || err == RFS_ERR_NO_SESSION)
		step->applock->ticket = 0;
	return attempted(step, err);
}

/* The lock may have been granted at the last moment. */
static enum applock_need cancelled(const struct step *step, enum rfs_err err)
{
	struct applock *applock = step->applock;
	const bool granted = err == RFS_ERR_OK && applock->call.value == 0;

	applock->ticket = 0;
	if (err != RFS_ERR_OK)
		doubt(step);
	return end_with(step, granted ? RFS_ERR_OK : applock->err);
}

/* The program cannot try again, because the fence goes in any case. */
static enum applock_need released(const struct step *step, enum rfs_err err)
{
	if (err != RFS_ERR_OK && err != RFS_ERR_NO_SESSION)
		doubt(step);
	fences_remove(step->fences, step->applock->ino);
	step->applock->err = err == RFS_ERR_NO_SESSION ? RFS_ERR_OK : err;
	return APPLOCK_NEEDS_NOTHING;
}

static enum applock_need begin(const struct step *step)
{
	struct applock *applock = step->applock;

	applock->begun_ns = step->now_ns;
	if (!applock->unlocks)
		return attempt(applock);
	applock->session = fences_get(step->fences, applock->ino);
	return applock->session != 0
		       ? ask(applock, LOCKCALL_RELEASE, APPLOCK_RELEASING)
		       : APPLOCK_NEEDS_NOTHING;
}

enum applock_need applock_step(struct applock *applock, struct fences *fences,
			       int64_t now_ns)
{
	const struct step step = {applock, fences, now_ns};
	const enum rfs_err err = applock->call.err;

	applock->in_doubt = false;
	switch (applock->state) {
	case APPLOCK_NEW:
		return begin(&step);
	case APPLOCK_SETTLING:
		return err == RFS_ERR_OK
			       ? ask(applock, LOCKCALL_OPEN, APPLOCK_OPENING)
			       : attempted(&step, err);
	case APPLOCK_OPENING:
		return err == RFS_ERR_OK ? opened(&step)
					 : attempted(&step, err);
	case APPLOCK_PAUSING:
		return attempt(applock);
	case APPLOCK_POLLING:
		return polled(&step, err);
	case APPLOCK_CANCELLING:
		return cancelled(&step, err);
	case APPLOCK_RELEASING:
		return released(&step, err);
	default:
		return commanded(&step, err);
	}
}
