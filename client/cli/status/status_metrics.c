/* metrics: prints the status of the daemons for Prometheus. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "health/metrics.h"
#include "client/cli/target.h"
#include "common/check.h"

/* A follower or a single host runs only timesyncd. */
static int print_clock(const struct cli *cli, struct collect_nodes *nodes,
		       FILE *out)
{
	if (!collect_all(nodes)) {
		fprintf(stderr, "raftfs: timesyncd does not answer in %s\n",
			nodes->node[0].run_dir);
		return target_no_clock(cli);
	}
	metrics_print_clock(&nodes->node[0], out);
	collect_nodes_free(nodes);
	return CLI_OK;
}

static int print_text(struct cli *cli, FILE *out)
{
	struct collect_nodes nodes;

	if (target_find_lone_clock(cli, &nodes))
		return print_clock(cli, &nodes, out);
	const int status = target_collect_cluster(cli, &nodes);

	if (status != CLI_OK)
		return status;
	metrics_print(&nodes, out);
	collect_nodes_free(&nodes);
	return CLI_OK;
}

/* Takes key="value" and its comma, and returns the rest of the line. */
static char *put_label(struct json *json, char *at)
{
	const char *key = strsep(&at, "=");

	CHECK(at != NULL);
	char *value = ++at, *end = value;

	for (; *at != '"'; at++) {
		CHECK(*at != '\0');
		if (*at == '\\' && *++at == 'n')
			*at = '\n';
		*end++ = *at;
	}
	*end = '\0';
	json_text(json, key, value);
	return at + 1 + (at[1] == ',');
}

/* name{key="value",...} number */
static void put_sample(struct json *json, char *at)
{
	json_open(json, NULL, '{');
	json_text(json, "name", strsep(&at, "{ "));
	CHECK(at != NULL);
	json_open(json, "labels", '{');
	while (strchr(at, '=') != NULL)
		at = put_label(json, at);
	json_close(json, '}');
	at += strspn(at, "} ");
	if (at[strspn(at, "0123456789")] == '\0')
		json_uint(json, "value", strtoull(at, NULL, 10));
	else
		json_real(json, "value", strtod(at, NULL), 9);
	json_close(json, '}');
}

/* It is made from the text, so both always have the same series. */
static int print_json(struct cli *cli)
{
	struct json json;
	char *text = NULL;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	if (out == NULL)
		return cli_fail_errno("metrics");
	int status = print_text(cli, out);

	if (fclose(out) != 0)
		status = cli_fail_errno("metrics");
	if (status == CLI_OK) {
		json_init(&json, stdout);
		json_open(&json, NULL, '[');
		for (char *rest = text, *line; (line = strsep(&rest, "\n"));)
			if (line[0] != '\0' && line[0] != '#')
				put_sample(&json, line);
		json_close(&json, ']');
	}
	free(text);
	return status;
}

int command_metrics(struct cli *cli, int argc, char **argv)
{
	int status = cli_options(cli, &argc, &argv, "", NULL, NULL);

	if (status != CLI_OK)
		return status;
	if (argc != 0)
		return cli_usage("metrics", "metrics: takes no operand");
	return cli->json ? print_json(cli) : print_text(cli, stdout);
}
