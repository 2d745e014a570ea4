/* raftfs snapshot: make, list, remove and restore snapshots; set the window. */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/files/at.h"
#include "client/cli/files/forget.h"
#include "client/cli/question.h"
#include "common/os/clock.h"
#include "common/output/json.h"
#include "client/lib/snapshot.h"
#include "client/lib/undo_points.h"
#include "client/tree/place.h"
#include "common/output/quote.h"
#include "client/cli/files/rollback.h"
#include "client/cli/files/snapshot_schedule.h"
#include "client/cli/files/host_paths.h"
#include "client/cli/who/inquiry.h"
#include "common/output/show.h"
#include "common/units.h"
#include "common/value.h"

#define COUNT_WAIT_NS NS_PER_SEC

struct options {
	bool is_long;
	const char *to;
	bool keep;
	int64_t step_ns;
	bool lists_undo;
	struct rollback_undo undo;
};

static void print_size(struct cli *cli, struct json *json,
		       const struct snapshot_size *size)
{
	char text[1 + SHOW_SIZE_BYTES] = "~";

	if (!cli->json) {
		show_size(size->frees_bytes, true, text + !size->is_exact);
		printf("frees %-6s ", size->is_known ? text : "?");
		return;
	}
	json_real(json, "frees_bytes",
		  size->is_known ? (double)size->frees_bytes : (double)NAN, 0);
	json_bool(json, "frees_exact", size->is_exact);
}

/* size may be NULL. Only an undo point has an end_ns. */
static void print_snapshot(struct cli *cli, struct json *json,
			   const struct raftfs_snapshot *snapshot,
			   const struct snapshot_size *size, int64_t end_ns,
			   const char *unsent)
{
	char time[SHOW_TIME_BYTES];

	if (cli->json) {
		json_open(json, NULL, '{');
		json_text(json, "name", snapshot->name);
		json_int(json, "time_ns", snapshot->ts_ns);
		json_uint(json, "index", snapshot->index);
		if (end_ns != 0)
			json_int(json, "end_ns", end_ns);
		if (size != NULL)
			print_size(cli, json, size);
		if (unsent[0] != '\0')
			json_text(json, "may_lack_changes_of", unsent);
		json_close(json, '}');
		return;
	}
	printf("%s  index %-10" PRIu64 " ", show_time(snapshot->ts_ns, time),
	       snapshot->index);
	if (size != NULL)
		print_size(cli, json, size);
	if (end_ns != 0)
		printf("until %.*s  ", SHOW_SECONDS_LENGTH,
		       show_time(end_ns, time));
	quote_print(stdout, snapshot->name);
	printf("\n");
}

static int create(struct cli *cli, char **operands,
		  const struct options *options)
{
	struct raftfs_snapshot snapshot;
	char unsent[CLI_UNSENT_BYTES];
	struct json json;

	(void)options;
	if (snapshot_schedule_owns(operands[0]))
		return cli_usage("snapshot",
				 "snapshot create: %s: the schedule removes "
				 "snapshots with such names; choose another",
				 operands[0]);
	enum rfs_err err = raftfs_snapshot_create(cli->fs, operands[0]);

	if (err == RFS_ERR_OK) {
		snprintf(unsent, sizeof(unsent), "%s", raftfs_reason());
		inquiry_warn_of_unsent(cli->fs, operands[0], unsent);
		err = raftfs_snapshot_find(cli->fs, operands[0], &snapshot);
	}
	if (err != RFS_ERR_OK)
		return cli_fail(operands[0], err);
	json_init(&json, stdout);
	print_snapshot(cli, &json, &snapshot, NULL, 0, unsent);
	return CLI_OK;
}

static void explain_old_sizes(int64_t counted_ns)
{
	char time[SHOW_TIME_BYTES];

	fflush(stdout);
	fputs("raftfs: snapshot: the node still counts what each would free; "
	      "ask again later\n",
	      stderr);
	if (counted_ns != 0)
		fprintf(stderr, "raftfs: snapshot: sizes with ~ are of %.*s\n",
			SHOW_SECONDS_LENGTH, show_time(counted_ns, time));
}

