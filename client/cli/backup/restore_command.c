/* raftfs restore: its options, and the choice of a chain of backups. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_below.h"
#include "client/cli/backup/backup_clients.h"
#include "client/cli/backup/backup_damage.h"
#include "client/cli/backup/backup_list.h"
#include "client/cli/backup/backup_schedule.h"
#include "client/cli/backup/backup_stream.h"
#include "client/cli/backup/restore.h"
#include "client/cli/backup/restore_target.h"
#include "client/cli/files/host_paths.h"
#include "client/lib/when.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/units.h"

struct options {
	struct restore_order order;
	bool omits_clients;
};

static bool take_option(void *ctx, int letter, const char *value)
{
	struct options *options = ctx;
	struct restore_order *order = &options->order;

	if (letter == 'N')
		options->omits_clients = true;
	else if (letter == 'm')
		order->adds_missing = true;
	else if (letter == 'I')
		order->into = value;
	else
		order->only[order->only_count++] = (char *)value;
	return letter != 'o' || value[0] != '\0';
}

/* --- one chain --- */

static void choose_clients(const struct cli *cli, const struct options *options,
			   struct manifest_settings *settings)
{
	if (options->omits_clients) {
		backup_clients_name("left out by --no-clients", settings);
		settings->client_count = 0;
	} else if (cli->is_dry && options->order.into == NULL) {
		backup_clients_name("would admit", settings);
	}
}

static int restore_set(struct cli *cli, struct backup_set *set,
		       const struct options *options)
{
	struct restore_part part;
	int status = restore_part_load(set, &options->order, &part)
			     ? cli_open(cli)
			     : CLI_FAILED;

	if (status == CLI_OK) {
		choose_clients(cli, options,
			       &set->manifests[set->count - 1].head.settings);
		status = restore_run(cli, set, &part);
	}
	restore_part_free(&part);
	return status;
}

/* `last` is an item of the list. */
static void say_whole_one(const struct backup_list *list,
			  const struct backup_list_item *last)
{
	if (last > list->items)
		fprintf(stderr,
			"restore: looking for an older backup that is whole\n");
	for (size_t i = (size_t)(last - list->items); i-- > 0;) {
		if (!backup_list_verify_contents(&list->items[i]))
			continue;
		backup_say("restore", list->items[i].path,
			   "older, but whole; --at with this name, and --only "
			   "PATH or --into DIR, gives its files");
		return;
	}
	backup_say("restore", last->path, "no older backup is whole");
}

static int restore_files(struct cli *cli, char **paths, size_t count,
			 const struct options *options, bool *has_loss)
{
	struct backup_set set = {.count = 0};
	int status = CLI_FAILED;

	if (backup_set_open_damaged(&set, paths, count) &&
	    backup_set_is_chain(&set))
		status = restore_set(cli, &set, options);
	if (has_loss != NULL)
		*has_loss = set.count > 0 && backup_in_has_loss(set.files[0]);
	backup_set_free(&set);
	return status;
}

static int restore_item(struct cli *cli, const struct backup_list *list,
			const struct backup_list_item *last,
			const struct options *options)
{
	size_t count;
	char **paths = backup_list_chain(last, &count);
	struct options chosen = *options;
	bool has_loss;

	chosen.order.backups = list;
	fprintf(stderr, "restore: from %s\n", last->path);
	const int status = restore_files(cli, paths, count, &chosen, &has_loss);

	if (has_loss)
		say_whole_one(list, last);
	free(paths);
	return status;
}

/* --- the choice --- */

/* A whole second includes all of it, because `backup list` shows no more. */
static bool parse_time(const char *text, int64_t *until_ns)
{
	struct when when;

	if (when_parse(text, &when) != RFS_ERR_OK)
		return false;
	*until_ns = when.relative ? clock_wall_ns() + when.ns : when.ns;
	if (*until_ns % NS_PER_SEC == 0)
		*until_ns = units_add_sat(*until_ns, NS_PER_SEC - 1);
	return true;
}

