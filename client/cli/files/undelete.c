/* raftfs undelete: bring back deleted files from the window and the snapshots.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/cli/files/host_paths.h"
#include "client/cli/files/undelete_choice.h"
#include "client/cli/files/undelete_loss.h"
#include "client/cli/files/undelete_reach.h"
#include "client/lib/snapshot.h"
#include "client/lib/when.h"
#include "common/os/clock.h"
#include "common/output/quote.h"
#include "common/output/show.h"

static int explain_absence(struct cli *cli, const char *path)
{
	struct raftfs_history history;
	char time[SHOW_TIME_BYTES];
	const enum rfs_err err = raftfs_history(cli->fs, &history);

	if (err != RFS_ERR_OK)
		return cli_fail(path, err);
	if (history.window_ns == 0)
		return cli_fail_handle(
			path,
			handle_refuse(RFS_ERR_NOENT,
				      "no snapshot has it, and the cluster has "
				      "no window; "
				      "\"raftfs snapshot window default\" "
				      "keeps deleted files from now on"));
	return cli_fail_handle(
		path, handle_refuse(RFS_ERR_NOENT,
				    "neither a snapshot nor the window has "
				    "it%s; the window begins at %.*s",
				    cli->who.uid != 0 ? " for this user" : "",
				    SHOW_SECONDS_LENGTH,
				    show_time(history.oldest_ns, time)));
}

static int refuse_foreign(const char *path, const struct undelete_name *dir)
{
	return cli_fail_handle(
		path, handle_refuse(RFS_ERR_EXIST,
				    "user %" PRIu32
				    " has made a directory of the name %s; "
				    "rename that first, or give it its earlier "
				    "owner",
				    dir->now.uid, dir->name));
}

static void mention_overwritten(void)
{
	fputs("raftfs: for files that were overwritten, \"raftfs history "
	      "FILE\" lists the versions, and \"raftfs snapshot restore TIME "
	      "PATH\" puts them back\n",
	      stderr);
}

static int refuse_taken(const char *path)
{
	return cli_fail_handle(
		path,
		handle_refuse(RFS_ERR_EXIST,
			      "it exists, and undelete overwrites nothing"));
}

/* Returns true if the name, or one above it, has led to a file that was then
 * renamed. */
static bool was_renamed(const struct undelete_name *name)
{
	while (name != NULL && !name->was_moved)
		name = name->parent;
	return name != NULL;
}

/* Returns CLI_OK if the path was deleted, or is a directory. */
static int check_target(const struct undelete_tree *tree, const char *path)
{
	const struct undelete_name *target = tree->target;
	const struct undelete_name *deepest =
		target != NULL ? target : tree->last;
	const bool is_unknown =
		deepest->now.ino == 0 && deepest->then.attr.ino == 0;

	for (const struct undelete_name *at = deepest; at != NULL;
	     at = at->parent)
		if (at->is_foreign && is_unknown)
			return refuse_foreign(path, at);
	if ((target == NULL || is_unknown) && was_renamed(deepest))
		return cli_fail_handle(
			path,
			handle_refuse(
				RFS_ERR_NOENT,
				"%s was renamed, not deleted; look under "
				"the new name, which \"raftfs history\" of a "
				"directory above lists if it was deleted later",
				target != NULL && target->was_moved
					? "it"
					: "a directory above it"));
	if (target == NULL || is_unknown)
		return explain_absence(tree->cli, path);
	if (target->now.ino == 0 || S_ISDIR(target->now.mode) ||
	    undelete_tree_is_back(target))
		return CLI_OK;
	return refuse_taken(path);
}

