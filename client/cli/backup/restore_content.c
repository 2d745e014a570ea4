/* Plans which ranges of a file are shared, and writes the others in windows. */
#include "client/cli/backup/restore_content.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/cli/backup/backup_content.h"
#include "client/cli/backup/backup_damage.h"
#include "client/cli/backup/tar_head.h"
#include "client/lib/undo_points.h"
#include "common/check.h"
#include "common/units.h"

/* A name takes at least this much in a node's state and checkpoints. */
#define NAME_BYTES 512u
/* A smaller file is restored unshared. Its inode takes more than its data. */
#define SHARED_MIN_BYTES 256u
/* The holes of a smaller file are not worth a read of its tar header. */
#define HOLES_MIN_BYTES (64u * 1024)

/* A file whose data later ones may share. */
struct source {
	uint64_t
		ino; /* 0: not made, unreadable for this user, or not trusted */
	int64_t exposed_ns;
};

struct restore_content {
	const struct backup_set *set;
	const struct restore_tree *tree;
	struct backup_content *reader;
	struct maker *maker; /* NULL: the data is only counted */
	struct transfer *transfer;
	enum inventory_spans table;
	/* Contents are numbered across all trees. */
	size_t first_number;
	size_t settled_count;	/* so many are made, or have failed */
	struct source *sources; /* of those */
};

/* A content on its way into a file, one window at a time. */
struct content {
	struct restore_content *filling;
	size_t number;
	struct restore_node *node;
	struct maker_share *shares; /* by offset; from_ino 0: of this file */
	size_t share_count, share_room;
	size_t next_share; /* the earlier ones are passed */
	uint64_t shared_bytes;
	struct maker_file *file; /* NULL: nothing was sent yet */
	uint64_t next;		 /* where data would follow without a hole */
	uint8_t *data;
	uint64_t offset;
	size_t bytes;
};

/* --- sharing --- */

static void add_share(struct content *content, struct raftfs_copy share,
		      int64_t exposed_ns)
{
	content->shared_bytes += share.bytes;
	if (content->share_count > 0) {
		struct raftfs_copy *last =
			&content->shares[content->share_count - 1].copy;

		if (last->from_ino == share.from_ino &&
		    last->from_offset + last->bytes == share.from_offset &&
		    last->offset + last->bytes == share.offset) {
			last->bytes += share.bytes;
			return;
		}
	}
	if (content->share_count == content->share_room) {
		content->share_room = 2 * content->share_room + 1;
		content->shares =
			reallocarray(content->shares, content->share_room,
				     sizeof(*content->shares));
		CHECK(content->shares != NULL);
	}
	content->shares[content->share_count++] =
		(struct maker_share){share, exposed_ns};
}

static void settle(struct restore_content *filling, size_t count)
{
	const bool is_root = filling->transfer->cli->who.uid == 0;

	maker_wait(filling->maker);
	for (size_t i = filling->settled_count; i < count; i++) {
		const struct restore_node *node =
			filling->tree->contents[i - filling->first_number];
		const bool is_usable =
			(is_root || (node->entry->attr.mode & S_IRUSR)) &&
			node->exposed_ns != RESTORE_EXPOSED_BEFORE;

		filling->sources[i] = (struct source){is_usable ? node->ino : 0,
						      node->exposed_ns};
	}
	filling->settled_count = count;
}

/* False: the file that was to hold the span is not there, or is unreadable. */
static bool find_source(const struct content *content,
			const struct inventory_span *span,
			struct source *source)
{
	struct restore_content *filling = content->filling;

	*source = (struct source){.ino = 0};
	if (filling->maker == NULL || span->file == content->number)
		return true;
	if (span->file >= filling->settled_count)
		settle(filling, content->number);
	*source = filling->sources[span->file];
	return source->ino != 0;
}

