/* status history: prints the faults that each node has recorded. */
#include "client/cli/status/status_history.h"

#include <errno.h>
#include <string.h>

#include "client/cli/cli.h"
#include "health/fault_history.h"
#include "common/output/quote.h"
#include "common/output/show.h"

static void print_history(const struct fault_history *history, const char *node)
{
	const struct fault_episode *episode;
	char began[SHOW_TIME_BYTES], lasted[SHOW_SPAN_BYTES];

	if (fault_history_at(history, 0) == NULL) {
		printf("%s has recorded no faults\n", node);
		return;
	}
	printf("%-*s  %7s  %-17s  FAULT, as %s saw it\n", SHOW_SECONDS_LENGTH,
	       "BEGAN", "LASTED", "CODE", node);
	for (size_t i = 0; (episode = fault_history_at(history, i)) != NULL;
	     i++) {
		int64_t lasted_ns =
			episode->ended_wall_ns - episode->began_wall_ns;

		printf("%.*s  %7s  %-17s  ", SHOW_SECONDS_LENGTH,
		       show_time(episode->began_wall_ns, began),
		       episode->ended_wall_ns == 0
			       ? "ongoing"
			       : show_span(lasted_ns, lasted),
		       episode->code);
		quote_print_text(stdout, episode->fault);
		putchar('\n');
	}
}

/* json: NULL for text. */
static int show_node(const struct collect_node *node, struct json *json)
{
	struct fault_history *history = fault_history_read(node->run_dir);

	if (history == NULL) {
		fprintf(stderr, "raftfs: %s/" FAULT_HISTORY_FILE ": %s\n",
			node->run_dir,
			errno == ENOENT ? "not there; raftfs-monitor writes it "
					  "while the node runs"
					: strerror(errno));
		return CLI_FAILED;
	}
	if (json != NULL) {
		json_open(json, NULL, '{');
		json_text(json, "name", collect_name(node));
		fault_history_json(history, json, "history", false);
		json_close(json, '}');
	} else {
		print_history(history, collect_name(node));
	}
	fault_history_free(history);
	return CLI_OK;
}

static int show_nodes(const struct collect_nodes *nodes, struct json *json)
{
	int status = CLI_OK;

	for (size_t i = 0; i < nodes->count; i++)
		status = cli_worst(status, show_node(&nodes->node[i], json));
	return status;
}

int status_history_show(const struct collect_nodes *nodes, bool as_json)
{
	struct json json;
	int status;

	if (!as_json)
		return show_nodes(nodes, NULL);
	json_init(&json, stdout);
	json_open(&json, NULL, '{');
	json_int(&json, "version", VERDICT_JSON_VERSION);
	json_open(&json, "nodes", '[');
	status = show_nodes(nodes, &json);
	json_close(&json, ']');
	json_close(&json, '}');
	return status;
}
