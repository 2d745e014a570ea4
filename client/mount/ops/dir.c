/* FUSE operations on open directories.
 *
 * An open directory holds the names read so far, so seeking back in it is
 * exact. Reading from offset 0 (opendir, rewinddir) starts a new look at the
 * cluster, or at the cache.
 *
 * An NFS server opens the directory anew for each part of a listing, perhaps on
 * another node. So an offset must keep its meaning when other names come and
 * go: it is the cluster's cookie of the name before. Names in a held directory
 * have no cookies yet. Such a listing is ordered by a hash of the names, and
 * its offsets are those hashes; any mount can continue it from a whole listing.
 *
 * The next process reads the names again, and omits those that were made after
 * the listing began. So each listing saves its start.
 *
 * The kernel asks for names alone, then for each name's attributes. Reading
 * them from the cluster together answers those questions beforehand.
 *
 * With attr_timeout or a lease the kernel sends READDIR or READDIRPLUS, in any
 * order within one listing. It keeps the entries of READDIRPLUS as if it had
 * looked them up, so only a name that is known to be current gets attributes.
 */
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/lib/look.h"
#include "client/lib/session.h"
#include "client/mount/delegation/deleg_acquire.h"
#include "client/mount/ops/commit.h"
#include "client/mount/ops/dentries.h"
#include "client/mount/ops/dir_ahead.h"
#include "client/mount/ops/reply.h"
#include "client/mount/remotemount.h"
#include "client/mount/base/caller.h"
#include "client/mount/base/opens.h"
#include "client/mount/base/subdir.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/treehash.h"
#include "common/units.h"
#include "storaged/core/query.h"
#include "storaged/core/machine.h"

#define DOTS 2u /* "." and ".." come first */

/* Marks an offset that is a hash. Cookies are smaller. */
#define HASHED (UINT64_C(1) << 62)

/* What a name with its attributes takes in the cache, roughly. */
#define KNOWN_BYTES 400u

/* The kernel asks for the first page of every listing with attributes. They are
 * lent again only after this time. */
#define RELEND_NS (LEASES_TIMEOUT_NS / 5 * 3)

/* The lease is asked for so many names at a time. */
#define AHEAD_NAMES 1024u

struct dir_entry {
	uint64_t offset; /* continues after this name; rises in a list */
	uint64_t ino;
	uint32_t mode; /* type bits at least */
	uint32_t name; /* where it begins in names */
};

/* The attributes that came with the latest page, for READDIRPLUS. */
struct dir_attrs {
	struct raftfs_attr *attrs;
	size_t first; /* the entry that attrs[0] belongs to */
	size_t count;
	int64_t asked_raw_ns;
	uint64_t changes; /* cache.changes at that time */
};

/* Which names a listing had when it began. This is the value of its note. */
struct dir_start {
	uint64_t index;	    /* of the log; 0: the listing is hashed */
	uint64_t offsets[]; /* of all names of a hashed listing, in order */
};

struct dir {
	pthread_mutex_t lock;
	struct dir_entry *entries;
	size_t count;
	char *names; /* each ended by NUL */
	size_t name_bytes;
	struct dir_attrs latest;
	size_t ahead_count; /* the entries that dir_ahead() has had */
	size_t plus_count;  /* the entries at the last READDIRPLUS */
	uint64_t after;	    /* the list begins after this cookie */
	uint64_t cookie;    /* the next page does */
	bool is_hashed;	    /* the list is whole, and its offsets are HASHED */
	uint64_t index;	    /* of the answer that began the list; 0: unknown */
	bool end;
	_Atomic bool is_listed; /* the kernel has asked for names */
	struct mountstate_note *note;
	struct dir_start *inherited; /* from an earlier process; NULL: none */
	size_t inherited_count;	     /* of its offsets */
};

static struct dir *dir_of(const struct fuse_file_info *fi)
{
	return opens_object(fi->fh);
}

static void forget(struct dir *dir)
{
	free(dir->entries);
	free(dir->names);
	free(dir->latest.attrs);
	dir->entries = NULL;
	dir->names = NULL;
	dir->latest = (struct dir_attrs){.attrs = NULL};
	dir->count = 0;
	dir->ahead_count = 0;
	dir->plus_count = 0;
	dir->name_bytes = 0;
	dir->after = 0;
	dir->cookie = 0;
	dir->is_hashed = false;
	dir->index = 0;
	dir->end = false;
}