static void plan_extent(struct content *content, struct view_extent rest)
{
	struct scratch *map = content->filling->set->map;
	const enum inventory_spans table = content->filling->table;

	while (rest.bytes > 0) {
		const struct view_extent uncut = rest;
		struct raftfs_copy share = {.offset = rest.offset};
		struct inventory_span span;
		struct view_extent part;
		struct source source;

		if (!inventory_cut(map, table, &rest, &part, &span)) {
			span.file = content->number;
			span.at = part.offset;
			inventory_add_span(map, table, &span);
		} else if (find_source(content, &span, &source)) {
			share.from_ino = source.ino;
			share.from_offset = span.at + (part.chunk_offset -
						       span.chunk_offset);
			share.bytes = part.bytes;
			add_share(content, share, source.exposed_ns);
		} else {
			inventory_remove_span(map, table, &span);
			rest = uncut;
		}
	}
}

/* The caller frees the shares. */
static struct content plan(struct restore_content *filling, size_t position)
{
	struct content content = {.filling = filling,
				  .number = filling->first_number + position,
				  .node = filling->tree->contents[position]};
	const struct raftfs_attr *attr = &content.node->entry->attr;
	struct view_extent extent = {.bytes = 0};

	while (attr->size >= SHARED_MIN_BYTES &&
	       inventory_next_extent(filling->set->map, attr->ino, &extent))
		plan_extent(&content, extent);
	return content;
}

/* Is the byte at offset shared? *bytes is cut to the run for which the answer
 * holds. Offsets must not go back. */
static bool is_shared(struct content *content, uint64_t offset, uint64_t *bytes)
{
	for (; content->next_share < content->share_count;
	     content->next_share++) {
		const struct raftfs_copy *share =
			&content->shares[content->next_share].copy;
		const bool has_begun = share->offset <= offset;
		const uint64_t end =
			share->offset + (has_begun ? share->bytes : 0);

		if (end > offset) {
			*bytes = MIN(*bytes, end - offset);
			return has_begun;
		}
	}
	return false;
}

static bool wants_range(void *ctx, uint64_t offset, uint64_t bytes)
{
	uint64_t run_bytes = bytes;

	return !is_shared(ctx, offset, &run_bytes) || run_bytes < bytes;
}

/* Ranges of the same file are shared after its data is written. */
static void send_shares(const struct content *content)
{
	bool is_written = false;

	for (size_t i = 0; i < content->share_count; i++) {
		if (content->shares[i].copy.from_ino == 0 && !is_written) {
			maker_wait(content->filling->maker);
			is_written = true;
		}
		maker_file_share(content->file, &content->shares[i]);
	}
}

/* --- data --- */

static void send_window(struct content *content)
{
	if (content->file == NULL)
		content->file = maker_file_begin(content->filling->maker,
						 content->node);
	if (content->bytes > 0)
		maker_file_piece(content->file, content->offset, content->data,
				 content->bytes);
	else
		free(content->data);
	content->data = NULL;
	content->bytes = 0;
}

/* A plain backup widens data to whole blocks. The zeros beside a hole are left
 * out again, because they would count for quotas. */
static size_t padding_max(const struct content *content)
{
	return backup_set_head(content->filling->set)->is_compact
		       ? 0
		       : TAR_BLOCK_BYTES - 1;
}

static void end_at_hole(struct content *content)
{
	CHECK(content->bytes == 0 || content->data != NULL);
	while (content->bytes > 0 && content->data[content->bytes - 1] == 0 &&
	       content->offset + content->bytes + padding_max(content) >
		       content->next)
		content->bytes--;
	send_window(content);
}

/* The data lies within one window. */
static void add_to_window(struct content *content, uint64_t offset,
			  const uint8_t *data, size_t bytes)
{
	const uint64_t room =
		RAFTFS_WINDOW_BYTES - offset % RAFTFS_WINDOW_BYTES;

	if (content->bytes > 0 && (room == RAFTFS_WINDOW_BYTES ||
				   offset != content->offset + content->bytes))
		send_window(content);
	if (content->data == NULL) {
		content->data =
			malloc(MIN(content->node->entry->attr.size, room));
		CHECK(content->data != NULL);
		content->offset = offset;
	}
	memcpy(content->data + content->bytes, data, bytes);
	content->bytes += bytes;
	transfer_add_done(content->filling->transfer, bytes);
}

