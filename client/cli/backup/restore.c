/* raftfs restore: a full backup and its incremental ones into an empty tree. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_settings.h"
#include "client/cli/cli.h"
#include "client/cli/backup/restore_make.h"
#include "client/cli/backup/restore_target.h"
#include "client/cli/backup/restore_tree.h"
#include "client/cli/backup/tar_head.h"
#include "client/cli/backup/tar_in.h"
#include "common/check.h"

struct restore {
	struct transfer transfer;
	struct restore_target target;
	struct restore_tree tree;
	struct maker *maker;
};

/* --- names --- */

static void make_dirs(struct restore *restore)
{
	struct restore_tree *tree = &restore->tree;
	uint32_t depth = 1;

	/* The root is there. */
	for (size_t i = 1; i < tree->dir_count; i++) {
		if (tree->dirs[i]->depth != depth)
			maker_wait(restore->maker);
		depth = tree->dirs[i]->depth;
		maker_dir(restore->maker, tree->dirs[i]);
	}
	maker_wait(restore->maker);
}

static void find_made(struct restore *restore)
{
	for (size_t i = 0; i < restore->tree.count; i++) {
		struct restore_node *node = &restore->tree.nodes[i];

		if (!node->entry->again && !S_ISDIR(node->entry->attr.mode))
			maker_find(restore->maker, node);
	}
	maker_wait(restore->maker);
}

static void make_plain(struct restore *restore)
{
	for (size_t i = 0; i < restore->tree.count; i++) {
		struct restore_node *node = &restore->tree.nodes[i];
		const struct manifest_entry *entry = node->entry;

		if (!entry->again && !S_ISDIR(entry->attr.mode) &&
		    entry->from == 0 && !node->seen)
			maker_plain(restore->maker, node);
	}
}

static void make_links(struct restore *restore)
{
	maker_wait(restore->maker);
	for (size_t i = 0; i < restore->tree.count; i++) {
		struct restore_node *node = &restore->tree.nodes[i];

		if (!node->entry->again)
			continue;
		if (node->first->ino == 0 && !maker_has_stopped(restore->maker))
			backup_say("restore", node->entry->path,
				   "hard link to a file that was not restored");
		maker_link(restore->maker, node);
	}
	maker_wait(restore->maker);
}

/* A change below gives a directory new times: the deepest come first. The root
 * stays private. */
static void finish_dirs(struct restore *restore)
{
	const struct restore_tree *tree = &restore->tree;
	uint32_t depth = 0;

	for (size_t i = tree->dir_count; i-- > 1;) {
		if (tree->dirs[i]->depth != depth)
			maker_wait(restore->maker);
		depth = tree->dirs[i]->depth;
		maker_finish_dir(restore->maker, tree->dirs[i]);
	}
	maker_wait(restore->maker);
}

/* --- contents --- */

/* A content on its way into a file, one window at a time. */
struct content {
	struct maker *maker;
	struct restore_node *node;
	struct maker_file *file; /* NULL: no window was sent yet */
	bool failed;		 /* the file could not be begun */
	uint64_t next;		 /* where data would follow without a hole */
	uint8_t *data;
	uint64_t offset;
	size_t bytes;
};

static void send_window(struct content *content)
{
	if (content->file == NULL && !content->failed)
		content->file = maker_file_begin(content->maker, content->node);
	content->failed = content->file == NULL;
	if (content->bytes > 0 && !content->failed)
		maker_file_piece(content->file, content->offset, content->data,
				 content->bytes);
	else
		free(content->data);
	content->data = NULL;
	content->bytes = 0;
}

/* A backup widens data to whole blocks. The zeros beside a hole are left out
 * again, because they would count for quotas. */
static void end_at_hole(struct content *content)
{
	for (size_t i = 1; i < TAR_BLOCK_BYTES && content->bytes > 0 &&
			   content->data[content->bytes - 1] == 0;
	     i++)
		content->bytes--;
	send_window(content);
}

static void add_to_windows(struct content *content, uint64_t offset,
			   const uint8_t *data, size_t bytes)
{
	const uint64_t size = content->node->entry->attr.size;

	while (bytes > 0) {
		uint64_t room =
			RAFTFS_WINDOW_BYTES - offset % RAFTFS_WINDOW_BYTES;
		size_t part = bytes < room ? bytes : (size_t)room;

		if (content->bytes > 0 && room == RAFTFS_WINDOW_BYTES)
			send_window(content);
		if (content->data == NULL) {
			content->data = malloc(size < room ? size : room);
			CHECK(content->data != NULL);
			content->offset = offset;
		}
		memcpy(content->data + content->bytes, data, part);
		content->bytes += part;
		offset += part;
		data += part;
		bytes -= part;
	}
}

static bool take_data(void *ctx, uint64_t offset, const void *from,
		      size_t bytes)
{
	struct content *content = ctx;
	const uint8_t *data = from;
	size_t zeros = 0;

	if (offset != content->next) {
		end_at_hole(content);
		while (zeros < bytes && zeros < TAR_BLOCK_BYTES - 1 &&
		       data[zeros] == 0)
			zeros++;
	}
	add_to_windows(content, offset + zeros, data + zeros, bytes - zeros);
	content->next = offset + bytes;
	return !content->failed && !maker_has_stopped(content->maker);
}

/* False: it is damaged (said). */
static bool take_content(struct restore *restore, struct backup_in *in,
			 struct restore_node *node)
{
	const uint64_t size = node->entry->attr.size;
	struct content content = {.maker = restore->maker, .node = node};
	const char *fault =
		tar_in_content(in, node->entry, take_data, &content);
	char text[64];