static bool is_of_one_cluster(const struct backup_list *list)
{
	const char *cluster = NULL;

	for (size_t i = 0; i < list->count; i++) {
		const struct manifest_head *head = &list->items[i].head;

		if (head->index == 0)
			continue;
		if (cluster != NULL &&
		    !backup_list_relates(list, cluster, head->cluster)) {
			fprintf(stderr,
				"raftfs: restore: there are backups of the "
				"clusters "
				"\"%s\" and \"%s\"; choose one with --at "
				"FILE\n",
				cluster, head->cluster);
			return false;
		}
		cluster = head->cluster;
	}
	return true;
}

static bool has_indexes(const struct backup_list_item *item)
{
	bool has_all = backup_list_has_heads(item);

	for (; has_all && item != NULL; item = item->base)
		has_all = backup_file_has_index(item->path);
	return has_all;
}

/* Damaged data is no reason to take an older backup. That would cost the newest
 * state of all other files. */
static struct backup_list_item *choose(const struct backup_list *list,
				       int64_t until_ns)
{
	for (size_t i = list->count; i-- > 0;)
		if (list->items[i].head.ts_ns <= until_ns &&
		    has_indexes(&list->items[i]))
			return &list->items[i];
	return NULL;
}

static int say_skipped(const struct backup_list *list,
		       const struct backup_list_item *chosen, int64_t until_ns)
{
	int status = CLI_OK;

	for (const struct backup_list_item *item = chosen + 1;
	     item < list->items + list->count; item++) {
		if (item->head.ts_ns > until_ns || backup_list_is_foreign(item))
			continue;
		backup_say("restore", item->path,
			   "newer, but NOT RESTORED: a file of its chain is "
			   "missing, or its index cannot be read");
		status = CLI_FAILED;
	}
	return status;
}

static int restore_chosen(struct cli *cli, const struct backup_list *list,
			  const struct options *options)
{
	int64_t until_ns = INT64_MAX;

	for (size_t i = 0; cli->at != NULL && i < list->count; i++)
		if (strcmp(cli->at, list->items[i].name) == 0 ||
		    strcmp(cli->at, list->items[i].path) == 0)
			return restore_item(cli, list, &list->items[i],
					    options);
	if (cli->at != NULL && strstr(cli->at, ".tar") != NULL) {
		backup_say("restore", cli->at,
			   "no backup has this name; it may have expired, see: "
			   "raftfs backup list");
		return CLI_USAGE;
	}
	if (cli->at != NULL && !parse_time(cli->at, &until_ns))
		return cli_usage("restore",
				 "restore: --at %s: expected the name of a "
				 "backup, or %s",
				 cli->at, WHEN_FORMS);
	if (!is_of_one_cluster(list) || backup_below_is_newer(list, until_ns))
		return CLI_FAILED;
	/* The choice reads indexes, so a wrong target is reported first. */
	const struct restore_order *order = &options->order;
	const int status =
		order->only_count > 0 || order->adds_missing
			? CLI_OK
			: restore_target_probe(cli,
					       order->into ? order->into : "/");

	if (status != CLI_OK)
		return status;
	const struct backup_list_item *chosen = choose(list, until_ns);

	if (chosen == NULL) {
		fprintf(stderr,
			"raftfs: restore: found no backup%s that can be "
			"restored; "
			"see: raftfs backup list DIR\n",
			cli->at != NULL ? " up to that time" : "");
		return CLI_FAILED;
	}
	if (backup_list_has_packed(list, chosen, until_ns))
		return CLI_FAILED;
	const int result = restore_item(cli, list, chosen, options);

	return cli_worst(result, say_skipped(list, chosen, until_ns));
}

static int say_incomplete(const char *path)
{
	backup_say("restore", path,
		   "newer, but NOT RESTORED: it lacks unreadable files; for "
		   "its versions of all files, use --at " BACKUP_LIST_INCOMPLETE
		   " with --into NEW-DIR; for the files that only it has, add: "
		   "--missing --at " BACKUP_LIST_INCOMPLETE);
	return CLI_FAILED;
}

