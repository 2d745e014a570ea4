/* Open directories.
 *
 * A handle holds the names read so far; the kernel's offsets are places in that
 * list, so seeking back inside one handle is exact. Reading from offset 0
 * (opendir, rewinddir) starts a new look at the cluster, or at the cache.
 *
 * The kernel asks for names alone, then for each name's attributes. Reading
 * them from the cluster together answers those questions beforehand.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/answer.h"
#include "client/mount/mount.h"

#define DOTS 2u /* "." and ".." come first */

/* What a name with its attributes takes in the cache, roughly. */
#define KNOWN_BYTES 400u

struct dir_entry {
	uint64_t ino;
	uint32_t mode; /* type bits at least */
	uint32_t name; /* where it begins in names */
};

struct dir {
	pthread_mutex_t lock;
	struct dir_entry *entries;
	size_t count;
	char *names; /* each ended by NUL */
	size_t name_bytes;
	struct raftfs_attr *attrs; /* of each entry; for readdirplus alone */
	uint64_t cookie;
	uint64_t index; /* of the answer that began the list; 0: unknown */
	bool end;
	uint64_t told_held; /* as holding_report() has it */
};

static struct dir *dir_of(const struct fuse_file_info *fi)
{
	return (struct dir *)(uintptr_t)fi->fh;
}

static void forget(struct dir *dir)
{
	free(dir->entries);
	free(dir->names);
	free(dir->attrs);
	dir->entries = NULL;
	dir->names = NULL;
	dir->attrs = NULL;
	dir->count = 0;
	dir->name_bytes = 0;
	dir->cookie = 0;
	dir->index = 0;
	dir->end = false;
}

void dir_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	struct mount *mount = mount_of(req);
	enum rfs_err err = holding_has(&mount->hold, ino)
				   ? RFS_ERR_OK
				   : orphans_exists(&mount->orphans, ino);
	struct raftfs_attr attr;

	orphans_excuse(&mount->orphans, ino, &err, &attr);
	struct dir *dir = err == RFS_ERR_OK ? calloc(1, sizeof(*dir)) : NULL;

	if (dir == NULL) {
		mount_reply(req, "opendir", ino,
			    err == RFS_ERR_OK ? RFS_ERR_NOMEM : err);
		return;
	}
	pthread_mutex_init(&dir->lock, NULL);
	dir->told_held = holding_tell_from_now(&mount->hold);
	fi->fh = (uintptr_t)dir;
	if (fuse_reply_open(req, fi) == -ENOENT) {
		pthread_mutex_destroy(&dir->lock);
		free(dir);
	}
}

void dir_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	struct dir *dir = dir_of(fi);

	(void)ino;
	forget(dir);
	pthread_mutex_destroy(&dir->lock);
	free(dir);
	fuse_reply_err(req, 0);
}

void dir_fsync(fuse_req_t req, fuse_ino_t ino, int datasync,
	       struct fuse_file_info *fi)
{
	struct mount *mount = mount_of(req);
	enum rfs_err err = holding_sync(&mount->hold);

	/* Other names are committed when the call that made them returns. */
	(void)datasync;
	if (err == RFS_ERR_OK)
		err = holding_report(&mount->hold, &dir_of(fi)->told_held,
				     true);
	mount_reply(req, "fsyncdir", ino, err);
}

static bool make_room(struct dir *dir, size_t entries, size_t name_bytes,
		      bool plus)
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
	if (!plus)
		return true;
	more = realloc(dir->attrs,
		       (dir->count + entries) * sizeof(*dir->attrs));
	if (more == NULL)
		return false;
	dir->attrs = more;
	return true;
}

static void add(struct dir *dir, const struct raftfs_entry *from, bool plus)
{
	size_t bytes = strlen(from->name) + 1;

	if (plus) {
		dir->attrs[dir->count] = from->attr;
		dir->attrs[dir->count].ino = from->ino;
	}
	dir->entries[dir->count++] = (struct dir_entry){
		.ino = from->ino,
		.mode = from->mode,
		.name = (uint32_t)dir->name_bytes,
	};
	memcpy(dir->names + dir->name_bytes, from->name, bytes);
	dir->name_bytes += bytes;
}