	if (fault != NULL)
		free(content.data);
	else if (content.bytes == size)
		maker_small(restore->maker, node, content.data, size);
	else if (content.next < size)
		end_at_hole(&content);
	else
		send_window(&content);
	if (content.file != NULL)
		maker_file_end(content.file, fault == NULL);
	if (fault == NULL || content.failed ||
	    maker_has_stopped(restore->maker))
		return true;
	snprintf(text, sizeof(text), "%s; not restored", fault);
	backup_say(backup_in_path(in), node->entry->path, text);
	atomic_store(&restore->transfer.status, CLI_FAILED);
	return false;
}

static void take_contents(struct restore *restore, struct backup_in *in,
			  const struct manifest_head *head)
{
	const struct restore_tree *tree = &restore->tree;
	bool whole = true;

	for (size_t i = 0; i < tree->content_count; i++) {
		struct restore_node *node = tree->contents[i];

		if (maker_has_stopped(restore->maker))
			return;
		if (node->entry->from != head->index || node->seen)
			continue;
		node->seen = true;
		if (!take_content(restore, in, node))
			whole = false;
	}
	if (whole && restore->target.part.ino == 0 && !backup_in_is_sound(in))
		backup_say("restore", backup_in_path(in),
			   "damaged, but only in parts that are not needed");
}

static void say_missing(struct restore *restore)
{
	for (size_t i = 0; i < restore->tree.content_count; i++) {
		const struct restore_node *node = restore->tree.contents[i];

		if (node->seen || maker_has_stopped(restore->maker))
			continue;
		atomic_store(&restore->transfer.status, CLI_FAILED);
		backup_say(
			"restore", node->entry->path,
			node->entry->from == MANIFEST_NOT_SAVED
				? "the backup could not read it; not restored"
				: "content missing; not restored");
	}
}

/* --- the command --- */

static void fill(struct restore *restore, const struct backup_set *set)
{
	const struct manifest_head *last = &set->manifests[set->count - 1].head;

	make_dirs(restore);
	if (restore->target.found == RESTORE_FILLING)
		find_made(restore);
	make_plain(restore);
	for (size_t i = 0; i < set->count; i++)
		take_contents(restore, set->files[i], &set->manifests[i].head);
	say_missing(restore);
	make_links(restore);
	finish_dirs(restore);
	if (!maker_has_stopped(restore->maker))
		maker_note_error(restore->maker,
				 backup_settings_restore(&last->settings,
							 &restore->tree,
							 &restore->transfer));
}

static bool succeeds(struct restore *restore, int status)
{
	if (status != CLI_OK)
		restore->transfer.status = status;
	return status == CLI_OK;
}

/* False: it has stopped before the end. */
static bool restore_all(struct restore *restore, const struct backup_set *set)
{
	const struct restore_target *target = &restore->target;

	if (target->found != RESTORE_EMPTY)
		fprintf(stderr, "restore: continuing an interrupted restore\n");
	if (target->found == RESTORE_PARTIAL) {
		backup_say("restore", target->path,
			   "the interrupted run has left out what it named");
		restore->transfer.status = CLI_FAILED;
	}
	if (target->found <= RESTORE_FILLING) {
		fill(restore, set);
		const bool is_whole = restore->transfer.status == CLI_OK;

		if (maker_has_stopped(restore->maker) ||
		    !succeeds(restore, restore_target_filled(target, is_whole)))
			return false;
	}
	if (target->part.is_file)
		return succeeds(restore,
				restore_target_end_file(
					target, &restore->tree.nodes[1]));
	maker_finish_dir(restore->maker, &restore->tree.nodes[0]);
	maker_wait(restore->maker);
	return !maker_has_stopped(restore->maker) &&
	       succeeds(restore, restore_target_end(target));
}

static int run_restore(struct cli *cli, struct restore *restore,
		       const struct backup_set *set)
{
	const struct manifest *last = &set->manifests[set->count - 1];
	char when[BACKUP_WHEN_BYTES];

	transfer_begin(&restore->transfer, cli, "restore");
	restore->transfer.report.found_files = last->count;
	restore->tree.nodes[0].ino = restore->target.dir.attr.ino;
	restore->maker = maker_new(&restore->transfer,
				   restore->target.found == RESTORE_FILLING);
	const bool ended = restore->maker != NULL && restore_all(restore, set);
	const int status = cli_worst(restore->transfer.status,
				     ended ? CLI_OK : CLI_FAILED);

	maker_free(restore->maker);
	transfer_summary(&restore->transfer);
	backup_settings_say_omitted(&last->head.settings, "restore");
	fprintf(stderr, "restore: %s%s%s\n", backup_when(&last->head, when),
		status == CLI_OK ? "" : ": NOT COMPLETE, see above",
		!ended && restore->target.is_marked
			? "; the same command continues it"
			: "");
	transfer_fini(&restore->transfer);
	return status;
}

int restore_into(struct cli *cli, const struct backup_set *set,
		 struct restore_part part, const char *path)
{
	const struct manifest *last = &set->manifests[set->count - 1];
	struct restore restore = {.maker = NULL};
	enum rfs_err err = restore_tree_new(last, &restore.tree);
	int status =
		err == RFS_ERR_OK
			? restore_target_open(cli, path, last, part,
					      &restore.target)
			: cli_fail(backup_in_path(set->files[set->count - 1]),
				   err);

	if (status == CLI_OK)
		status = run_restore(cli, &restore, set);
	restore_tree_free(&restore.tree);
	return status;
}
