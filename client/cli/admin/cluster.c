/* cluster: a real cluster of several nodes on this machine. */
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "health/collect.h"
#include "client/cli/cli.h"
#include "client/cli/admin/cluster_files.h"
#include "client/cli/admin/cluster_process.h"
#include "client/cli/admin/members.h"
#include "common/output/hint.h"
#include "client/cli/status/status.h"
#include "client/cli/target.h"
#include "client/cli/usage.h"
#include "client/lib/snapshot.h"
#include "common/os/clock.h"
#include "common/config/ports.h"
#include "common/units.h"
#include "common/value.h"
#include "proto/sockets.h"

#define DIR_DEFAULT    "raftfs-cluster"
#define PORT_DEFAULT   7100
#define UP_LIMIT_NS    (60 * NS_PER_SEC) /* the host may be busy */
#define SYNC_LIMIT_NS  (5 * NS_PER_SEC)
#define STOP_LIMIT_NS  (60 * NS_PER_SEC)
#define PORTS_LIMIT_NS (2 * NS_PER_SEC)
#define LOG_LINES      12
#define NEW_MARK       "/.new"

struct cluster {
	struct cli *cli;
	char dir[PATH_MAX]; /* absolute */
	const char *as_given;
	uint32_t nodes; /* 0: not said */
	uint32_t witness_count;
	enum role role; /* of the node to add */
	uint16_t base_port;
	bool has_no_window;
	struct config *configs;
	size_t count;
	pid_t started[CONFIG_NODES_MAX]; /* by us, just now; 0: not */
};

static void nap_ms(long ms)
{
	const struct timespec time = {.tv_nsec = ms * 1000000};

	nanosleep(&time, NULL);
}

/* --- up --- */

static void show_log_end(const struct config *config)
{
	const char *path = cluster_process_log(config);
	char lines[LOG_LINES][512];
	size_t count = 0;
	FILE *in = fopen(path, "re");

	if (in == NULL)
		return;
	while (fgets(lines[count % LOG_LINES], sizeof(lines[0]), in) != NULL)
		count++;
	fclose(in);
	fprintf(stderr, "the end of %s:\n", path);
	for (size_t i = count > LOG_LINES ? count - LOG_LINES : 0; i < count;
	     i++)
		fprintf(stderr, "  %s", lines[i % LOG_LINES]);
}

static bool children_ready(const struct collect_node *node)
{
	const DistributedFs__SupervisorStatus *status =
		node->supervisor == NULL ? NULL : node->supervisor->supervisor;

	if (status == NULL || status->n_children == 0)
		return false;
	for (size_t i = 0; i < status->n_children; i++)
		if (status->children[i] != collect_child(node, "monitor") &&
		    strcmp(status->children[i]->state, "ready") != 0)
			return false;
	return true;
}

static bool has_leader(const struct collect_node *node)
{
	return node->raft != NULL && node->raft->raft != NULL &&
	       node->raft->raft->leader != 0;
}

/* All its daemons serve; a leader may need more nodes than this one. */
static bool node_ready(const struct collect_node *node)
{
	return children_ready(node) && node->storage != NULL &&
	       node->storage->storage != NULL &&
	       node->storage->storage->attached;
}

static bool node_serves(const struct collect_node *node)
{
	return node_ready(node) && has_leader(node);
}

static bool clock_synced(const struct collect_node *node)
{
	return node->timesync != NULL && node->timesync->timesync != NULL &&
	       strcmp(node->timesync->timesync->quality, "SYNCED") == 0;
}

/* After a restart the leader needs a moment to correct file time. */
static bool time_settled(const struct collect_node *node)
{
	if (!clock_synced(node) || !node_serves(node))
		return false;
	if (strcmp(node->raft->raft->role, "leader") != 0)
		return true;
	const DistributedFs__StorageStatus *storage = node->storage->storage;

	return storage->wall_ns == 0 ||
	       llabs(storage->file_time_ns - storage->wall_ns) < NS_PER_SEC;
}

static bool node_settled(const struct collect_node *node)
{
	if (!time_settled(node))
		return false;
	const DistributedFs__StorageStatus *storage = node->storage->storage;

	return storage->copies == NULL || storage->copies->complete;
}

