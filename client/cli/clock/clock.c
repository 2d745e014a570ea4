/* clock: parses the options, and runs the chosen view or order. */
#include "client/cli/clock/clock.h"

#include <getopt.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/target.h"
#include "common/value.h"

typedef void clock_show(const struct collect_nodes *nodes);

static const struct {
	const char *name;
	clock_show *show;
} views[] = {
	{"", clock_show_overview},
	{"tracking", clock_show_tracking},
	{"sources", clock_show_sources},
	{"sourcestats", clock_show_sourcestats},
	{"selectdata", clock_show_selectdata},
};

static clock_show *find_view(const char *name)
{
	for (size_t i = 0; i < sizeof(views) / sizeof(views[0]); i++)
		if (strcmp(views[i].name, name) == 0)
			return views[i].show;
	return NULL;
}

/* Healthy when every node that was asked is SYNCED. */
static int verdict(const struct collect_nodes *nodes)
{
	for (size_t i = 0; i < nodes->count; i++)
		if (collect_clock(&nodes->node[i]) == NULL ||
		    strcmp(collect_clock(&nodes->node[i])->quality, "SYNCED") !=
			    0)
			return CLI_FAILED;
	return CLI_OK;
}

static int look(const struct cli *cli, clock_show *show)
{
	struct collect_nodes nodes;
	int status = target_find_clocks(cli, &nodes);

	if (status != CLI_OK)
		return status;
	if (!collect_all(&nodes)) {
		fprintf(stderr,
			"raftfs: cannot connect: no daemon answers in %s\n",
			nodes.node[0].run_dir);
		return target_no_clock(cli);
	}
	if (cli->json)
		clock_print_json(&nodes);
	else
		show(&nodes);
	status = verdict(&nodes);
	collect_nodes_free(&nodes);
	return status;
}

struct arguments {
	struct clock_options options;
	bool repeat;
};

static bool take_option(void *ctx, int letter, const char *value)
{
	struct arguments *arguments = ctx;
	struct clock_options *options = &arguments->options;

	switch (letter) {
	case 'w':
		return arguments->repeat = true;
	case 'H':
		return options->host = true;
	case 's':
		options->svg = value;
		return true;
	default:
		return value_duration(value, 0, VALUE_DURATION_MAX_NS,
				      letter == 'b' ? &options->bound_ns
						    : &options->timeout_ns);
	}
}

static int run(const struct cli *cli, const char *what,
	       const struct clock_options *options)
{
	struct collect_nodes nodes;
	int status;

	if (find_view(what) != NULL)
		return look(cli, find_view(what));
	status = target_find_clocks(cli, &nodes);
	if (status != CLI_OK)
		return status;
	if (strcmp(what, "wait") == 0)
		return clock_wait(cli, &nodes, options);
	if (strcmp(what, "history") == 0)
		return clock_history(cli, &nodes);
	if (strcmp(what, "tree") == 0)
		return clock_tree(cli, &nodes);
	if (!cli->json || options->svg != NULL)
		status = clock_plot(&nodes, options);
	return cli->json ? cli_worst(status, clock_history(cli, &nodes))
			 : status;
}

/* Until interrupted; on a terminal each look replaces the one before. */
static int watch(const struct cli *cli, const char *what,
		 const struct clock_options *options)
{
	const struct timespec second = {.tv_sec = 1};

	for (;;) {
		if (!cli->json && isatty(STDOUT_FILENO))
			printf("\033[H\033[J");
		(void)run(cli, what, options);
		if (fflush(stdout) != 0)
			return CLI_FAILED;
		nanosleep(&second, NULL);
	}
}

/* NULL: the options are for what was asked; else the one that is not. */
static const char *misplaced(const char *what,
			     const struct clock_options *options, bool repeat)
{
	bool waits = strcmp(what, "wait") == 0;
	bool plots = strcmp(what, "plot") == 0;

	if (repeat && (waits || strcmp(what, "set") == 0))
		return "--watch";
	if (options->bound_ns > 0 && !waits)
		return "--bound";
	if (options->host && !waits)
		return "--host";
	if (options->timeout_ns >= 0 && !waits)
		return "--timeout";
	if (options->svg != NULL && !plots)
		return "--svg";
	return NULL;
}

int command_clock(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"help", no_argument, NULL, 'h'},
		{"watch", no_argument, NULL, 'w'},
		{"bound", required_argument, NULL, 'b'},
		{"host", no_argument, NULL, 'H'},
		{"timeout", required_argument, NULL, 't'},
		{"svg", required_argument, NULL, 's'},
		{NULL, 0, NULL, 0},
	};
	struct arguments given = {.options = {.timeout_ns = -1}};
	const char *ago = clock_set_take_ago(&argc, argv);
	int status = cli_long_options(cli, "clock", &argc, &argv, "h", longs,
				      take_option, &given);
	const char *wrong;
	const char *what = argc > 0 ? argv[0] : "";

	if (status != CLI_OK)
		return status;
	const bool sets = strcmp(what, "set") == 0;
	const int operand_count = argc - 1 + (ago != NULL);

	if (sets && operand_count != 1)
		return cli_usage("clock", "clock set: %s",
				 operand_count == 0
					 ? "TIME is missing"
					 : "TIME must be one word; quote it");
	if (!sets && operand_count > 0)
		return cli_usage("clock", "clock: %s takes no operand", what);
	if (!sets && find_view(what) == NULL && strcmp(what, "wait") != 0 &&
	    strcmp(what, "tree") != 0 && strcmp(what, "history") != 0 &&
	    strcmp(what, "plot") != 0)
		return cli_usage("clock", "clock: there is no \"%s\"", what);
	wrong = misplaced(what, &given.options, given.repeat);
	if (wrong != NULL)
		return cli_usage("clock", "clock %s: %s cannot be used here",
				 what, wrong);
	if (sets)
		return clock_set(cli, ago != NULL ? ago : argv[1]);
	return given.repeat ? watch(cli, what, &given.options)
			    : run(cli, what, &given.options);
}