struct point_printer {
	struct cli *cli;
	struct json *json;
	bool is_counting;
};

static bool print_point(void *ctx, const struct undo_point *point)
{
	const struct point_printer *printer = ctx;
	struct raftfs_snapshot moment = {.ts_ns = point->time_ns,
					 .index = point->index};
	struct snapshot_size size = point->size;

	size.is_exact &= !printer->is_counting;
	snprintf(moment.name, sizeof(moment.name), "%s", point->name);
	print_snapshot(printer->cli, printer->json, &moment, &size,
		       point->end_ns, "");
	return true;
}

/* Scripts take the name as the sixth word or as the last one, so a pipe gets no
 * further column and no undo points by default. */
static int list(struct cli *cli, char **operands, const struct options *options)
{
	const bool is_long =
		options->is_long || cli->json || isatty(STDOUT_FILENO);
	struct snapshot_list all;
	struct json json;
	enum rfs_err err =
		snapshot_list_get(cli->fs, is_long ? COUNT_WAIT_NS : 0, &all);

	(void)operands;
	if (err != RFS_ERR_OK)
		return cli_fail("snapshot", err);
	json_init(&json, stdout);
	if (cli->json)
		json_open(&json, NULL, '[');
	for (size_t i = 0; i < all.count; i++)
		print_snapshot(cli, &json, &all.snapshots[i],
			       is_long ? &all.sizes[i] : NULL, 0, "");
	if (cli->json ? options->is_long : is_long)
		err = undo_points_list(
			cli->fs, print_point,
			&(struct point_printer){cli, &json, all.is_counting});
	if (cli->json)
		json_close(&json, ']');
	else if (all.is_counting)
		explain_old_sizes(all.counted_ns);
	snapshot_list_free(&all);
	return err == RFS_ERR_OK ? CLI_OK : cli_fail("snapshot", err);
}

static enum rfs_err remove_one(struct cli *cli, const char *name)
{
	struct raftfs_snapshot found;

	if (!cli->is_dry)
		return raftfs_snapshot_remove(cli->fs, name);
	enum rfs_err err = raftfs_snapshot_find(cli->fs, name, &found);

	if (err == RFS_ERR_OK && strcmp(found.name, name) != 0)
		err = RFS_ERR_NOENT; /* it is a time */
	if (err == RFS_ERR_OK)
		cli_skips(cli, "remove", name);
	return err;
}

static int remove_each(struct cli *cli, char **operands,
		       const struct options *options)
{
	int status = CLI_OK;

	(void)options;
	for (; *operands != NULL; operands++) {
		enum rfs_err err = remove_one(cli, *operands);

		if (err != RFS_ERR_OK)
			status = cli_worst(status, cli_fail(*operands, err));
	}
	return status;
}

static int restore(struct cli *cli, char **operands,
		   const struct options *options)
{
	static char root[] = "/";
	char *path = operands[1] != NULL ? operands[1] : root;
	struct rollback_order order = {
		.keeps_new = options->keep,
		.must_be_new = options->to != NULL,
		.undo = options->undo,
	};
	struct place source;

	/* An unset variable of a script must not mean the whole tree. */
	if (path[0] == '\0')
		return cli_usage("snapshot", "snapshot restore: PATH is empty");
	/* A slash at its end would ask for a directory, then and now. */
	for (size_t end = strlen(path) - 1; end > 0 && path[end] == '/'; end--)
		path[end] = '\0';
	if (undo_point_is_name(operands[0]))
		order.undo.source = operands[0];
	/* A person can decide; a script must go on working. */
	order.undo.is_required |= isatty(STDIN_FILENO) && isatty(STDERR_FILENO);
	char *given[] = {operands[1], (char *)options->to};
	int status = host_paths_convert(cli, given, 2, HOST_PATHS_RESTORE);

	path = given[0] != NULL ? given[0] : root;
	order.path = given[1] != NULL ? given[1] : path;
	if (status == CLI_OK)
		status = at_enter(cli, operands[0]);
	if (status != CLI_OK)
		return status;
	enum rfs_err err = place_open(cli->fs, path, PLACE_KEEP, &source);

	if (err == RFS_ERR_OK && !handle_is_open(&source.file))
		err = RFS_ERR_NOENT;
	if (err != RFS_ERR_OK)
		return cli_fail_handle(path, err);
	/* The user may be in an overlay on a mount, or in an export of one. */
	if (path[0] == '.' && path[strspn(path, "./")] == '\0')
		fprintf(stderr, "raftfs: warning: %s means the whole tree\n",
			path);
	order.source = source.file;
	order.source_dir = source.dir;
	if (!cli->is_dry)
		snapshot_window_pin(cli->fs, order.source.attr.ino, false);
	raftfs_set_root(cli->fs, RAFTFS_ROOT_INO);
	if (operands[1] == NULL && options->to == NULL)
		status = rollback_ask(cli, &order);
	return status == CLI_OK ? rollback_run(cli, &order) : status;
}

