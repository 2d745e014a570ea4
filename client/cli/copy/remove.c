/* rm: names, and with -r whole trees. It is a walk without a source. */
#include "client/cli/copy/transfer.h"
#include "client/cli/files/host_paths.h"
#include "client/tree/walk.h"

#define THREADS 16u

struct rm_options {
	bool recursive;
	bool force;
};

static enum rfs_err remove_name(struct walk *walk, struct walk_item *item)
{
	return cli_skips(transfer_of(walk)->cli, "remove", item->to_path)
		       ? RFS_ERR_OK
		       : walk_remove(walk, item);
}

static enum rfs_err visit(struct walk *walk, struct walk_item *item)
{
	const struct rm_options *options = walk->ctx;

	if (S_ISDIR(item->to.attr.mode))
		return options->recursive ? walk_descend(walk, item)
					  : RFS_ERR_ISDIR;
	enum rfs_err err = remove_name(walk, item);

	transfer_of(walk)->done_files += err == RFS_ERR_OK;
	return err;
}

static bool is_failure(struct walk *walk, const struct walk_item *item,
		       enum rfs_err err)
{
	const struct rm_options *options = walk->ctx;

	(void)item;
	return err != RFS_ERR_NOENT || !options->force;
}

static void remove_operand(struct walk *walk, const char *path)
{
	struct handle no_source = {.ops = NULL};
	struct place place;
	enum rfs_err err = place_open(transfer_of(walk)->cli->fs, path,
				      PLACE_KEEP, &place);

	if (err == RFS_ERR_OK && !handle_is_open(&place.dir))
		err = handle_refuse(RFS_ERR_INVALID,
				    "\"/\", \".\" and \"..\" are not removed");
	if (err == RFS_ERR_OK && !handle_is_open(&place.file))
		err = RFS_ERR_NOENT;
	if (err == RFS_ERR_OK)
		walk_add(walk, &no_source, "", &place, path);
	else if (is_failure(walk, NULL, err))
		transfer_fail_handle(transfer_of(walk), path, err);
}

static bool rm_option(void *ctx, int letter, const char *value)
{
	struct rm_options *options = ctx;

	(void)value;
	if (letter == 'f')
		options->force = true;
	else
		options->recursive = true;
	return true;
}

int command_rm(struct cli *cli, int argc, char **argv)
{
	static const struct walk_verb verb = {
		.threads = THREADS,
		.visits_extra = true,
		.visit = visit,
		.leave = remove_name,
		.is_failure = is_failure,
	};
	struct rm_options options = {.force = false};
	struct transfer transfer;
	struct walk walk;
	int status = cli_options(cli, &argc, &argv, "fr%", rm_option, &options);

	if (status != CLI_OK)
		return status;
	if (argc == 0 && options.force)
		return CLI_OK;
	if (argc == 0)
		return cli_usage("rm", "rm: PATH is missing");
	status = host_paths_open(cli, argv, argc);
	if (status != CLI_OK)
		return status;
	transfer_begin(&transfer, cli, "rm");
	transfer.quiet = !options.recursive;
	if (!walk_begin(&walk, &verb, &transfer.report, &options))
		return transfer.status;
	for (int i = 0; i < argc && !transfer.report.gives_up; i++)
		remove_operand(&walk, argv[i]);
	walk_end(&walk);
	transfer_summary(&transfer);
	return transfer.status;
}
