/* Restarts the window and the journal of watches, and names the other places
 * that keep deleted data. */
#include "client/cli/files/forget.h"

#include <stdio.h>
#include <unistd.h>

#include "client/cli/question.h"
#include "client/lib/session.h"
#include "client/lib/undo_points.h"
#include "common/os/clock.h"
#include "common/output/result.h"
#include "common/output/show.h"

#define FLUSH_LIFE_NS (60 * NS_PER_SEC)
#define FREEING_NS    (10 * NS_PER_SEC)
#define PAUSE_US      50000

/* An undo point recalls all delegations (V4). */
enum rfs_err forget_collect_unsent(struct raftfs *fs)
{
	char name[UNDO_POINT_NAME_BYTES];
	enum rfs_err err = undo_points_add(fs, FLUSH_LIFE_NS, name);

	if (err != RFS_ERR_OK)
		return err;
	err = raftfs_snapshot_remove(fs, name);
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}

/* A removed file keeps its data until each mount has looked whether it is open,
 * and a large one is then taken apart in steps. The new window would keep what
 * is left of it. *is_freed stays false if that takes too long. */
static enum rfs_err await_freeing(struct raftfs *fs, bool *is_freed)
{
	const int64_t end_raw_ns = clock_raw_ns() + FREEING_NS;
	enum rfs_err err = RFS_ERR_OK;
	uint64_t first_index = 0;

	while (err == RFS_ERR_OK && clock_raw_ns() < end_raw_ns) {
		struct call call;

		call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_ORPHANS);
		call.request.count = 1;
		err = session_run(fs, &call);
		if (err == RFS_ERR_OK) {
			const DistributedFs__FileReply *reply = call.reply;

			if (first_index == 0)
				first_index = reply->raft_index;
			*is_freed = reply->files == 0 &&
				    (reply->n_entries == 0 ||
				     reply->entries[0]->cookie > first_index);
		}
		call_fini(&call);
		if (*is_freed)
			break;
		usleep(PAUSE_US);
	}
	return err;
}

static int ask_first(struct cli *cli, int64_t oldest_ns)
{
	char oldest[SHOW_TIME_BYTES];

	return question_ask(cli,
			    "lose all earlier trees of the window, since "
			    "%.*s? Nobody can then undelete from them.",
			    SHOW_SECONDS_LENGTH, show_time(oldest_ns, oldest));
}

/* The removal of the secret may still wait in a mount with -o fast. The new
 * window would then begin with the secret, and the journal with its name. */
static int restart_past(struct cli *cli, bool has_window, bool *is_freed)
{
	/* The first command does not wait for a mount that is cut off. */
	enum rfs_err err = snapshot_window_forget(cli->fs);

	if (err != RFS_ERR_OK)
		return cli_fail("forget", err);
	err = forget_collect_unsent(cli->fs);
	if (err == RFS_ERR_OK && has_window)
		err = await_freeing(cli->fs, is_freed);
	if (err == RFS_ERR_OK)
		err = snapshot_window_forget(cli->fs);
	if (err == RFS_ERR_OK)
		return CLI_OK;
	const int status = cli_fail("forget", err);

	fputs("raftfs: forget: the past is forgotten, but perhaps not the "
	      "latest changes of mounts; repeat this command\n",
	      stderr);
	return status;
}

static void print_holder(const char *place, const char *name, const char *text)
{
	if (name != NULL)
		result_print("holder", "  {place} {name}: {text}",
			     result_text("place", place),
			     result_path("name", name),
			     result_text("text", text));
	else
		result_print("holder", "  {place}: {text}",
			     result_text("place", place),
			     result_text("text", text));
}

static bool print_point(void *ctx, const struct undo_point *point)
{
	(void)ctx;
	print_holder("undo point", point->name,
		     "end it with: raftfs snapshot remove NAME");
	return true;
}

static enum rfs_err print_trees(struct raftfs *fs)
{
	struct snapshot_list all;
	const enum rfs_err err = snapshot_list_get(fs, 0, &all);

	if (err != RFS_ERR_OK)
		return err;
	for (size_t i = 0; i < all.count; i++)
		print_holder("snapshot", all.snapshots[i].name,
			     "end it with: raftfs snapshot remove NAME");
	snapshot_list_free(&all);
	return undo_points_list(fs, print_point, NULL);
}

static int print_holders(struct raftfs *fs, bool is_freeing)
{
	struct raftfs_objects objects;

	result_advise("Deleted and overwritten data may still be in:\n");
	const enum rfs_err err = print_trees(fs);

	if (is_freeing)
		print_holder("window", NULL,
			     "the cluster was still freeing removed files; "
			     "repeat this command");
	print_holder("open files", NULL,
		     "if a program has a removed file open, end the program "
		     "and repeat this command");
	print_holder("backups", NULL,
		     "each one from that time, until you delete it");
	if (raftfs_objects(fs, &objects) != RFS_ERR_NOTSUP)
		print_holder("bucket", NULL,
			     "objects stay while a checkpoint there needs "
			     "them; a versioned bucket keeps them longer");
	print_holder("log", NULL,
		     "names and small writes stay in each node's log and "
		     "checkpoints until newer ones replace them");
	print_holder("disks", NULL,
		     "nodes free the blocks later, and do not overwrite them");
	result_advise("So change a leaked password or key in any case.\n");
	return err == RFS_ERR_OK ? CLI_OK : cli_fail("forget", err);
}

int forget_run(struct cli *cli)
{
	struct raftfs_history history;
	const enum rfs_err err = raftfs_history(cli->fs, &history);

	if (err != RFS_ERR_OK)
		return cli_fail("forget", err);
	const bool has_window = history.window_ns != 0;
	bool is_freed = false;
	int status = has_window ? ask_first(cli, history.oldest_ns) : CLI_OK;

	if (status == CLI_OK)
		status = restart_past(cli, has_window, &is_freed);
	if (status != CLI_OK)
		return status;
	result_print("forgotten",
		     has_window ? "The window has lost its past, and begins "
				  "again now. So does the journal of watch."
				: "The cluster has no window. The journal of "
				  "watch begins again now.",
		     result_bool("window", has_window));
	return print_holders(cli->fs, has_window && !is_freed);
}
