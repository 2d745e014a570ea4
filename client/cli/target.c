/* Finds the nodes that a command is aimed at, and collects their status. */
#include "client/cli/target.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "health/health.h"
#include "client/lib/endpoints.h"
#include "common/config/config_solo.h"
#include "common/config/node_dir.h"
#include "proto/sockets.h"

/* The directory of each socket named. */
static int from_sockets(const char *list, struct collect_nodes *nodes)
{
	for (const char *at = list; nodes->count < CONFIG_NODES_MAX;) {
		size_t bytes = strcspn(at, ",");
		size_t dir = bytes;
		char run_dir[CONFIG_PATH_MAX];

		while (dir > 0 && at[dir - 1] != '/')
			dir--;
		if (dir >= sizeof(run_dir))
			return cli_fail(list, RFS_ERR_NAMETOOLONG);
		snprintf(run_dir, sizeof(run_dir), "%.*s",
			 dir == 0 ? 1 : (int)dir, dir == 0 ? "." : at);
		if (dir > 1)
			run_dir[dir - 1] = '\0';
		collect_add_node(nodes, "", run_dir);
		if (at[bytes] == '\0')
			return CLI_OK;
		at += bytes + 1;
	}
	return CLI_OK;
}

static int from_dir(const char *dir, struct collect_nodes *nodes)
{
	struct config *configs = calloc(CONFIG_NODES_MAX, sizeof(*configs));

	if (configs == NULL)
		return cli_fail(dir, RFS_ERR_NOMEM);
	size_t count =
		endpoints_cluster_configs(dir, &config_errors_print, configs);

	for (size_t i = 0; i < count; i++)
		collect_add_config(nodes, &configs[i]);
	free(configs);
	if (count == 0)
		collect_add_node(nodes, "", dir); /* a run directory, then */
	return CLI_OK;
}

static int from_config(const char *path, struct collect_nodes *nodes)
{
	struct config *config = calloc(1, sizeof(*config));

	if (config == NULL)
		return cli_fail(path, RFS_ERR_NOMEM);
	enum rfs_err err =
		endpoints_node_config(path, &config_errors_print, config);

	if (err == RFS_ERR_OK) {
		collect_add_config(nodes, config);
		nodes->node[0].lacks_log = node_dir_lacks_log(config);
		strcpy(nodes->node[0].data_dir, config->data_dir);
	}
	free(config);
	return err == RFS_ERR_OK ? CLI_OK : CLI_FAILED;
}

static const char *where_of(const struct cli *cli)
{
	const char *where = cli->where ? cli->where : getenv("RAFTFS_SOCKET");

	return where != NULL ? where : RAFTFS_CONF;
}

const char *target_missing_config(const struct cli *cli)
{
	const char *where = where_of(cli), *ending = strrchr(where, '.');

	return ending != NULL && strcmp(ending, ".conf") == 0 &&
			       strchr(where, ',') == NULL &&
			       access(where, F_OK) != 0 && errno == ENOENT
		       ? where
		       : NULL;
}

int target_find(const struct cli *cli, struct collect_nodes *nodes)
{
	const char *where = where_of(cli);
	struct stat st;

	nodes->count = 0;
	nodes->cluster_size = 0;
	nodes->detailed = false;
	if (strchr(where, ',') != NULL)
		return from_sockets(where, nodes);
	if (stat(where, &st) != 0) {
		size_t bytes = strlen(where);

		if (bytes > 5 && strcmp(where + bytes - 5, ".sock") == 0)
			return from_sockets(where, nodes);
		fprintf(stderr, "raftfs: %s: %s\n", where,
			errno == EACCES
				? "permission denied"
				: "no socket, configuration or cluster there");
		return CLI_UNREACHABLE;
	}
	if (S_ISDIR(st.st_mode))
		return from_dir(where, nodes);
	if (S_ISSOCK(st.st_mode))
		return from_sockets(where, nodes);
	return from_config(where, nodes);
}

static bool is_file(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode);
}

bool target_try_config(const struct cli *cli, const char *name,
		       struct config *config)
{
	const char *where = where_of(cli);
	char path[PATH_MAX];

	if (!is_file(where) && name != NULL) {
		snprintf(path, sizeof(path), "%s/%s/raftfs.conf", where, name);
		where = path;
	}
	return is_file(where) &&
	       endpoints_node_config(where, NULL, config) == RFS_ERR_OK;
}