static void forget_start(struct dir *dir)
{
	dir_notes_drop(&dir->note);
	free(dir->inherited);
	dir->inherited = NULL;
}

static struct dir *new_dir(void)
{
	struct dir *dir = calloc(1, sizeof(*dir));

	if (dir == NULL)
		return NULL;
	pthread_mutex_init(&dir->lock, NULL);
	return dir;
}

static void close_dir(struct dir *dir, uint64_t handle)
{
	if (dir == NULL)
		return;
	opens_remove(handle);
	forget_start(dir);
	forget(dir);
	pthread_mutex_destroy(&dir->lock);
	free(dir);
}

/* Closes a description that dir_flocks_opened() has seen. */
static void close_watched(struct mount *mount, uint64_t handle)
{
	const struct mountstate_open *open = opens_find(handle);

	if (open == NULL)
		return;
	struct dir *dir = open->object;
	const uint64_t ino = open->ino;
	const bool is_mirror = open->dir_opener == getpid();

	dir_flocks_closed(&mount->dir_flocks, open, dir->is_listed);
	close_dir(dir, handle);
	if (!is_mirror)
		flock_mirrors_closed(&mount->mirrors, ino);
}

/* The mount's own opens are those of its mirrors. */
static enum rfs_err add_description(fuse_req_t req, uint64_t ino,
				    struct fuse_file_info *fi)
{
	struct mount *mount = mount_of(req);
	const struct request_info *request = mount_request(req);
	struct dir *dir = new_dir();
	const struct mountstate_open open = {
		.object = dir,
		.ino = ino,
		.flags = (uint32_t)fi->flags,
		.is_dir = true,
		.opened_by = request->id,
		.dir_opener = caller_process(request->caller.thread),
	};
	enum rfs_err err = RFS_ERR_NOMEM;

	fi->fh = dir != NULL ? opens_add(&open) : 0;
	if (fi->fh != 0)
		err = open.dir_opener == getpid() || pastino_is(ino)
			      ? RFS_ERR_OK
			      : flock_mirrors_open(&mount->mirrors, request,
						   ino,
						   cache_may_be_locked(
							   &mount->cache, ino));
	if (err != RFS_ERR_OK)
		close_dir(dir, fi->fh);
	return err;
}

void dir_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	struct mount *mount = mount_of(req);
	struct raftfs fs = mount_fs(req);
	struct raftfs_attr attr;

	if (mount_holds_up(req, ino, true))
		return;
	deleg_acquire_met(&mount->deleg, &fs, ino);
	enum rfs_err err = mount_getattr(mount, &fs, ino, &attr);

	if (err == RFS_ERR_OK)
		err = add_description(req, ino, fi);
	if (err != RFS_ERR_OK) {
		mount_reply(req, "opendir", ino, err);
		return;
	}
	stops_open(&mount->files.stops, opens_find(fi->fh));
	dir_flocks_opened(&mount->dir_flocks, opens_find(fi->fh), &fs.asker);
	deleg_acquire_opened(&mount->deleg, &fs, ino, fi->fh);
	if (fuse_reply_open(req, fi) == -ENOENT)
		close_watched(mount, fi->fh);
}

void dir_resume(struct mountstate_open *record)
{
	record->object = new_dir();
	CHECK(record->object != NULL);
	record->noted_object = record->object;
}

bool dir_adopt(struct mountstate_note *note)
{
	const struct mountstate_open *record = opens_find(note->owner);

	if (record == NULL || !record->is_dir ||
	    note->bytes < sizeof(struct dir_start))
		return false;
	struct dir *dir = record->object;

	dir->note = note;
	dir->inherited = dir_notes_value(note);
	dir->inherited_count =
		(note->bytes - sizeof(struct dir_start)) / sizeof(uint64_t);
	return true;
}

void dir_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	struct mount *mount = fuse_req_userdata(req);

	deleg_acquire_closed(&mount->deleg, ino, fi->fh);
	close_watched(mount, fi->fh);
	fuse_reply_err(req, 0);
}

