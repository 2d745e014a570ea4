/* Reads all pages of a directory, and sorts the entries. */
#include "client/tree/listing.h"

#include <stdlib.h>
#include <string.h>

enum rfs_err listing_add(struct listing *listing, const char *name,
			 const struct raftfs_attr *attr)
{
	if (listing->count == listing->room) {
		const size_t room = 2 * listing->room + 16;
		struct listing_entry *more =
			realloc(listing->entries, room * sizeof(*more));

		if (more == NULL)
			return RFS_ERR_NOMEM;
		listing->entries = more;
		listing->room = room;
	}
	struct listing_entry *entry = &listing->entries[listing->count];

	*entry = (struct listing_entry){.name = strdup(name), .attr = *attr};
	if (entry->name == NULL)
		return RFS_ERR_NOMEM;
	listing->count++;
	return RFS_ERR_OK;
}

/* A node that does not send attributes with names is asked for each. Who may
 * list a directory, but not search it, learns only the type. */
static enum rfs_err add_entry(struct raftfs *fs, struct listing *listing,
			      const struct raftfs_page *page, size_t index)
{
	const struct raftfs_entry *from = &page->entries[index];
	struct raftfs_attr attr = from->attr;

	/* A name that could leave the directory is not a name. */
	if (strchr(from->name, '/') != NULL || strcmp(from->name, ".") == 0 ||
	    strcmp(from->name, "..") == 0 || from->name[0] == '\0')
		return RFS_ERR_CORRUPT;
	if (attr.ino == 0) {
		enum rfs_err err = raftfs_getattr(fs, from->ino, &attr);

		if (err == RFS_ERR_NOENT)
			return RFS_ERR_OK; /* went meanwhile */
		if (err == RFS_ERR_STALE)
			attr = (struct raftfs_attr){.ino = from->ino,
						    .mode = from->mode};
		else if (err != RFS_ERR_OK)
			return err;
	}
	if (listing_add(listing, from->name, &attr) != RFS_ERR_OK)
		return RFS_ERR_NOMEM;
	listing->entries[listing->count - 1].lacks_xattrs =
		from->attr.ino != 0 &&
		raftfs_page_xattr_bytes(page, index) == 0;
	return RFS_ERR_OK;
}

static int by_name(const void *a, const void *b)
{
	const struct listing_entry *left = a;
	const struct listing_entry *right = b;

	return strcmp(left->name, right->name);
}

void listing_sort(struct listing *listing)
{
	if (listing->count > 1)
		qsort(listing->entries, listing->count,
		      sizeof(*listing->entries), by_name);
}

enum rfs_err listing_read(struct raftfs *fs, uint64_t ino,
			  struct listing *listing)
{
	*listing = (struct listing){.count = 0};
	return listing_read_more(fs, ino, SIZE_MAX, listing);
}

static enum rfs_err add_page(struct raftfs *fs, struct listing *listing,
			     const struct raftfs_page *page)
{
	enum rfs_err err = RFS_ERR_OK;

	if (page->count > 0)
		listing->cookie = page->entries[page->count - 1].cookie;
	listing->has_more = !page->end;
	for (size_t i = 0; i < page->count && err == RFS_ERR_OK; i++)
		err = add_entry(fs, listing, page, i);
	return err;
}

/* Adds pages until the listing has count_min entries. Frees it after an error.
 */
static enum rfs_err read_pages(struct raftfs *fs, uint64_t ino,
			       size_t count_min, struct listing *listing)
{
	enum rfs_err err = RFS_ERR_OK;

	while (listing->has_more && listing->count < count_min &&
	       err == RFS_ERR_OK) {
		struct raftfs_page page;

		err = raftfs_readdir(fs, ino, listing->cookie, true, &page);
		if (err != RFS_ERR_OK)
			break;
		err = add_page(fs, listing, &page);
		raftfs_page_free(&page);
	}
	if (err == RFS_ERR_OK)
		listing_sort(listing);
	else
		listing_free(listing);
	return err;
}

enum rfs_err listing_read_more(struct raftfs *fs, uint64_t ino,
			       size_t count_min, struct listing *listing)
{
	const uint64_t cookie = listing->cookie;

	listing_free(listing);
	listing->cookie = cookie;
	listing->has_more = true;
	return read_pages(fs, ino, count_min, listing);
}

struct listing_ahead *listing_ahead_new(struct raftfs *fs,
					const struct raftfs_page *page,
					size_t *total_names)
{
	struct listing names = {.count = 0};
	struct listing_ahead *ahead = add_page(fs, &names, page) == RFS_ERR_OK
					      ? malloc(sizeof(*ahead))
					      : NULL;

	if (ahead == NULL) {
		listing_free(&names);
		return NULL;
	}
	listing_sort(&names);
	*ahead = (struct listing_ahead){names, total_names};
	*total_names += names.count;
	return ahead;
}

/* Returns the names, and frees the rest. */
static struct listing unwrap(struct listing_ahead *ahead)
{
	const struct listing names = ahead->names;

	*ahead->total_names -= names.count;
	free(ahead);
	return names;
}

enum rfs_err listing_read_rest(struct raftfs *fs, struct listing_entry *dir,
			       struct listing *listing)
{
	*listing = unwrap(dir->ahead);
	dir->ahead = NULL;
	return read_pages(fs, dir->attr.ino, SIZE_MAX, listing);
}

void listing_free_entry(const struct listing_entry *entry)
{
	free(entry->name);
	if (entry->ahead == NULL)
		return;
	struct listing names = unwrap(entry->ahead);

	listing_free(&names);
}

void listing_free(struct listing *listing)
{
	for (size_t i = 0; i < listing->count; i++)
		listing_free_entry(&listing->entries[i]);
	free(listing->entries);
	*listing = (struct listing){.count = 0};
}
