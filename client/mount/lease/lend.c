/* Asks the cores what a reply may lend, with what the inode table remembers. */
#include "client/mount/lease/lend.h"

#include <sys/param.h>
#include <sys/stat.h>

#include "common/os/keyhash.h"
#include "common/pastino.h"
#include "common/treehash.h"

#define ABSENT_FIRST 2u
#define MADE_NS	     (4 * NS_PER_MS)

void lend_begin(struct lend *lend, struct leases *leases,
		const struct request_info *request, enum deadline_kind kind)
{
	*lend = (struct lend){
		.leases = leases, .request = *request, .kind = kind};
	if (!leases->is_enabled)
		return;
	leases_lock(leases);
	lend->tick = leases->lessee->tick;
	pthread_mutex_unlock(&leases->lock);
}

static ssize_t write_by_deadline(void *ctx, int fd, struct iovec *parts,
				 int count)
{
	const struct lend *lend = ctx;

	return deadline_write(fd, parts, count, lend->kind, lend->deadline_ns);
}

static double lend_s(struct lend *lend, int64_t timeout_ns, struct lent_now now)
{
	if (timeout_ns > 0 && lend->deadline_ns == 0) {
		lend->deadline_ns = now.lease_ns + LESSEE_REPLY_NS;
		requests_reply_through(
			lend->request.id,
			&(struct requests_writer){write_by_deadline, lend});
	}
	return (double)timeout_ns / (double)NS_PER_SEC;
}

/* Call before the lock: a write-back that ends later advances the tick. */
static bool is_lendable(struct leases *leases, const struct raftfs_attr *attr)
{
	return attr->nlink > 0 &&
	       !files_has_dirty(leases->deps.files, attr->ino);
}

/* The access time may be old anyway, since a read recalls no lease. */
static struct lessee_look
look_of(const struct lend *lend, const struct raftfs_attr *attr, int64_t now_ns)
{
	const uint64_t values[] = {
		attr->mode,
		attr->nlink,
		attr->uid,
		attr->gid,
		attr->size,
		attr->blocks,
		(uint64_t)attr->mtime_ns,
		(uint64_t)attr->ctime_ns,
	};

	return (struct lessee_look){
		.tick = lend->tick,
		.ino = attr->ino,
		.version = attr->version,
		.digest = keyhash(values, sizeof(values)),
		.is_getattr = lend->kind == DEADLINE_ATTR,
		.caller = lend->request.caller.thread,
		.now_ns = now_ns,
	};
}

void lend_note_told(const struct lend *lend, const struct raftfs_attr *attr)
{
	const struct lessee_look look = look_of(lend, attr, clock_boot_ns());
	struct inodes *inodes = lend->leases->deps.inodes;
	struct inodes_entry *entry = inodes_lock(inodes, attr->ino);

	if (entry == NULL)
		return;
	lessee_note_told(&look, &entry->seen);
	inodes_unlock(inodes, entry);
}

/* Under the lock, as are the next ones. */
static int64_t lend_attributes(const struct lend *lend,
			       const struct raftfs_attr *attr, bool lendable,
			       struct lent_now now)
{
	struct leases *leases = lend->leases;
	const struct lessee_look look = look_of(lend, attr, now.lease_ns);
	struct inodes_entry *entry =
		inodes_lock(leases->deps.inodes, attr->ino);

	if (entry == NULL)
		return 0;
	const bool may_lend =
		lessee_see(leases->lessee, &look, &entry->seen) && lendable &&
		leases->pauses == 0 &&
		(!S_ISDIR(attr->mode) ||
		 lent_names_gate(&leases->names, &look, 0, now) == NULL);
	const int64_t timeout_ns =
		may_lend ? lessee_lend(leases->lessee, &look) : 0;

	if (timeout_ns > 0)
		lessee_note_lent(&look, &entry->seen);
	inodes_unlock(leases->deps.inodes, entry);
	return timeout_ns;
}