/* As it would be typed: "36h". */
static const char *format_length(int64_t ns, char *text, size_t bytes)
{
	static const char *const units[] = {"1d", "1h", "1min", "1s", "1ms"};
	int64_t unit_ns;

	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
		if (units_parse_duration(units[i], &unit_ns) == RFS_ERR_OK &&
		    ns % unit_ns == 0) {
			snprintf(text, bytes, "%" PRId64 "%s", ns / unit_ns,
				 units[i] + 1);
			return text;
		}
	return units_format_duration(ns, text, bytes);
}

static void print_default(const struct snapshot_window *window)
{
	char kept[SHOW_SIZE_BYTES], limit[SHOW_SIZE_BYTES];

	show_size(window->bytes, true, kept);
	show_size(window->limit_bytes, true, limit);
	printf("it is the default window, which gives way when room is short; "
	       "it keeps %s%s%s\n",
	       kept, window->limit_bytes != 0 ? " of at most " : "",
	       window->limit_bytes != 0 ? limit : "");
}

static void print_window(struct cli *cli, const struct snapshot_window *window)
{
	const struct raftfs_history *history = &window->history;
	char length[24], step[24], oldest[SHOW_TIME_BYTES];
	struct json json;

	if (cli->json) {
		json_init(&json, stdout);
		json_open(&json, NULL, '{');
		json_int(&json, "window_ns", history->window_ns);
		json_int(&json, "step_ns", history->step_ns);
		json_int(&json, "oldest_ns", history->oldest_ns);
		json_bool(&json, "default", window->is_default);
		json_uint(&json, "bytes", window->bytes);
		json_uint(&json, "limit_bytes", window->limit_bytes);
		json_close(&json, '}');
	} else if (history->window_ns == 0) {
		printf("no window\n");
	} else {
		printf("window of %s in steps of %s; it begins at %s\n",
		       format_length(history->window_ns, length,
				     sizeof(length)),
		       format_length(history->step_ns, step, sizeof(step)),
		       show_time(history->oldest_ns, oldest));
		if (window->is_default)
			print_default(window);
	}
}

/* A shorter window drops earlier trees, and a longer one brings none back. */
static int ask_before_loss(struct cli *cli, int64_t window_ns)
{
	struct raftfs_history history;
	char oldest[SHOW_TIME_BYTES], length[24];

	if (!question_is_possible(cli))
		return CLI_OK;
	const enum rfs_err err = raftfs_history(cli->fs, &history);

	if (err != RFS_ERR_OK)
		return cli_fail("window", err);
	if (window_ns >= history.window_ns)
		return CLI_OK;
	show_time(history.oldest_ns, oldest);
	if (window_ns == 0)
		return question_ask(cli,
				    "end the window, and lose all its earlier "
				    "trees since %.*s? Snapshots stay.",
				    SHOW_SECONDS_LENGTH, oldest);
	if (clock_wall_ns() - history.oldest_ns <= window_ns)
		return CLI_OK;
	return question_ask(
		cli,
		"the window begins at %.*s; lose its trees that are "
		"older than %s? Snapshots stay.",
		SHOW_SECONDS_LENGTH, oldest,
		format_length(window_ns, length, sizeof(length)));
}

