/* Tells the bases of a file's pages what the kernel does with those pages. */
#include "client/mount/ops/mappings.h"

#include <fcntl.h>
#include <stdlib.h>

#include "client/mount/base/opens.h"
#include "common/check.h"

static struct handle *handle_of(const struct change *change)
{
	return opens_object(change->fi->fh);
}

static struct page_bases *bases_of(const struct change *change)
{
	return &handle_of(change)->file->cache.bases;
}

/* --- changes --- */

/* A delegation merges nothing. It may take only pages that the kernel has read
 * after the file's last change in the cluster. */
static void keep_old_pages_out(const struct change *change)
{
	struct deleg_state *deleg = &change->mount->deleg;
	const struct command *write = &change->command;
	struct raftfs_attr attr;

	if (deleg_getattr(deleg, write->ino, &attr) &&
	    page_bases_version(bases_of(change), write->offset,
			       write->data.bytes) < attr.version)
		deleg_send_away(deleg, write->ino);
}

/* The kernel has the data of a buffered write(2) even if the write fails. */
void mappings_prepare_write(const struct change *change)
{
	const struct command *write = &change->command;

	if (change->fi->writepage)
		keep_old_pages_out(change);
	else if (!handle_of(change)->direct && !(change->fi->flags & O_DIRECT))
		page_bases_write(bases_of(change), write->offset, write->data);
	else if (!(write->flags & COMMAND_APPEND))
		page_bases_bypass(bases_of(change), write->offset,
				  write->offset + write->data.bytes);
}

void mappings_finish_write(const struct change *change, enum rfs_err err)
{
	const struct command *write = &change->command;
	const bool is_mapped = change->fi->writepage;

	if (is_mapped && (err == RFS_ERR_DQUOT || err == RFS_ERR_NOSPC))
		files_mark_loss(handle_of(change), change->fs);
	if (err == RFS_ERR_OK && !change->is_at_node) {
		page_bases_changed(bases_of(change), 0, 0);
		if (is_mapped)
			page_bases_write(bases_of(change), write->offset,
					 write->data);
	}
	mappings_keep_limit(change->mount, handle_of(change)->file);
}

static void note_change(void *ctx, struct page_bases *bases)
{
	const struct change *change = ctx;
	const struct command *command = &change->command;

	if (!change->is_at_node || change->answer.has_attr)
		page_bases_changed(
			bases, change->answer.previous_version,
			change->is_at_node ? change->answer.attr.version : 0);
	if (command->op == COMMAND_SETATTR &&
	    (command->set_mask & COMMAND_SET_SIZE))
		page_bases_zero(bases, command->size_bytes,
				RAFTFS_FILE_BYTES_MAX);
	if (command->op == COMMAND_FALLOCATE &&
	    (command->flags & (COMMAND_PUNCH | COMMAND_ZERO)))
		page_bases_zero(bases, command->offset,
				command->offset + command->length);
}

void mappings_changed(const struct change *change, uint64_t ino)
{
	files_visit_bases(&change->mount->files, ino, note_change,
			  (void *)change);
}

/* --- the limit of memory --- */

struct trim {
	struct files *files;
	uint64_t ino;
};

static void end_trim(void *ctx, struct page_bases *bases)
{
	(void)ctx;
	page_bases_end_trim(bases);
}

static void on_dropped(void *ctx)
{
	struct trim *trim = ctx;

	files_visit_bases(trim->files, trim->ino, end_trim, NULL);
	free(trim);
}

void mappings_keep_limit(struct mount *mount, struct file *file)
{
	if (!page_bases_begin_trim(&file->cache.bases))
		return;
	const struct page_cache_goal goal = {
		.ino = file->ino, .version = PAGE_CACHE_VERSION_UNKNOWN};
	struct trim *trim = malloc(sizeof(*trim));

	CHECK(trim != NULL);
	*trim = (struct trim){&mount->files, file->ino};
	CHECK(page_cache_refresh(&mount->pages, goal, on_dropped, trim));
}

/* --- holes --- */

bool mappings_write_back(struct mount *mount, struct file *file)
{
	struct page_bases *bases = &file->cache.bases;
	const struct page_bases_cached cached = page_bases_cached(bases);

	if (cached.end == 0)
		return true;
	if (!page_cache_write_back(
		    &mount->pages, file->ino,
		    (struct page_cache_range){cached.start,
					      cached.end - cached.start}))
		return false;
	page_bases_dropped(bases, cached);
	return true;
}

/* --- an upgrade --- */

static void find_mappable(void *ctx, struct page_bases *bases)
{
	bool *is_mappable = ctx;

	*is_mappable = bases->open_count > 0;
}

/* After a time-out the other files would take as long, so they are left. */
void mappings_write_all(struct mount *mount)
{
	const struct page_cache_range all = {0, RAFTFS_FILE_BYTES_MAX};
	uint64_t *inos;
	const size_t count = files_list(&mount->files, &inos);

	for (size_t i = 0; i < count; i++) {
		bool is_mappable = false;

		files_visit_bases(&mount->files, inos[i], find_mappable,
				  &is_mappable);
		if (is_mappable &&
		    !page_cache_write_back(&mount->pages, inos[i], all))
			break;
	}
	free(inos);
}
