/* raftfs restore: a full backup and its incremental ones into the cluster. */
#include "client/cli/backup/restore.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/backup/backup_damage.h"
#include "client/cli/backup/backup_settings.h"
#include "client/cli/cli.h"
#include "client/cli/backup/restore_content.h"
#include "client/cli/backup/restore_plan.h"

struct restore {
	struct transfer transfer;
	const struct restore_part *part;
	struct restore_plan plan;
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

	/* The root is never an inner directory. */
	for (size_t i = 1; i < tree->dir_count; i++) {
		if (tree->dirs[i]->role != RESTORE_INNER)
			continue;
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

		if (!node->entry->again && !S_ISDIR(node->entry->attr.mode) &&
		    !node->seen && node->parent->is_continued)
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

		if (!node->entry->again || node->seen)
			continue;
		if (node->first->ino == 0 && !maker_has_stopped(restore->maker))
			backup_say("restore", node->entry->path,
				   "hard link to a file that was not restored");
		maker_link(restore->maker, node);
	}
	maker_wait(restore->maker);
}

/* A change below gives a directory new times: the deepest come first. The tops
 * stay private. */
static void finish_dirs(struct restore *restore)
{
	const struct restore_tree *tree = &restore->tree;
	uint32_t depth = 0;

	for (size_t i = tree->dir_count; i-- > 1;) {
		if (tree->dirs[i]->role != RESTORE_INNER ||
		    !restore_plan_gives_owner(&restore->plan, tree->dirs[i]))
			continue;
		if (tree->dirs[i]->depth != depth)
			maker_wait(restore->maker);
		depth = tree->dirs[i]->depth;
		maker_finish_dir(restore->maker, tree->dirs[i]);
	}
	maker_wait(restore->maker);
}

/* --- contents --- */

enum pass { PASS_MEASURE, PASS_PRINT, PASS_MAKE };

/* An interrupted run may have made some of them. */
static void print_name(const struct restore *restore,
		       const struct restore_node *node)
{
	const struct cli *cli = restore->transfer.cli;
	char *path = restore_plan_path(&restore->plan, node);
	struct raftfs_attr attr;

	if (node->parent == NULL || !node->parent->is_continued ||
	    raftfs_walk(cli->fs, path, false, &attr) != RFS_ERR_OK)
		cli_skips(cli, "create", path);
	free(path);
}

static void print_names(const struct restore *restore,
			const struct restore_tree *tree, bool wants_dirs)
{
	for (size_t i = 0; i < tree->count; i++) {
		const struct restore_node *node = &tree->nodes[i];

		if (!node->seen &&
		    S_ISDIR(node->entry->attr.mode) == wants_dirs)
			print_name(restore, node);
	}
}

static bool take_batch(struct restore *restore, const struct restore_tree *tree,
		       enum pass pass)
{
	if (pass == PASS_MEASURE) {
		restore_content_measure(restore->content, tree, &restore->size);
	} else if (pass == PASS_PRINT) {
		print_names(restore, tree, false);
	} else {
		find_made(restore, tree);
		make_plain(restore, tree);
		restore_content_make(restore->content, tree);
	}
	return !maker_has_stopped(restore->maker);
}

/* Errors are reported, and stop the maker. */
static void take_files(struct restore *restore, const struct backup_set *set,
		       enum pass pass)
{
	const uint64_t loose_count = restore->part->loose_count;
	uint64_t done_count = 0;
	enum rfs_err err = RFS_ERR_OK;
	bool goes_on = true;

	restore->content = restore_content_new(
		set, pass == PASS_MAKE ? restore->maker : NULL,
		&restore->transfer);
	while (goes_on && done_count < loose_count) {
		struct restore_tree tree = {.count = 0};
		struct manifest batch;

		err = restore_part_read_batch(restore->part,
					      loose_count - done_count, &batch);
		if (err == RFS_ERR_OK)
			err = restore_tree_new_batch(&batch, &restore->tree,
						     &tree);
		if (err == RFS_ERR_OK)
			restore_plan_batch(&restore->plan, &tree, done_count);
		goes_on = err == RFS_ERR_OK && take_batch(restore, &tree, pass);
		done_count += batch.count;
		restore_tree_free(&tree);
		manifest_free(&batch);
	}
	if (goes_on)
		take_batch(restore, &restore->tree, pass);
	restore_content_free(restore->content);
	if (err == RFS_ERR_OK)
		return;
	transfer_fail(&restore->transfer, "the list of files", err);
	maker_note_error(restore->maker, RFS_ERR_IO);
}

