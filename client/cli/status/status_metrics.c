/* metrics: prints the status of the daemons for Prometheus. */
#include <stdio.h>

#include "health/metrics.h"
#include "client/cli/target.h"
#include "client/lib/endpoints.h"

/* A follower of the clock runs only timesyncd. */
static int print_follower(const struct cli *cli, FILE *out)
{
	struct collect_nodes nodes;
	int status = target_find_clocks(cli, &nodes);

	if (status != CLI_OK)
		return status;
	if (!collect_all(&nodes)) {
		fprintf(stderr, "raftfs: timesyncd does not answer in %s\n",
			nodes.node[0].run_dir);
		return target_no_clock(cli);
	}
	metrics_print_clock(&nodes.node[0], out);
	collect_nodes_free(&nodes);
	return CLI_OK;
}

int command_metrics(struct cli *cli, int argc, char **argv)
{
	struct collect_nodes nodes;
	int status = cli_options(cli, &argc, &argv, "", NULL, NULL);

	if (status != CLI_OK)
		return status;
	if (argc != 0)
		return cli_usage("metrics", "metrics: takes no operand");
	if (endpoints_are_remote(cli->where))
		return print_follower(cli, stdout);
	status = target_collect_cluster(cli, &nodes);
	if (status != CLI_OK)
		return status;
	metrics_print(&nodes, stdout);
	collect_nodes_free(&nodes);
	return CLI_OK;
}