/* The first node that is not; -1: all are. only: this one alone, or -1. */
static int first_not(const struct cluster *cluster, int only,
		     bool (*is)(const struct collect_node *node))
{
	struct collect_nodes nodes;
	int found = -1;

	if (target_find(cluster->cli, &nodes) != CLI_OK)
		return 0;
	(void)collect_all(&nodes);
	for (size_t i = 0; i < nodes.count && found < 0; i++)
		if ((only < 0 || (size_t)only == i) && !is(&nodes.node[i]))
			found = (int)i;
	collect_nodes_free(&nodes);
	return found;
}

/* A supervisor that ends while we wait will not come up. */
static int first_dead(const struct cluster *cluster)
{
	for (size_t i = 0; i < cluster->count; i++)
		if (cluster->started[i] > 0 &&
		    waitpid(cluster->started[i], NULL, WNOHANG) ==
			    cluster->started[i])
			return (int)i;
	return -1;
}

/* only: this node is ready; -1: all of them are, under a leader. */
static int wait_until_ready(const struct cluster *cluster, int only)
{
	int64_t until_ns =
		clock_raw_ns() + MAX(cluster->cli->timeout_ns, UP_LIMIT_NS);

	for (;;) {
		int dead = first_dead(cluster);
		int unready = dead >= 0 ? dead
					: first_not(cluster, only,
						    only < 0 ? node_serves
							     : node_ready);

		if (unready < 0)
			return CLI_OK;
		if (dead >= 0 || clock_raw_ns() >= until_ns) {
			fprintf(stderr, "raftfs: %s %s\n",
				cluster->configs[unready].self,
				dead >= 0 ? "ended" : "is not ready in time");
			show_log_end(&cluster->configs[unready]);
			return CLI_FAILED;
		}
		nap_ms(50);
	}
}

/* A cluster serves before its clocks agree; but `status` straight after `up`
 * shall find it healthy. Why one does not get there, status says. */
static void wait_until_synced(const struct cluster *cluster)
{
	int64_t until_ns = clock_raw_ns() + SYNC_LIMIT_NS;

	while (clock_raw_ns() < until_ns &&
	       first_not(cluster, -1, node_settled) >= 0)
		nap_ms(50);
}

static int start_node(struct cluster *cluster, size_t i)
{
	int status;

	cluster->started[i] = 0;
	if (cluster_process_find(&cluster->configs[i]) != 0)
		return CLI_OK;
	status = cluster_files_follow(&cluster->configs[i]);
	if (status != CLI_OK)
		return status;
	cluster->started[i] = cluster_process_start(&cluster->configs[i]);
	return cluster->started[i] > 0 ? CLI_OK : CLI_FAILED;
}

static void tell_port(const char *text)
{
	fprintf(stderr, "raftfs: %s\n", text);
}

/* Of the nodes that are still to be started. */
static int check_ports(const struct cluster *cluster)
{
	int64_t until_ns = clock_raw_ns() + PORTS_LIMIT_NS;
	int status = CLI_OK;

	for (size_t i = 0; i < cluster->count; i++)
		if (cluster_process_find(&cluster->configs[i]) == 0 &&
		    !ports_are_free(&cluster->configs[i], until_ns, tell_port))
			status = CLI_FAILED;
	return status;
}

/* A monitor's status line is its URL, or the reason why it has none. */
static void show_pages(const struct cluster *cluster)
{
	const char *heading = "status page, with /metrics below it:\n";
	struct collect_nodes nodes;

	if (target_find(cluster->cli, &nodes) != CLI_OK)
		return;
	(void)collect_all(&nodes);
	for (size_t i = 0; i < nodes.count; i++) {
		const DistributedFs__ChildStatus *monitor =
			collect_child(&nodes.node[i], "monitor");

		if (monitor == NULL)
			continue;
		result_advise("%s", heading);
		result_print("page", "  {node}  {page}",
			     result_text("node", collect_name(&nodes.node[i])),
			     result_text("page", monitor->status[0] != '\0'
							 ? monitor->status
							 : monitor->state));
		heading = "";
	}
	collect_nodes_free(&nodes);
}

static void show_node(const struct config *config)
{
	char socket[sizeof(config->run_dir) + sizeof(SOCKETS_FILES)];

	snprintf(socket, sizeof(socket), "%s/" SOCKETS_FILES, config->run_dir);
	result_print("up", "  {node}  {socket}, log {log}",
		     result_text("node", config->self),
		     result_path("socket", socket),
		     result_path("log", cluster_process_log(config)));
}