int target_load_config(const struct cli *cli, struct config *config)
{
	const char *where = where_of(cli);

	if (!is_file(where)) {
		fprintf(stderr,
			"raftfs: %s is no configuration file; run this as root "
			"on a node, or name its raftfs.conf with -c\n",
			where);
		return CLI_FAILED;
	}
	return endpoints_node_config(where, &config_errors_print, config) ==
			       RFS_ERR_OK
		       ? CLI_OK
		       : CLI_FAILED;
}

bool target_find_lone_clock(const struct cli *cli, struct collect_nodes *nodes)
{
	const char *where = cli->where ? cli->where : getenv("RAFTFS_SOCKET");
	struct config *config = malloc(sizeof(*config));
	bool follows = config != NULL &&
		       config_load_any(where ? where : RAFTFS_CONF, NULL,
				       config) == RFS_ERR_OK &&
		       (config->is_client || config_is_solo(config));

	if (follows) {
		*nodes = (struct collect_nodes){.count = 0};
		collect_add_config(nodes, config);
	}
	free(config);
	return follows;
}

int target_find_clocks(const struct cli *cli, struct collect_nodes *nodes)
{
	return target_find_lone_clock(cli, nodes) ? CLI_OK
						  : target_find(cli, nodes);
}

int target_no_clock(const struct cli *cli)
{
	if (endpoints_are_remote(cli->where))
		fprintf(stderr,
			"raftfs: a remote client has the cluster's clock only "
			"with a follower: systemctl enable --now "
			"raftfs-follower\n");
	return CLI_UNREACHABLE;
}

static int gather(struct cli *cli, struct collect_nodes *nodes,
		  bool (*ask_them)(struct collect_nodes *, unsigned int,
				   int64_t),
		  unsigned int needs)
{
	struct verdict verdict;
	int status = target_find(cli, nodes);

	if (status != CLI_OK)
		return status;
	if (ask_them(nodes, needs, cli->timeout_ns))
		return CLI_OK;
	health_check(nodes, "", &verdict);
	verdict_print_unreachable(&verdict);
	collect_nodes_free(nodes);
	return CLI_UNREACHABLE;
}

int target_collect(struct cli *cli, struct collect_nodes *nodes)
{
	return gather(cli, nodes, collect_all_within, 0);
}

int target_collect_cluster(struct cli *cli, struct collect_nodes *nodes)
{
	return gather(cli, nodes, collect_cluster_within, 0);
}

int target_await_cluster(struct cli *cli, unsigned int needs,
			 struct collect_nodes *nodes)
{
	return gather(cli, nodes, collect_cluster_within, needs);
}

static bool may_be_node(const char *where)
{
	struct stat st;

	if (stat(where, &st) != 0)
		return strchr(where, ',') != NULL;
	if (!S_ISREG(st.st_mode))
		return true;
	struct config *config = calloc(1, sizeof(*config));
	const bool is_node =
		config != NULL &&
		endpoints_node_config(where, NULL, config) == RFS_ERR_OK;

	free(config);
	return is_node;
}

bool target_try_cluster(const struct cli *cli, unsigned int needs,
			struct collect_nodes *nodes)
{
	if (!may_be_node(where_of(cli)) || target_find(cli, nodes) != CLI_OK)
		return false;
	if (collect_cluster_within(nodes, needs, cli->timeout_ns))
		return true;
	collect_nodes_free(nodes);
	return false;
}

bool target_has_special_disks(const struct cli *cli)
{
	const DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	struct collect_nodes nodes;

	if (!may_be_node(where_of(cli)) || target_find(cli, &nodes) != CLI_OK)
		return false;
	for (size_t i = 0; i < nodes.count; i++)
		if (collect_one(nodes.node[i].run_dir, SOCKETS_STORAGED,
				&request, &nodes.node[i].storage) == RFS_ERR_OK)
			break;
	bool has_some = roles_include(&nodes, ROLE_WITNESS);

	for (size_t i = 0; i < nodes.count; i++) {
		const DistributedFs__StorageStatus *storage =
			collect_storage(&nodes.node[i]);

		has_some |= storage != NULL && (storage->chunk_disk != NULL ||
						storage->peer_has_chunk_dir);
	}
	collect_nodes_free(&nodes);
	return has_some;
}
