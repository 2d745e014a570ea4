/* mute, unmute: list and change the mutes of faults. */
#include <endian.h>
#include <string.h>

#include "health/mutes.h"
#include "common/output/show.h"
#include "health/verdict.h"
#include "client/cli/target.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "common/value.h"
#include "proto/mute.h"

struct wish {
	const char *command;
	enum fault_code code;
	const char *node; /* "": every node */
	int64_t for_ns;	  /* 0: no end */
};

/* --- the list --- */

static void print_mute(const char *code, const char *node,
		       int64_t until_wall_ns)
{
	char until[SHOW_TIME_BYTES];

	printf("%s of %s is muted until %.*s\n", code,
	       node[0] != '\0' ? node : "every node", SHOW_SECONDS_LENGTH,
	       until_wall_ns != 0 ? show_time(until_wall_ns, until)
				  : "it is unmuted");
}

static void list_text(const struct collect_nodes *nodes)
{
	const DistributedFs__Mute *mute;

	for (size_t i = 0; (mute = mutes_at(nodes, i)) != NULL; i++)
		if (!mutes_has_ended(nodes, mute))
			print_mute(mute->fault_code, mute->only_node,
				   mute->until_wall_ns);
}

static void list_json(const struct collect_nodes *nodes)
{
	const DistributedFs__Mute *mute;
	struct json json;

	json_init(&json, stdout);
	json_open(&json, NULL, '{');
	json_int(&json, "version", VERDICT_JSON_VERSION);
	json_open(&json, "mutes", '[');
	for (size_t i = 0; (mute = mutes_at(nodes, i)) != NULL; i++) {
		if (mutes_has_ended(nodes, mute))
			continue;
		json_open(&json, NULL, '{');
		json_text(&json, "code", mute->fault_code);
		json_text(&json, "node", mute->only_node);
		json_int(&json, "until_ns", mute->until_wall_ns);
		json_close(&json, '}');
	}
	json_close(&json, ']');
	json_close(&json, '}');
}

/* --- changes --- */

static const char *attribute(const char *code, const char *node,
			     char name[MUTE_NAME_MAX])
{
	snprintf(name, MUTE_NAME_MAX, MUTE_PREFIX "%s%s%s", code,
		 node[0] != '\0' ? "." : "", node);
	return name;
}

static int outcome(const struct wish *wish, enum rfs_err err)
{
	if (err == RFS_ERR_OK)
		return CLI_OK;
	if (err != RFS_ERR_PERM)
		return cli_fail(wish->command, err);
	fprintf(stderr,
		"raftfs: %s: permission denied: run it as root or as the "
		"daemons' user\n",
		wish->command);
	return CLI_FAILED;
}

static enum rfs_err remove_mute(struct cli *cli,
				const DistributedFs__Mute *mute)
{
	char name[MUTE_NAME_MAX];
	enum rfs_err err = raftfs_removexattr(
		cli->fs, cli->who, RAFTFS_ROOT_INO,
		attribute(mute->fault_code, mute->only_node, name));

	return err == RFS_ERR_NODATA ? RFS_ERR_OK : err;
}

/* Remove the mutes that have ended. False: there is no room for another. */
static bool make_room(struct cli *cli, const struct collect_nodes *nodes)
{
	const DistributedFs__Mute *mute;
	size_t kept = 0;

	for (size_t i = 0; (mute = mutes_at(nodes, i)) != NULL; i++)
		kept += !mutes_has_ended(nodes, mute) ||
			remove_mute(cli, mute) != RFS_ERR_OK;
	return kept < MUTE_COUNT_MAX;
}