static bool take_data(void *ctx, uint64_t offset, const void *from,
		      size_t bytes)
{
	struct content *content = ctx;
	const uint8_t *data = from;
	size_t done = 0;

	if (offset != content->next) {
		end_at_hole(content);
		while (done < MIN(bytes, padding_max(content)) &&
		       data[done] == 0)
			done++;
	}
	while (done < bytes) {
		const uint64_t at = offset + done;
		uint64_t part =
			MIN(bytes - done,
			    RAFTFS_WINDOW_BYTES - at % RAFTFS_WINDOW_BYTES);

		if (!is_shared(content, at, &part))
			add_to_window(content, at, data + done, part);
		done += part;
	}
	content->next = offset + bytes;
	return !maker_has_stopped(content->filling->maker);
}

static const char *make_file(struct restore_content *filling, size_t position)
{
	struct content content = plan(filling, position);
	const struct manifest_entry *entry = content.node->entry;
	const char *fault = backup_content_read(
		filling->reader, entry, wants_range, take_data, &content);

	if (fault != NULL)
		free(content.data);
	else if (content.data != NULL && content.bytes == entry->attr.size)
		maker_small(filling->maker, content.node, content.data,
			    content.bytes);
	else if (content.next < entry->attr.size)
		end_at_hole(&content);
	else
		send_window(&content);
	if (content.file != NULL && fault == NULL)
		send_shares(&content);
	if (content.file != NULL)
		maker_file_end(content.file, fault == NULL);
	free(content.shares);
	if (scratch_has_failed(filling->set->map))
		maker_note_error(filling->maker, RFS_ERR_IO);
	return fault;
}

/* --- room --- */

static bool add_bytes(void *ctx, uint64_t offset, const void *data,
		      size_t bytes)
{
	(void)offset;
	(void)data;
	*(uint64_t *)ctx += bytes;
	return true;
}

static uint64_t data_bytes_of(const struct restore_content *filling,
			      const struct manifest_entry *entry)
{
	struct view_extent extent = {.bytes = 0};
	uint64_t bytes = 0;

	while (inventory_next_extent(filling->set->map, entry->attr.ino,
				     &extent))
		bytes += extent.bytes;
	if (bytes > 0)
		return bytes;
	if (entry->attr.size < HOLES_MIN_BYTES)
		return entry->attr.size;
	(void)backup_content_map(filling->reader, entry, add_bytes, &bytes);
	return bytes;
}

/* Note the ranges of a content as if it was made. */
static void count(struct restore_content *filling, size_t position,
		  struct restore_content_size *size)
{
	const struct content content = plan(filling, position);
	const uint64_t bytes = data_bytes_of(filling, content.node->entry);

	content.node->parent->new_bytes += bytes;
	size->unique_bytes += bytes - MIN(bytes, content.shared_bytes);
	free(content.shares);
}

void restore_content_measure(struct restore_content *filling,
			     const struct restore_tree *tree,
			     struct restore_content_size *size)
{
	filling->tree = tree;
	for (size_t i = 0; i < tree->count; i++)
		size->name_count += !tree->nodes[i].seen;
	for (size_t i = 0; i < tree->content_count; i++)
		if (!tree->contents[i]->seen &&
		    tree->contents[i]->entry->from != MANIFEST_NOT_SAVED)
			count(filling, i, size);
}

bool restore_content_has_room(uint64_t bytes, uint64_t free_bytes,
			      const char *where, const char *advice)
{
	char needs[24], has[24];

	if (bytes <= free_bytes)
		return true;
	fprintf(stderr,
		"raftfs: restore: not enough space: it needs %s, and %s has %s "
		"free; %s. Nothing was restored\n",
		units_format_size(bytes, needs, sizeof(needs)), where,
		units_format_size(free_bytes, has, sizeof(has)), advice);
	return false;
}

