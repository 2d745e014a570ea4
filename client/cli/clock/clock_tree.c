/* clock tree: all hosts that keep cluster time, each below the one it follows.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/clock/clock.h"
#include "common/epoch.h"
#include "common/output/json_message.h"
#include "client/cli/target.h"
#include "client/lib/control.h"
#include "common/units.h"
#include "proto/sockets.h"

/* Longer than the survey of timesyncd takes at most. */
#define LIMIT_NS   (30 * NS_PER_SEC)
#define NAME_WIDTH 24

struct tree {
	DistributedFs__TimeHost **hosts;
	int epoch_width;
	bool *shown;
	size_t count;
};

/* Hosts describe themselves, so their texts must not reach a terminal as they
 * are.
 */
static void tame(char *text)
{
	for (; *text != '\0'; text++)
		if (*text < ' ' || *text > '~')
			*text = '?';
}

static void tame_host(DistributedFs__TimeHost *host)
{
	char *texts[] = {host->name,	host->role,    host->site, host->source,
			 host->quality, host->address, host->why};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		tame(texts[i]);
}

static int rank_of(const DistributedFs__TimeHost *host)
{
	if (strcmp(host->role, "node") == 0)
		return 2;
	return strcmp(host->role, "relay") == 0;
}

/* Below a host come its leaves first, so that they stand next to it. */
static int in_order(const void *a, const void *b)
{
	const DistributedFs__TimeHost *x = *(DistributedFs__TimeHost *const *)a;
	const DistributedFs__TimeHost *y = *(DistributedFs__TimeHost *const *)b;
	int order = rank_of(x) - rank_of(y);

	if (order == 0)
		order = strverscmp(x->name, y->name);
	return order != 0 ? order : strverscmp(x->address, y->address);
}

/* A host that has lost UTC is in HOLDOVER, and reports a bound of 0. */
static bool has_bound(const DistributedFs__TimeHost *host)
{
	return host->bound_ns > 0 && (strcmp(host->quality, "SYNCED") == 0 ||
				      strcmp(host->quality, "HOLDOVER") == 0);
}

static void print_host(const DistributedFs__TimeHost *host, int depth,
		       int epoch_width)
{
	char tier[12] = "-", bound[24] = "-", delay[24] = "-", epoch[24] = "-";
	int indent = depth < NAME_WIDTH / 2 ? 2 * depth : NAME_WIDTH;

	if (host->tier != 0)
		snprintf(tier, sizeof(tier), "%" PRIu32, host->tier);
	if (host->epoch != 0)
		epoch_name(host->epoch, epoch);
	if (has_bound(host))
		units_format_duration(host->bound_ns, bound, sizeof(bound));
	if (host->source[0] != '\0' && host->delay_ns > 0)
		units_format_duration(host->delay_ns, delay, sizeof(delay));
	printf("%*s%-*s %-5s %4s %-8s %-9s %*s %10s %10s %7" PRIu32
	       "  %s%s%s\n",
	       indent, "", NAME_WIDTH - indent, host->name, host->role, tier,
	       host->site[0] != '\0' ? host->site : "-",
	       host->quality[0] != '\0' ? host->quality : "-", epoch_width,
	       epoch, bound, delay, host->sources, host->address,
	       host->why[0] != '\0' ? "  " : "", host->why);
}

/* Only nodes and relays have followers, which limits the depth. */
static void print_branch(struct tree *tree, size_t at, int depth)
{
	const DistributedFs__TimeHost *host = tree->hosts[at];

	tree->shown[at] = true;
	print_host(host, depth, tree->epoch_width);
	for (size_t i = 0; i < tree->count && rank_of(host) > 0; i++)
		if (!tree->shown[i] &&
		    strcmp(tree->hosts[i]->source, host->name) == 0)
			print_branch(tree, i, depth + 1);
}

static void print_summary(const struct tree *tree, size_t synced)
{
	size_t counts[3] = {0};

	for (size_t i = 0; i < tree->count; i++)
		counts[rank_of(tree->hosts[i])]++;
	printf("\nnodes: %zu, relays: %zu, leaves: %zu; %zu of %zu SYNCED\n",
	       counts[2], counts[1], counts[0], synced, tree->count);
}

/* Roots first: nodes and relays without a source. Then whatever hangs from a
 * host that is not listed here. */
static int print_tree(struct tree *tree, size_t synced)
{
	tree->shown = calloc(tree->count + 1, sizeof(*tree->shown));
	if (tree->shown == NULL)
		return cli_fail("clock tree", RFS_ERR_NOMEM);
	tree->epoch_width = clock_epoch_width(0);
	for (size_t i = 0; i < tree->count; i++)
		tree->epoch_width =
			MAX(tree->epoch_width,
			    clock_epoch_width(tree->hosts[i]->epoch));
	printf("%-*s %-5s %4s %-8s %-9s %*s %10s %10s %7s  %s\n", NAME_WIDTH,
	       "host", "role", "tier", "site", "quality", tree->epoch_width,
	       "epoch", "bound +-", "delay", "sources", "address");
	for (int pass = 0; pass < 2; pass++)
		for (int rank = 2; rank >= 0; rank--)
			for (size_t i = 0; i < tree->count; i++)
				if (!tree->shown[i] &&
				    rank_of(tree->hosts[i]) == rank &&
				    (pass == 1 ||
				     tree->hosts[i]->source[0] == '\0'))
					print_branch(tree, i, 0);
	print_summary(tree, synced);
	free(tree->shown);
	return CLI_OK;
}

static bool is_missing_bound(const ProtobufCMessage *host, const char *field)
{
	return strcmp(field, "bound_ns") == 0 &&
	       !has_bound((const DistributedFs__TimeHost *)host);
}

static void print_json(const struct tree *tree)
{
	struct json json;

	json_init(&json, stdout);
	json_open(&json, NULL, '{');
	json_int(&json, "version", 1);
	json_open(&json, "hosts", '[');
	for (size_t i = 0; i < tree->count; i++)
		json_message_with_nulls(&json, NULL, &tree->hosts[i]->base,
					is_missing_bound);
	json_close(&json, ']');
	json_close(&json, '}');
}

static int show(const struct cli *cli, DistributedFs__ControlReply *reply)
{
	struct tree tree = {.hosts = reply->hosts, .count = reply->n_hosts};
	size_t synced = 0;
	int status = CLI_OK;

	for (size_t i = 0; i < tree.count; i++) {
		tame_host(tree.hosts[i]);
		synced += strcmp(tree.hosts[i]->quality, "SYNCED") == 0;
	}
	if (tree.count > 0)
		qsort(tree.hosts, tree.count, sizeof(tree.hosts[0]), in_order);
	if (cli->json)
		print_json(&tree);
	else
		status = print_tree(&tree, synced);
	return cli_worst(status, synced == tree.count ? CLI_OK : CLI_FAILED);
}

int clock_tree(const struct cli *cli, const struct collect_nodes *nodes)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;

	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_TREE;
	for (size_t i = 0; i < nodes->count; i++) {
		DistributedFs__ControlReply *reply = NULL;
		enum rfs_err err =
			control_ask(nodes->node[i].run_dir, SOCKETS_TIMESYNCD,
				    &request, LIMIT_NS, &reply);
		int status = err == RFS_ERR_OK ? show(cli, reply) : CLI_FAILED;

		collect_free(reply);
		if (err == RFS_ERR_OK)
			return status;
	}
	fprintf(stderr, "raftfs: clock tree: timesyncd does not answer in %s\n",
		nodes->node[0].run_dir);
	return target_no_clock(cli);
}