static enum rfs_err keep_page(struct dir *dir, const struct raftfs_page *page,
			      bool plus)
{
	size_t name_bytes = 1;

	for (size_t i = 0; i < page->count; i++)
		name_bytes += strlen(page->entries[i].name) + 1;
	if (dir->name_bytes + name_bytes > UINT32_MAX)
		return RFS_ERR_FULL;
	if (!make_room(dir, page->count + 1, name_bytes, plus))
		return RFS_ERR_NOMEM;
	for (size_t i = 0; i < page->count; i++)
		add(dir, &page->entries[i], plus);
	if (page->count > 0)
		dir->cookie = page->entries[page->count - 1].cookie;
	dir->end = page->end;
	return RFS_ERR_OK;
}

/* --- listings in the cache: a count, the entries, the names --- */

static void keep_listing(struct mount *mount, uint64_t ino,
			 const struct dir *dir)
{
	const size_t entry_bytes = dir->count * sizeof(*dir->entries);
	const size_t bytes = sizeof(uint64_t) + entry_bytes + dir->name_bytes;
	uint64_t *listing = malloc(bytes);

	if (listing == NULL)
		return;
	listing[0] = dir->count;
	memcpy(listing + 1, dir->entries, entry_bytes);
	memcpy((char *)(listing + 1) + entry_bytes, dir->names,
	       dir->name_bytes);
	cache_keep_listing(&mount->cache, ino, dir->index, listing, bytes);
	free(listing);
}

static bool take_listing(struct mount *mount, uint64_t ino, struct dir *dir)
{
	size_t bytes;
	uint64_t *listing = cache_listing(&mount->cache, ino, &bytes);

	if (listing == NULL)
		return false;
	const size_t entry_bytes = listing[0] * sizeof(*dir->entries);
	const size_t name_bytes = bytes - sizeof(uint64_t) - entry_bytes;
	bool taken = make_room(dir, listing[0] + 1, name_bytes + 1, false);

	if (taken) {
		memcpy(dir->entries, listing + 1, entry_bytes);
		memcpy(dir->names, (char *)(listing + 1) + entry_bytes,
		       name_bytes);
		dir->count = listing[0];
		dir->name_bytes = name_bytes;
		dir->end = true;
	}
	free(listing);
	return taken;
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
	    !make_room(gathering->dir, 1, strlen(entry->name) + 1, false))
		gathering->failed = true;
	else
		add(gathering->dir, entry, false);
}

static bool take_held(struct mount *mount, uint64_t ino, struct dir *dir)
{
	struct gathering gathering = {.dir = dir};

	if (!holding_list(&mount->hold, ino, add_held, &gathering))
		return false;
	dir->end = !gathering.failed;
	return dir->end;
}

/* --- reading --- */

/* Attributes beforehand, as far as the cache has room for them. */
static bool is_worth_attributes(const struct mount *mount,
				const struct dir *dir)
{
	return mount->cache.store != NULL &&
	       dir->count < mount->cache.bytes_max / KNOWN_BYTES / 2;
}

static enum rfs_err read_page(struct mount *mount, uint64_t ino,
			      struct dir *dir, bool plus)
{
	bool with_attr = plus || is_worth_attributes(mount, dir);
	struct raftfs_page page;
	enum rfs_err err =
		raftfs_readdir(mount->fs, ino, dir->cookie, with_attr, &page);

	if (err != RFS_ERR_OK)
		return err;
	if (dir->cookie == 0)
		dir->index = answer_last()->index;
	if (with_attr)
		cache_keep_page(&mount->cache, ino, &page);
	err = keep_page(dir, &page, plus);
	raftfs_page_free(&page);
	if (err == RFS_ERR_OK && dir->end)
		keep_listing(mount, ino, dir);
	return err;
}

/* Until entry `index` is here or the directory ends. */
static enum rfs_err read_up_to(struct mount *mount, uint64_t ino,
			       struct dir *dir, size_t index, bool plus)
{
	if (dir->count == 0 && !dir->end &&
	    (take_held(mount, ino, dir) || take_listing(mount, ino, dir)))
		return RFS_ERR_OK;
	while (index >= dir->count && !dir->end) {
		enum rfs_err err = read_page(mount, ino, dir, plus);

		if (err != RFS_ERR_OK)
			return err;
	}
	return RFS_ERR_OK;
}