void dir_fsync(fuse_req_t req, fuse_ino_t ino, int datasync,
	       struct fuse_file_info *fi)
{
	struct mount *mount = mount_of(req);
	struct raftfs fs = mount_fs(req);
	enum rfs_err err = ino == subdir_root()
				   ? commit_unsent(mount, &fs)
				   : deleg_sync(&mount->deleg, &fs);

	/* Other names are committed when the call that made them returns. */
	(void)datasync;
	if (err == RFS_ERR_OK)
		err = mount_check(req, fi, LOSS_SYNC);
	mount_reply(req, "fsyncdir", ino, err);
}

static bool make_room(struct dir *dir, size_t entries, size_t name_bytes)
{
	void *more = realloc(dir->entries,
			     (dir->count + entries) * sizeof(*dir->entries));

	if (more == NULL)
		return false;
	dir->entries = more;
	more = realloc(dir->names, dir->name_bytes + name_bytes);
	if (more == NULL)
		return false;
	dir->names = more;
	return true;
}

static void add(struct dir *dir, const struct raftfs_entry *from)
{
	size_t bytes = strlen(from->name) + 1;

	dir->entries[dir->count++] = (struct dir_entry){
		.offset = from->cookie + DOTS,
		.ino = from->ino,
		.mode = from->mode,
		.name = (uint32_t)dir->name_bytes,
	};
	memcpy(dir->names + dir->name_bytes, from->name, bytes);
	dir->name_bytes += bytes;
}

static enum rfs_err keep_page(struct dir *dir, const struct raftfs_page *page)
{
	size_t name_bytes = 1;

	for (size_t i = 0; i < page->count; i++)
		name_bytes += strlen(page->entries[i].name) + 1;
	if (dir->name_bytes + name_bytes > UINT32_MAX)
		return RFS_ERR_FULL;
	if (!make_room(dir, page->count + 1, name_bytes))
		return RFS_ERR_NOMEM;
	for (size_t i = 0; i < page->count; i++)
		add(dir, &page->entries[i]);
	dir->end = page->end;
	return RFS_ERR_OK;
}

static bool is_newer(uint64_t cookie, uint64_t index)
{
	return (cookie & MACHINE_INDEX_MASK) > index + QUERY_COOKIE_FIRST;
}

/* New names come last, so a program that makes one for each that it reads would
 * never reach the end. POSIX lets a listing omit them. */
static void drop_newer(struct raftfs_page *page, uint64_t index)
{
	size_t kept = 0;

	for (size_t i = 0; i < page->count; i++)
		if (!is_newer(page->entries[i].cookie, index))
			page->entries[kept++] = page->entries[i];
	page->count = kept;
}

/* --- the start of a listing, for the next process --- */

static void save_start(struct dir *dir, uint64_t handle)
{
	const size_t count = dir->is_hashed ? dir->count : 0;
	const size_t bytes =
		sizeof(struct dir_start) + count * sizeof(uint64_t);
	struct dir_start *start =
		dir->is_hashed || dir->index != 0 ? malloc(bytes) : NULL;

	if (start == NULL)
		return;
	start->index = dir->is_hashed ? 0 : dir->index;
	for (size_t i = 0; i < count; i++)
		start->offsets[i] = dir->entries[i].offset;
	dir_notes_set(&dir->note, DIR_NOTES_LISTING, handle,
		      (struct bytes){(const uint8_t *)start, bytes});
	opens_find(handle)->noted_object = dir;
	free(start);
}

static int compare_numbers(const void *a, const void *b)
{
	const uint64_t *first = a, *second = b;

	return (*first > *second) - (*first < *second);
}

/* Was the name made after an earlier process began this listing? */
static bool is_after_start(const struct dir *dir, uint64_t offset)
{
	const struct dir_start *start = dir->inherited;

	if (start == NULL || dir->is_hashed != (start->index == 0))
		return false;
	if (!dir->is_hashed)
		return is_newer(offset - DOTS, start->index);
	return bsearch(&offset, start->offsets, dir->inherited_count,
		       sizeof(offset), compare_numbers) == NULL;
}

/* --- listings in the cache: the head, the entries, the names --- */

struct listing_head {
	uint64_t count;
	uint64_t index;
};

