/* Collects the access times of reads, and sends them in batches. */
#include "client/mount/file/atime.h"

#include <stdlib.h>
#include <sys/param.h>

#include "client/lib/change.h"
#include "common/bytes.h"
#include "common/os/clock.h"
#include "common/pastino.h"
#include "common/units.h"

#define DELAY_NS    NS_PER_SEC
#define DAY_NS	    (INT64_C(86400) * NS_PER_SEC)
#define REFUSED_NS  (INT64_C(60) * NS_PER_SEC) /* no new try before that */
#define BYTES	    24u			       /* ino, version and time */
#define AT_ONCE	    (CHANGE_ACCESSED_MAX - 1)  /* odd */
#define WAITING_MIN 64u

/* --- telling the cluster --- */

/* The cluster has not taken this time: stop showing it. */
static void withdraw(struct atime *atime, const struct atime_inode *read)
{
	struct inodes_entry *entry = inodes_lock(atime->inodes, read->ino);

	if (entry == NULL)
		return;
	entry->read_version = 0;
	inodes_unlock(atime->inodes, entry);
}

/* With times the number must be odd, so the first inode may come twice. */
static enum rfs_err send_reads(struct atime *atime,
			       const struct atime_inode *reads, size_t count)
{
	uint8_t inodes[AT_ONCE * BYTES];
	struct writer w;

	writer_init(&w, inodes, sizeof(inodes));
	for (size_t i = 0; i < (count | 1); i++) {
		writer_u64le(&w, reads[i % count].ino);
		writer_u64le(&w, reads[i % count].version);
		writer_u64le(&w, (uint64_t)reads[i % count].read_ns);
	}
	return change_accessed(atime->fs, inodes, writer_bytes(&w));
}

/* Returns how many are left. */
static size_t drop_changed(struct atime *atime, struct atime_inode *reads,
			   size_t count)
{
	size_t left = 0;

	for (size_t i = 0; i < count; i++)
		if (reads[i].ino != 0 &&
		    !atime->has_changed(atime->ctx, reads[i].ino))
			reads[left++] = reads[i];
	return left;
}

static void tell(struct atime *atime)
{
	pthread_mutex_lock(&atime->lock);
	struct atime_inode *reads = atime->waiting;
	size_t count = atime->count;
	size_t told = 0;

	atime->waiting = NULL;
	atime->count = atime->room = 0;
	pthread_mutex_unlock(&atime->lock);
	if (atime->has_changed != NULL)
		count = drop_changed(atime, reads, count);
	while (told < count) {
		const size_t some = MIN(count - told, AT_ONCE);

		if (send_reads(atime, reads + told, some) != RFS_ERR_OK) {
			atime->refused_raw_ns = clock_raw_ns();
			break;
		}
		told += some;
	}
	for (size_t i = told; i < count; i++)
		withdraw(atime, &reads[i]);
	free(reads);
}

static void flush(void *atime, const uint64_t *keys, size_t count)
{
	(void)keys;
	(void)count;
	tell(atime);
}

void atime_init(struct atime *atime, struct cache *cache, struct files *files)
{
	atime->fs = cache->fs;
	atime->node = &cache->pages;
	atime->inodes = files->inodes;
	atime->flushes = &files->flushes;
	atime->flush.kind = FLUSH_ATIME;
	pthread_mutex_init(&atime->lock, NULL);
	flush_queue_serve(atime->flushes, FLUSH_ATIME, flush, atime);
}

void atime_stop(struct atime *atime)
{
	flush_queue_stop(atime->flushes, FLUSH_ATIME);
	tell(atime);
}

/* --- reads --- */

/* Under a delegation, an old file keeps its version when it changes. */
static int64_t shown_ns(const struct inodes_entry *entry,
			const struct raftfs_attr *attr)
{
	return entry->read_version != 0 &&
			       entry->read_version == attr->version &&
			       entry->read_ns >
				       MAX(attr->atime_ns, attr->ctime_ns)
		       ? entry->read_ns
		       : attr->atime_ns;
}