/* Do the heads say that these files are one chain, in this order? */
static bool is_one_chain(char **paths, size_t count)
{
	struct manifest_head head = {.index = 0};

	for (size_t i = 0; i < count; i++) {
		const uint64_t index = head.index;

		if (!backup_head_of(paths[i], &head) || head.since != index)
			return false;
	}
	return true;
}

/* Files that a person has named and ordered leave no choice. */
static bool needs_choice(char **paths, size_t count)
{
	bool has_scheduled = false;
	struct stat file;

	for (size_t i = 0; i < count; i++) {
		if (stat(backup_stream_path(paths[i]), &file) == 0 &&
		    S_ISDIR(file.st_mode))
			return true;
		has_scheduled |= backup_list_is_scheduled(paths[i]);
	}
	return has_scheduled && count > 1 && !is_one_chain(paths, count);
}

static int restore_operands(struct cli *cli, char **paths, size_t count,
			    const struct options *options)
{
	struct backup_list list;

	if (cli->at == NULL && !needs_choice(paths, count))
		return restore_files(cli, paths, count, options, NULL);
	const enum backup_list_scope scope =
		cli->at != NULL && backup_list_is_apart(cli->at)
			? BACKUP_LIST_WITH_INCOMPLETE
			: BACKUP_LIST_ALL;
	int status = backup_list_read(&list, paths, count, scope)
			     ? restore_chosen(cli, &list, options)
			     : CLI_FAILED;

	if (list.incomplete != NULL && cli->at == NULL)
		status = cli_worst(status, say_incomplete(list.incomplete));
	backup_list_free(&list);
	return status;
}

/* order->only has room for one more. */
static int check_paths(struct cli *cli, const struct restore_order *order)
{
	if (order->into == NULL && order->only_count == 0)
		return CLI_OK;
	order->only[order->only_count] = (char *)order->into;
	return host_paths_open(cli, order->only, (int)order->only_count + 1);
}

/* "--only A B" is a likely slip, since no operand is needed. */
static void explain_operands(char **paths, size_t count,
			     const struct restore_order *order)
{
	struct stat file;

	for (size_t i = 0; order->only_count > 0 && i < count; i++)
		if (stat(backup_stream_path(paths[i]), &file) != 0 &&
		    errno == ENOENT) {
			backup_say(
				"restore", paths[i],
				"taken as the name of a backup; each path to "
				"restore needs its own --only");
			return;
		}
}

static int parse_and_restore(struct cli *cli, int argc, char **argv,
			     struct options *options)
{
	static const struct option longs[] = {
		{"into", required_argument, NULL, 'I'},
		{"dry-run", no_argument, NULL, '%'},
		{"only", required_argument, NULL, 'o'},
		{"missing", no_argument, NULL, 'm'},
		{"no-clients", no_argument, NULL, 'N'},
		{"at", required_argument, NULL, '@'},
		{"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0},
	};
	char dir[SCHEDULES_DIR_MAX];
	char *scheduled[] = {dir};
	int status = cli_long_options(cli, "restore", &argc, &argv,
				      "hI:", longs, take_option, options);

	if (status == CLI_OK && argc == 0) {
		status = backup_schedule_find_directory(cli, "restore", dir);
		argc = 1;
		argv = scheduled;
	}
	if (status == CLI_OK)
		status = check_paths(cli, &options->order);
	if (status != CLI_OK)
		return status;
	if (!backup_in_take_streams(argv, (size_t)argc))
		return CLI_FAILED;
	if (cli->is_dry)
		backup_damage_leave_marks();
	argc = (int)backup_index_filter(argv, (size_t)argc);
	status = restore_operands(cli, argv, (size_t)argc, options);
	if (status != CLI_OK)
		explain_operands(argv, (size_t)argc, &options->order);
	return status;
}

int command_restore(struct cli *cli, int argc, char **argv)
{
	struct options options = {
		.order.only = calloc((size_t)argc + 1, sizeof(char *))};

	CHECK(options.order.only != NULL);
	const int status = parse_and_restore(cli, argc, argv, &options);

	free(options.order.only);
	backup_schedule_review(cli);
	return status;
}
