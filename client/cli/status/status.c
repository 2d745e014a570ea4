/* status: collects the daemons' status, and prints the health of the cluster.
 */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "health/collect.h"
#include "client/cli/cli.h"
#include "health/health.h"
#include "client/cli/status/status.h"
#include "client/cli/status/status_history.h"
#include "client/cli/status/status_nodes.h"
#include "client/cli/target.h"
#include "client/lib/mount_mark.h"
#include "client/lib/mountctl.h"
#include "client/lib/session.h"
#include "common/os/mounts.h"
#include "common/units.h"

#define NO_TARGET "no usable socket, configuration or cluster"

/* --- common --- */

/* How the commands that are suggested name the cluster. */
static void target_text(const struct cli *cli, char *text, size_t bytes)
{
	size_t end = cli->where == NULL ? 0 : strlen(cli->where);

	if (end == 0)
		snprintf(text, bytes, "%s", "");
	else if (end > 5 && strcmp(cli->where + end - 5, ".sock") == 0)
		snprintf(text, bytes, "-s %s", cli->where);
	else if (end > 5 && strcmp(cli->where + end - 5, ".conf") == 0)
		snprintf(text, bytes, "-c %s", cli->where);
	else
		snprintf(text, bytes, "-d %s", cli->where);
}

/* --- status --- */

/* With --json there is a document at every exit code, also when no daemon was
 * asked. state: as an exit code. */
static void json_without_nodes(const struct cli *cli, enum cli_exit state,
			       const char *line)
{
	const struct collect_nodes none = {.count = 0};
	struct verdict verdict = {.exit = state};

	snprintf(verdict.line, sizeof(verdict.line), "%s", line);
	if (cli->json)
		verdict_json(stdout, &verdict, &none);
}

static int advise_bare_host(const struct cli *cli, const char *path)
{
	const struct collect_nodes none = {.count = 0};
	struct verdict verdict;

	health_check_bare_host(path, &verdict);
	verdict_print_unreachable(&verdict);
	strcpy(verdict.line, NO_TARGET);
	if (cli->json)
		verdict_json(stdout, &verdict, &none);
	return (int)verdict.exit;
}

static int find_nodes(const struct cli *cli, struct collect_nodes *nodes)
{
	const char *missing = target_missing_config(cli);

	if (missing != NULL)
		return advise_bare_host(cli, missing);
	const int status = target_find(cli, nodes);

	if (status != CLI_OK)
		json_without_nodes(cli,
				   status == CLI_UNREACHABLE ? CLI_UNREACHABLE
							     : CLI_USAGE,
				   NO_TARGET);
	return status;
}

/* --watch clears a terminal once the answers are there, so that it does not
 * stay empty while a node is silent. */
static void begin_screen(const struct cli *cli)
{
	if (!cli->watch || cli->json || !isatty(STDOUT_FILENO))
		return;
	printf("\033[H\033[J");
	fflush(stdout);
}

static void tables_json(const struct verdict *verdict,
			const struct collect_nodes *nodes)
{
	struct json json;

	json_init(&json, stdout);
	verdict_json_open(&json, verdict);
	status_nodes_json(&json, nodes);
	json_close(&json, '}');
}

static int show_verdict(struct cli *cli, bool with_tables)
{
	struct verdict verdict;
	struct collect_nodes nodes;
	char target[CONFIG_PATH_MAX + 8];
	int status = find_nodes(cli, &nodes);

	if (status != CLI_OK)
		return status;
	(void)collect_cluster(&nodes);
	target_text(cli, target, sizeof(target));
	health_check(&nodes, target, &verdict);
	begin_screen(cli);
	if (verdict.exit == CLI_UNREACHABLE)
		verdict_print_unreachable(&verdict);
	if (cli->json && with_tables) {
		tables_json(&verdict, &nodes);
	} else if (cli->json) {
		verdict_json(stdout, &verdict, &nodes);
	} else if (verdict.exit != CLI_UNREACHABLE) {
		verdict_print(&verdict);
		if (with_tables)
			status_nodes_print(&nodes);
	}
	collect_nodes_free(&nodes);
	return (int)verdict.exit;
}

int status_show(struct cli *cli)
{
	return show_verdict(cli, false);
}

static int status_nodes(struct cli *cli)
{
	return show_verdict(cli, true);
}

static int status_history(struct cli *cli)
{
	struct collect_nodes nodes;
	int status = find_nodes(cli, &nodes);

	if (status != CLI_OK)
		return status;
	begin_screen(cli);
	return status_history_show(&nodes, cli->json);
}