static void show_use(const struct cluster *cluster)
{
	const char *dir = cluster->as_given;
	char try[8 * PATH_MAX];

	result_advise("the cluster is up; its nodes:\n");
	for (size_t i = 0; i < cluster->count; i++)
		show_node(&cluster->configs[i]);
	show_pages(cluster);
	snprintf(try, sizeof(try),
		 "try:\n"
		 "  raftfs -d %s status\n"
		 "  echo hello | raftfs -d %s put - /hello\n"
		 "  raftfs -d %s cat /hello\n"
		 "  raftfs cluster kill %s --dir %s\n"
		 "  raftfs cluster down --dir %s\n",
		 dir, dir, dir, cluster->configs[0].self, dir, dir);
	if (!cluster->cli->json)
		hint_print(try);
}

static int load(struct cluster *cluster)
{
	return cluster_files_load(cluster->dir, cluster->configs,
				  &cluster->count);
}

/* The top directory of a new tree is root's, and the kernel would not let the
 * user write to a mount of it. The nodes allow the change because they run as
 * that user. */
static int give_top_to_user(const struct cluster *cluster)
{
	struct cli *cli = cluster->cli;
	const struct raftfs_attr want = {.uid = cli->who.uid,
					 .gid = cli->who.gid};
	struct raftfs_attr top;

	if (cli->who.uid == 0)
		return CLI_OK;
	int status = cli_open(cli);

	if (status != CLI_OK)
		return status;
	enum rfs_err err = raftfs_getattr(cli->fs, RAFTFS_ROOT_INO, &top);

	if (err == RFS_ERR_OK && top.uid == 0)
		err = raftfs_setattr(cli->fs, cli->who, RAFTFS_ROOT_INO, &want,
				     RAFTFS_SET_UID | RAFTFS_SET_GID, &top);
	/* PERM: the nodes were running already, as another user. */
	return err == RFS_ERR_OK || err == RFS_ERR_PERM ? CLI_OK
							: cli_fail("/", err);
}

/* A file marks a new cluster until it has its window. So a repeated "up"
 * finishes that, but leaves alone what an administrator has set since. */
static int mark_if_new(const struct cluster *cluster, const char *mark)
{
	char log[CONFIG_PATH_MAX + 8];

	for (size_t i = 0; i < cluster->count; i++) {
		snprintf(log, sizeof(log), "%s/raftd",
			 cluster->configs[i].data_dir);
		if (access(log, F_OK) == 0)
			return CLI_OK;
	}
	const int fd = open(mark, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);

	return fd >= 0 && close(fd) == 0 ? CLI_OK : cli_fail_errno(mark);
}

static int turn_window_on(const struct cluster *cluster, const char *mark)
{
	if (access(mark, F_OK) != 0) {
		if (cluster->has_no_window)
			fputs("raftfs: cluster: the cluster exists, so "
			      "--no-window changes nothing; see: raftfs "
			      "snapshot "
			      "window\n",
			      stderr);
		return CLI_OK;
	}
	int status = cluster->has_no_window ? CLI_OK : cli_open(cluster->cli);

	if (status == CLI_OK && !cluster->has_no_window) {
		const enum rfs_err err = snapshot_window_set_default(
			cluster->cli->fs, SNAPSHOT_DEFAULT_WINDOW_NS,
			SNAPSHOT_DEFAULT_STEP_NS, 0);

		status = err == RFS_ERR_OK ? CLI_OK : cli_fail("window", err);
	}
	if (status == CLI_OK)
		unlink(mark);
	return status;
}

static int cluster_up(struct cluster *cluster)
{
	char mark[PATH_MAX + sizeof(NEW_MARK)];
	int status =
		cluster_files_make(cluster->dir, cluster->nodes,
				   cluster->witness_count, cluster->base_port);

	if (status == CLI_OK)
		status = load(cluster);
	if (status == CLI_OK)
		status = check_ports(cluster);
	snprintf(mark, sizeof(mark), "%s" NEW_MARK, cluster->dir);
	if (status == CLI_OK)
		status = mark_if_new(cluster, mark);
	for (size_t i = 0; i < cluster->count && status == CLI_OK; i++)
		status = start_node(cluster, i);
	if (status == CLI_OK)
		status = wait_until_ready(cluster, -1);
	if (status == CLI_OK) {
		wait_until_synced(cluster);
		status = give_top_to_user(cluster);
	}
	if (status == CLI_OK)
		status = turn_window_on(cluster, mark);
	if (status == CLI_OK)
		show_use(cluster);
	return status;
}