static int set_mute(struct cli *cli, const struct collect_nodes *nodes,
		    const struct wish *wish)
{
	const char *code = faults_kind(wish->code)->name;
	int64_t until_wall_ns =
		wish->for_ns == 0 ? 0 : clock_wall_ns() + wish->for_ns;
	uint64_t value = htole64((uint64_t)until_wall_ns);
	char name[MUTE_NAME_MAX];
	enum rfs_err err;

	if (wish->node[0] != '\0' && collect_named(nodes, wish->node) == NULL &&
	    collect_link(&nodes->node[0], "storaged", wish->node) == NULL)
		return cli_usage("mute", "mute: there is no node \"%s\"",
				 wish->node);
	if (!make_room(cli, nodes)) {
		fprintf(stderr,
			"raftfs: mute: there are %d mutes already; unmute one "
			"first\n",
			MUTE_COUNT_MAX);
		return CLI_FAILED;
	}
	err = raftfs_setxattr(cli->fs, cli->who, RAFTFS_ROOT_INO,
			      attribute(code, wish->node, name), &value,
			      sizeof(value), 0);
	if (err == RFS_ERR_OK && !cli->json)
		print_mute(code, wish->node, until_wall_ns);
	return outcome(wish, err);
}

static int clear_mutes(struct cli *cli, const struct collect_nodes *nodes,
		       const struct wish *wish)
{
	const char *code = faults_kind(wish->code)->name;
	const DistributedFs__Mute *mute;
	enum rfs_err err = RFS_ERR_NODATA;

	for (size_t i = 0; (mute = mutes_at(nodes, i)) != NULL; i++) {
		if (strcmp(mute->fault_code, code) != 0 ||
		    (wish->node[0] != '\0' &&
		     strcmp(mute->only_node, wish->node) != 0))
			continue;
		err = remove_mute(cli, mute);
		if (err != RFS_ERR_OK)
			break;
	}
	if (err != RFS_ERR_NODATA)
		return outcome(wish, err);
	fprintf(stderr, "raftfs: unmute: there is no such mute; \"raftfs "
			"mute\" lists them\n");
	return CLI_FAILED;
}

/* --- the commands --- */

typedef int mute_action(struct cli *cli, const struct collect_nodes *nodes,
			const struct wish *wish);

static int list_mutes(struct cli *cli, const struct collect_nodes *nodes,
		      const struct wish *wish)
{
	(void)wish;
	if (cli->json)
		list_json(nodes);
	else
		list_text(nodes);
	return CLI_OK;
}

static int run(struct cli *cli, mute_action *action, const struct wish *wish)
{
	struct collect_nodes nodes;
	int status = cli_open(cli);

	if (status == CLI_OK)
		status = target_await_cluster(cli, COLLECT_STORAGED, &nodes);
	if (status != CLI_OK)
		return status;
	status = action(cli, &nodes, wish);
	collect_nodes_free(&nodes);
	return status;
}

static int take_operands(struct wish *wish, int argc, char **argv)
{
	if (argc < 1 || argc > 2)
		return cli_usage(wish->command,
				 "%s: needs a code, and at most one node",
				 wish->command);
	if (!faults_find(argv[0], &wish->code))
		return cli_usage(
			wish->command,
			"%s: there is no code \"%s\"; see FAULTS in raftfs(7)",
			wish->command, argv[0]);
	if (faults_kind(wish->code)->severity == FAULT_CRITICAL)
		return cli_usage(wish->command,
				 "%s: %s is critical and cannot be muted",
				 wish->command, argv[0]);
	if (argc == 2)
		wish->node = argv[1];
	return CLI_OK;
}

static bool take_length(void *ctx, int letter, const char *value)
{
	struct wish *wish = ctx;

	(void)letter;
	return value_duration(value, 1, VALUE_DURATION_MAX_NS, &wish->for_ns);
}

int command_mute(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"for", required_argument, NULL, 'f'},
		{"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0},
	};
	struct wish wish = {.command = "mute", .node = ""};
	int status = cli_long_options(cli, "mute", &argc, &argv, "h", longs,
				      take_length, &wish);

	if (status != CLI_OK)
		return status;
	if (argc == 0 && wish.for_ns == 0)
		return run(cli, list_mutes, &wish);
	status = take_operands(&wish, argc, argv);
	return status != CLI_OK ? status : run(cli, set_mute, &wish);
}

int command_unmute(struct cli *cli, int argc, char **argv)
{
	struct wish wish = {.command = "unmute", .node = ""};
	int status = cli_options(cli, &argc, &argv, "", NULL, NULL);

	if (status == CLI_OK)
		status = take_operands(&wish, argc, argv);
	return status != CLI_OK ? status : run(cli, clear_mutes, &wish);
}
