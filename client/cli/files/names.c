/* stat, mkdir, mv, ln and df: the commands on single names. */
#include <errno.h>
#include <inttypes.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/files/at.h"
#include "client/cli/cli.h"
#include "client/cli/files/mode_change.h"
#include "client/cli/files/host_paths.h"
#include "client/cli/target.h"
#include "health/capacity.h"
#include "health/roles.h"
#include "health/store.h"
#include "health/verdict.h"
#include "common/output/json.h"
#include "client/lib/undo_points.h"
#include "client/tree/place.h"
#include "common/output/quote.h"
#include "common/output/show.h"
#include "common/check.h"
#include "common/units.h"
#include "common/value.h"

/* --- stat --- */

static void stat_text(const char *path, const struct raftfs_attr *attr)
{
	char times[3][SHOW_TIME_BYTES];

	quote_print(stdout, path);
	printf(": %s, inode %" PRIu64 ", mode %04o, %u link%s, owner %u:%u\n",
	       show_type(attr->mode), attr->ino, attr->mode & 07777,
	       attr->nlink, attr->nlink == 1 ? "" : "s", attr->uid, attr->gid);
	printf("  size %" PRIu64 " bytes, %" PRIu64
	       " blocks, changed at log index %" PRIu64 "\n",
	       attr->size, attr->blocks, attr->version);
	printf("  modified %s\n  changed  %s\n  accessed %s\n",
	       show_time(attr->mtime_ns, times[0]),
	       show_time(attr->ctime_ns, times[1]),
	       show_time(attr->atime_ns, times[2]));
}

int command_stat(struct cli *cli, int argc, char **argv)
{
	struct json json;
	int status = cli_options(cli, &argc, &argv, "@:", NULL, NULL);

	if (status != CLI_OK)
		return status;
	if (argc == 0)
		return cli_usage("stat", "stat: PATH is missing");
	status = at_open(cli, argv, argc);
	if (status != CLI_OK)
		return status;
	json_init(&json, stdout);
	if (cli->json)
		json_open(&json, NULL, '[');
	for (int i = 0; i < argc; i++) {
		struct raftfs_attr attr;
		enum rfs_err err = raftfs_walk(cli->fs, argv[i], false, &attr);

		if (err != RFS_ERR_OK)
			status = cli_worst(status, cli_fail(argv[i], err));
		else if (cli->json)
			cli_attr_json(&json, "path", argv[i], &attr);
		else
			stat_text(argv[i], &attr);
	}
	if (cli->json)
		json_close(&json, ']');
	return status;
}

/* --- mkdir --- */

struct mkdir_options {
	bool parents;
	bool has_mode;
	uint32_t mode;
};

static const struct mkdir_options mkdir_defaults = {.mode = 0755};

static bool mkdir_option(void *ctx, int letter, const char *value)
{
	struct mkdir_options *options = ctx;

	if (letter == 'p') {
		options->parents = true;
		return true;
	}
	const mode_t mask = umask(0);

	umask(mask);
	options->has_mode = true;
	options->mode = S_IFDIR | 0777;
	return value_mode(value, &options->mode) ||
	       mode_change(value, mask, &options->mode) ||
	       value_refuse("an octal mode from 0 to 7777, or one such as "
			    "u=rwx,go=");
}

static enum rfs_err mkdir_one(struct cli *cli, const char *path,
			      const struct mkdir_options *options)
{
	const struct raftfs_new as = {.who = cli->who,
				      .mode = S_IFDIR | options->mode};
	struct handle made;
	struct place place;
	enum rfs_err err = place_open(cli->fs, path, PLACE_KEEP, &place);

	if (handle_is_open(&place.file) || err != RFS_ERR_OK)
		return err == RFS_ERR_OK ? RFS_ERR_EXIST : err;
	err = place.dir.ops->make(&place.dir, place.name, &as, NULL, &made);
	if (err != RFS_ERR_OK || !options->has_mode ||
	    (made.attr.mode & as.mode) == as.mode)
		return err;
	/* A default ACL has taken bits away. */
	const struct raftfs_attr wanted = {.mode = made.attr.mode | as.mode};

	return made.ops->set(&made, &wanted, RAFTFS_SET_MODE);
}

