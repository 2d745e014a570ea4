/* Walks the tree of a backup, and looks up each file's places among the damaged
 * ones. */
#include "client/cli/backup/backup_losses.h"

#include <search.h>
#include <stdlib.h>

#include "client/cli/backup/backup_content.h"
#include "common/check.h"

/* A table from a lost inode to its fault, for its other names. */
#define LOST_INODES 'l'

struct spot {
	uint64_t file_crc64;
	uint64_t at;
};

struct naming {
	const struct backup_losses *losses;
	const struct backup_set *set;
	uint64_t lost_count;
};

static int by_bytes(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct spot));
}

static bool has(const struct backup_losses *losses,
		const struct manifest_head *head, uint64_t at)
{
	const struct spot spot = {head->file_crc64, at};

	return tfind(&spot, &losses->places, by_bytes) != NULL;
}

void backup_losses_add(struct backup_losses *losses,
		       const struct manifest_head *head, uint64_t at)
{
	if (has(losses, head, at))
		return;
	struct spot *spot = malloc(sizeof(*spot));

	CHECK(spot != NULL);
	*spot = (struct spot){head->file_crc64, at};
	CHECK(tsearch(spot, &losses->places, by_bytes) != NULL);
}

void backup_losses_free(struct backup_losses *losses)
{
	tdestroy(losses->places, free);
	losses->places = NULL;
}

static bool has_bad_member(const struct naming *naming,
			   const struct manifest_entry *entry)
{
	for (size_t i = 0; i < naming->set->count; i++) {
		const struct manifest_head *head =
			&naming->set->manifests[i].head;

		if (head->index == entry->from)
			return has(naming->losses, head, entry->at);
	}
	return false;
}

static bool has_bad_span(const struct naming *naming,
			 const struct manifest_entry *entry)
{
	const struct backup_set *set = naming->set;
	struct view_extent extent = {.bytes = 0}, part;
	struct inventory_span span;

	while (inventory_next_extent(set->map, entry->attr.ino, &extent))
		for (struct view_extent rest = extent; rest.bytes > 0;)
			if (!inventory_cut(set->map, INVENTORY_STORED, &rest,
					   &part, &span) ||
			    has(naming->losses, &set->manifests[span.file].head,
				span.at))
				return true;
	return false;
}

static const char *fault_of(const struct naming *naming,
			    const struct manifest_entry *entry)
{
	const bool is_compact = backup_set_head(naming->set)->is_compact;

	if (entry->from == MANIFEST_NOT_SAVED)
		return "not saved: the backup could not read it";
	if (entry->from != 0 &&
	    (is_compact ? has_bad_span : has_bad_member)(naming, entry))
		return TAR_IN_DAMAGED;
	return NULL;
}

static bool name_if_lost(void *ctx, struct manifest_entry *entry)
{
	struct naming *naming = ctx;
	const struct backup_set *set = naming->set;
	const char *backup = backup_in_path(set->files[set->count - 1]);
	struct scratch_record first = {
		.key = scratch_key_of(LOST_INODES, entry->attr.ino)};
	const char *fault = entry->again && scratch_get(set->map, &first)
				    ? first.value
				    : fault_of(naming, entry);

	if (fault == NULL)
		return true;
	if (entry->attr.nlink > 1)
		scratch_put(set->map, &first.key, fault, strlen(fault));
	naming->lost_count++;
	backup_say(backup, entry->path, fault);
	result_print("lost", NULL, result_path("backup", backup),
		     result_path("file", entry->path),
		     result_text("cause", fault));
	free(first.value);
	return true;
}

void backup_losses_name(const struct backup_losses *losses,
			struct backup_set *set)
{
	struct naming naming = {.losses = losses, .set = set};

	if (backup_set_load_inventory(set) &&
	    backup_set_walk(set, name_if_lost, &naming) &&
	    naming.lost_count == 0)
		backup_say("backup verify",
			   backup_in_path(set->files[set->count - 1]),
			   "this damage costs none of its files");
}
