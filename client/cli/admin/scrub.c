/* scrub: verifies all copies now, shows the last pass, or lists damaged files.
 */
#include <getopt.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/admin/copies.h"
#include "common/output/json_message.h"
#include "common/output/show.h"
#include "common/units.h"
#include "common/value.h"

#define DEPTH(name) DISTRIBUTED_FS__VERIFY_DEPTH__VERIFY_##name
#define ROW_FORMAT  "%-*s %10s %10s %10s %6s %6s  %s\n"

struct wish {
	bool no_wait;
	int64_t timeout_ns;
	uint32_t copies_max;
};

static bool take_option(void *ctx, int letter, const char *value)
{
	struct wish *wish = ctx;

	if (letter == 'n')
		return wish->no_wait = true;
	if (letter == 'T')
		return value_duration(value, 0, VALUE_DURATION_MAX_NS,
				      &wish->timeout_ns);
	uint64_t copies;

	if (!value_number(value, 0, 9, &copies))
		return false;
	wish->copies_max = (uint32_t)copies;
	return true;
}

static void print_row(int width, const char *name,
		      const DistributedFs__ScrubPass *pass, bool is_witness,
		      const char *bad, const char *remark)
{
	char age[SHOW_SPAN_BYTES] = "-", took[24] = "-", size[24] = "-";
	char found[24] = "-", state[48];

	if (pass != NULL && pass->has_ended) {
		show_span(pass->age_ns, age);
		units_format_duration(pass->took_ns, took, sizeof(took));
		/* The pass of a witness counts the chunks that it skips. */
		if (!is_witness)
			units_format_size(pass->last_bytes, size, sizeof(size));
		snprintf(found, sizeof(found), "%" PRIu64, pass->last_bad);
	}
	if (pass != NULL && pass->running)
		snprintf(state, sizeof(state), "running, %.0f %%",
			 pass->done_bytes >= pass->total_bytes
				 ? 100.
				 : 100. * (double)pass->done_bytes /
					   (double)pass->total_bytes);
	else
		snprintf(state, sizeof(state), "%s",
			 pass != NULL && pass->overdue ? "overdue" : remark);
	printf(ROW_FORMAT, width, name, age, took, size, found, bad, state);
}

static const char *remark_on(const DistributedFs__NodeCopies *node)
{
	if (!node->answers)
		return "no answer";
	if (node->scrub == NULL)
		return "not known yet";
	if (node->working)
		return "repairing";
	if (node->behind)
		return "behind";
	if (node->witness)
		return "witness, no copy";
	return node->complete && node->bad == 0 ? "sound" : "lacks copies";
}

static void print_report(const struct cli *cli,
			 const DistributedFs__CopiesReport *report)
{
	const DistributedFs__ScrubPass *store = NULL;
	int width = (int)strlen("(store)");
	struct json json;
	char bad[24];

	if (cli->json) {
		json_init(&json, stdout);
		json_message(&json, NULL, &report->base);
		return;
	}
	for (size_t i = 0; i < report->n_nodes; i++)
		if ((int)strlen(report->nodes[i]->name) > width)
			width = (int)strlen(report->nodes[i]->name);
	printf(ROW_FORMAT, width, "NODE", "AGE", "TOOK", "CHECKED", "FOUND",
	       "BAD", "STATE");
	for (size_t i = 0; i < report->n_nodes; i++) {
		const DistributedFs__NodeCopies *node = report->nodes[i];
		const DistributedFs__ScrubPass *pass = node->store_scrub;

		snprintf(bad, sizeof(bad), "%" PRIu64, node->bad);
		print_row(width, node->name, node->scrub, node->witness,
			  node->answers ? bad : "-", remark_on(node));
		if (pass != NULL && (store == NULL || pass->running ||
				     (!store->running && pass->has_ended &&
				      pass->age_ns < store->age_ns)))
			store = pass;
	}
	if (store != NULL)
		print_row(width, "(store)", store, false, "-",
			  "see: raftfs objects");
}

static bool is_at_rest(const DistributedFs__CopiesReport *report)
{
	for (size_t i = 0; i < report->n_nodes; i++) {
		const DistributedFs__NodeCopies *node = report->nodes[i];

		if (node->working ||
		    (node->answers && node->store_scrub != NULL &&
		     node->store_scrub->hurried))
			return false;
	}
	return true;
}

/* The first report comes before the answers of the other nodes. */
static bool is_current(const DistributedFs__CopiesReport *report)
{
	return report->current;
}

static bool all_are_sound(const DistributedFs__CopiesReport *report)
{
	for (size_t i = 0; i < report->n_nodes; i++) {
		const DistributedFs__NodeCopies *node = report->nodes[i];

		if (!node->answers || !node->complete || node->bad > 0 ||
		    node->scrub == NULL)
			return false;
	}
	return true;
}

