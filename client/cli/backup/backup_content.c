/* Finds a plain content in its member, and puts a compact one together from
 * verified spans. */
#include "client/cli/backup/backup_content.h"

#include <stdlib.h>

#include "client/cli/backup/backup_damage.h"
#include "client/cli/backup/content_hash.h"
#include "common/check.h"

/* Small overwrites cut a large span into many extents. */
#define CACHED_SPANS 8u

#define MISSING "content missing"
#define DAMAGED TAR_IN_DAMAGED

struct cached_span {
	struct inventory_span span; /* bytes 0: none */
	uint64_t last_use;
	uint8_t data[RAFTFS_WINDOW_BYTES];
};

struct backup_content {
	const struct backup_set *set;
	struct backup_in *in;
	struct backup_set others; /* other chains, once a span was damaged */
	bool has_sought_others;
	bool has_used_others;
	uint64_t use_count;
	struct cached_span cache[CACHED_SPANS];
};

struct backup_content *backup_content_new(const struct backup_set *set)
{
	struct backup_content *content = calloc(1, sizeof(*content));

	CHECK(content != NULL);
	content->set = set;
	content->in = set->files[set->count - 1];
	return content;
}

void backup_content_free(struct backup_content *content)
{
	backup_set_free(&content->others);
	free(content);
}

const char *backup_content_path(const struct backup_content *content)
{
	return backup_in_path(content->in);
}

/* Of two backups with one index, only the first holds contents. */
static bool find_member(struct backup_content *content,
			const struct manifest_entry *entry)
{
	for (size_t i = 0; i < content->set->count; i++) {
		content->in = content->set->files[i];
		if (content->set->manifests[i].head.index == entry->from)
			return true;
	}
	return false;
}

bool backup_content_read_span(struct backup_in *in,
			      const struct inventory_span *span, uint8_t *data)
{
	uint8_t sha256[MANIFEST_HASH_BYTES];

	if (!backup_in_copy(in, span->at, data, span->bytes))
		return false;
	content_hash_of(data, span->bytes, sha256);
	return memcmp(sha256, span->sha256, sizeof(sha256)) == 0;
}

static const uint8_t *data_of(struct backup_content *content,
			      struct backup_in *in,
			      const struct inventory_span *span)
{
	struct cached_span *oldest = content->cache;

	for (size_t i = 0; i < CACHED_SPANS; i++) {
		struct cached_span *each = &content->cache[i];

		if (memcmp(&each->span, span, sizeof(*span)) == 0) {
			each->last_use = ++content->use_count;
			return each->data;
		}
		if (each->last_use < oldest->last_use)
			oldest = each;
	}
	oldest->span.bytes = 0;
	if (!backup_content_read_span(in, span, oldest->data)) {
		backup_damage_note(backup_in_path(in), false);
		return NULL;
	}
	oldest->span = *span;
	oldest->last_use = ++content->use_count;
	return oldest->data;
}

/* Gives the first part of `rest` from this set. NULL: it is missing or damaged.
 */
static const uint8_t *cut_data(struct backup_content *content,
			       const struct backup_set *set,
			       struct view_extent *rest,
			       struct view_extent *part)
{
	struct inventory_span span;

	if (!inventory_cut(set->map, INVENTORY_STORED, rest, part, &span))
		return NULL;
	if (set == content->set)
		content->in = set->files[span.file];
	const uint8_t *data = data_of(content, set->files[span.file], &span);

	return data != NULL ? data + (part->chunk_offset - span.chunk_offset)
			    : NULL;
}

/* The name of a chunk means the same bytes in every chain. */
static bool read_from_others(struct backup_content *content,
			     struct view_extent rest, tar_in_take *take,
			     void *ctx)
{
	struct view_extent part;

	if (!content->has_sought_others)
		backup_set_open_others(&content->others, content->set);
	content->has_sought_others = true;
	if (content->others.map == NULL)
		return false;
	while (rest.bytes > 0) {
		const uint8_t *data =
			cut_data(content, &content->others, &rest, &part);

		if (data == NULL || !take(ctx, part.offset, data, part.bytes))
			return false;
	}
	if (!content->has_used_others)
		backup_say(backup_in_path(content->in), "damaged",
			   "taking the same data from another chain");
	content->has_used_others = true;
	return true;
}

static const char *read_extent(struct backup_content *content,
			       struct view_extent rest, tar_in_take *take,
			       void *ctx)
{
	struct view_extent part;

	while (rest.bytes > 0) {
		const uint8_t *data =
			cut_data(content, content->set, &rest, &part);

		if (data != NULL ? !take(ctx, part.offset, data, part.bytes)
				 : !read_from_others(content, part, take, ctx))
			return DAMAGED;
	}
	return NULL;
}

/* False: the file has no more extents, or *fault is set. */
static bool next_extent(const struct backup_content *content,
			const struct manifest_entry *entry,
			struct view_extent *extent, const char **fault)
{
	struct scratch *map = content->set->map;
	const uint64_t last_end = extent->offset + extent->bytes;
	const bool is_found =
		inventory_next_extent(map, entry->attr.ino, extent);

	if (scratch_has_failed(map))
		*fault = MISSING;
	if (is_found && (extent->offset < last_end ||
			 extent->offset + extent->bytes > entry->attr.size))
		*fault = DAMAGED;
	return is_found && *fault == NULL;
}

const char *backup_content_map(struct backup_content *content,
			       const struct manifest_entry *entry,
			       tar_in_take *take, void *ctx)
{
	struct view_extent extent = {.bytes = 0};
	const char *fault = NULL;

	if (!backup_set_head(content->set)->is_compact)
		return find_member(content, entry)
			       ? tar_in_map(content->in, entry, take, ctx)
			       : MISSING;
	while (next_extent(content, entry, &extent, &fault))
		take(ctx, extent.offset, NULL, extent.bytes);
	return fault;
}

const char *backup_content_read(struct backup_content *content,
				const struct manifest_entry *entry,
				backup_content_wants *wants, tar_in_take *take,
				void *ctx)
{
	struct view_extent extent = {.bytes = 0};
	const char *fault = NULL;

	if (wants != NULL && !wants(ctx, 0, entry->attr.size))
		return NULL;
	if (!backup_set_head(content->set)->is_compact)
		return find_member(content, entry)
			       ? tar_in_content(content->in, entry, take, ctx)
			       : MISSING;
	while (next_extent(content, entry, &extent, &fault))
		if (wants == NULL || wants(ctx, extent.offset, extent.bytes))
			fault = read_extent(content, extent, take, ctx);
	return fault;
}
