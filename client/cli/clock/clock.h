/* Shared by the views of "raftfs clock". */
#ifndef RAFTFS_CLIENT_CLI_CLOCK_CLOCK_H
#define RAFTFS_CLIENT_CLI_CLOCK_CLOCK_H

#include <stdint.h>

#include "health/collect.h"
#include "client/cli/cli.h"

/* Options of the command, wherever they stand. */
struct clock_options {
	/* For wait: the largest accepted bound; 0 accepts any. */
	int64_t bound_ns;
	int64_t timeout_ns; /* for wait: the time limit; -1 for no limit */
	bool host;	    /* for wait: wait for the host's clock */
	/* For plot: the output file; NULL for the terminal. */
	const char *svg;
};

/* Returns the name of the largest part of the error bound, or "-" if there is
 * none. Sets *part_ns to its size. */
const char *clock_dominant(const DistributedFs__TimesyncStatus *clock,
			   int64_t *part_ns);

/* "+12.3 us"; returns text. */
const char *clock_signed(int64_t ns, char text[32]);

/* As in chronyc's sources: '*' the leader, '+' agrees, 'x' falseticker, '-' not
 * asked at present, '?' has no vote now. */
char clock_mark(const DistributedFs__TimesyncStatus *clock,
		const DistributedFs__TimesyncPeer *peer);

/* Tables, one per question. */
void clock_show_overview(const struct collect_nodes *nodes);
void clock_show_tracking(const struct collect_nodes *nodes);
void clock_show_sources(const struct collect_nodes *nodes);
void clock_show_sourcestats(const struct collect_nodes *nodes);
void clock_show_selectdata(const struct collect_nodes *nodes);

/* {"version": 1, "nodes": [...]}, as collect_all() found them. */
void clock_print_json(const struct collect_nodes *nodes);

/* Waits until every node is SYNCED within the bound. Returns CLI_OK,
 * CLI_UNREACHABLE, or CLI_FAILED after the timeout, with a message about what
 * is missing. With --json it prints the nodes' status at the end. */
int clock_wait(const struct cli *cli, struct collect_nodes *nodes,
	       const struct clock_options *options);

/* clock set TIME. */
int clock_set(struct cli *cli, const char *text);
/* Removes a TIME such as "-20s" from the arguments, because getopt(3) would
 * take it for options. Returns it, or NULL. */
const char *clock_set_take_ago(int *argc, char **argv);

/* Prints all nodes and followers, as reported by the first of `nodes` that
 * answers. Returns CLI_FAILED if one of them is not SYNCED. */
int clock_tree(const struct cli *cli, const struct collect_nodes *nodes);

/* The history each timesyncd keeps: as text, as JSON, drawn. */
int clock_history(const struct cli *cli, const struct collect_nodes *nodes);
int clock_plot(const struct collect_nodes *nodes,
	       const struct clock_options *options);

#endif
