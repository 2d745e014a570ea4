/* raftfs restore: a full backup and its incremental ones into an empty tree. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_damage.h"
#include "client/cli/backup/backup_settings.h"
#include "client/cli/cli.h"
#include "client/cli/backup/restore_content.h"
#include "client/cli/backup/restore_target.h"
#include "client/cli/backup/restore_tree.h"
#include "client/tree/place.h"
#include "common/check.h"

struct restore {
	struct transfer transfer;
	struct restore_target target;
	struct restore_part part;
	struct restore_tree tree; /* without the loose files */
	struct restore_content *content;
	struct maker *maker;
	struct restore_content_size size;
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

static void find_made(struct restore *restore, const struct restore_tree *tree)
{
	for (size_t i = 0; i < tree->count; i++) {
		struct restore_node *node = &tree->nodes[i];

		if (!node->entry->again && !S_ISDIR(node->entry->attr.mode))
			maker_find(restore->maker, node);
	}
	maker_wait(restore->maker);
}

static void make_plain(struct restore *restore, const struct restore_tree *tree)
{
	for (size_t i = 0; i < tree->count; i++) {
		struct restore_node *node = &tree->nodes[i];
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

/* An interrupted run may have made some of them. */
static void print_names(const struct restore *restore,
			const struct restore_tree *tree)
{
	const struct restore_target *target = &restore->target;
	const bool has_slash = target->path[strlen(target->path) - 1] == '/';
	const struct cli *cli = restore->transfer.cli;
	struct raftfs_attr attr;
	char *path;

	for (size_t i = tree == &restore->tree ? 1 : 0; i < tree->count; i++) {
		CHECK(asprintf(&path, "%s%s%s", target->path,
			       has_slash ? "" : "/",
			       tree->nodes[i].entry->path) > 0);
		if (target->found == RESTORE_EMPTY ||
		    raftfs_walk(cli->fs, path, false, &attr) != RFS_ERR_OK)
			cli_skips(cli, "create", path);
		free(path);
	}
}

static bool take_batch(struct restore *restore, const struct restore_tree *tree)
{
	if (restore->maker == NULL) {
		if (restore->target.path != NULL)
			print_names(restore, tree);
		else
			restore_content_measure(restore->content, tree,
						&restore->size);
		return true;
	}
	if (restore->target.found == RESTORE_FILLING)
		find_made(restore, tree);
	make_plain(restore, tree);
	restore_content_make(restore->content, tree);
	return !maker_has_stopped(restore->maker);
}

/* Make all files. Without a maker, measure them; or list them, once there is a
 * target. */
static enum rfs_err take_files(struct restore *restore,
			       const struct backup_set *set)
{
	uint64_t left_count = restore->part.loose_count;
	enum rfs_err err = RFS_ERR_OK;
	bool goes_on = true;

	restore->content =
		restore_content_new(set, restore->maker, &restore->transfer);
	while (goes_on && left_count > 0) {
		struct restore_tree tree = {.count = 0};
		struct manifest batch;

		err = restore_part_read_batch(&restore->part, left_count,
					      &batch);
		if (err == RFS_ERR_OK)
			err = restore_tree_new_batch(&batch, &restore->tree,
						     &tree);
		goes_on = err == RFS_ERR_OK && take_batch(restore, &tree);
		left_count -= batch.count;
		restore_tree_free(&tree);
		manifest_free(&batch);
	}
	if (goes_on)
		take_batch(restore, &restore->tree);
	restore_content_free(restore->content);
	return err;
}

/* A plain backup is read in order, so its CRC costs little more. */
static void make_files(struct restore *restore, const struct backup_set *set)
{
	const bool checks_all =
		restore->part.ino == 0 && !backup_set_head(set)->is_compact;

	for (size_t i = 0; checks_all && i < set->count; i++)
		backup_in_sum_all(set->files[i], NULL);
	const enum rfs_err err = take_files(restore, set);

	if (err != RFS_ERR_OK)
		transfer_fail(&restore->transfer, "the list of files", err);
	maker_note_error(restore->maker, err);
	for (size_t i = 0; checks_all && i < set->count; i++)
		if (!maker_has_stopped(restore->maker) &&
		    restore->transfer.status == CLI_OK &&
		    !backup_in_is_sound(set->files[i])) {
			backup_say("restore", backup_in_path(set->files[i]),
				   "damaged, but only in parts that are not "
				   "needed");
			backup_damage_note(backup_in_path(set->files[i]),
					   false);
		}
}

/* A directory with names is refused later, or holds an interrupted restore,
 * whose files have taken their room already. */
static bool has_room(struct cli *cli, const struct restore *restore,
		     struct restore_part part, const char *path)
{
	struct place place;
	uint64_t ino = RAFTFS_ROOT_INO;

	if (place_open(cli->fs, path, PLACE_FOLLOW, &place) == RFS_ERR_OK) {
		const bool exists = handle_is_open(&place.file);

		if (exists && place.file.attr.size > 0 && !part.is_file)
			return true;
		ino = exists ? place.file.attr.ino : place.dir.attr.ino;
	}
	return restore_content_fits(cli, ino, restore->size);
}

/* --- the command --- */

static void fill(struct restore *restore, const struct backup_set *set)
{
	const struct manifest_head *last = &set->manifests[set->count - 1].head;

	make_dirs(restore);
	make_files(restore, set);
	make_links(restore);
	finish_dirs(restore);
	if (!maker_has_stopped(restore->maker))
		maker_note_error(restore->maker,
				 backup_settings_restore(last, &restore->tree,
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
	restore->transfer.report.found_files = restore->size.name_count;
	restore->transfer.total_bytes = restore->size.unique_bytes;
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

static int run_dry(struct cli *cli, struct restore *restore,
		   const struct backup_set *set)
{
	transfer_begin(&restore->transfer, cli, "restore");
	const enum rfs_err err = take_files(restore, set);

	return err == RFS_ERR_OK ? CLI_OK : cli_fail("the list of files", err);
}

int restore_into(struct cli *cli, const struct backup_set *set,
		 struct restore_part part, const char *path)
{
	const struct manifest *last = &set->manifests[set->count - 1];
	struct restore restore = {.part = part};
	enum rfs_err err = restore_tree_new(last, &restore.tree);
	int status = CLI_FAILED;

	backup_set_say_damage(set);
	if (err == RFS_ERR_OK)
		err = take_files(&restore, set);
	if (err != RFS_ERR_OK)
		status = cli_fail(backup_in_path(set->files[set->count - 1]),
				  err);
	else if (has_room(cli, &restore, part, path))
		status = restore_target_open(cli, path, last, part,
					     &restore.target);
	if (status == CLI_OK)
		status = cli->is_dry ? run_dry(cli, &restore, set)
				     : run_restore(cli, &restore, set);
	restore_tree_free(&restore.tree);
	return status;
}