/* A snapshot needs no lease, and nothing is ever taken back (V22). entry->dir
 * is 0 if the reply has no name. */
static struct lend_timeouts lend_past(struct lend *lend,
				      const struct lend_entry *entry)
{
	struct leases *leases = lend->leases;
	struct snapshots *snapshots = &leases->deps.cache->snapshots;
	int64_t attr_ns = 0, name_ns = 0;

	leases_lock(leases);
	const bool is_paused = leases->pauses > 0;

	pthread_mutex_unlock(&leases->lock);
	const struct lent_now now = leases_now();

	if (!is_paused && entry->attr != NULL && pastino_is(entry->attr->ino))
		attr_ns = snapshots_attr_ns(snapshots, entry->attr->ino,
					    now.lease_ns);
	if (!is_paused && entry->dir != 0 && !entry->is_private)
		name_ns =
			snapshots_name_ns(snapshots, entry->dir, now.lease_ns);
	return (struct lend_timeouts){.attr_s = lend_s(lend, attr_ns, now),
				      .name_s = lend_s(lend, name_ns, now)};
}

double lend_attr(struct lend *lend, const struct raftfs_attr *attr)
{
	if (pastino_is(attr->ino))
		return lend_past(lend, &(struct lend_entry){.attr = attr})
			.attr_s;
	struct leases *leases = lend->leases;
	const bool lendable = is_lendable(leases, attr);

	leases_lock(leases);
	const struct lent_now now = leases_now();
	const int64_t timeout_ns = lend_attributes(lend, attr, lendable, now);

	leases_unlock(leases);
	return lend_s(lend, timeout_ns, now);
}

/* Without a gate the kernel seldom asks about a directory, so want it here. */
static struct lessee_seen see_parent(struct leases *leases, uint64_t dir,
				     struct lent_now now)
{
	struct inodes_entry *entry = inodes_lock(leases->deps.inodes, dir);
	struct lessee_seen seen = {.is_known = false};

	if (entry == NULL)
		return seen;
	if (!leases->deps.has_gate)
		(void)lessee_see(
			leases->lessee,
			&(struct lessee_look){.ino = dir,
					      .version = entry->seen.version,
					      .now_ns = now.lease_ns},
			&entry->seen);
	seen = entry->seen;
	inodes_unlock(leases->deps.inodes, entry);
	return seen;
}

/* The kernel has one entry for a directory, and moves it with its timeout to
 * the name under which it finds the directory. */
static void follow_directory(struct leases *leases,
			     const struct lent_lookup *lookup,
			     int64_t until_raw_ns)
{
	struct inodes_entry *entry =
		inodes_lock_dir(leases->deps.inodes, lookup->ino);

	if (entry == NULL)
		return;
	until_raw_ns = MAX(until_raw_ns, entry->dir.name_until_raw_ns);
	entry->dir.name_until_raw_ns = until_raw_ns;
	inodes_unlock(leases->deps.inodes, entry);
	if (until_raw_ns > lookup->now.raw_ns &&
	    !lent_names_note(&leases->names, lookup, until_raw_ns))
		lessee_reset(leases->lessee);
}

/* The first absent names after a change are probably about to be made, and that
 * would shut the gate. */
static bool stays_absent(struct leases *leases, uint64_t dir)
{
	struct inodes_entry *entry = inodes_lock_dir(leases->deps.inodes, dir);

	if (entry == NULL)
		return false;
	if (!lessee_is_unchanged(leases->lessee, treehash_inode(dir),
				 entry->dir.absent_tick)) {
		entry->dir.absent_tick = leases->lessee->tick;
		entry->dir.absent_left = ABSENT_FIRST;
	}
	const bool stays = entry->dir.absent_left == 0;

	entry->dir.absent_left -= !stays;
	inodes_unlock(leases->deps.inodes, entry);
	return stays;
}

