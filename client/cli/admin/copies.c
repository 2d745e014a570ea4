/* Polls one storaged, which asks the others. */
#include "client/cli/admin/copies.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/admin/ask.h"
#include "client/cli/admin/members.h"
#include "common/output/json.h"
#include "common/output/quote.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/core/copies/copy_count.h"

#define DEPTH(name) DISTRIBUTED_FS__VERIFY_DEPTH__VERIFY_##name

#define POLL_NS	    (50 * NS_PER_MS)
#define QUIET_NS    (1 * NS_PER_SEC) /* a short wait shows no progress */
#define BAR_COLUMNS 30u

static void nap(void)
{
	nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
}

/* --- progress --- */

struct progress {
	uint64_t done_bytes, total_bytes, bad_count;
};

static void add_pass(struct progress *sum, const DistributedFs__ScrubPass *pass)
{
	if (pass == NULL)
		return;
	const uint64_t done =
		pass->hurried ? pass->done_bytes : pass->last_bytes;

	sum->done_bytes += done;
	sum->total_bytes += pass->hurried ? MAX(pass->total_bytes, done) : done;
}

/* A bar on a terminal, else a line for each tenth. *shown is the last state. */
static void show_progress(const DistributedFs__CopiesReport *report, int *shown)
{
	static const char full[] = "##############################";
	struct progress sum = {0};
	char total[24];

	for (size_t i = 0; i < report->n_nodes; i++) {
		add_pass(&sum, report->nodes[i]->scrub);
		add_pass(&sum, report->nodes[i]->store_scrub);
		sum.bad_count += report->nodes[i]->bad;
	}
	const int percent = (int)(100 * (double)sum.done_bytes /
				  (double)MAX(sum.total_bytes, 1));
	const bool is_terminal = isatty(STDERR_FILENO);

	if (!is_terminal && *shown == percent / 10)
		return;
	*shown = percent / 10;
	dprintf(STDERR_FILENO,
		"%s[%-*.*s] %3d %% of %s, %" PRIu64 " to repair%s",
		is_terminal ? "\r" : "", (int)BAR_COLUMNS,
		percent * (int)BAR_COLUMNS / 100, full, percent,
		units_format_size(sum.total_bytes, total, sizeof(total)),
		sum.bad_count, is_terminal ? "\033[K" : "\n");
}

int copies_await(struct cli *cli, const char *what,
		 DistributedFs__CopiesRequest copies, int64_t timeout_ns,
		 bool (*is_over)(const DistributedFs__CopiesReport *report),
		 DistributedFs__ControlReply **reply)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	const int64_t began_raw_ns = clock_raw_ns();
	int status, shown = -1;
	bool is_late = false;

	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_COPIES;
	request.copies = &copies;
	while (!is_late &&
	       (status = ask_storaged(cli, what, &request, reply)) == CLI_OK &&
	       !is_over((*reply)->copies)) {
		const int64_t took_ns = clock_raw_ns() - began_raw_ns;

		if (took_ns > QUIET_NS)
			show_progress((*reply)->copies, &shown);
		collect_free(*reply);
		copies.verify = DEPTH(NOTHING);
		copies.sets_goal = false;
		is_late = timeout_ns > 0 && took_ns > timeout_ns;
		nap();
	}
	if (shown >= 0 && isatty(STDERR_FILENO))
		dprintf(STDERR_FILENO, "\r\033[K");
	if (!is_late)
		return status;
	fprintf(stderr,
		"raftfs: %s: not done in time; the nodes go on verifying their "
		"copies, and the same command continues\n",
		what);
	return CLI_FAILED;
}

/* --- lists of files --- */

/* A script that removes the lost files must not take unreachable ones. */
static void print_paths(const struct cli *cli, FILE *out,
			const DistributedFs__DamagedFiles *page,
			bool are_unreachable)
{
	struct json json;

	for (size_t i = 0; i < page->n_paths; i++) {
		if (cli->json && out == stdout) {
			json_init(&json, out);
			json_open(&json, NULL, '{');
			json_text(&json,
				  are_unreachable ? "unreachable" : "path",
				  page->paths[i]);
			json_close(&json, '}');
		} else {
			quote_print(out, page->paths[i]);
			fputs(are_unreachable ? ": cannot be read now\n" : "\n",
			      out);
		}
	}
}

int copies_list_files(struct cli *cli, const char *what,
		      const DistributedFs__CopiesRequest *wanted, FILE *out,
		      uint64_t *count)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	uint64_t found = 0;

	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_DAMAGED;
	request.copies = (DistributedFs__CopiesRequest *)wanted;
	for (bool end = false; !end;) {
		DistributedFs__ControlReply *reply;
		int status = ask_storaged(cli, what, &request, &reply);

		if (status != CLI_OK)
			return status;
		const DistributedFs__DamagedFiles *page = reply->damaged;

		print_paths(cli, out, page,
			    wanted != NULL && wanted->unreachable);
		request.damaged_walk = page->walk;
		request.damaged_from += page->n_paths;
		found = page->count;
		end = page->end;
		if (!end && page->n_paths == 0)
			nap();
		collect_free(reply);
	}
	if (count != NULL)
		*count = found;
	if (found <= request.damaged_from)
		return CLI_OK;
	fprintf(stderr,
		"raftfs: %s: %" PRIu64 " more files did not fit into the list; "
		"remove or restore these, then repeat\n",
		what, found - request.damaged_from);
	return CLI_FAILED;
}

