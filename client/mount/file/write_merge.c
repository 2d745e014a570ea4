/* Chooses the version on which a mapped batch builds, and reads the cluster's
 * content if the batch must be merged with it. */
#include "client/mount/file/write_merge.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/lib/session.h"
#include "common/check.h"
#include "common/list.h"

/* The cluster's pages under the batch's ranges in one window. */
struct content {
	uint8_t *data;
	uint64_t start;
	uint64_t end;
	uint64_t file_end; /* at most `end` */
};

static uint64_t oldest_version(const struct write_batch *batch,
			       struct page_bases *bases)
{
	const struct mountstate_change *change;
	uint64_t version = UINT64_MAX;

	DL_FOREACH (batch->changes, change) {
		const uint64_t of_change =
			page_bases_write_version(bases, change->serial);

		version = MIN(version, of_change);
	}
	return version;
}

/* Reads for the range at `index`, and for later ones in the same window. */
static enum rfs_err read_content(struct raftfs *fs,
				 const struct write_batch *batch, size_t index,
				 struct content *content)
{
	const struct rangeset *set = &batch->ranges.set;
	const uint64_t start = set->list[index].offset;
	size_t got = 0;

	while (index + 1 < set->count &&
	       set->list[index + 1].offset / RANGESET_WINDOW_BYTES ==
		       start / RANGESET_WINDOW_BYTES)
		index++;
	const uint64_t end =
		roundup(range_end(&set->list[index]), (uint64_t)getpagesize());
	const enum rfs_err err = raftfs_read(fs, batch->write.ino, start,
					     content->data, end - start, &got);

	memset(content->data + got, 0, end - start - got);
	content->start = start;
	content->end = end;
	content->file_end = start + got;
	return err;
}

/* False: a conflict. */
static bool merge_range(const struct write_batch *batch,
			struct page_bases *bases, const struct range *range,
			const struct content *content)
{
	const struct mountstate_change *change;

	/* An attempt without an answer may have been applied. */
	if (memcmp(content->data + (range->offset - content->start),
		   range->data, range->bytes) == 0)
		return true;
	DL_FOREACH (batch->changes, change) {
		const uint64_t offset = write_batch_head(change).offset;

		if (offset < range->offset ||
		    offset >= MIN(range_end(range), content->file_end))
			continue;
		const struct page_bases_merge merge = {
			.serial = change->serial,
			.offset = offset,
			.data = {saved_changes_data(change).data,
				 MIN(change->bytes,
				     content->file_end - offset)},
			.content = content->data + (offset - content->start),
			.version = batch->alone.last,
		};

		if (!page_bases_merge(bases, &merge))
			return false;
	}
	return true;
}

/* As on a local disk, a truncation discards the dirty data beyond the end. */
static enum rfs_err merge(struct write_batch *batch, struct page_bases *bases,
			  struct raftfs *fs, struct rangeset *merged)
{
	const struct rangeset *set = &batch->ranges.set;
	struct content content = {.data = malloc(RANGESET_WINDOW_BYTES)};
	enum rfs_err err = content.data != NULL ? RFS_ERR_OK : RFS_ERR_NOMEM;

	for (size_t i = 0; i < set->count && err == RFS_ERR_OK; i++) {
		const struct range *range = &set->list[i];

		if (range->offset >= content.end)
			err = read_content(fs, batch, i, &content);
		if (err != RFS_ERR_OK || range->offset >= content.file_end)
			break;
		if (!merge_range(batch, bases, range, &content)) {
			session_set_reason("a program has changed the same "
					   "part through a mapping");
			err = RFS_ERR_CHANGED;
			break;
		}
		err = rangeset_put(merged, range->offset,
				   content.data +
					   (range->offset - content.start),
				   MIN(range_end(range), content.file_end) -
					   range->offset);
	}
	free(content.data);
	return err;
}

static enum rfs_err use_merged(struct write_batch *batch,
			       struct page_bases *bases, struct raftfs *fs)
{
	struct rangeset merged = {.count = 0};
	enum rfs_err err = merge(batch, bases, fs, &merged);

	if (err == RFS_ERR_OK && merged.count > 0)
		err = rangeset_take(&merged, 0, &batch->merged);
	CHECK(err != RFS_ERR_OK || merged.count == 0);
	rangeset_fini(&merged);
	write_batch_use(batch, &batch->merged);
	/* Without the cluster's content, nobody can rule out a conflict. */
	if (err == RFS_ERR_IO || err == RFS_ERR_CORRUPT)
		err = RFS_ERR_CHANGED;
	batch->has_conflict = err == RFS_ERR_CHANGED;
	return err;
}

static enum rfs_err look_at_file(const struct write_batch *batch,
				 struct page_bases *bases, struct raftfs *fs)
{
	struct raftfs_attr attr;
	const enum rfs_err err = raftfs_getattr(fs, batch->write.ino, &attr);

	if (err == RFS_ERR_OK)
		page_bases_saw(bases, &attr);
	return err;
}

/* The version must be chosen before the content is read. A batch behind another
 * names the same version, so that the two do not refuse each other. */
enum rfs_err write_merge_prepare(struct write_batch *batch,
				 struct page_bases *bases, struct raftfs *fs,
				 struct page_bases_span ahead)
{
	const uint64_t version = oldest_version(batch, bases);
	struct page_bases_span alone =
		ahead.last != 0 ? ahead : page_bases_alone(bases);

	if (ahead.last == 0 &&
	    (batch->refusal_count > 0 || version == 0 ||
	     version < alone.first || version > alone.last)) {
		const enum rfs_err err = look_at_file(batch, bases, fs);

		if (err != RFS_ERR_OK)
			return err;
		alone = page_bases_alone(bases);
	}
	batch->alone = alone;
	batch->write.base_version = alone.last;
	write_batch_use(batch, &batch->ranges);
	rangeset_batch_fini(&batch->merged);
	return version != 0 && version >= alone.first
		       ? RFS_ERR_OK
		       : use_merged(batch, bases, fs);
}