int status_if_no_quorum(struct cli *cli, int status)
{
	struct verdict verdict;
	struct collect_nodes nodes;

	if (endpoints_are_remote(cli->where) ||
	    target_find(cli, &nodes) != CLI_OK || !collect_cluster(&nodes))
		return status;
	health_check(&nodes, "", &verdict);
	collect_nodes_free(&nodes);
	if (verdict.exit != CLI_NO_QUORUM)
		return status;
	fprintf(stderr, "raftfs: %s\n", verdict.line);
	return CLI_NO_QUORUM;
}

/* Leader: who answers reads by a lease of this node. */
static void print_readers(const DistributedFs__RaftStatus *raft)
{
	const char *before = "  read by it        ";

	for (size_t i = 0; i < raft->n_peers; i++) {
		if (!raft->peers[i]->reads)
			continue;
		printf("%s%s", before, raft->peers[i]->name);
		before = ", ";
	}
	if (before[0] == ',')
		printf("\n");
}

static void print_raft(const struct collect_node *node)
{
	const DistributedFs__RaftStatus *raft;
	char timeout[24], heartbeat[24], disk[24];

	if (node->raft == NULL || node->raft->raft == NULL) {
		printf("%s: raftd does not answer\n", collect_name(node));
		return;
	}
	raft = node->raft->raft;
	printf("%s: %s of term %" PRIu64 "\n", collect_name(node), raft->role,
	       raft->term);
	printf("  election timeout  %s: %s\n",
	       units_format_duration(raft->election_timeout_ns, timeout,
				     sizeof(timeout)),
	       raft->election_timeout_why);
	printf("  heartbeat         %s: %s\n",
	       units_format_duration(raft->heartbeat_ns, heartbeat,
				     sizeof(heartbeat)),
	       raft->heartbeat_why);
	printf("  elections         %s\n", raft->slots_why);
	printf("  lease             %s\n", raft->lease_why);
	print_readers(raft);
	printf("  lease time        %s\n", raft->lease_setting);
	printf("  disk              %s until an entry is durable\n",
	       raft->disk_ns > 0 ? units_format_duration(raft->disk_ns, disk,
							 sizeof(disk))
				 : "unknown time");
	printf("  may lead          %s%s\n", raft->unfit[0] ? "no: " : "yes",
	       raft->unfit);
	if (raft->handed_over_why[0] != '\0')
		printf("  handed over       %" PRIu64 " times, last %s\n",
		       raft->handed_over, raft->handed_over_why);
}

/* The parameters of consensus in force, and the reasons; also in the JSON. */
static int status_raft(struct cli *cli)
{
	struct collect_nodes nodes;
	int status;

	if (cli->json)
		return status_show(cli);
	status = target_collect(cli, &nodes);
	if (status != CLI_OK)
		return status;
	begin_screen(cli);
	for (size_t i = 0; i < nodes.count; i++)
		print_raft(&nodes.node[i]);
	collect_nodes_free(&nodes);
	return CLI_OK;
}

/* The room below a quota, or else that of the node which answers. */
static void add_room(struct raftfs *fs, struct verdict *verdict)
{
	const size_t used = strlen(verdict->line);
	struct raftfs_space space;
	uint64_t free_files;
	char room[24];

	verdict->knows_room = raftfs_statfs_at(fs, RAFTFS_ROOT_INO, &space,
					       &free_files) == RFS_ERR_OK;
	if (!verdict->knows_room)
		return;
	verdict->available_bytes = space.free_bytes;
	snprintf(verdict->line + used, sizeof(verdict->line) - used,
		 "; %s free",
		 units_format_size(space.free_bytes, room, sizeof(room)));
}

/* A remote client learns whether it is served, and the members. It is not told
 * who votes, so it knows the tolerance only for one or two members. */
static int ask_as_remote(struct cli *cli, struct verdict *verdict)
{
	struct raftfs_attr root;
	int status = cli_open(cli);

	if (status != CLI_OK)
		return status;
	enum rfs_err err = raftfs_getattr(cli->fs, RAFTFS_ROOT_INO, &root);
	const struct config_allow *allow =
		&cli->fs->shared->channel.export.allow;

	if (err != RFS_ERR_OK)
		return cli_fail("/", err);
	pthread_mutex_lock(&cli->fs->shared->channel.lock);
	const uint32_t members =
		cli->fs->shared->channel.endpoints.known.learned.count;

	pthread_mutex_unlock(&cli->fs->shared->channel.lock);
	verdict->knows_tolerance = members == 1 || members == 2;
	snprintf(verdict->line, sizeof(verdict->line),
		 "remote client: %s serves %s, %s%s", raftfs_endpoint(cli->fs),
		 allow->path, allow->writes ? "read-write" : "read-only",
		 verdict->knows_tolerance
			 ? "; no failure is tolerated: run \"raftfs invite\" "
			   "on a node"
			 : "");
	add_room(cli->fs, verdict);
	return CLI_OK;
}