static void report_left_out(const struct undelete_tree *tree,
			    const struct undelete_choice *choice)
{
	char time[SHOW_TIME_BYTES];

	if (choice->exposed_count > 0)
		fprintf(stderr,
			"raftfs: left out, because more users could reach them "
			"than before: %" PRIu64 "\n",
			choice->exposed_count);
	if (choice->taken_count > 0) {
		char *example = undelete_tree_path(choice->taken);

		fprintf(stderr,
			"raftfs: left out, because other files have their "
			"names now: %" PRIu64 ", such as ",
			choice->taken_count);
		quote_print(stderr, example);
		fputc('\n', stderr);
		free(example);
	}
	if (choice->others_count > 0)
		fprintf(stderr,
			"raftfs: left out, because they belong to other users: "
			"%" PRIu64
			"; their owners or root can bring them back\n",
			choice->others_count);
	if (choice->tidied_count > 0)
		fprintf(stderr,
			"raftfs: left out, because a program at work seems to "
			"have removed them: %" PRIu64 "; to get them, add "
			"--since '%.*s'\n",
			choice->tidied_count, SHOW_SECONDS_LENGTH,
			show_time(choice->tidied_ns, time));
	if (choice->overlaps_work)
		fputs("raftfs: files were made during the deletion, so this "
		      "may include names that a program removed itself\n",
		      stderr);
	if (choice->earlier_count > 0)
		fprintf(stderr,
			"raftfs: left out, because they were deleted earlier: "
			"%" PRIu64 ", the last after %.*s; to get them, add "
			"--all or --since TIME\n",
			choice->earlier_count, SHOW_SECONDS_LENGTH,
			show_time(choice->earlier_ns, time));
	if (tree->closed_dir_count > 0)
		fprintf(stderr,
			"raftfs: left out, because this user may not list "
			"them: directories %" PRIu64
			"; root can bring back their files\n",
			tree->closed_dir_count);
}

/* The command has found nothing to do in a path that exists. */
static void explain_nothing(const struct undelete_tree *tree,
			    const struct undelete_choice *choice)
{
	struct raftfs_history history;
	char time[SHOW_TIME_BYTES];

	fputs("raftfs: nothing was brought back, because ", stderr);
	if (choice->exposed_count + choice->taken_count + choice->others_count +
			    choice->tidied_count >
		    0 ||
	    (choice->chosen_count == 0 && choice->earlier_count > 0))
		fputs("the missing names were left out\n", stderr);
	else if (choice->chosen_count > 0)
		fputs("the deleted names are back already\n", stderr);
	else if (raftfs_history(tree->cli->fs, &history) == RFS_ERR_OK &&
		 history.window_ns != 0)
		fprintf(stderr,
			"neither a snapshot nor the window shows a deleted "
			"file there%s; the window begins at %.*s\n",
			tree->gates.caller_uid != 0 ? " to this user" : "",
			SHOW_SECONDS_LENGTH,
			show_time(history.oldest_ns, time));
	else
		fputs("no snapshot shows a deleted file there, and the cluster "
		      "has no window\n",
		      stderr);
}

/* Trees that end while they are read give STALE, or NOENT for their times. */
static int fail_to_choose(const char *path, enum rfs_err err)
{
	return err == RFS_ERR_STALE || err == RFS_ERR_NOENT
		       ? cli_fail_handle(path, undelete_tree_refuse_stale())
		       : cli_fail(path, err);
}

/* The window may give up all trees before the oldest chosen name. */
static void narrow_pin(const struct undelete_tree *tree)
{
	const struct version *oldest = NULL;

	for (const struct undelete_name *name = tree->root; name != NULL;
	     name = name->next)
		if (name->is_chosen && name->then.attr.ino != 0 &&
		    (oldest == NULL || name->then.stamp_ns < oldest->stamp_ns))
			oldest = &name->then;
	if (oldest != NULL && !tree->cli->is_dry)
		snapshot_window_pin(tree->cli->fs, oldest->attr.ino, true);
}

