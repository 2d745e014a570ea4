/* Inodes that were read, until the cluster is told. */
#include "client/mount/accessed.h"

#include <string.h>
#include <time.h>

#include "client/lib/change.h"
#include "common/bytes.h"
#include "common/os/clock.h"
#include "common/pastino.h"
#include "common/units.h"

#define DELAY_NS   NS_PER_SEC
#define DAY_NS	   (INT64_C(86400) * NS_PER_SEC)
#define REFUSED_NS (INT64_C(60) * NS_PER_SEC) /* no new try before that */
#define BYTES	   16u			      /* ino and version */

/* At most so many; returns how many. */
static size_t take(struct accessed *accessed, struct writer *w)
{
	size_t taken = 0;

	pthread_mutex_lock(&accessed->lock);
	for (uint32_t i = 0; i < ACCESSED_PLACES && accessed->count > 0 &&
			     taken < CHANGE_ACCESSED_MAX;
	     i++) {
		struct accessed_inode *place = &accessed->places[i];

		if (place->ino == 0)
			continue;
		writer_u64le(w, place->ino);
		writer_u64le(w, place->version);
		place->ino = 0;
		accessed->count--;
		taken++;
	}
	pthread_mutex_unlock(&accessed->lock);
	return taken;
}

static void tell(struct accessed *accessed)
{
	uint8_t inodes[CHANGE_ACCESSED_MAX * BYTES];
	struct writer w;

	writer_init(&w, inodes, sizeof(inodes));
	while (take(accessed, &w) > 0) {
		if (change_accessed(accessed->fs, inodes, writer_bytes(&w)) !=
		    RFS_ERR_OK) {
			accessed->refused_raw_ns = clock_raw_ns();
			return;
		}
		writer_init(&w, inodes, sizeof(inodes));
	}
}

static int64_t turn(void *ctx)
{
	struct accessed *accessed = ctx;

	pthread_mutex_lock(&accessed->lock);
	const uint32_t count = accessed->count;
	const int64_t left_ns =
		accessed->since_raw_ns + DELAY_NS - clock_raw_ns();

	pthread_mutex_unlock(&accessed->lock);
	if (count == 0)
		return -1;
	if (left_ns > 0)
		return left_ns;
	tell(accessed);
	return -1;
}

void accessed_init(struct accessed *accessed, struct raftfs *fs)
{
	accessed->fs = fs;
	pthread_mutex_init(&accessed->lock, NULL);
	writeback_init(&accessed->writer, turn, accessed);
}

static bool is_due(const struct accessed *accessed,
		   const struct raftfs_attr *attr)
{
	struct timespec now;

	if (accessed->rule == ACCESSED_ALWAYS ||
	    accessed->rule == ACCESSED_FILES_ALWAYS ||
	    attr->atime_ns <= attr->mtime_ns ||
	    attr->atime_ns <= attr->ctime_ns)
		return true;
	clock_gettime(CLOCK_REALTIME, &now);
	return units_from_timespec(now) - attr->atime_ns > DAY_NS;
}

void accessed_note(struct accessed *accessed, const struct raftfs_attr *attr)
{
	struct accessed_inode *place =
		&accessed->places[attr->ino % ACCESSED_PLACES];
	const bool files_only = accessed->rule == ACCESSED_FILES ||
				accessed->rule == ACCESSED_FILES_ALWAYS;

	if (accessed->rule == ACCESSED_NEVER || attr->version == 0 ||
	    (files_only && S_ISDIR(attr->mode)) || pastino_is(attr->ino) ||
	    !is_due(accessed, attr))
		return;
	const int64_t now_ns = clock_raw_ns();

	pthread_mutex_lock(&accessed->lock);
	const bool begins = accessed->count == 0;

	if (accessed->refused_raw_ns == 0 ||
	    now_ns - accessed->refused_raw_ns > REFUSED_NS) {
		accessed->count += place->ino == 0;
		*place = (struct accessed_inode){attr->ino, attr->version};
	}
	if (begins)
		accessed->since_raw_ns = now_ns;
	const bool wake = begins && accessed->count > 0;

	pthread_mutex_unlock(&accessed->lock);
	if (wake)
		writeback_wake(&accessed->writer);
}

void accessed_stop(struct accessed *accessed)
{
	writeback_stop(&accessed->writer);
	tell(accessed);
}