/* A plain backup is read in order, so its CRC costs little more. */
static void make_files(struct restore *restore, const struct backup_set *set)
{
	const bool checks_all =
		restore->part->is_whole && !backup_set_head(set)->is_compact;

	for (size_t i = 0; checks_all && i < set->count; i++)
		backup_in_sum_all(set->files[i], NULL);
	take_files(restore, set, PASS_MAKE);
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

/* --- the command --- */

static void fill(struct restore *restore, const struct backup_set *set)
{
	make_dirs(restore);
	make_files(restore, set);
	make_links(restore);
	finish_dirs(restore);
	if (maker_has_stopped(restore->maker))
		return;
	restore_plan_keep_quotas(&restore->plan);
	maker_note_error(restore->maker,
			 backup_settings_restore(backup_set_head(set),
						 &restore->tree,
						 &restore->transfer));
}

static const char *advice_after_stop(const struct restore *restore)
{
	if (restore->plan.has_shared_names &&
	    !restore->part->order->adds_missing)
		return "; the same command with --missing continues it";
	return restore->plan.lacks_mark ? ""
					: "; the same command continues it";
}

static int run_restore(struct restore *restore, const struct backup_set *set)
{
	const struct manifest_head *head = backup_set_head(set);
	struct restore_plan *plan = &restore->plan;
	char when[BACKUP_WHEN_BYTES];

	restore->transfer.report.found_files = restore->size.name_count;
	restore->transfer.total_bytes = restore->size.unique_bytes;
	if (!restore_plan_enter(plan))
		return CLI_FAILED;
	if (plan->needs_filling)
		fill(restore, set);
	const bool ended =
		!maker_has_stopped(restore->maker) && restore_plan_end(plan);
	const int status =
		cli_worst(cli_worst(restore->transfer.status, plan->status),
			  ended ? CLI_OK : CLI_FAILED);

	transfer_summary(&restore->transfer);
	if (restore->part->order->adds_missing)
		fprintf(stderr,
			"restore: %" PRIu64 " existing file%s left alone%s\n",
			plan->existing_count,
			plan->existing_count == 1 ? "" : "s",
			restore->size.name_count > 0 || status != CLI_OK
				? ""
				: "; no file of this backup is missing, and "
				  "--at chooses an earlier one");
	backup_settings_say_omitted(&head->settings, "restore");
	fprintf(stderr, "restore: %s%s%s\n", backup_when(head, when),
		status == CLI_OK ? "" : ": NOT COMPLETE, see above",
		ended ? "" : advice_after_stop(restore));
	if (!ended && !plan->lacks_mark &&
	    restore->part->order->backups != NULL &&
	    restore->transfer.cli->at == NULL)
		fprintf(stderr,
			"restore: if a newer backup is made before then, add: "
			"--at %s\n",
			basename(backup_in_path(set->files[set->count - 1])));
	return status;
}

static int plan_and_run(struct restore *restore, const struct backup_set *set)
{
	struct restore_plan *plan = &restore->plan;
	struct cli *cli = restore->transfer.cli;

	if (!restore_plan_begin(plan))
		return CLI_FAILED;
	take_files(restore, set, PASS_MEASURE);
	if (maker_has_stopped(restore->maker))
		return CLI_FAILED;
	/* The files of an interrupted run have taken their room already. */
	if (!plan->continues && restore->size.name_count > 0 &&
	    !(restore_content_fits(cli, restore->size) &&
	      restore_plan_fits_quotas(plan)))
		return CLI_FAILED;
	if (restore->size.name_count == 0 && plan->top_count == 0 &&
	    plan->status != CLI_OK)
		return CLI_FAILED;
	if (!cli->is_dry)
		return run_restore(restore, set);
	print_names(restore, &restore->tree, true);
	take_files(restore, set, PASS_PRINT);
	return cli_worst(restore->transfer.status, plan->status);
}

int restore_run(struct cli *cli, const struct backup_set *set,
		const struct restore_part *part)
{
	struct manifest *last = &set->manifests[set->count - 1];
	struct restore restore = {.part = part};
	const enum rfs_err err = restore_tree_new(last, &restore.tree);
	int status = CLI_FAILED;

	backup_set_say_damage(set);
	transfer_begin(&restore.transfer, cli, "restore");
	if (err == RFS_ERR_OK)
		restore.maker = maker_new(&restore.transfer);
	else
		status = cli_fail(backup_in_path(set->files[set->count - 1]),
				  err);
	restore.plan = (struct restore_plan){
		.transfer = &restore.transfer,
		.maker = restore.maker,
		.part = part,
		.manifest = last,
		.tree = &restore.tree,
	};
	if (restore.maker != NULL)
		status = plan_and_run(&restore, set);
	maker_free(restore.maker);
	transfer_fini(&restore.transfer);
	restore_plan_free(&restore.plan);
	restore_tree_free(&restore.tree);
	return cli_worst(
		cli_worst(restore.transfer.status, restore.plan.status),
		status);
}