static int bring_back(struct undelete_tree *tree, const char *path,
		      int64_t since_ns)
{
	struct cli *cli = tree->cli;
	struct undelete_choice choice = {.since_ns = since_ns};
	struct undelete_loss loss = {.dir = NULL};
	enum rfs_err err = undelete_choice_make(&choice, tree);
	const struct rollback_choice chosen =
		undelete_choice_for_rollback(&choice);
	const struct rollback_order order = {
		.source = handle_of_inode(cli->fs, cli->who, &tree->root->now),
		.path = "/",
		.choice = &chosen,
	};
	int status;

	if (err == RFS_ERR_OK)
		err = undelete_loss_of_choice(tree, &choice, &loss);
	if (err == RFS_ERR_OK)
		narrow_pin(tree);
	if (err != RFS_ERR_OK)
		status = fail_to_choose(path, err);
	else if (choice.chosen_count == 0 && choice.others_count > 0 &&
		 tree->target->now.ino == 0)
		status = cli_fail(path, RFS_ERR_ACCESS);
	else if (choice.chosen_count == 0 && tree->target->now.ino == 0)
		status = cli_fail_handle(
			path,
			handle_refuse(
				RFS_ERR_NOENT,
				"it was deleted before the time of --since"));
	else if (choice.chosen_count == 0 && tree->target->is_foreign)
		status = refuse_foreign(path, tree->target);
	else if (choice.chosen_count == 0 && choice.taken == tree->target)
		status = refuse_taken(path);
	else
		status = rollback_run(cli, &order);
	fflush(stdout);
	if (err == RFS_ERR_OK) {
		if (status == CLI_OK && choice.missing_count == 0)
			explain_nothing(tree, &choice);
		report_left_out(tree, &choice);
		if (choice.missing_count == 0)
			mention_overwritten();
	}
	if (loss.dir != NULL)
		undelete_loss_print(&loss);
	if (loss.dir != NULL || choice.exposed_count > 0)
		status = cli_worst(status, CLI_FAILED);
	undelete_loss_free(&loss);
	undelete_choice_free(&choice);
	return status;
}

static int undelete(struct cli *cli, const char *given, int64_t since_ns)
{
	struct undelete_tree tree;
	char *path;
	int status = host_paths_resolve(cli, given, !cli->is_dry, &path);

	if (status != CLI_OK)
		return status;
	if (!cli->is_dry)
		snapshot_window_pin(cli->fs, 0, true);
	status = undelete_tree_read(&tree, cli, path);
	if (status == CLI_OK) {
		undelete_reach_find_foreign(&tree);
		status = check_target(&tree, path);
		if (status == CLI_OK)
			status = bring_back(&tree, path, since_ns);
		else
			mention_overwritten();
	}
	undelete_tree_free(&tree);
	free(path);
	return status;
}

struct options {
	const char *since;
	bool takes_all;
};

static bool take_option(void *ctx, int letter, const char *value)
{
	struct options *options = ctx;

	if (letter == 's')
		options->since = value;
	else
		options->takes_all = true;
	return true;
}

static int read_since(const struct options *options, int64_t *since_ns)
{
	struct when when;

	*since_ns = options->takes_all ? UNDELETE_SINCE_EVER_NS : 0;
	if (options->since == NULL)
		return CLI_OK;
	if (options->takes_all)
		return cli_usage("undelete",
				 "undelete: give either --all or --since");
	if (when_parse(options->since, &when) != RFS_ERR_OK)
		return cli_usage("undelete",
				 "undelete: --since %s: expected " WHEN_FORMS,
				 options->since);
	*since_ns = when.ns + (when.relative ? clock_wall_ns() : 0);
	*since_ns = MAX(*since_ns, UNDELETE_SINCE_EVER_NS);
	return CLI_OK;
}

int command_undelete(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"help", no_argument, NULL, 'h'},
		{"dry-run", no_argument, NULL, '%'},
		{"since", required_argument, NULL, 's'},
		{"all", no_argument, NULL, 'a'},
		{NULL, 0, NULL, 0},
	};
	struct options options = {.since = NULL};
	int64_t since_ns = 0;
	int status = cli_long_options(cli, "undelete", &argc, &argv, "h", longs,
				      take_option, &options);

	if (status == CLI_OK)
		status = read_since(&options, &since_ns);
	if (status != CLI_OK)
		return status;
	if (argc == 0)
		return cli_usage("undelete", "undelete: PATH is missing");
	/* An unset variable of a script must not mean the whole tree. */
	for (int i = 0; i < argc; i++)
		if (argv[i][0] == '\0')
			return cli_usage("undelete", "undelete: PATH is empty");
	for (int i = 0; i < argc; i++)
		status = cli_worst(status, undelete(cli, argv[i], since_ns));
	return status;
}