/* Each prefix in turn; those that are there already do not matter. */
static enum rfs_err mkdir_parents(struct cli *cli, const char *path,
				  const struct mkdir_options *options)
{
	struct place place;
	enum rfs_err err = RFS_ERR_OK;
	char *prefix = strdup(path);

	if (prefix == NULL)
		return RFS_ERR_NOMEM;
	for (char *at = prefix; err == RFS_ERR_OK && *at != '\0';) {
		at += strspn(at, "/");
		if (*at == '\0')
			break;
		at += strcspn(at, "/");
		const bool is_last = at[strspn(at, "/")] == '\0';
		char kept = *at;

		*at = '\0';
		err = place_open(cli->fs, prefix, PLACE_FOLLOW, &place);
		if (err == RFS_ERR_OK && !handle_is_open(&place.file))
			err = mkdir_one(cli, prefix,
					is_last ? options : &mkdir_defaults);
		else if (err == RFS_ERR_OK && !S_ISDIR(place.file.attr.mode))
			err = RFS_ERR_NOTDIR;
		/* Another client may have been quicker. */
		if (err == RFS_ERR_EXIST)
			err = RFS_ERR_OK;
		*at = kept;
	}
	free(prefix);
	return err;
}

int command_mkdir(struct cli *cli, int argc, char **argv)
{
	struct mkdir_options options = mkdir_defaults;
	int status =
		cli_options(cli, &argc, &argv, "pm:", mkdir_option, &options);

	if (status != CLI_OK)
		return status;
	if (argc == 0)
		return cli_usage("mkdir", "mkdir: PATH is missing");
	status = host_paths_open(cli, argv, argc);
	if (status != CLI_OK)
		return status;
	for (int i = 0; i < argc; i++) {
		enum rfs_err err =
			options.parents ? mkdir_parents(cli, argv[i], &options)
					: mkdir_one(cli, argv[i], &options);

		if (err != RFS_ERR_OK)
			status = cli_worst(status,
					   cli_fail_handle(argv[i], err));
	}
	return status;
}

/* --- mv --- */

struct move {
	uint32_t flags;
	void *names; /* tsearch(3): those that this command has made */
};