static int parse_length(const char *text, int64_t *window_ns)
{
	/* A window that is too short drops the earlier trees. */
	if (strcmp(text + strspn(text, "0123456789. "), "m") == 0)
		return cli_usage("snapshot",
				 "snapshot window: %s: write min for "
				 "minutes, or give months in days",
				 text);
	*window_ns = 0;
	if (strcasecmp(text, "off") != 0 &&
	    !value_duration(text, 0, VALUE_DURATION_MAX_NS, window_ns))
		return cli_usage("snapshot",
				 "snapshot window: %s: not a length of time; "
				 "expected off, default, or %s",
				 text, value_expected());
	return CLI_OK;
}

/* Reads what follows "default": LENGTH and bytes=SIZE, each at most once. */
static int parse_default(char **words, int64_t *window_ns,
			 uint64_t *limit_bytes)
{
	static const char key[] = "bytes=";
	bool has_length = false;
	int status = CLI_OK;

	*window_ns = SNAPSHOT_DEFAULT_WINDOW_NS;
	for (; *words != NULL && status == CLI_OK; words++) {
		const bool is_limit = strncmp(*words, key, strlen(key)) == 0;

		if (is_limit ? *limit_bytes != 0 : has_length)
			return cli_usage(
				"snapshot",
				"snapshot window default: %s: give "
				"one LENGTH and one bytes=SIZE at most",
				*words);
		has_length |= !is_limit;
		if (!is_limit)
			status = parse_length(*words, window_ns);
		else if (!value_size(*words + strlen(key), MIB, INT64_MAX,
				     limit_bytes))
			return cli_usage("snapshot",
					 "snapshot window default: %s: "
					 "expected %s",
					 *words, value_expected());
	}
	return status == CLI_OK && *window_ns == 0
		       ? cli_usage("snapshot",
				   "snapshot window default: LENGTH "
				   "is 0; to end the window, say: "
				   "snapshot window off")
		       : status;
}

static int set_window(struct cli *cli, char **operands, int64_t step_ns)
{
	const bool is_default = strcasecmp(operands[0], "default") == 0;
	uint64_t limit_bytes = 0;
	int64_t window_ns = 0;

	if (!is_default && operands[1] != NULL)
		return cli_usage("snapshot",
				 "snapshot window: %s: only \"default\" takes "
				 "further operands",
				 operands[1]);
	int status = is_default ? parse_default(operands + 1, &window_ns,
						&limit_bytes)
				: parse_length(operands[0], &window_ns);

	if (step_ns == 0)
		step_ns = is_default ? SNAPSHOT_DEFAULT_STEP_NS : NS_PER_SEC;
	if (status == CLI_OK)
		status = ask_before_loss(cli, window_ns);
	if (status != CLI_OK)
		return status;
	const enum rfs_err err =
		is_default ? snapshot_window_set_default(cli->fs, window_ns,
							 step_ns, limit_bytes)
			   : raftfs_set_window(cli->fs, window_ns, step_ns);

	return err == RFS_ERR_OK ? CLI_OK : cli_fail("window", err);
}

static int window(struct cli *cli, char **operands,
		  const struct options *options)
{
	struct snapshot_window shown;

	if (operands[0] == NULL && options->step_ns != 0)
		return cli_usage("snapshot",
				 "snapshot window: LENGTH is missing");
	const int status = operands[0]
				   ? set_window(cli, operands, options->step_ns)
				   : CLI_OK;

	if (status != CLI_OK)
		return status;
	const enum rfs_err err = snapshot_window_get(cli->fs, &shown);

	if (err != RFS_ERR_OK)
		return cli_fail("window", err);
	print_window(cli, &shown);
	return CLI_OK;
}