/* --- down --- */

static int cluster_down(struct cluster *cluster)
{
	bool is_known[CONFIG_NODES_MAX] = {false};
	int status = load(cluster);

	if (status != CLI_OK)
		return status;
	/* All are told first: the last must not wait for a lost quorum. */
	for (size_t i = 0; i < cluster->count; i++) {
		is_known[i] =
			cluster_process_check(&cluster->configs[i]) == CLI_OK;
		if (is_known[i])
			cluster_process_begin_stop(&cluster->configs[i]);
		else
			status = CLI_FAILED;
	}
	for (size_t i = 0; i < cluster->count; i++) {
		if (!is_known[i] ||
		    cluster_process_stop(&cluster->configs[i], STOP_LIMIT_NS))
			continue;
		fprintf(stderr, "raftfs: %s did not stop and was killed\n",
			cluster->configs[i].self);
		show_log_end(&cluster->configs[i]);
		status = CLI_FAILED;
	}
	return status;
}

/* --- one node --- */

static int find_node(struct cluster *cluster, const char *name, size_t *index)
{
	int status = load(cluster);

	if (status != CLI_OK)
		return status;
	for (size_t i = 0; i < cluster->count; i++) {
		char id[16];

		snprintf(id, sizeof(id), "%u",
			 config_self(&cluster->configs[i])->id);
		if (strcmp(cluster->configs[i].self, name) == 0 ||
		    strcmp(id, name) == 0) {
			*index = i;
			return cluster_process_check(&cluster->configs[i]);
		}
	}
	return cli_usage("cluster", "cluster: there is no node \"%s\"", name);
}

static int fail_hung(const char *name)
{
	fprintf(stderr,
		"raftfs: %s: a process hangs in the kernel and may still "
		"write; check the node's disks\n",
		name);
	return CLI_FAILED;
}

static int cluster_kill(struct cluster *cluster, const char *name,
			const char *daemon)
{
	size_t i = 0;
	int status = find_node(cluster, name, &i);

	if (status != CLI_OK)
		return status;
	pid_t pid = cluster_process_daemon(&cluster->configs[i], daemon);

	if (pid <= 1) {
		fprintf(stderr, "raftfs: %s: %s does not run\n", name, daemon);
		return CLI_FAILED;
	}
	errno = cluster_process_kill(pid, STOP_LIMIT_NS);
	if (errno != 0)
		return errno == ETIMEDOUT ? fail_hung(name)
					  : cli_fail_errno(daemon);
	result_print("killed", "killed {daemon} of {node} (pid {pid})",
		     result_text("daemon", daemon),
		     result_text("node", cluster->configs[i].self),
		     result_int("pid", pid));
	return CLI_OK;
}

static int cluster_pause(struct cluster *cluster, const char *name,
			 bool is_paused)
{
	const char *done = is_paused ? "paused" : "resumed";
	size_t i = 0;
	int count = 0;
	int status = find_node(cluster, name, &i);

	if (status != CLI_OK)
		return status;
	pid_t pid = cluster_process_find(&cluster->configs[i]);

	if (pid == 0) {
		fprintf(stderr, "raftfs: %s does not run\n", name);
		return CLI_FAILED;
	}
	if (!is_paused)
		count = cluster_process_resume(pid);
	else if (!cluster_process_pause(pid, STOP_LIMIT_NS, &count))
		return fail_hung(name);
	result_advise("%s ", done);
	result_print(done, "{node}: {processes} processes",
		     result_text("node", cluster->configs[i].self),
		     result_int("processes", count));
	return CLI_OK;
}

static int cluster_restart(struct cluster *cluster, const char *name)
{
	size_t i = 0;
	int status = find_node(cluster, name, &i);

	if (status != CLI_OK)
		return status;
	if (!cluster_process_stop(&cluster->configs[i], STOP_LIMIT_NS))
		fprintf(stderr, "raftfs: %s did not stop and was killed\n",
			name);
	if (!ports_are_free(&cluster->configs[i],
			    clock_raw_ns() + PORTS_LIMIT_NS, tell_port))
		return CLI_FAILED;
	status = start_node(cluster, i);
	if (status == CLI_OK)
		status = wait_until_ready(cluster, (int)i);
	if (status == CLI_OK)
		result_print("restarted", "restarted {node}",
			     result_text("node", cluster->configs[i].self));
	return status;
}

