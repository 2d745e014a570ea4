/* Tracks the version of each file in the kernel's page cache, and drops old
 * pages on a thread of its own. */
#include "client/mount/cache/page_cache.h"

#include <stdlib.h>

#include "common/list.h"

struct refresh {
	struct refresh *prev, *next;
	uint64_t ino;
	uint64_t version;
	page_cache_done *done;
	void *ctx;
};

static void raise_version(struct inodes_pages *known, uint64_t version)
{
	if (version != PAGE_CACHE_VERSION_UNKNOWN && version > known->version)
		known->version = version;
}

/* --- replies --- */

static void note_reply(struct inodes_pages *known,
		       const struct raftfs_attr *attr, bool compared)
{
	/* A reply that a later one has overtaken. The kernel takes a reply to
	 * SETATTR even then. */
	if (compared && attr->version != 0 &&
	    attr->version < known->told_version)
		return;
	if (!compared)
		known->unnoticed = true;
	else if (attr->mtime_ns != known->told_mtime_ns)
		known->unnoticed = false;
	else
		known->unnoticed |= attr->version != known->told_version;
	known->told_version = attr->version;
	known->told_size = attr->size;
	known->told_mtime_ns = attr->mtime_ns;
}

enum page_cache_state page_cache_tell(struct page_cache *pages,
				      const struct raftfs_attr *attr,
				      bool compared)
{
	struct inodes_entry *entry =
		S_ISREG(attr->mode) ? inodes_lock_file(pages->inodes, attr->ino)
				    : NULL;

	if (entry == NULL)
		return PAGE_CACHE_RIGHT;
	struct inodes_pages *known = &entry->pages;
	const bool resized = attr->size != known->told_size;

	note_reply(known, attr, compared);
	const bool old = known->unnoticed && attr->version > known->version;

	inodes_unlock(pages->inodes, entry);
	if (!old)
		return PAGE_CACHE_RIGHT;
	return resized ? PAGE_CACHE_RESIZED : PAGE_CACHE_OLD;
}

/* --- opening --- */

bool page_cache_open(struct page_cache *pages, uint64_t ino, uint64_t version,
		     uint64_t description)
{
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, ino);

	if (entry == NULL)
		return false;
	const bool keeps = version <= entry->pages.version;

	if (!keeps) {
		entry->pages.opener = description;
		entry->pages.opened_version = version;
	}
	inodes_unlock(pages->inodes, entry);
	return keeps;
}

void page_cache_use(struct page_cache *pages, uint64_t ino,
		    uint64_t description)
{
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, ino);

	if (entry == NULL)
		return;
	if (entry->pages.opener == description)
		raise_version(&entry->pages, entry->pages.opened_version);
	inodes_unlock(pages->inodes, entry);
}

/* --- dropping --- */

bool page_cache_may_drop(struct page_cache *pages, uint64_t ino,
			 uint64_t version, uint64_t seen_index)
{
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, ino);

	if (entry == NULL)
		return true;
	struct inodes_pages *known = &entry->pages;
	const bool follows =
		!known->unnoticed && known->told_version >= known->due_version;
	const bool may = known->due_version > seen_index &&
			 (version == known->due_version || !follows);

	known->due_version = version;
	inodes_unlock(pages->inodes, entry);
	return may;
}

static bool are_older(struct page_cache *pages, uint64_t ino, uint64_t version)
{
	struct inodes_entry *entry = inodes_lock_file(pages->inodes, ino);

	if (entry == NULL)
		return false;
	const bool older = entry->pages.version < version;

	inodes_unlock(pages->inodes, entry);
	return older;
}

/* The file had the version before the drop began, so every page that the kernel
 * reads afterwards has it, or a later one. */
static void perform(struct page_cache *pages, const struct refresh *refresh)
{
	if (are_older(pages, refresh->ino, refresh->version)) {
		pages->drop(pages->ctx, refresh->ino);
		struct inodes_entry *entry =
			inodes_lock_file(pages->inodes, refresh->ino);

		if (entry != NULL) {
			raise_version(&entry->pages, refresh->version);
			inodes_unlock(pages->inodes, entry);
		}
	}
	refresh->done(refresh->ctx);
}

static struct refresh *take_next(struct page_cache *pages)
{
	pthread_mutex_lock(&pages->lock);
	struct refresh *refresh = DL_SHIFT(pages->waiting);

	pthread_mutex_unlock(&pages->lock);
	return refresh;
}

static int64_t perform_all(void *ctx)
{
	struct refresh *refresh;

	while ((refresh = take_next(ctx)) != NULL) {
		perform(ctx, refresh);
		free(refresh);
	}
	return -1;
}

void page_cache_refresh(struct page_cache *pages, uint64_t ino,
			uint64_t version, page_cache_done *done, void *ctx)
{
	const struct refresh asked = {
		.ino = ino, .version = version, .done = done, .ctx = ctx};

	if (!are_older(pages, ino, version)) {
		done(ctx);
		return;
	}
	struct refresh *refresh = malloc(sizeof(*refresh));

	if (refresh == NULL) {
		perform(pages, &asked);
		return;
	}
	*refresh = asked;
	pthread_mutex_lock(&pages->lock);
	DL_APPEND(pages->waiting, refresh);
	pthread_mutex_unlock(&pages->lock);
	if (!worker_thread_wake(&pages->dropper))
		(void)perform_all(pages);
}

void page_cache_init(struct page_cache *pages, struct inodes *inodes,
		     void (*drop)(void *ctx, uint64_t ino), void *ctx)
{
	*pages =
		(struct page_cache){.inodes = inodes, .drop = drop, .ctx = ctx};
	pthread_mutex_init(&pages->lock, NULL);
	worker_thread_init(&pages->dropper, perform_all, pages);
}

void page_cache_stop(struct page_cache *pages)
{
	worker_thread_stop(&pages->dropper);
	(void)perform_all(pages);
}