static void add_if_stopped(const struct config *config,
			   const struct mounts_entry *entry,
			   struct verdict *verdict)
{
	DistributedFs__StoppedFiles mount = DISTRIBUTED_FS__STOPPED_FILES__INIT;
	char host[HOST_NAME_MAX + 1] = "";
	char *path = (char *)entry->path;
	char reason[MOUNTCTL_TEXT_BYTES];
	struct mountinfo info;

	mount.repair = mount_mark_find_stopped(config, entry->device);
	mount.reason = (char *)"its log says why, and so does a node's status";
	if (mount_mark_is_left_behind(config, entry->device)) {
		mount.repair = REQUEST_REPAIR_BY_HAND;
		mount.reason = (char *)"this host has left its cluster";
	}
	if (mount.repair == REQUEST_REPAIR_NONE)
		return;
	/* Only root and the user who mounted get an answer. */
	if (mountinfo_find(path, &info) && info.device == entry->device &&
	    mountctl_has_stopped(&info, reason))
		mount.reason = reason;
	(void)gethostname(host, sizeof(host) - 1);
	mount.client = (char *)config->self;
	mount.host = host;
	mount.paths = &path;
	mount.n_paths = mount.file_count = 1;
	health_add_own_mount(verdict, &mount);
}

static void add_stopped_mounts(const struct cli *cli, struct verdict *verdict)
{
	const char *where = cli->where ? cli->where : getenv("RAFTFS_SOCKET");
	struct config *config = malloc(sizeof(*config));
	struct mounts_entry entry;
	struct mounts mounts;

	if (config != NULL &&
	    config_load_any(where ? where : RAFTFS_CONF, NULL, config) ==
		    RFS_ERR_OK &&
	    mounts_open(&mounts, MOUNTS_OWN)) {
		while (mounts_next(&mounts, &entry))
			if (mounts_is_raftfs(&entry) &&
			    mounts_is_new_device(&mounts, &entry))
				add_if_stopped(config, &entry, verdict);
		mounts_close(&mounts);
	}
	free(config);
}

static int status_remote(struct cli *cli)
{
	const struct collect_nodes none = {.count = 0};
	struct verdict verdict = {.line = "remote client: no node serves it"};
	const int status = ask_as_remote(cli, &verdict);

	verdict.exit = (enum cli_exit)status;
	add_stopped_mounts(cli, &verdict);
	if (cli->json)
		verdict_json(stdout, &verdict, &none);
	else if (verdict.fault_count > 0)
		verdict_print(&verdict);
	else if (status == CLI_OK)
		puts(verdict.line);
	raftfs_close(cli->fs);
	cli->fs = NULL;
	return (int)verdict.exit;
}

/* --- the command --- */

typedef int status_view(struct cli *cli);

static status_view *find_view(const struct cli *cli, int argc, char **argv)
{
	if (argc == 0)
		return endpoints_are_remote(cli->where) ? status_remote
							: status_show;
	if (argc > 1)
		return NULL;
	if (strcmp(argv[0], "nodes") == 0)
		return status_nodes;
	if (strcmp(argv[0], "history") == 0)
		return status_history;
	return strcmp(argv[0], "raft") == 0 ? status_raft : NULL;
}

/* Until interrupted, also while the node is down. */
static int watch(struct cli *cli, status_view *view)
{
	for (;;) {
		(void)view(cli);
		if (fflush(stdout) != 0 || ferror(stdout))
			return CLI_FAILED;
		sleep(1);
	}
}

int command_status(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"watch", no_argument, NULL, 'w'},
		{"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0},
	};
	int status;

	/* It also counts behind a wrong option. */
	for (int i = 1; i < argc; i++)
		cli->json |= strcmp(argv[i], "--json") == 0;
	status = cli_long_options(cli, "status", &argc, &argv, "h", longs,
				  cli_flag, &cli->watch);
	if (status == CLI_OK) {
		status_view *view = find_view(cli, argc, argv);

		if (view != NULL)
			return cli->watch ? watch(cli, view) : view(cli);
		status = cli_usage("status", "status: no such view \"%s\"",
				   argv[argc - 1]);
	}
	if (status == CLI_USAGE)
		json_without_nodes(cli, CLI_USAGE, "wrong usage");
	return status;
}