static bool note_point(void *has_points, const struct undo_point *point)
{
	(void)point;
	*(bool *)has_points = true;
	return false;
}

/* Undo points give way to writers. This is the most that they can free: no
 * count tells their common data from that of snapshots. */
static uint64_t undo_bytes(struct raftfs *fs)
{
	struct snapshot_window window;
	bool has_points = false;

	if (undo_points_list(fs, note_point, &has_points) != RFS_ERR_OK ||
	    !has_points || snapshot_window_get(fs, &window) != RFS_ERR_OK)
		return 0;
	/* The data of the default window counts as free already. */
	return window.history.kept_bytes -
	       MIN(window.bytes, window.history.kept_bytes);
}

bool restore_content_fits(struct cli *cli, struct restore_content_size size)
{
	struct raftfs_space disks;

	/* The restore itself reports a cluster that does not answer. */
	if (raftfs_statfs(cli->fs, &disks) != RFS_ERR_OK)
		return true;
	return restore_content_has_room(
		size.unique_bytes + size.name_count * NAME_BYTES,
		disks.free_bytes + undo_bytes(cli->fs), "the cluster",
		"remove files, or use larger disks; after --replace, delete "
		"the "
		"folders old-TIME on the nodes' disks; after an "
		"interrupted restore, wait a few minutes");
}

/* --- all files --- */

static void make_or_report(struct restore_content *filling, size_t position)
{
	const struct manifest_entry *entry =
		filling->tree->contents[position]->entry;
	const bool is_saved = entry->from != MANIFEST_NOT_SAVED;
	const char *fault = is_saved ? make_file(filling, position)
				     : "the backup could not read it";
	char text[64];

	if (fault == NULL || maker_has_stopped(filling->maker))
		return;
	if (!backup_set_head(filling->set)->is_compact &&
	    strcmp(fault, TAR_IN_DAMAGED) == 0)
		backup_damage_note(backup_content_path(filling->reader), false);
	backup_in_note_loss(filling->set->files[0]);
	snprintf(text, sizeof(text), "%s; not restored", fault);
	backup_say(is_saved ? backup_content_path(filling->reader) : "restore",
		   entry->path, text);
	atomic_store(&filling->transfer->status, CLI_FAILED);
}

/* The files of an interrupted run are shared too. */
void restore_content_make(struct restore_content *filling,
			  const struct restore_tree *tree)
{
	const size_t end = filling->first_number + tree->content_count;
	uint64_t *total_bytes = &filling->transfer->total_bytes;

	filling->tree = tree;
	filling->sources = reallocarray(filling->sources, end + 1,
					sizeof(*filling->sources));
	CHECK(filling->sources != NULL);
	for (size_t i = 0;
	     i < tree->content_count && !maker_has_stopped(filling->maker);
	     i++) {
		const struct restore_node *node = tree->contents[i];
		struct restore_content_size earlier = {.unique_bytes = 0};

		if (!node->seen && node->parent->ino != 0)
			make_or_report(filling, i);
		else if (node->ino != 0 &&
			 node->entry->from != MANIFEST_NOT_SAVED)
			count(filling, i, &earlier);
		*total_bytes -= MIN(*total_bytes, earlier.unique_bytes);
	}
	settle(filling, end);
	filling->first_number = end;
}

struct restore_content *restore_content_new(const struct backup_set *set,
					    struct maker *maker,
					    struct transfer *transfer)
{
	struct restore_content *filling = malloc(sizeof(*filling));

	CHECK(filling != NULL);
	*filling = (struct restore_content){
		.set = set,
		.reader = backup_content_new(set),
		.maker = maker,
		.transfer = transfer,
		.table =
			maker != NULL ? INVENTORY_RESTORED : INVENTORY_COUNTED};
	return filling;
}

void restore_content_free(struct restore_content *filling)
{
	backup_content_free(filling->reader);
	free(filling->sources);
	free(filling);
}