/* --- removal --- */

static bool has_verdict(const DistributedFs__CopiesReport *report)
{
	return report->verdict != COPY_COUNT_WAIT;
}

/* A witness counts as no copy, so even healthy nodes cannot have enough. */
static bool lacks_data_nodes(const struct copies_removal *removal,
			     const DistributedFs__CopiesReport *report)
{
	uint32_t count = 0;

	for (size_t i = 0; i < report->n_nodes; i++)
		count += report->nodes[i]->id != removal->id &&
			 !report->nodes[i]->witness;
	return count < report->needed_copies;
}

/* The verdict may change when a node that is just starting answers. */
static bool lacks_voters(const DistributedFs__CopiesReport *report)
{
	return report->verdict == COPY_COUNT_MUST_STAY &&
	       report->last_chunks == 0 &&
	       report->answering_nodes < report->needed_copies;
}

static int await_verdict(struct cli *cli, const struct copies_removal *removal,
			 DistributedFs__CopiesRequest request,
			 DistributedFs__ControlReply **reply)
{
	const int64_t until_raw_ns = clock_raw_ns() + cli->timeout_ns;

	for (;;) {
		int status =
			copies_await(cli, removal->what, request,
				     removal->timeout_ns, has_verdict, reply);

		if (status != CLI_OK || removal->is_forced ||
		    !lacks_voters((*reply)->copies) ||
		    lacks_data_nodes(removal, (*reply)->copies))
			return status;
		collect_free(*reply);
		if (clock_raw_ns() > until_raw_ns)
			break;
		request.verify = DEPTH(NOTHING);
		nap();
	}
	DistributedFs__ControlReply refusal =
		DISTRIBUTED_FS__CONTROL_REPLY__INIT;

	refusal.reason = (char *)"not enough voters would be left that answer; "
				 "see: raftfs status";
	return members_fail(removal->what, RFS_ERR_NO_QUORUM, &refusal);
}

static void tell_obstacles(const struct copies_removal *removal,
			   const DistributedFs__CopiesReport *report)
{
	fprintf(stderr,
		"raftfs: %s: without %s, some data would have fewer than %u "
		"verified cop%s\n",
		removal->what, removal->name, report->needed_copies,
		report->needed_copies == 1 ? "y" : "ies");
	for (size_t i = 0; i < report->n_nodes; i++) {
		const DistributedFs__NodeCopies *node = report->nodes[i];

		if (node->id == removal->id)
			continue;
		if (node->witness)
			fprintf(stderr,
				"%s is a witness, which counts as no copy\n",
				node->name);
		else if (!node->answers)
			fprintf(stderr, "%s does not answer\n", node->name);
		else if (!node->complete)
			fprintf(stderr, "%s does not have all data yet\n",
				node->name);
		else if (node->bad > 0)
			fprintf(stderr,
				"%s could not get %" PRIu64
				" chunks; is its disk full, or is the node "
				"that has them away?\n",
				node->name, node->bad);
	}
}

/* Nobody lists the chunks of a witness, or of a node that is not whole. */
static const char *list_heading(const struct copies_removal *removal,
				const DistributedFs__CopiesReport *report)
{
	bool is_sure = report->complete_nodes > 0;

	for (size_t i = 0; i < report->n_nodes; i++)
		is_sure &= !report->nodes[i]->witness;
	if (!is_sure)
		return "Copies on a witness, or on a node without all data, do "
		       "not count here.\n"
		       "No other node is known to have these files:";
	return removal->is_forced ? "These files lose data:"
				  : "No other node has all of these files:";
}

int copies_check_removal(struct cli *cli, const struct copies_removal *removal,
			 bool *loses_data)
{
	DistributedFs__CopiesRequest request =
		DISTRIBUTED_FS__COPIES_REQUEST__INIT;
	DistributedFs__ControlReply *reply;

	request.verify = DEPTH(RECENT);
	request.leaving = removal->id;
	request.replaced = removal->is_replaced;
	request.unlinked = removal->is_unlinked;
	*loses_data = false;
	int status = await_verdict(cli, removal, request, &reply);

	if (status != CLI_OK)
		return removal->is_forced ? CLI_OK : status;
	const DistributedFs__CopiesReport *report = reply->copies;
	const bool must_stay = report->verdict == COPY_COUNT_MUST_STAY;
	const char *remedy =
		lacks_data_nodes(removal, report)
			? "Add a data node, or make a witness one (raftfs "
			  "members role NAME data)"
			: "Repair or add nodes";

	if (must_stay)
		tell_obstacles(removal, report);
	if (must_stay && reply->reason[0] != '\0')
		fprintf(stderr, "%s\n", reply->reason);
	if (must_stay && report->last_chunks > 0) {
		fprintf(stderr, "%s\n", list_heading(removal, report));
		(void)!copies_list_files(cli, removal->what, &request, stderr,
					 NULL);
	}
	collect_free(reply);
	*loses_data = must_stay && removal->is_forced;
	if (!must_stay || removal->is_forced)
		return CLI_OK;
	fprintf(stderr,
		"Nothing was changed. %s, and repeat the command; --force "
		"removes %s all the same.\n",
		remedy, removal->name);
	return CLI_FAILED;
}
