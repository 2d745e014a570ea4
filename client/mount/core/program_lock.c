/* Decides about the program lock of one file. */
#include "client/mount/core/program_lock.h"

#include <fcntl.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/pastino.h"

/* The kernel reports the end of a use only after close(2) or the program has
 * ended. So a refusal counts only if it is repeated after this time. */
#define GRACE_NS    (100 * NS_PER_MS)
#define POLL_MIN_NS (2 * NS_PER_MS)
/* The pause after an attempt without success. */
#define RETRY_NS	(30 * NS_PER_SEC)
#define OUTAGE_RETRY_NS (2 * NS_PER_SEC)
/* Opens do not wait for a cluster that has failed them within this time. */
#define QUIET_NS (10 * NS_PER_SEC)

enum program_use program_use_of(uint64_t ino, int flags, bool is_executable)
{
	const bool writes =
		(flags & O_ACCMODE) != O_RDONLY || (flags & O_TRUNC);

	if (pastino_is(ino))
		return PROGRAM_UNUSED;
	if (flags & PROGRAM_OPEN_FOR_EXEC)
		return PROGRAM_RUNS;
	return writes && is_executable ? PROGRAM_WRITES : PROGRAM_UNUSED;
}

/* --- uses --- */

/* The kernel allows one kind of use at a time. But the end of one use may be
 * reported after the beginning of the next. */
enum program_use program_lock_use(const struct program_lock *lock)
{
	if (lock->counts[lock->latest] > 0)
		return lock->latest;
	if (lock->counts[PROGRAM_RUNS] > 0)
		return PROGRAM_RUNS;
	return lock->counts[PROGRAM_WRITES] > 0 ? PROGRAM_WRITES
						: PROGRAM_UNUSED;
}

static void change_use(struct program_lock *lock, enum program_use before,
		       int64_t now_ns)
{
	if (program_lock_use(lock) == before)
		return;
	lock->take_raw_ns = now_ns + PROGRAM_DEFER_NS;
	lock->idle_raw_ns = now_ns;
}

void program_lock_begin(struct program_lock *lock, enum program_use use,
			int64_t now_ns)
{
	const enum program_use before = program_lock_use(lock);

	CHECK(use == PROGRAM_RUNS || use == PROGRAM_WRITES);
	lock->counts[use]++;
	lock->latest = use;
	change_use(lock, before, now_ns);
}

void program_lock_end(struct program_lock *lock, enum program_use use,
		      int64_t now_ns)
{
	const enum program_use before = program_lock_use(lock);

	CHECK(lock->counts[use] > 0);
	lock->counts[use]--;
	change_use(lock, before, now_ns);
}

static bool holds(const struct program_lock *lock, enum program_use use,
		  uint64_t session)
{
	return lock->held == use && lock->session == session;
}

/* The holders' answers to an earlier attempt are too old for a new open. */
enum program_plan program_lock_plan(struct program_lock *lock,
				    struct program_pace *pace,
				    enum program_use use, uint64_t session,
				    bool is_unsent, int64_t now_ns)
{
	lock->attempt = (struct program_attempt){.use = PROGRAM_UNUSED};
	if (holds(lock, use, session) || is_unsent ||
	    now_ns < pace->quiet_raw_ns)
		return PROGRAM_GO_ON;
	const int64_t spent_ns =
		MAX(pace->spent_raw_ns, now_ns) + PROGRAM_PERIOD_NS;

	if (spent_ns > now_ns + PROGRAM_WAITS_MAX * PROGRAM_PERIOD_NS)
		return PROGRAM_TEST;
	pace->spent_raw_ns = spent_ns;
	return PROGRAM_TAKE;
}

void program_pace_note(struct program_pace *pace, enum rfs_err err,
		       int64_t now_ns)
{
	if (lockcall_is_outage(err))
		pace->quiet_raw_ns = now_ns + QUIET_NS;
}

/* --- attempts --- */