static void keep_listing(struct mount *mount, uint64_t ino,
			 const struct dir *dir)
{
	const size_t entry_bytes = dir->count * sizeof(*dir->entries);
	const size_t bytes =
		sizeof(struct listing_head) + entry_bytes + dir->name_bytes;
	struct listing_head *listing = malloc(bytes);

	cache_keep_names(&mount->cache, ino, dir->index, dir->names,
			 dir->count);
	if (listing == NULL)
		return;
	*listing = (struct listing_head){dir->count, dir->index};
	memcpy(listing + 1, dir->entries, entry_bytes);
	memcpy((char *)(listing + 1) + entry_bytes, dir->names,
	       dir->name_bytes);
	cache_keep_listing(&mount->cache, ino, dir->index, listing, bytes);
	free(listing);
}

static void keep_whole_page(struct mount *mount, uint64_t ino,
			    const struct raftfs_page *page)
{
	const DistributedFs__FileReply *reply = page->reply;
	struct dir dir = {.index = answer_index_of(reply)};

	if (keep_page(&dir, page) == RFS_ERR_OK)
		keep_listing(mount, ino, &dir);
	forget(&dir);
}

static bool take_listing(struct mount *mount, struct raftfs *fs, uint64_t ino,
			 struct dir *dir)
{
	size_t bytes;
	struct listing_head *listing =
		cache_listing(&mount->cache, fs, ino, &bytes);

	if (listing == NULL)
		return false;
	const size_t entry_bytes = listing->count * sizeof(*dir->entries);
	const size_t name_bytes = bytes - sizeof(*listing) - entry_bytes;
	bool taken = make_room(dir, listing->count + 1, name_bytes + 1);

	if (taken) {
		memcpy(dir->entries, listing + 1, entry_bytes);
		memcpy(dir->names, (char *)(listing + 1) + entry_bytes,
		       name_bytes);
		dir->count = listing->count;
		dir->index = listing->index;
		dir->name_bytes = name_bytes;
		dir->end = true;
	}
	free(listing);
	return taken;
}

void dir_prepare_lookup(struct mount *mount, struct raftfs *fs, uint64_t dir,
			const char *name)
{
	dir_ahead_lookup(mount, fs, dir, name, keep_whole_page);
}

/* --- held directories --- */

struct gathering {
	struct dir *dir;
	bool failed;
};

static void add_held(void *ctx, const struct raftfs_entry *entry)
{
	struct gathering *gathering = ctx;

	if (gathering->failed ||
	    !make_room(gathering->dir, 1, strlen(entry->name) + 1))
		gathering->failed = true;
	else
		add(gathering->dir, entry);
}

static int compare_offsets(const void *a, const void *b)
{
	const struct dir_entry *first = a, *second = b;

	return compare_numbers(&first->offset, &second->offset);
}

/* Offsets stay below INT64_MAX, which some programs take for the end. */
static void order_by_hash(struct dir *dir)
{
	for (size_t i = 0; i < dir->count; i++) {
		const char *name = dir->names + dir->entries[i].name;

		dir->entries[i].offset =
			HASHED | treehash_name(0, name, strlen(name)) >> 3;
	}
	if (dir->count > 0)
		qsort(dir->entries, dir->count, sizeof(*dir->entries),
		      compare_offsets);
	dir->latest.count = 0;
	dir->is_hashed = true;
}

static bool take_held(struct mount *mount, struct raftfs *fs, uint64_t ino,
		      struct dir *dir)
{
	struct gathering gathering = {.dir = dir};

	if (!deleg_list(&mount->deleg, fs, ino, add_held, &gathering))
		return false;
	if (gathering.failed) {
		forget(dir);
		return false;
	}
	dir->end = true;
	order_by_hash(dir);
	return true;
}

/* --- reading --- */

/* Attributes beforehand, as far as the cache has room for them. The kernel
 * sends READDIRPLUS while a program looks at the entries, which moves that
 * window. */
static bool is_worth_attributes(const struct mount *mount, uint64_t ino,
				const struct dir *dir)
{
	return cache_keeps(&mount->cache, ino) &&
	       dir->count - dir->plus_count <
		       mount->cache.bytes_max / KNOWN_BYTES / 2;
}

