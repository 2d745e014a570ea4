/* raftfs_lock() and raftfs_unlock(): the calling thread drives core/applock.h.
 * The keeper thread settles the doubts that they leave (rule F20). */
#include <unistd.h>

#include "client/lib/core/applock.h"
#include "client/lib/locks.h"
#include "client/lib/session.h"
#include "common/claims.h"
#include "common/os/clock.h"

/* Under fs->shared->doubting. */
static enum rfs_err end_doubts(struct raftfs *fs)
{
	enum rfs_err err = RFS_ERR_OK;
	struct lockcall call;

	while (err == RFS_ERR_OK &&
	       applock_next_doubt(fs->shared->doubts, &call)) {
		locks_run(fs, &call);
		err = applock_doubt_answered(&fs->shared->doubts, &call);
	}
	return err;
}

static void end_doubts_unless_busy(struct raftfs *fs)
{
	if (pthread_mutex_trylock(&fs->shared->doubting) != 0)
		return;
	(void)end_doubts(fs);
	pthread_mutex_unlock(&fs->shared->doubting);
}

static enum applock_need step(struct raftfs *fs, struct applock *applock)
{
	pthread_mutex_lock(&fs->shared->channel.lock);
	const enum applock_need need =
		applock_step(applock, &fs->shared->fences, clock_raw_ns());

	pthread_mutex_unlock(&fs->shared->channel.lock);
	if (applock->in_doubt) {
		pthread_mutex_lock(&fs->shared->doubting);
		applock_add_doubt(&fs->shared->doubts, applock);
		pthread_mutex_unlock(&fs->shared->doubting);
		fs->shared->end_doubts = end_doubts_unless_busy;
	}
	return need;
}

/* The session's profile names the process. fs->note may have the file's place.
 */
static void run_noted(const struct raftfs *fs, struct applock *applock)
{
	const struct claim claim = {.lock = applock->call.lock,
				    .uid = CLAIMS_NO_UID,
				    .since_sec = 1,
				    .waits = true};
	uint8_t note[CLAIMS_BRIEF_BYTES];
	struct raftfs noting = *fs;
	struct claims_head head;
	struct reader r;
	struct writer w;

	reader_init(&r, fs->note.data, fs->note.bytes);
	(void)!claims_read_head(&r, &head);
	head.now_sec = 1 + (uint32_t)((clock_raw_ns() - applock->begun_ns) /
				      NS_PER_SEC);
	writer_init(&w, note, sizeof(note));
	claims_write_head(&w, &head);
	(void)claims_write(&w, &claim);
	noting.note =
		(struct bytes){note, applock->unlocks ? 0 : writer_bytes(&w)};
	locks_run(&noting, &applock->call);
}

static enum rfs_err drive(struct raftfs *fs, struct applock *applock)
{
	applock->pid = (uint32_t)getpid();
	applock->timeout_ns = fs->shared->timeout_ns;
	for (;;) {
		switch (step(fs, applock)) {
		case APPLOCK_NEEDS_NOTHING:
			return applock->err;
		case APPLOCK_NEEDS_SETTLE:
			pthread_mutex_lock(&fs->shared->doubting);
			applock->call.err = end_doubts(fs);
			pthread_mutex_unlock(&fs->shared->doubting);
			break;
		case APPLOCK_NEEDS_CALL:
			run_noted(fs, applock);
			break;
		case APPLOCK_NEEDS_PAUSE:
			usleep((useconds_t)(applock->pause_ns / NS_PER_US));
			break;
		}
	}
}

enum rfs_err raftfs_lock(struct raftfs *fs, uint64_t ino, bool exclusive,
			 int64_t wait_ns)
{
	struct applock applock = {
		.ino = ino, .exclusive = exclusive, .wait_ns = wait_ns};

	return drive(fs, &applock);
}

enum rfs_err raftfs_unlock(struct raftfs *fs, uint64_t ino)
{
	struct applock applock = {.ino = ino, .unlocks = true};

	return drive(fs, &applock);
}