void program_lock_ask(struct program_lock *lock, enum program_use use,
		      int64_t now_ns, DistributedFs__FileRequest *request)
{
	struct program_attempt *attempt = &lock->attempt;

	CHECK(use != PROGRAM_UNUSED);
	if (attempt->use != use)
		*attempt = (struct program_attempt){.use = use};
	request->flags = use;
	request->cookie = attempt->asked_index;
	if (attempt->asked_index != 0 &&
	    now_ns - attempt->asked_raw_ns >= PROGRAM_SILENCE_NS)
		request->flags |= COMMAND_PROGRAM_BREAKS;
	lock->held = PROGRAM_UNUSED;
	lock->is_wanted = false;
}

static enum program_verdict end_attempt(struct program_lock *lock,
					enum program_verdict verdict,
					int64_t next_raw_ns)
{
	lock->attempt = (struct program_attempt){.use = PROGRAM_UNUSED};
	lock->take_raw_ns = next_raw_ns;
	return verdict;
}

/* Each command is a log entry, so the pauses grow. */
static enum program_verdict await_holders(struct program_lock *lock,
					  uint64_t index, int64_t now_ns)
{
	struct program_attempt *attempt = &lock->attempt;

	if (attempt->asked_index == 0) {
		attempt->asked_index = index;
		attempt->asked_raw_ns = now_ns;
	}
	lock->take_raw_ns =
		MIN(now_ns + POLL_MIN_NS + (now_ns - attempt->asked_raw_ns),
		    attempt->asked_raw_ns + PROGRAM_SILENCE_NS);
	return PROGRAM_AGAIN;
}

enum program_verdict program_lock_answered(struct program_lock *lock,
					   enum rfs_err err, uint64_t value,
					   uint64_t session, int64_t now_ns)
{
	struct program_attempt *attempt = &lock->attempt;

	if (err == RFS_ERR_OK && value != 0)
		return await_holders(lock, value, now_ns);
	if (err == RFS_ERR_LOCKED && attempt->was_refused)
		return end_attempt(lock, PROGRAM_REFUSED, now_ns + RETRY_NS);
	if (err == RFS_ERR_LOCKED) {
		*attempt = (struct program_attempt){.use = attempt->use,
						    .was_refused = true};
		lock->take_raw_ns = now_ns + GRACE_NS;
		return PROGRAM_AGAIN;
	}
	lock->may_be_held |= err == RFS_ERR_OK || err == RFS_ERR_UNKNOWN;
	if (err != RFS_ERR_OK)
		return end_attempt(lock, PROGRAM_FAILED,
				   now_ns + (lockcall_is_outage(err)
						     ? OUTAGE_RETRY_NS
						     : RETRY_NS));
	lock->held = attempt->use;
	lock->session = session;
	return end_attempt(lock, PROGRAM_GRANTED, now_ns);
}

/* --- the background --- */

int64_t program_lock_take_raw_ns(const struct program_lock *lock,
				 uint64_t session)
{
	const enum program_use use = program_lock_use(lock);

	if (use == PROGRAM_UNUSED)
		return INT64_MAX;
	if (!holds(lock, use, session))
		return lock->take_raw_ns;
	return lock->is_wanted ? 0 : INT64_MAX;
}

int64_t program_lock_release_raw_ns(const struct program_lock *lock,
				    int64_t now_ns)
{
	const enum program_use use = program_lock_use(lock);

	if (!lock->may_be_held || (use != PROGRAM_UNUSED && lock->held == use))
		return INT64_MAX;
	if (lock->is_wanted)
		return now_ns;
	return use == PROGRAM_UNUSED ? lock->idle_raw_ns + PROGRAM_KEEP_NS
				     : INT64_MAX;
}

void program_lock_release(struct program_lock *lock)
{
	lock->held = PROGRAM_UNUSED;
	lock->is_wanted = false;
	lock->may_be_held = false;
}

/* A cluster that refuses the command has no such lock, or ends it with the
 * session. */
void program_lock_released(struct program_lock *lock, enum rfs_err err,
			   int64_t now_ns)
{
	lock->may_be_held |= lockcall_is_outage(err) || err == RFS_ERR_NOSPC;
	lock->idle_raw_ns = now_ns;
}

bool program_lock_is_unused(const struct program_lock *lock)
{
	return program_lock_use(lock) == PROGRAM_UNUSED && !lock->may_be_held;
}