/* Without memory, the entries of the page have no attributes. */
static void keep_attrs(struct dir *dir, const struct raftfs_page *page,
		       const struct dir_attrs *asked)
{
	free(dir->latest.attrs);
	dir->latest = *asked;
	dir->latest.attrs = calloc(page->count + 1, sizeof(*dir->latest.attrs));
	if (dir->latest.attrs == NULL)
		return;
	dir->latest.count = page->count;
	for (size_t i = 0; i < page->count; i++)
		dir->latest.attrs[i] = page->entries[i].attr;
}

static enum rfs_err read_page(struct mount *mount, struct raftfs *fs,
			      uint64_t ino, struct dir *dir, bool plus)
{
	const bool with_attr = plus || is_worth_attributes(mount, ino, dir);
	const struct dir_attrs asked = {.first = dir->count,
					.asked_raw_ns = clock_raw_ns(),
					.changes = mount->cache.changes};
	struct answer answer;
	struct raftfs noting = session_noting(fs, &answer);
	struct raftfs_page page;
	enum rfs_err err =
		with_attr ? look_sparse_page(&noting, ino, dir->cookie, &page)
			  : raftfs_readdir(&noting, ino, dir->cookie, false,
					   &page);

	if (err != RFS_ERR_OK)
		return err;
	const uint64_t cookie = page.count > 0
					? page.entries[page.count - 1].cookie
					: dir->cookie;

	if (with_attr)
		cache_keep_page(&mount->cache, ino, &page);
	if (dir->cookie == dir->after)
		dir->index = answer.index;
	else if (dir->index != 0)
		drop_newer(&page, dir->index);
	err = keep_page(dir, &page);
	if (err == RFS_ERR_OK)
		dir->cookie = cookie;
	if (err == RFS_ERR_OK && with_attr && mount->attr_timeout_s > 0)
		keep_attrs(dir, &page, &asked);
	raftfs_page_free(&page);
	if (err == RFS_ERR_OK && dir->end && dir->after == 0)
		keep_listing(mount, ino, dir);
	return err;
}

/* Until entry `index` is here or the directory ends. */
static enum rfs_err read_up_to(struct mount *mount, struct raftfs *fs,
			       uint64_t ino, struct dir *dir, size_t index,
			       bool plus)
{
	while (index >= dir->count && !dir->end) {
		enum rfs_err err = read_page(mount, fs, ino, dir, plus);

		if (err != RFS_ERR_OK)
			return err;
	}
	return RFS_ERR_OK;
}

/* Does the list have the names that follow this offset, or its next page? */
static bool continues(const struct dir *dir, uint64_t offset)
{
	if (dir->count == 0 && !dir->end)
		return false;
	if (offset == DOTS)
		return dir->after == 0;
	if (dir->is_hashed || offset >= HASHED)
		return dir->is_hashed && offset >= HASHED;
	return offset - DOTS >= dir->after &&
	       (dir->end || offset - DOTS <= dir->cookie);
}

static enum rfs_err begin_at(struct mount *mount, struct raftfs *fs,
			     uint64_t ino, struct dir *dir, uint64_t offset)
{
	const bool is_hashed = offset >= HASHED;

	forget(dir);
	if ((offset == DOTS || is_hashed) && take_held(mount, fs, ino, dir))
		return RFS_ERR_OK;
	if (!take_listing(mount, fs, ino, dir) && !is_hashed)
		dir->after = dir->cookie = offset - DOTS;
	if (!is_hashed)
		return RFS_ERR_OK;
	const enum rfs_err err =
		read_up_to(mount, fs, ino, dir, SIZE_MAX, false);

	if (err == RFS_ERR_OK)
		order_by_hash(dir);
	return err;
}