static int forget(struct cli *cli, char **operands,
		  const struct options *options)
{
	(void)operands;
	(void)options;
	return forget_run(cli);
}

static int schedule(struct cli *cli, char **operands,
		    const struct options *options)
{
	(void)options;
	return snapshot_schedule_set(cli, operands);
}

static int run(struct cli *cli, char **operands, const struct options *options)
{
	(void)operands;
	(void)options;
	return snapshot_schedule_run(cli);
}

static const struct verb {
	const char *name;
	/* The operands end with NULL. */
	int (*run)(struct cli *cli, char **operands,
		   const struct options *options);
	int operands_min, operands_max;
} verbs[] = {
	{"list", list, 0, 0},
	{"create", create, 1, 1},
	{"remove", remove_each, 1, INT32_MAX},
	{"restore", restore, 1, 2},
	{"window", window, 0, 3},
	{"forget", forget, 0, 0},
	{"schedule", schedule, 0, SCHEDULE_KINDS},
	{"run", run, 0, 0},
};

static const struct verb *find_verb(const char *name)
{
	for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++)
		if (strcmp(verbs[i].name, name) == 0)
			return &verbs[i];
	return NULL;
}

static bool take_option(void *ctx, int letter, const char *value)
{
	struct options *options = ctx;

	if (letter == 's')
		return value_duration(value, 1, VALUE_DURATION_MAX_NS,
				      &options->step_ns);
	if (letter == 'U') {
		options->undo.is_required = true;
		return value_duration(value, 0, VALUE_DURATION_MAX_NS,
				      &options->undo.life_ns);
	}
	if (letter == 't')
		options->to = value;
	else if (letter == 'l')
		options->is_long = true;
	else if (letter == 'u')
		options->lists_undo = true;
	else
		options->keep = true;
	return true;
}

static bool takes_options(const struct verb *verb, const struct cli *cli,
			  const struct options *options)
{
	if (verb->run != restore &&
	    (options->to != NULL || options->keep || options->undo.is_required))
		return false;
	if (cli->is_dry && (verb->run == list || verb->run == create ||
			    verb->run == window || verb->run == forget))
		return false;
	return (options->step_ns == 0 || verb->run == window) &&
	       (!(options->lists_undo || options->is_long) ||
		verb->run == list);
}

int command_snapshot(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"help", no_argument, NULL, 'h'},
		{"long", no_argument, NULL, 'l'},
		{"keep", no_argument, NULL, 'k'},
		{"to", required_argument, NULL, 't'},
		{"dry-run", no_argument, NULL, '%'},
		{"undo", no_argument, NULL, 'u'},
		{"undo-for", required_argument, NULL, 'U'},
		{"step", required_argument, NULL, 's'},
		{NULL, 0, NULL, 0},
	};
	struct options options = {.undo.life_ns = UNDO_POINT_LIFE_NS};
	int status = cli_long_options(cli, "snapshot", &argc, &argv, "hl",
				      longs, take_option, &options);

	if (status != CLI_OK)
		return status;
	const struct verb *verb = find_verb(argc > 0 ? *argv++ : "list");
	const int count = argc > 0 ? argc - 1 : 0;

	if (verb == NULL)
		return cli_usage("snapshot", "snapshot: there is no \"%s\"",
				 argv[-1]);
	if (count < verb->operands_min || count > verb->operands_max)
		return cli_usage("snapshot", "snapshot %s: %s", verb->name,
				 count == 0 ? "NAME is missing"
					    : "too many operands");
	if (!takes_options(verb, cli, &options))
		return cli_usage("snapshot",
				 "snapshot %s does not take that option",
				 verb->name);
	if (verb->run == restore)
		cli->reading = CLI_READS_FILES;
	/* Without a schedule, the timer needs no connection. The path of a
	 * restore may decide how to connect. */
	status = verb->run == run || verb->run == restore ? CLI_OK
							  : cli_open(cli);
	if (status == CLI_OK && options.lists_undo)
		return rollback_undo_list(cli);
	return status == CLI_OK ? verb->run(cli, argv, &options) : status;
}
