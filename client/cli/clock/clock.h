/* Declarations that the subcommands of `raftfs clock` share. */
#ifndef RAFTFS_CLIENT_CLI_CLOCK_CLOCK_H
#define RAFTFS_CLIENT_CLI_CLOCK_CLOCK_H

#include <stdint.h>

#include "health/collect.h"
#include "client/cli/cli.h"

/* The options of `raftfs clock`, which may stand before or after the
 * subcommand. */
struct clock_options {
	/* For `clock wait`: the largest acceptable error bound of a node's
	 * clock; 0 accepts any. */
	int64_t bound_ns;
	/* For `clock wait`: the time limit; -1 for no limit. */
	int64_t timeout_ns;
	/* For `clock wait`: wait for the host's system clock. */
	bool host;
	/* For `clock plot`: the SVG file to write; NULL draws on the terminal.
	 */
	const char *svg;
};

/* Returns the name of the largest component of the clock's error bound, or "-"
 * if there is none. Sets *part_ns to that component's size. */
const char *clock_dominant(const DistributedFs__TimesyncStatus *clock,
			   int64_t *part_ns);

/* Formats a duration with its sign, such as "+12.3 us", and returns `text`. */
const char *clock_signed(int64_t ns, char text[32]);

/* Formats a rate in ppm with its sign; "-" unless it is known. */
const char *clock_ppm(bool is_known, int32_t ppb, char text[24]);

/* Returns the width that a column of epochs needs for this one. The epochs of a
 * mesh have twelve digits. */
int clock_epoch_width(uint64_t epoch);

/* Returns the character that shows a peer's state, as in `chronyc sources`: '*'
 * the leader, '+' agrees, 'x' falseticker, '-' not asked at present, '?' has no
 * vote now. */
char clock_mark(const DistributedFs__TimesyncStatus *clock,
		const DistributedFs__TimesyncPeer *peer);

/* Each function prints the table of one subcommand of `raftfs clock`. */
void clock_show_overview(const struct collect_nodes *nodes);
void clock_show_tracking(const struct collect_nodes *nodes);
void clock_show_sources(const struct collect_nodes *nodes);
void clock_show_sourcestats(const struct collect_nodes *nodes);
void clock_show_selectdata(const struct collect_nodes *nodes);

/* Prints the clock status that collect_all() has gathered, as {"version": 1,
 * "nodes": [...]}. */
void clock_print_json(const struct collect_nodes *nodes);

/* Waits until every node's clock is SYNCED, with an error bound of at most
 * options->bound_ns. Returns CLI_OK, CLI_UNREACHABLE, or CLI_FAILED after the
 * timeout, with a message about what is missing. With --json it prints the
 * nodes' status at the end. */
int clock_wait(const struct cli *cli, struct collect_nodes *nodes,
	       const struct clock_options *options);

/* Runs `raftfs clock set TIME`, where `text` is TIME. Returns the exit code. */
int clock_set(struct cli *cli, const char *text);
/* Removes a TIME such as "-20s" from the arguments, because getopt(3) would
 * take it for options. Returns it, or NULL. */
const char *clock_set_take_ago(int *argc, char **argv);

/* Prints the clock state of all nodes, and of the other hosts that follow
 * cluster time. The data comes from the first of `nodes` that answers. Returns
 * CLI_FAILED if one of these clocks is not SYNCED. */
int clock_tree(const struct cli *cli, const struct collect_nodes *nodes);

/* Show the clock history that each node's timesyncd keeps. clock_history()
 * prints it as text or JSON, and clock_plot() draws it. */
int clock_history(const struct cli *cli, const struct collect_nodes *nodes);
int clock_plot(const struct collect_nodes *nodes,
	       const struct clock_options *options);

#endif
