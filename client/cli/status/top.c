/* top: asks the cluster at intervals and shows what happened in between. A
 * worker thread asks, so that keys work while a node is slow to answer. */
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/random.h>
#include <time.h>

#include "client/cli/status/top_rates.h"
#include "client/cli/status/top_screen.h"
#include "client/cli/target.h"
#include "common/os/clock.h"
#include "common/os/work.h"
#include "common/units.h"
#include "common/value.h"

#define INTERVAL_NS	(2 * NS_PER_SEC)
#define INTERVAL_MIN_NS (100 * NS_PER_MS)

struct top {
	struct work question; /* first: the work is its top */
	struct cli *cli;
	int64_t interval_ns;
	long reports_left; /* 0: no limit */
	bool batch;

	DistributedFs__LoadQuestion load;
	struct collect_nodes whom;
	struct collect_nodes before, now;
	int64_t before_raw_ns, now_raw_ns;
	int status; /* by the last question */

	struct top_table tables[TOP_KINDS];
	char title[96];
	struct top_screen *screen; /* NULL: reports follow each other */
	struct ev_loop *loop;
	struct work_pool *worker;
	ev_timer due;
};

/* --- reports --- */

static void print_text(const struct top *top)
{
	const struct top_window all = {.rows = SIZE_MAX, .width = SIZE_MAX};

	printf("%s\n\n", top->title);
	for (int kind = 0; kind < TOP_KINDS; kind++) {
		top_table_print(&top->tables[kind], &all, stdout);
		putchar('\n');
	}
}

static void print_json(const struct top *top)
{
	struct json json;

	json_init(&json, stdout);
	json_open(&json, NULL, '{');
	json_int(&json, "version", 1);
	json_int(&json, "wall_ns", top->now.wall_ns);
	json_int(&json, "interval_ns", top->now_raw_ns - top->before_raw_ns);
	for (int kind = 0; kind < TOP_KINDS; kind++)
		top_table_json(&top->tables[kind], &json);
	json_close(&json, '}');
}

static void update_tables(struct top *top)
{
	const time_t wall = (time_t)(top->now.wall_ns / NS_PER_SEC);
	char date[24] = "";
	struct tm parts;

	if (localtime_r(&wall, &parts) != NULL)
		strftime(date, sizeof(date), "%F %T", &parts);
	snprintf(top->title, sizeof(top->title), "raftfs top  %s  every %g s",
		 date, (double)top->interval_ns / NS_PER_SEC);
	top_rates(&top->before, &top->now, top->now_raw_ns - top->before_raw_ns,
		  top->tables);
}

/* --- questions --- */

static void ask_now(struct work *work)
{
	struct top *top = (struct top *)work;

	collect_nodes_free(&top->before);
	top->before = top->now;
	top->before_raw_ns = top->now_raw_ns;
	top->now = top->whom;
	top->now_raw_ns = clock_raw_ns();
	top->status = collect_cluster(&top->now) ? CLI_OK : CLI_UNREACHABLE;
}

static void ask_later(struct top *top)
{
	int64_t left_ns = top->now_raw_ns + top->interval_ns - clock_raw_ns();

	ev_now_update(top->loop);
	ev_timer_set(&top->due, (double)left_ns / NS_PER_SEC, 0.);
	ev_timer_start(top->loop, &top->due);
}

static void on_due(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct top *top = timer->data;

	(void)loop;
	(void)events;
	work_submit(top->worker, &top->question);
}

static void on_answers(struct work *work)
{
	struct top *top = (struct top *)work;

	update_tables(top);
	if (top->screen != NULL)
		top_screen_draw(top->screen);
	else if (top->cli->json)
		print_json(top);
	else
		print_text(top);
	if (fflush(stdout) != 0 && errno != EPIPE)
		top->status = cli_fail_errno("stdout");
	if (ferror(stdout) ||
	    (top->reports_left > 0 && --top->reports_left == 0))
		ev_break(top->loop, EVBREAK_ALL);
	else
		ask_later(top);
}

static int run(struct top *top)
{
	top->loop = ev_default_loop(EVFLAG_AUTO);
	if (top->loop != NULL)
		top->worker = work_pool_new(top->loop, 1);
	if (top->worker == NULL)
		return cli_fail("top", RFS_ERR_NOMEM);
	ask_now(&top->question);
	update_tables(top);
	if (!top->batch && !top->cli->json)
		top->screen =
			top_screen_open(top->loop, top->tables, top->title);
	ev_init(&top->due, on_due);
	top->due.data = top;
	ask_later(top);
	ev_run(top->loop, 0);

	top_screen_close(top->screen);
	work_pool_abandon(top->worker);
	ev_loop_destroy(top->loop);
	collect_nodes_free(&top->before);
	collect_nodes_free(&top->now);
	for (int kind = 0; kind < TOP_KINDS; kind++)
		top_table_fini(&top->tables[kind]);
	return top->status;
}

/* --- the command --- */

static bool take_option(void *ctx, int letter, const char *value)
{
	struct top *top = ctx;
	bool known = false;
	uint64_t count;

	switch (letter) {
	case 'b':
		top->batch = true;
		return true;
	case 'n':
		top->batch = true;
		if (!value_number(value, 1, INT64_MAX, &count))
			return false;
		top->reports_left = (long)count;
		return true;
	case 'g':
		return top_table_group_by(&top->tables[TOP_LOAD], value);
	case 'i':
		return value_duration(value, 0, VALUE_DURATION_MAX_NS,
				      &top->interval_ns);
	default:
		for (int kind = 0; kind < TOP_KINDS; kind++)
			known |= top_table_choose(&top->tables[kind], value);
		return known;
	}
}

/* Fails as the other commands do if no daemon answers. */
static int find_nodes(struct top *top)
{
	int status = target_collect(top->cli, &top->whom);

	if (status != CLI_OK)
		return status;
	collect_nodes_free(&top->whom);
	status = target_find(top->cli, &top->whom);
	top->whom.detailed = true;
	top->whom.load = &top->load;
	top->load.interval_ms =
		(uint32_t)MIN(top->interval_ns / NS_PER_MS, UINT32_MAX);
	if (getentropy(&top->load.watcher, sizeof(top->load.watcher)) != 0)
		return cli_fail_errno("getentropy");
	return status;
}

int command_top(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"batch", no_argument, NULL, 'b'},
		{"by", required_argument, NULL, 'g'},
		{"count", required_argument, NULL, 'n'},
		{"interval", required_argument, NULL, 'i'},
		{"sort", required_argument, NULL, 'o'},
		{"help", no_argument, NULL, 'h'},
		{0},
	};
	struct top top = {
		.question = {.run = ask_now, .done = on_answers},
		.cli = cli,
		.interval_ns = INTERVAL_NS,
		.load = DISTRIBUTED_FS__LOAD_QUESTION__INIT,
	};
	int status;

	for (enum top_kind kind = 0; kind < TOP_KINDS; kind++)
		top_table_init(&top.tables[kind], kind);
	status = cli_long_options(cli, "top", &argc, &argv, "bhi:n:o:", longs,
				  take_option, &top);
	if (status != CLI_OK)
		return status;
	if (argc != 0)
		return cli_usage("top", "top: takes no operand");
	if (top.interval_ns < INTERVAL_MIN_NS)
		return cli_usage("top", "top: the shortest interval is 100ms");
	status = find_nodes(&top);
	return status == CLI_OK ? run(&top) : status;
}