static bool move_option(void *ctx, int letter, const char *value)
{
	(void)value;
	((struct move *)ctx)->flags = letter == 'n' ? RENAME_NOREPLACE : 0;
	return true;
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* For a source that is no directory, "new/" does not name the file "new". */
static enum rfs_err check_slash(struct cli *cli, const char *to)
{
	const char *slash = strrchr(to, '/');

	if (slash == NULL || slash[1] != '\0')
		return RFS_ERR_OK;
	const enum rfs_err err = place_must_be_dir(cli->fs, to);

	return err == RFS_ERR_NOENT
		       ? handle_refuse(RFS_ERR_NOTDIR,
				       "the target ends with a slash, but is "
				       "not a directory")
		       : err;
}

static enum rfs_err move_one(struct cli *cli, const char *from, const char *to,
			     struct move *move)
{
	char new_name[RAFTFS_NAME_MAX + 1];
	struct place place;
	uint64_t new_parent;
	enum rfs_err err = place_open(cli->fs, from, PLACE_KEEP, &place);

	if (err == RFS_ERR_OK && !handle_is_open(&place.dir))
		err = RFS_ERR_INVALID;
	if (err == RFS_ERR_OK && handle_is_open(&place.file) &&
	    !S_ISDIR(place.file.attr.mode))
		err = check_slash(cli, to);
	if (err != RFS_ERR_OK)
		return err;
	err = place_find(cli->fs, from, to, &new_parent, new_name);
	if (err == RFS_ERR_NOENT)
		return handle_refuse(err, "%s: no such file or directory", to);
	if (err != RFS_ERR_OK)
		return err;
	if (tfind(new_name, &move->names, compare_names) != NULL)
		return handle_refuse(
			RFS_ERR_EXIST,
			"an earlier source was just moved to this name");
	err = raftfs_rename(cli->fs, cli->who, place.dir.attr.ino, place.name,
			    new_parent, new_name, move->flags);
	if (err == RFS_ERR_OK || err == RFS_ERR_UNKNOWN) {
		char *name = strdup(new_name);
		const bool is_noted =
			name != NULL &&
			tsearch(name, &move->names, compare_names) != NULL;

		CHECK(is_noted);
	}
	return handle_error_of_cluster(err);
}

static int must_be_dir(struct cli *cli, const char *path)
{
	const enum rfs_err err = place_must_be_dir(cli->fs, path);

	return err == RFS_ERR_OK ? CLI_OK : cli_fail_handle(path, err);
}

int command_mv(struct cli *cli, int argc, char **argv)
{
	struct move move = {0};
	int status = cli_options(cli, &argc, &argv, "fn", move_option, &move);

	if (status != CLI_OK)
		return status;
	if (argc < 2)
		return cli_usage("mv", "mv: two paths are needed");
	status = host_paths_open(cli, argv, argc);
	if (status == CLI_OK && argc > 2)
		status = must_be_dir(cli, argv[argc - 1]);
	if (status != CLI_OK)
		return status;
	for (int i = 0; i < argc - 1; i++) {
		enum rfs_err err =
			move_one(cli, argv[i], argv[argc - 1], &move);

		if (err != RFS_ERR_OK)
			status = cli_worst(status,
					   cli_fail_handle(argv[i], err));
	}
	tdestroy(move.names, free);
	return status;
}

/* --- ln --- */

static enum rfs_err link_one(struct cli *cli, const char *target,
			     const char *path, bool symbolic)
{
	const struct raftfs_new as = {.who = cli->who, .mode = 0777};
	char name[RAFTFS_NAME_MAX + 1];
	struct raftfs_attr made;
	struct place place;
	uint64_t parent;
	enum rfs_err err = place_find(cli->fs, target, path, &parent, name);

	if (err == RFS_ERR_OK)
		err = check_slash(cli, path);
	if (err != RFS_ERR_OK)
		return err;
	if (symbolic)
		return handle_error_of_cluster(raftfs_symlink(
			cli->fs, parent, name, target, &as, &made));
	err = place_open(cli->fs, target, PLACE_FOLLOW_SLASH, &place);
	if (err != RFS_ERR_OK)
		return err;
	if (!handle_is_open(&place.file))
		return handle_refuse(RFS_ERR_NOENT,
				     "%s: no such file or directory", target);
	return handle_error_of_cluster(raftfs_link(
		cli->fs, cli->who, place.file.attr.ino, parent, name, &made));
}

int command_ln(struct cli *cli, int argc, char **argv)
{
	bool symbolic = false;
	int status = cli_options(cli, &argc, &argv, "s", cli_flag, &symbolic);

	if (status != CLI_OK)
		return status;
	if (argc != 2)
		return cli_usage("ln", "ln: TARGET and PATH are needed");
	/* The target of a symbolic link is only text. */
	status = symbolic ? host_paths_open(cli, argv + 1, 1)
			  : host_paths_open(cli, argv, 2);
	if (status != CLI_OK)
		return status;
	enum rfs_err err = link_one(cli, argv[0], argv[1], symbolic);

	return err == RFS_ERR_OK ? CLI_OK : cli_fail_handle(argv[1], err);
}

/* --- df --- */

static bool note_undo_point(void *has_undo, const struct undo_point *point)
{
	(void)point;
	*(bool *)has_undo = true;
	return false;
}

static void print_kept(struct raftfs *fs, const struct raftfs_history *history)
{
	bool has_undo = false;
	char kept[24];

	if (history->kept_bytes > 0)
		(void)!undo_points_list(fs, note_undo_point, &has_undo);
	if (history->snapshots || history->window_ns || history->kept_bytes)
		printf("%s of data is kept only for %" PRIu64
		       " snapshot%s%s%s\n",
		       units_format_size(history->kept_bytes, kept,
					 sizeof(kept)),
		       history->snapshots, history->snapshots == 1 ? "" : "s",
		       history->window_ns ? " and the window" : "",
		       has_undo
			       ? ", and to undo restores (snapshot list --undo)"
			       : "");
}

/* NULL: that node does not have two disks. */
static const DistributedFs__ChunkDiskStatus *
two_disks_of(const struct collect_node *node)
{
	const DistributedFs__StorageStatus *storage = collect_storage(node);

	return storage != NULL && capacity_has_two_disks(storage)
		       ? storage->chunk_disk
		       : NULL;
}

static void print_short_disk(const struct collect_node *node)
{
	const DistributedFs__ChunkDiskStatus *disks = two_disks_of(node);
	const DistributedFs__StorageStatus *storage = collect_storage(node);
	char small[24], large[24];

	if (storage != NULL && roles_lacks_chunk_disk(storage))
		printf("%s: chunk_dir %s is out of use; see raftfs status\n",
		       collect_name(node), storage->chunk_disk->dir);
	if (disks == NULL)
		return;
	const bool is_data_dir = capacity_data_dir_is_short(disks);

	printf("%s: %s %s is the fuller disk; room for %s in data_dir, %s in "
	       "chunk_dir\n",
	       collect_name(node), is_data_dir ? "data_dir" : "chunk_dir",
	       is_data_dir ? disks->data_dir : disks->dir,
	       units_format_size(disks->data_dir_room_bytes, small,
				 sizeof(small)),
	       units_format_size(disks->room_bytes, large, sizeof(large)));
}

static void print_disks_json(struct json *json,
			     const struct collect_nodes *nodes)
{
	bool is_open = false;

	for (size_t i = 0; i < nodes->count; i++) {
		const DistributedFs__ChunkDiskStatus *disks =
			two_disks_of(&nodes->node[i]);

		if (disks == NULL)
			continue;
		if (!is_open)
			json_open(json, "disks", '[');
		is_open = true;
		json_open(json, NULL, '{');
		json_text(json, "node", collect_name(&nodes->node[i]));
		json_text(json, "fuller",
			  capacity_data_dir_is_short(disks) ? "data_dir"
							    : "chunk_dir");
		json_uint(json, "data_dir_available_bytes",
			  disks->data_dir_room_bytes);
		json_uint(json, "chunk_dir_available_bytes", disks->room_bytes);
		json_close(json, '}');
	}
	if (is_open)
		json_close(json, ']');
}

/* `objects` is NULL without an object store. */
static void print_df_json(const struct raftfs_space *space,
			  const struct raftfs_history *history,
			  const struct raftfs_objects *objects,
			  const struct roles_witnesses *witnesses,
			  const struct collect_nodes *nodes)
{
	struct json json;

	json_init(&json, stdout);
	json_open(&json, NULL, '{');
	json_uint(&json, "total_bytes", space->total_bytes);
	json_uint(&json, "free_bytes", space->free_bytes);
	json_uint(&json, "files", space->files);
	json_uint(&json, "snapshot_bytes", history->kept_bytes);
	if (objects != NULL) {
		json_uint(&json, "stored_bytes", objects->stored_bytes);
		json_uint(&json, "cached_bytes", objects->cached_bytes);
		json_uint(&json, "waiting_bytes", objects->waiting_bytes);
	}
	verdict_json_witnesses(&json, witnesses);
	print_disks_json(&json, nodes);
	json_close(&json, '}');
}

/* Sizes always have units; -h is accepted because people type it. */
int command_df(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"human-readable", no_argument, NULL, 'h'},
		{"help", no_argument, NULL, CLI_HELP},
		{NULL, 0, NULL, 0},
	};
	struct raftfs_attr attr = {.ino = 0};
	struct raftfs_history history = {.snapshots = 0};
	struct raftfs_space space;
	uint64_t free_files;
	struct raftfs_objects objects;
	char total[24], free_text[24], used[24], places[STORE_TEXT_MAX];
	struct roles_witnesses witnesses;
	struct collect_nodes nodes;
	char text[ROLES_TEXT_BYTES];
	bool human;
	int status = cli_long_options(cli, "df", &argc, &argv, "h", longs,
				      cli_flag, &human);

	if (status != CLI_OK)
		return status;
	if (argc > 1)
		return cli_usage("df", "df: one path at most");
	status = cli_open(cli);
	if (status != CLI_OK)
		return status;
	enum rfs_err err = RFS_ERR_OK;

	if (argc == 1)
		err = raftfs_walk(cli->fs, argv[0], true, &attr);
	if (err == RFS_ERR_OK)
		err = raftfs_statfs_at(cli->fs, attr.ino, &space, &free_files);
	if (err != RFS_ERR_OK)
		return cli_fail(argc == 1 ? argv[0] : "df", err);
	err = raftfs_history(cli->fs, &history);
	/* Remote clients are not told. */
	if (err != RFS_ERR_OK && err != RFS_ERR_PERM)
		return cli_fail("df", err);
	uint64_t used_bytes = space.total_bytes > space.free_bytes
				      ? space.total_bytes - space.free_bytes
				      : 0;

	err = raftfs_objects(cli->fs, &objects);
	if (err != RFS_ERR_OK && err != RFS_ERR_NOTSUP)
		return cli_fail("df", err);
	/* Only a user of the control sockets learns of single nodes. They are
	 * asked only where it matters, because a silent one delays the answer.
	 */
	if (!target_has_special_disks(cli) ||
	    !target_try_cluster(cli, 0, &nodes))
		nodes = (struct collect_nodes){.count = 0};
	roles_find_witnesses(&nodes, &witnesses);
	if (cli->json) {
		print_df_json(&space, &history,
			      err == RFS_ERR_OK ? &objects : NULL, &witnesses,
			      &nodes);
		collect_nodes_free(&nodes);
		return CLI_OK;
	}
	printf("%s total, %s used, %s free, %" PRIu64 " files\n",
	       units_format_size(space.total_bytes, total, sizeof(total)),
	       units_format_size(used_bytes, used, sizeof(used)),
	       units_format_size(space.free_bytes, free_text,
				 sizeof(free_text)),
	       space.files);
	print_kept(cli->fs, &history);
	for (size_t i = 0; i < nodes.count; i++)
		print_short_disk(&nodes.node[i]);
	collect_nodes_free(&nodes);
	if (witnesses.count > 0)
		puts(roles_text(&witnesses, "\n", text));
	if (err == RFS_ERR_OK)
		printf("objects: %s\n",
		       store_text(objects.stored_bytes, objects.cached_bytes,
				  objects.waiting_bytes, places));
	return CLI_OK;
}