void atime_show(struct atime *atime, struct raftfs_attr *attr)
{
	struct inodes_entry *entry = inodes_lock(atime->inodes, attr->ino);

	if (entry == NULL)
		return;
	attr->atime_ns = shown_ns(entry, attr);
	inodes_unlock(atime->inodes, entry);
}

static bool is_due(enum atime_rule rule, const struct raftfs_attr *attr,
		   int64_t atime_ns, int64_t now_ns)
{
	return rule == ATIME_ALWAYS || rule == ATIME_FILES_ALWAYS ||
	       atime_ns <= attr->mtime_ns || atime_ns <= attr->ctime_ns ||
	       atime_ns < now_ns - DAY_NS;
}

/* Under the lock. */
static bool make_room(struct atime *atime)
{
	const uint32_t room = atime->room > 0 ? 2 * atime->room : WAITING_MIN;

	if (atime->count < atime->room)
		return true;
	struct atime_inode *more =
		room <= ATIME_WAITING_MAX
			? realloc(atime->waiting, room * sizeof(*more))
			: NULL;

	if (more == NULL)
		return false;
	atime->waiting = more;
	atime->room = room;
	return true;
}

/* Under the lock. */
static bool is_waiting(const struct atime *atime,
		       const struct inodes_entry *entry, uint64_t ino)
{
	return entry->read_place < atime->count &&
	       atime->waiting[entry->read_place].ino == ino;
}

void atime_cancel(struct atime *atime, uint64_t ino)
{
	struct inodes_entry *entry = inodes_lock_file(atime->inodes, ino);

	if (entry == NULL)
		return;
	pthread_mutex_lock(&atime->lock);
	if (is_waiting(atime, entry, ino))
		atime->waiting[entry->read_place].ino = 0;
	pthread_mutex_unlock(&atime->lock);
	inodes_unlock(atime->inodes, entry);
}

/* An inode waits once, with its latest read. True: it is the first that waits.
 */
static bool enter(struct atime *atime, struct inodes_entry *entry,
		  const struct atime_inode *read)
{
	pthread_mutex_lock(&atime->lock);
	const bool begins = atime->count == 0;
	const bool waits = is_waiting(atime, entry, read->ino);

	if (waits || make_room(atime)) {
		if (!waits)
			entry->read_place = atime->count++;
		atime->waiting[entry->read_place] = *read;
		entry->read_version = read->version;
		entry->read_ns = read->read_ns;
	}
	pthread_mutex_unlock(&atime->lock);
	return begins;
}

static bool is_wanted(const struct atime *atime, enum atime_rule rule,
		      const struct raftfs_attr *attr)
{
	const int64_t refused_ns = atime->refused_raw_ns;
	const bool files_only =
		rule == ATIME_FILES || rule == ATIME_FILES_ALWAYS;

	return rule != ATIME_NEVER && attr->version != 0 &&
	       !(files_only && S_ISDIR(attr->mode)) && !pastino_is(attr->ino) &&
	       (refused_ns == 0 || clock_raw_ns() - refused_ns > REFUSED_NS);
}

void atime_note(struct atime *atime, const struct raftfs_attr *attr)
{
	const enum atime_rule rule = atime->rule;

	if (!is_wanted(atime, rule, attr))
		return;
	const int64_t file_ns = nodepages_file_ns(atime->node);
	const int64_t now_ns = file_ns != 0 ? file_ns : clock_wall_ns();
	const struct atime_inode read = {
		.ino = attr->ino,
		.version = attr->version,
		/* With a clock that lags, the file would still look unread. */
		.read_ns = MAX(now_ns, units_add_sat(attr->ctime_ns, 1)),
	};
	struct inodes_entry *entry = inodes_lock(atime->inodes, attr->ino);

	if (entry == NULL)
		return;
	const bool begins = is_due(rule, attr, shown_ns(entry, attr), now_ns) &&
			    enter(atime, entry, &read);

	inodes_unlock(atime->inodes, entry);
	if (begins)
		flush_queue_add(atime->flushes, &atime->flush,
				clock_raw_ns() + DELAY_NS);
}