static int64_t lend_name(const struct lend *lend,
			 const struct lend_entry *entry, struct lent_now now)
{
	struct leases *leases = lend->leases;
	const struct raftfs_attr *attr = entry->attr;
	const struct lessee_seen dir = see_parent(leases, entry->dir, now);
	const struct lent_lookup lookup = {
		.tick = lend->tick,
		.dir = entry->dir,
		.dir_version = dir.version,
		.name = entry->name,
		.ino = attr != NULL ? attr->ino : 0,
		.now = now,
	};
	int64_t timeout_ns = 0, until_raw_ns = 0;

	if (leases->deps.has_gate && leases->pauses == 0 &&
	    !entry->is_private && !pastino_is(lookup.ino) &&
	    (attr != NULL || stays_absent(leases, entry->dir)))
		timeout_ns =
			lent_names_lend(&leases->names, &lookup, &until_raw_ns);
	if (attr != NULL && S_ISDIR(attr->mode))
		follow_directory(leases, &lookup, until_raw_ns);
	return timeout_ns;
}

struct lend_timeouts lend_entry(struct lend *lend,
				const struct lend_entry *entry)
{
	if (pastino_is(entry->dir))
		return lend_past(lend, entry);
	struct leases *leases = lend->leases;
	const struct raftfs_attr *attr = entry->attr;
	const bool lendable = attr != NULL && is_lendable(leases, attr);

	leases_lock(leases);
	const struct lent_now now = leases_now();
	const int64_t name_ns = lend_name(lend, entry, now);
	const int64_t attr_ns =
		attr != NULL ? lend_attributes(lend, attr, lendable, now) : 0;

	leases_unlock(leases);
	return (struct lend_timeouts){.attr_s = lend_s(lend, attr_ns, now),
				      .name_s = lend_s(lend, name_ns, now)};
}

/* The name is safe, because the kernel has the directory's lock. A drop can
 * miss the attributes of such a reply, so only those of a delegated inode are
 * lent, for the permission check that follows. */
struct lend_timeouts lend_made(struct lend *lend, const struct lend_made *made)
{
	struct leases *leases = lend->leases;
	const struct lent_now now = leases_now();
	const struct raftfs_attr attr = {.ino = made->ino, .mode = made->mode};
	const struct lend_entry entry = {
		.dir = made->place.dir,
		.name = made->place.name,
		.is_private = made->is_private,
		.attr = &attr,
	};
	int64_t attr_ns = 0, name_ns = 0;

	lend->tick = made->tick;
	if (made->is_delegated) {
		lessee_expect(leases->lessee, attr.ino + LESSEE_BLOCK,
			      now.lease_ns);
		attr_ns = lend_attributes(lend, &attr, true, now);
	}
	lend->tick = leases->lessee->tick;
	if (lessee_left_ns(leases->lessee, entry.dir, made->tick,
			   now.lease_ns) > 0)
		name_ns = lend_name(lend, &entry, now);
	return (struct lend_timeouts){
		.attr_s = lend_s(lend, MIN(attr_ns, MADE_NS), now),
		.name_s = lend_s(lend, MIN(name_ns, NS_PER_SEC - 1), now),
	};
}

/* A reply from the cache brings no ticket, so the library must still have it.
 */
bool lend_proves(void *ctx, const struct cache_rest *rests, size_t count)
{
	struct leases *leases = ctx;
	const uint64_t subject = rests[count - 1].ino;
	bool proven =
		subject == RAFTFS_ROOT_INO ||
		tickets_get(&leases->deps.fs->shared->tickets, subject) != 0;

	leases_lock(leases);
	const int64_t now_ns = clock_boot_ns();

	for (size_t i = 0; i < count && proven; i++)
		proven = lessee_proves(leases->lessee, rests[i].ino,
				       rests[i].hash, rests[i].index, now_ns);
	pthread_mutex_unlock(&leases->lock);
	return proven;
}