/* The kernel's buffer, being filled. */
struct fill {
	fuse_req_t req;
	struct mount *mount;
	char *buffer;
	size_t bytes;
	size_t used;
	bool plus;
};

/* False: it does not fit any more. An entry of readdirplus counts as looked
 * up, but "." and ".." do not: they go without attributes (ino 0). */
static bool put(struct fill *fill, const char *name,
		const struct raftfs_attr *attr, bool dot, size_t next)
{
	size_t left = fill->bytes - fill->used;
	struct fuse_entry_param entry;
	size_t need;

	if (!fill->plus) {
		const struct stat st = {.st_ino = attr->ino,
					.st_mode = attr->mode};

		need = fuse_add_direntry(fill->req, fill->buffer + fill->used,
					 left, name, &st, (off_t)next);
	} else {
		mount_entry(fill->mount, attr, &entry);
		if (dot || attr->version == 0)
			entry.ino = 0;
		need = fuse_add_direntry_plus(fill->req,
					      fill->buffer + fill->used, left,
					      name, &entry, (off_t)next);
	}
	if (need > left)
		return false;
	fill->used += need;
	return true;
}

static bool put_entry(struct fill *fill, const struct dir *dir, size_t index)
{
	const struct dir_entry *entry = &dir->entries[index];
	struct raftfs_attr attr = {.ino = entry->ino, .mode = entry->mode};

	/* Without attributes, the kernel asks for them when it needs them. */
	if (fill->plus && dir->attrs != NULL)
		attr = dir->attrs[index];
	else if (fill->plus)
		(void)!cache_known(&fill->mount->cache, entry->ino, &attr);
	if (fill->plus)
		(void)holding_getattr(&fill->mount->hold, entry->ino, &attr);
	return put(fill, dir->names + entry->name, &attr, false,
		   index + DOTS + 1);
}

static enum rfs_err fill_from(struct fill *fill, uint64_t ino, struct dir *dir,
			      size_t at)
{
	const struct raftfs_attr self = {.ino = ino, .mode = S_IFDIR};

	for (;; at++) {
		if (at < DOTS) {
			if (!put(fill, at == 0 ? "." : "..", &self, true,
				 at + 1))
				return RFS_ERR_OK;
			continue;
		}
		enum rfs_err err = read_up_to(fill->mount, ino, dir, at - DOTS,
					      fill->plus);

		/* What is there already is an answer. */
		if (err != RFS_ERR_OK)
			return fill->used > 0 ? RFS_ERR_OK : err;
		if (at - DOTS >= dir->count)
			return RFS_ERR_OK;
		if (!put_entry(fill, dir, at - DOTS))
			return RFS_ERR_OK;
	}
}

static void note_access(struct mount *mount, uint64_t ino)
{
	struct raftfs_attr attr;

	if (mount->accessed.rule != ACCESSED_NEVER &&
	    cache_getattr(&mount->cache, ino, &attr) == RFS_ERR_OK)
		accessed_note(&mount->accessed, &attr);
}

static void read_any(fuse_req_t req, fuse_ino_t ino, size_t bytes, off_t offset,
		     struct fuse_file_info *fi, bool plus)
{
	struct dir *dir = dir_of(fi);
	struct fill fill = {.req = req,
			    .mount = mount_of(req),
			    .buffer = malloc(bytes),
			    .bytes = bytes,
			    .plus = plus};
	struct raftfs_attr gone;

	/* A local file system shows not even "." there. */
	if (removed_find(&fill.mount->orphans.removed, ino, &gone)) {
		fuse_reply_err(req, ENOENT);
		free(fill.buffer);
		return;
	}
	if (fill.buffer == NULL) {
		fuse_reply_err(req, ENOMEM);
		return;
	}
	pthread_mutex_lock(&dir->lock);
	if (offset == 0) {
		forget(dir);
		note_access(fill.mount, ino);
	}
	enum rfs_err err = fill_from(&fill, ino, dir, (size_t)offset);

	pthread_mutex_unlock(&dir->lock);
	if (err == RFS_ERR_OK)
		fuse_reply_buf(req, fill.buffer, fill.used);
	else
		mount_reply(req, "readdir", ino, err);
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