/* The first entry after the offset, or the end of the list. */
static size_t index_after(const struct dir *dir, uint64_t offset)
{
	size_t low = 0, high = dir->count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (dir->entries[middle].offset <= offset)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* The kernel's buffer, being filled. */
struct fill {
	fuse_req_t req;
	struct mount *mount;
	struct raftfs *fs;
	uint64_t ino; /* of the directory */
	uint64_t handle;
	char *buffer;
	size_t bytes;
	size_t used;
	bool plus;
	uint64_t *counted; /* plus: the inodes that went with attributes */
	size_t counted_count;
	struct lend lend;
	bool is_private;  /* as in struct lend_entry */
	bool is_repeated; /* the kernel should still have the attributes */
	size_t lent_count;
};

static size_t bytes_for(const struct fill *fill, const char *name)
{
	if (fill->plus)
		return fuse_add_direntry_plus(fill->req, NULL, 0, name, NULL,
					      0);
	return fuse_add_direntry(fill->req, NULL, 0, name, NULL, 0);
}

static bool fits(const struct fill *fill, const char *name)
{
	return bytes_for(fill, name) <= fill->bytes - fill->used;
}

/* It fits. entry->ino 0: the kernel takes only number and type. */
static void put(struct fill *fill, const char *name,
		const struct fuse_entry_param *entry, uint64_t next)
{
	char *to = fill->buffer + fill->used;
	const size_t left = fill->bytes - fill->used;

	if (fill->plus)
		fill->used += fuse_add_direntry_plus(fill->req, to, left, name,
						     entry, (off_t)next);
	else
		fill->used += fuse_add_direntry(fill->req, to, left, name,
						&entry->attr, (off_t)next);
}

/* From the latest page. Changes of others may show late by attr_timeout, but
 * not those made here. Returns the time that is left for the kernel. */
static double find_in_page(const struct mount *mount,
			   const struct dir_attrs *latest, size_t index,
			   struct raftfs_attr *attr)
{
	if (index < latest->first || index - latest->first >= latest->count ||
	    latest->changes != mount->cache.changes)
		return 0;
	*attr = latest->attrs[index - latest->first];
	return mount->attr_timeout_s -
	       (double)(clock_raw_ns() - latest->asked_raw_ns) /
		       (double)NS_PER_SEC;
}

/* Returns how long the kernel may keep name and *attr. Not above 0: they are
 * not known, and the kernel asks when it needs them. */
static double find_attr(const struct fill *fill, const struct dir *dir,
			size_t index, struct raftfs_attr *attr)
{
	struct mount *mount = fill->mount;
	const struct dir_entry *listed = &dir->entries[index];
	const char *name = dir->names + listed->name;
	enum rfs_err err;

	/* Its size may be ahead of the cluster's. */
	if (files_is_open(&mount->files, listed->ino))
		return 0;
	if (deleg_lookup(&mount->deleg, fill->fs, fill->ino, name, attr, &err))
		return err == RFS_ERR_OK ? mount->attr_timeout_s : 0;
	/* An inode can be held without this directory. */
	if (deleg_getattr(&mount->deleg, listed->ino, attr))
		return 0;
	if (cache_known(&mount->cache, fill->fs, fill->ino, name, attr))
		return mount->attr_timeout_s;
	return find_in_page(mount, &dir->latest, index, attr);
}

/* Under a lease, only an answer that is right now will do. It is not worth a
 * request for each name. */
static bool find_current(struct fill *fill, const char *name, uint64_t ino,
			 struct raftfs_attr *attr)
{
	struct deleg_state *deleg = &fill->mount->deleg;
	struct cache *cache = &fill->mount->cache;
	enum rfs_err err;

	if (deleg_has(deleg, fill->ino) || deleg_knows(deleg, ino))
		return deleg_lookup(deleg, fill->fs, fill->ino, name, attr,
				    &err) &&
		       err == RFS_ERR_OK;
	return !cache_is_behind(cache, fill->ino) &&
	       !cache_is_behind(cache, ino) &&
	       cache_known(cache, fill->fs, fill->ino, name, attr);
}

static bool prepare_lent(struct fill *fill, const char *name, uint64_t ino,
			 struct fuse_entry_param *entry)
{
	struct mount *mount = fill->mount;
	struct raftfs_attr attr;

	if (fill->is_repeated || files_is_open(&mount->files, ino))
		return false;
	return find_current(fill, name, ino, &attr) && attr.ino == ino &&
	       reply_prepare_lent(mount, fill->fs, &fill->lend,
				  &(struct lend_entry){fill->ino, name,
						       fill->is_private, &attr},
				  entry);
}

/* True: *entry has attributes, and is counted. */
static bool prepare_plus(struct fill *fill, const struct dir *dir, size_t index,
			 struct fuse_entry_param *entry)
{
	const struct dir_entry *listed = &dir->entries[index];
	struct raftfs_attr attr = {.ino = 0};

	if (fill->mount->leases.is_enabled)
		return prepare_lent(fill, dir->names + listed->name,
				    listed->ino, entry);
	const double timeout_s = find_attr(fill, dir, index, &attr);

	return timeout_s > 0 && attr.ino == listed->ino && attr.mode != 0 &&
	       reply_prepare_entry(fill->mount, fill->fs, fill->ino, &attr,
				   timeout_s, entry);
}

/* False: it does not fit any more. */
static bool put_entry(struct fill *fill, const struct dir *dir, size_t index)
{
	const struct dir_entry *listed = &dir->entries[index];
	const char *name = dir->names + listed->name;
	struct fuse_entry_param entry = {
		.attr = {.st_ino = listed->ino, .st_mode = listed->mode}};

	if (!fits(fill, name))
		return false;
	if (fill->plus && prepare_plus(fill, dir, index, &entry))
		fill->counted[fill->counted_count++] = listed->ino;
	if (entry.ino != 0)
		dentries_note_name(fill->mount, listed->ino, name);
	fill->lent_count += entry.entry_timeout > 0 && entry.attr_timeout > 0;
	put(fill, name, &entry, listed->offset);
	return true;
}

static bool lends(const struct fill *fill)
{
	return fill->plus && fill->mount->leases.is_enabled;
}

static void begin_look(struct fill *fill)
{
	lend_begin(&fill->lend, &fill->mount->leases, mount_request(fill->req),
		   DEADLINE_LISTING);
	fill->is_private = remotemount_hides(fill->mount, fill->ino);
}

static bool needs_lease(const struct fill *fill, const struct dir *dir,
			size_t at)
{
	return lends(fill) && at >= dir->ahead_count && !dir->is_hashed &&
	       !fill->is_repeated && dir_ahead_helps(fill->mount, fill->ino) &&
	       cache_keeps(&fill->mount->cache, fill->ino);
}

/* The reply has lent nothing yet, so its look can begin anew, after the grant.
 */
static void lease_names(struct fill *fill, struct dir *dir, size_t at)
{
	const size_t count = MIN(dir->count - at, AHEAD_NAMES);
	struct raftfs_entry *entries = calloc(count, sizeof(*entries));

	dir->ahead_count = at + count;
	if (entries == NULL)
		return;
	for (size_t i = 0; i < count; i++) {
		entries[i].ino = dir->entries[at + i].ino;
		entries[i].mode = dir->entries[at + i].mode;
	}
	dir_ahead(fill->mount, fill->fs,
		  &(struct dir_ahead_part){.dir = fill->ino,
					   .entries = entries,
					   .count = count,
					   .keep = keep_whole_page});
	free(entries);
	begin_look(fill);
}

static enum rfs_err fill_names(struct fill *fill, struct dir *dir,
			       uint64_t offset)
{
	const bool begins = !continues(dir, offset);
	enum rfs_err err =
		begins ? begin_at(fill->mount, fill->fs, fill->ino, dir, offset)
		       : RFS_ERR_OK;

	if (fill->plus)
		dir->plus_count = dir->count;
	for (size_t at = index_after(dir, offset); err == RFS_ERR_OK; at++) {
		err = read_up_to(fill->mount, fill->fs, fill->ino, dir, at,
				 fill->plus);
		if (at >= dir->count)
			break;
		if (needs_lease(fill, dir, at)) {
			if (fill->counted_count > 0)
				break;
			lease_names(fill, dir, at);
		}
		if (!is_after_start(dir, dir->entries[at].offset) &&
		    !put_entry(fill, dir, at))
			break;
	}
	/* The cookies in /.raftfs are no log indexes. */
	if (begins && dir->inherited == NULL && !pastino_is(fill->ino))
		save_start(dir, fill->handle);
	return err;
}

static enum rfs_err fill_from(struct fill *fill, struct dir *dir,
			      uint64_t offset)
{
	const struct fuse_entry_param self = {
		.attr = {.st_ino = fill->ino, .st_mode = S_IFDIR}};

	for (; offset < DOTS; offset++) {
		const char *name = offset == 0 ? "." : "..";

		if (!fits(fill, name))
			return RFS_ERR_OK;
		put(fill, name, &self, offset + 1);
	}
	const enum rfs_err err = fill_names(fill, dir, offset);

	/* Entries that were filled in before an error are still returned. */
	return fill->used > 0 ? RFS_ERR_OK : err;
}

static void note_access(struct mount *mount, struct raftfs *fs, uint64_t ino)
{
	struct raftfs_attr attr;

	/* To ask for a held directory would commit its changes. */
	if (mount->atime.rule != ATIME_NEVER &&
	    !deleg_has(&mount->deleg, ino) &&
	    cache_getattr(&mount->cache, fs, ino, &attr) == RFS_ERR_OK)
		atime_note(&mount->atime, &attr);
}

static void send_filled(const struct fill *fill)
{
	if (fuse_reply_buf(fill->req, fill->buffer, fill->used) == 0)
		return;
	for (size_t i = 0; i < fill->counted_count; i++)
		inodes_forget(&fill->mount->inodes, fill->counted[i], 1);
}

/* Returns when the first page was last lent. is_lent: it has just been. */
static int64_t note_listed(const struct fill *fill, bool is_lent)
{
	struct inodes *inodes = &fill->mount->inodes;
	struct inodes_entry *entry = inodes_lock_dir(inodes, fill->ino);

	if (entry == NULL)
		return 0;
	const int64_t listed_raw_ns = entry->dir.listed_raw_ns;

	if (is_lent)
		entry->dir.listed_raw_ns = clock_raw_ns();
	inodes_unlock(inodes, entry);
	return listed_raw_ns;
}

static void begin_lending(struct fill *fill, off_t offset)
{
	begin_look(fill);
	fill->is_repeated =
		offset == 0 &&
		clock_raw_ns() < note_listed(fill, false) + RELEND_NS;
}

static enum rfs_err list(struct fill *fill, struct dir *dir, off_t offset)
{
	struct raftfs_attr gone;

	/* A local file system shows not even "." there. */
	if (orphans_is_removed_dir(&fill->mount->orphans, fill->ino, &gone))
		return RFS_ERR_NOENT;
	fill->buffer = malloc(fill->bytes);
	if (fill->plus)
		fill->counted = calloc(fill->bytes / bytes_for(fill, "") + 1,
				       sizeof(*fill->counted));
	if (fill->buffer == NULL || (fill->plus && fill->counted == NULL))
		return RFS_ERR_NOMEM;
	if (lends(fill))
		begin_lending(fill, offset);
	pthread_mutex_lock(&dir->lock);
	if (offset == 0) {
		forget_start(dir);
		forget(dir);
		note_access(fill->mount, fill->fs, fill->ino);
	}
	enum rfs_err err = fill_from(fill, dir, (uint64_t)offset);

	pthread_mutex_unlock(&dir->lock);
	if (lends(fill) && offset == 0 &&
	    fill->lent_count > fill->counted_count / 2)
		(void)note_listed(fill, true);
	return err;
}

static void read_any(fuse_req_t req, fuse_ino_t ino, size_t bytes, off_t offset,
		     struct fuse_file_info *fi, bool plus)
{
	struct raftfs fs = mount_fs(req);
	struct fill fill = {.req = req,
			    .fs = &fs,
			    .mount = mount_of(req),
			    .ino = ino,
			    .handle = fi->fh,
			    .bytes = bytes,
			    .plus = plus};

	if (!atomic_exchange(&dir_of(fi)->is_listed, true))
		dir_flocks_listed(&fill.mount->dir_flocks, opens_find(fi->fh));
	if (mount_holds_up(req, ino, false))
		return;
	enum rfs_err err = list(&fill, dir_of(fi), offset);

	if (err == RFS_ERR_OK)
		send_filled(&fill);
	else
		mount_reply(req, "readdir", ino, err);
	free(fill.counted);
	free(fill.buffer);
}

void dir_read(fuse_req_t req, fuse_ino_t ino, size_t bytes, off_t offset,
	      struct fuse_file_info *fi)
{
	read_any(req, ino, bytes, offset, fi, false);
}

void dir_readplus(fuse_req_t req, fuse_ino_t ino, size_t bytes, off_t offset,
		  struct fuse_file_info *fi)
{
	read_any(req, ino, bytes, offset, fi, true);
}