/* These files are not lost, so they have a list of their own. */
static int list_unreachable(struct cli *cli,
			    const DistributedFs__CopiesReport *report,
			    FILE *out)
{
	DistributedFs__CopiesRequest wanted =
		DISTRIBUTED_FS__COPIES_REQUEST__INIT;
	uint64_t count = 0;

	if (!report->has_unreachable)
		return CLI_OK;
	wanted.unreachable = true;
	const int status =
		copies_list_files(cli, "scrub", &wanted, out, &count);

	fflush(out);
	if (count > 0)
		fprintf(stderr,
			"raftfs: scrub: %" PRIu64 " file%s cannot be read now, "
			"but a node that does not answer may have a sound "
			"copy; bring that node back before you remove %s\n",
			count, count == 1 ? "" : "s",
			count == 1 ? "it" : "them");
	return status;
}

/* Lists the lost files after a pass. */
static int tell_result(struct cli *cli,
		       const DistributedFs__CopiesReport *report)
{
	const DistributedFs__CopiesRequest lost =
		DISTRIBUTED_FS__COPIES_REQUEST__INIT;
	uint64_t count = 0;

	if (all_are_sound(report))
		return CLI_OK;
	fflush(stdout);
	(void)!copies_list_files(cli, "scrub", &lost, stderr, &count);
	if (count > 0)
		fprintf(stderr,
			"raftfs: scrub: no node has a sound copy of the "
			"%" PRIu64 " file%s above; restore or remove %s\n",
			count, count == 1 ? "" : "s",
			count == 1 ? "it" : "them");
	else
		fprintf(stderr, "raftfs: scrub: not every node has verified "
				"all of its copies; see: raftfs status\n");
	list_unreachable(cli, report, stderr);
	return CLI_FAILED;
}

static void tell_uncounted(const DistributedFs__CopiesReport *report,
			   uint32_t copies_max)
{
	for (size_t i = 0; i < report->n_nodes; i++) {
		const DistributedFs__NodeCopies *node = report->nodes[i];
		const char *reason;

		/* Only a silent witness may have data that counts as lost. */
		if (node->witness && node->answers && copies_max == 0)
			continue;
		if (node->witness && node->answers)
			reason = "is a witness";
		else if (!node->answers)
			reason = "does not answer";
		else if (node->behind)
			reason = "is behind the log";
		else if (!node->complete)
			reason = "has not checked all of its data";
		else
			continue;
		fprintf(stderr,
			"raftfs: scrub: %s %s, so %s; see: raftfs status\n",
			node->name, reason,
			copies_max > 0 ? "its copies do not count"
				       : "the list may be incomplete");
	}
}

static int run(struct cli *cli, const char *verb, const struct wish *wish)
{
	DistributedFs__CopiesRequest request =
		DISTRIBUTED_FS__COPIES_REQUEST__INIT;
	const bool waits = *verb == '\0' && !wish->no_wait;
	DistributedFs__ControlReply *reply;

	request.verify = *verb == '\0' ? DEPTH(ALL) : DEPTH(NOTHING);
	request.copies_max = wish->copies_max;
	request.sets_goal = *verb != '\0';
	int status = copies_await(cli, "scrub", request, wish->timeout_ns,
				  waits ? is_at_rest : is_current, &reply);

	if (status != CLI_OK)
		return status;
	if (strcmp(verb, "damaged") == 0) {
		tell_uncounted(reply->copies, wish->copies_max);
		status =
			copies_list_files(cli, "scrub", &request, stdout, NULL);
		if (status == CLI_OK && wish->copies_max == 0)
			status = list_unreachable(cli, reply->copies, stdout);
	} else {
		print_report(cli, reply->copies);
	}
	if (waits)
		status = tell_result(cli, reply->copies);
	collect_free(reply);
	return status;
}

int command_scrub(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"copies", required_argument, NULL, 'c'},
		{"no-wait", no_argument, NULL, 'n'},
		{"timeout", required_argument, NULL, 'T'},
		{"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0},
	};
	struct wish wish = {.no_wait = false};
	int status = cli_long_options(cli, "scrub", &argc, &argv, "h", longs,
				      take_option, &wish);

	if (status != CLI_OK)
		return status;
	const char *verb = argc > 0 ? argv[0] : "";

	if (argc > 1 || (argc == 1 && strcmp(verb, "status") != 0 &&
			 strcmp(verb, "damaged") != 0))
		return cli_usage("scrub", "scrub: cannot \"%s\"",
				 argv[argc - 1]);
	if (wish.copies_max > 0 && strcmp(verb, "damaged") != 0)
		return cli_usage("scrub",
				 "scrub: --copies belongs to \"damaged\"");
	return run(cli, verb, &wish);
}