/* --- one node more, one less --- */

/* The members, which the new node asks, and the id it gets. */
static int ask_members(struct cluster *cluster, struct config_node *members,
		       uint32_t *count, uint32_t *next_id)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply *reply;
	struct collect_nodes nodes;
	enum rfs_err err;
	int status = target_find(cluster->cli, &nodes);

	if (status != CLI_OK)
		return status;
	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_MEMBERS;
	err = members_ask(&nodes, &request, cluster->cli->timeout_ns, &reply);
	collect_nodes_free(&nodes);
	if (err != RFS_ERR_OK || reply->members == NULL) {
		status = members_fail("cluster", err, reply);
		collect_free(reply);
		return status;
	}
	for (size_t i = 0;
	     i < reply->members->n_members && *count < CONFIG_NODES_MAX; i++)
		*count += members_describe(reply->members->members[i],
					   &members[*count]);
	*next_id = reply->members->last_id + 1;
	collect_free(reply);
	return status;
}

/* The node of an interrupted `add`: the cluster has not yet used its id. */
static bool find_unadded(const struct cluster *cluster, const char *name,
			 struct config_node *node)
{
	for (size_t i = 0; i < cluster->count; i++) {
		const struct config_node *self =
			config_self(&cluster->configs[i]);

		if (self->id >= node->id &&
		    (name == NULL || strcmp(self->name, name) == 0)) {
			*node = *self;
			return true;
		}
	}
	return false;
}

static int cluster_add(struct cluster *cluster, const char *name)
{
	struct config_node members[CONFIG_NODES_MAX];
	struct config_node node = {.role = cluster->role};
	uint32_t count = 0;
	size_t i = 0;
	int status = load(cluster);

	if (status == CLI_OK)
		status = ask_members(cluster, members, &count, &node.id);
	if (status == CLI_OK && !find_unadded(cluster, name, &node))
		status = cluster_files_add(cluster->dir, name,
					   &cluster->configs[0], members, count,
					   &node);
	if (status == CLI_OK)
		status = find_node(cluster, node.name, &i);
	if (status == CLI_OK)
		status = start_node(cluster, i);
	if (status == CLI_OK)
		status = members_add_node(cluster->cli, &node);
	return status == CLI_OK ? wait_until_ready(cluster, (int)i) : status;
}

/* After an interrupted `add` or `remove`, the node is no member. */
static int end_membership(struct cluster *cluster, const char *name)
{
	struct config_node members[CONFIG_NODES_MAX];
	uint32_t count = 0, next_id;
	const int status = ask_members(cluster, members, &count, &next_id);

	for (uint32_t i = 0; i < count; i++)
		if (strcmp(members[i].name, name) == 0)
			return members_remove_node(cluster->cli, name);
	return status;
}

static int cluster_remove(struct cluster *cluster, const char *name)
{
	size_t i = 0;
	int status = find_node(cluster, name, &i);

	if (status == CLI_OK)
		status = end_membership(cluster, cluster->configs[i].self);
	if (status != CLI_OK)
		return status;
	if (!cluster_process_stop(&cluster->configs[i], STOP_LIMIT_NS))
		fprintf(stderr, "raftfs: %s did not stop and was killed\n",
			name);
	return cluster_files_remove(cluster->dir,
				    config_self(&cluster->configs[i]));
}

/* --- the command --- */

static bool parse_number(const char *text, long min, long max, long *number)
{
	uint64_t read;

	if (!value_number(text, (uint64_t)min, (uint64_t)max, &read))
		return false;
	*number = (long)read;
	return true;
}

