/* The lock of a whole file for programs: raftfs_lock() and raftfs_unlock().
 *
 * A command without an answer may leave a lock or a waiting request in the
 * cluster. The file is then in doubt, until the cluster has heard that this
 * program has nothing there. The keeper thread sees to that (rule F20).
 */
#include <stdlib.h>
#include <unistd.h>

#include "client/lib/locks.h"
#include "client/lib/session.h"
#include "common/check.h"
#include "common/os/clock.h"

#define LOOK_US	    5000 /* doubles up to LOOK_MAX_US */
#define LOOK_MAX_US 200000

static struct lock whole_file(bool exclusive)
{
	return (struct lock){
		.last = LOCKTABLE_END,
		.pid = (uint32_t)getpid(),
		.kind = LOCK_FILE,
		.exclusive = exclusive,
	};
}

/* --- doubts --- */

/* Under fs->doubting. A cluster of an earlier version can only release. */
static enum rfs_err end_doubts(struct raftfs *fs)
{
	const struct locktable none = {.count = 0};
	const struct lock lock = whole_file(true);

	while (fs->doubts != NULL) {
		struct session_doubt *doubt = fs->doubts;
		const struct locks_of of = {fs, doubt->ino, doubt->session};
		enum rfs_err err = locks_restate(&of, &none, NULL);

		if (locks_is_old_cluster(err))
			err = locks_release(&of, &lock);
		if (locks_is_outage(err))
			return err;
		fs->doubts = doubt->next;
		free(doubt);
	}
	return RFS_ERR_OK;
}

static void end_doubts_unless_busy(struct raftfs *fs)
{
	if (pthread_mutex_trylock(&fs->doubting) != 0)
		return;
	(void)end_doubts(fs);
	pthread_mutex_unlock(&fs->doubting);
}

/* A lock that the program has on the file ends with the doubt. */
static void add_doubt(const struct locks_of *of)
{
	struct raftfs *fs = of->fs;
	struct session_doubt *doubt = malloc(sizeof(*doubt));

	CHECK(doubt != NULL);
	if (session_file_fence(fs, of->ino) != 0)
		(void)!session_fence_file(fs, of->ino, FENCES_SHUT);
	pthread_mutex_lock(&fs->doubting);
	*doubt = (struct session_doubt){fs->doubts, of->ino, of->session};
	fs->doubts = doubt;
	pthread_mutex_unlock(&fs->doubting);
	fs->end_doubts = end_doubts_unless_busy;
}

/* --- taking --- */

struct attempt {
	struct locks_of of;
	struct lock lock;
	bool may_wait;
	uint64_t ticket; /* it waits in the cluster */
};

/* As flock(2): two holders that both convert must not wait for each other. */
static enum rfs_err convert(struct attempt *attempt)
{
	const struct locks_of *of = &attempt->of;
	enum rfs_err err = locks_take(of, &attempt->lock, NULL);

	if (err != RFS_ERR_LOCKED || !attempt->may_wait)
		return err;
	err = locks_release(of, &attempt->lock);
	if (err != RFS_ERR_OK)
		return err;
	(void)!session_fence_file(of->fs, of->ino, 0);
	return RFS_ERR_LOCKED;
}

static enum rfs_err ask(struct attempt *attempt)
{
	struct locks_of *of = &attempt->of;
	struct raftfs *fs = of->fs;

	pthread_mutex_lock(&fs->doubting);
	enum rfs_err err = end_doubts(fs);

	pthread_mutex_unlock(&fs->doubting);
	if (err == RFS_ERR_OK)
		err = session_open(fs, &of->session);
	if (err != RFS_ERR_OK)
		return err;
	if (session_file_fence(fs, of->ino) == of->session)
		err = convert(attempt);
	else
		err = locks_take(of, &attempt->lock,
				 attempt->may_wait ? &attempt->ticket : NULL);
	if (err == RFS_ERR_UNKNOWN)
		add_doubt(of);
	return attempt->ticket != 0 ? RFS_ERR_LOCKED : err;
}

/* OK: granted. LOCKED, BUSY: not yet. */
static enum rfs_err advance(struct attempt *attempt)
{
	bool over;

	if (attempt->ticket == 0)
		return ask(attempt);
	enum rfs_err err =
		locks_wait_is_over(&attempt->of, attempt->ticket, &over);

	if (over || err == RFS_ERR_NO_SESSION)
		attempt->ticket = 0;
	return err == RFS_ERR_OK && !over ? RFS_ERR_LOCKED : err;
}

/* OK: it was granted at the last moment. */
static enum rfs_err give_up(const struct attempt *attempt, enum rfs_err why)
{
	bool waited;
	enum rfs_err err = locks_cancel(&attempt->of, attempt->ticket, &waited);

	if (err != RFS_ERR_OK)
		add_doubt(&attempt->of);
	return err == RFS_ERR_OK && !waited ? RFS_ERR_OK : why;
}

/* A request that has begun to wait does so through outages and new sessions. */
static enum rfs_err acquire(struct attempt *attempt, int64_t wait_ns)
{
	const int64_t begun_ns = clock_raw_ns();
	useconds_t pause_us = LOOK_US;
	bool waits = false;

	for (;;) {
		const enum rfs_err err = advance(attempt);
		int64_t limit_ns = wait_ns;

		waits |= err == RFS_ERR_LOCKED || err == RFS_ERR_BUSY;
		if (err == RFS_ERR_BUSY && limit_ns < LOCKS_BORROWER_NS)
			limit_ns = LOCKS_BORROWER_NS;
		else if (err == RFS_ERR_NO_SESSION || locks_is_outage(err))
			limit_ns = waits ? wait_ns : attempt->of.fs->timeout_ns;
		else if (err != RFS_ERR_LOCKED && err != RFS_ERR_BUSY)
			return err;
		if (clock_raw_ns() - begun_ns >= limit_ns)
			return err == RFS_ERR_BUSY ? RFS_ERR_LOCKED : err;
		usleep(pause_us);
		if (pause_us < LOOK_MAX_US)
			pause_us *= 2;
	}
}

enum rfs_err raftfs_lock(struct raftfs *fs, uint64_t ino, bool exclusive,
			 int64_t wait_ns)
{
	struct attempt attempt = {
		.of = {.fs = fs, .ino = ino},
		.lock = whole_file(exclusive),
		.may_wait = wait_ns > 0,
	};
	enum rfs_err err = acquire(&attempt, wait_ns);

	if (attempt.ticket != 0)
		err = give_up(&attempt, err);
	if (err != RFS_ERR_OK)
		return err;
	err = session_fence_file(fs, ino, attempt.of.session);
	if (err != RFS_ERR_OK)
		add_doubt(&attempt.of);
	return err;
}

enum rfs_err raftfs_unlock(struct raftfs *fs, uint64_t ino)
{
	const struct lock lock = whole_file(true);
	const struct locks_of of = {fs, ino, session_file_fence(fs, ino)};
	enum rfs_err err =
		of.session != 0 ? locks_release(&of, &lock) : RFS_ERR_OK;

	if (locks_is_outage(err))
		add_doubt(&of);
	(void)!session_fence_file(fs, ino, 0);
	return err == RFS_ERR_NO_SESSION ? RFS_ERR_OK : err;
}