static int parse(struct cluster *cluster, int *argc, char ***argv)
{
	static const struct option longs[] = {
		{"nodes", required_argument, NULL, 'n'},
		{"witnesses", required_argument, NULL, 'W'},
		{"witness", no_argument, NULL, 'w'},
		{"dir", required_argument, NULL, 'D'},
		{"base-port", required_argument, NULL, 'p'},
		{"no-window", no_argument, NULL, 'N'},
		{"json", no_argument, NULL, 'j'},
		{"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0},
	};
	long number;
	int letter;

	optind = 0;
	opterr = 0;
	while ((letter = getopt_long(*argc, *argv, "h", longs, NULL)) != -1) {
		switch (letter) {
		case 'n':
			if (!parse_number(optarg, 1, CONFIG_NODES_MAX, &number))
				return cli_usage("cluster",
						 "--nodes %s: 1 to %d", optarg,
						 CONFIG_NODES_MAX);
			cluster->nodes = (uint32_t)number;
			break;
		case 'W':
			if (!parse_number(optarg, 0, CONFIG_NODES_MAX, &number))
				return cli_usage("cluster",
						 "--witnesses %s: 0 to half of "
						 "the nodes",
						 optarg);
			cluster->witness_count = (uint32_t)number;
			break;
		case 'w':
			cluster->role = ROLE_WITNESS;
			break;
		case 'N':
			cluster->has_no_window = true;
			break;
		case 'D':
			cluster->as_given = optarg;
			break;
		case 'p':
			if (!parse_number(optarg, 1, 65535 - 100, &number))
				return cli_usage("cluster",
						 "--base-port %s: must be from "
						 "1 to 65435",
						 optarg);
			cluster->base_port = (uint16_t)number;
			break;
		case 'j':
			cli_use_json(cluster->cli);
			break;
		case 'h':
			usage_help("cluster");
			return -1; /* as cli_options() */
		default:
			return cli_usage("cluster", "cluster: cannot use %s",
					 (*argv)[optind - 1]);
		}
	}
	*argc -= optind;
	*argv += optind;
	return CLI_OK;
}

static int run(struct cluster *cluster, int argc, char **argv)
{
	const char *verb = argv[0];

	if ((cluster->witness_count > 0 && strcmp(verb, "up") != 0) ||
	    (cluster->role != ROLE_DATA && strcmp(verb, "add") != 0))
		return cli_usage("cluster", "cluster: up takes --witnesses N, "
					    "and add takes --witness");
	if (cluster->has_no_window && strcmp(verb, "up") != 0)
		return cli_usage("cluster",
				 "cluster: only up takes --no-window");
	if (argc == 1 && strcmp(verb, "up") == 0)
		return cluster_up(cluster);
	if (argc == 1 && strcmp(verb, "down") == 0)
		return cluster_down(cluster);
	if (argc == 1 && strcmp(verb, "status") == 0)
		return status_show(cluster->cli);
	if ((argc == 2 || argc == 3) && strcmp(verb, "kill") == 0)
		return cluster_kill(cluster, argv[1],
				    argc == 3 ? argv[2] : "raftd");
	if (argc == 2 && strcmp(verb, "pause") == 0)
		return cluster_pause(cluster, argv[1], true);
	if (argc == 2 && strcmp(verb, "resume") == 0)
		return cluster_pause(cluster, argv[1], false);
	if (argc == 2 && strcmp(verb, "restart") == 0)
		return cluster_restart(cluster, argv[1]);
	if ((argc == 1 || argc == 2) && strcmp(verb, "add") == 0)
		return cluster_add(cluster, argc == 2 ? argv[1] : NULL);
	if (argc == 2 && strcmp(verb, "remove") == 0)
		return cluster_remove(cluster, argv[1]);
	return cli_usage(
		"cluster",
		"cluster: \"%s\" is unknown, or its operands are wrong", verb);
}

int command_cluster(struct cli *cli, int argc, char **argv)
{
	struct cluster cluster = {
		.cli = cli, .as_given = cli->where, .base_port = PORT_DEFAULT};
	int status = parse(&cluster, &argc, &argv);

	if (status != CLI_OK)
		return status;
	if (argc == 0)
		return cli_usage("cluster", "cluster: a command is missing");
	if (cluster.as_given == NULL)
		cluster.as_given = DIR_DEFAULT;
	if (strcmp(argv[0], "up") == 0 && mkdir(cluster.as_given, 0755) != 0 &&
	    errno != EEXIST)
		return cli_fail_errno(cluster.as_given);
	if (realpath(cluster.as_given, cluster.dir) == NULL)
		return cli_fail_errno(cluster.as_given);
	cli->where = cluster.as_given;
	cluster.configs = calloc(CONFIG_NODES_MAX, sizeof(*cluster.configs));
	if (cluster.configs == NULL)
		return cli_fail("cluster", RFS_ERR_NOMEM);
	status = run(&cluster, argc, argv);
	free(cluster.configs);
	return status;
}
