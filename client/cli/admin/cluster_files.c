/* Writes and reads the keys and configurations of a local cluster. */
#include "client/cli/admin/cluster_files.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/cli.h"
#include "client/lib/endpoints.h"
#include "client/lib/relocate.h"
#include "common/check.h"
#include "common/os/keys.h"

#define PATH_BYTES (CONFIG_PATH_MAX + 64)
#define DIR_MAX	   70u /* a socket's path holds 108 bytes */

static int make_dir(const char *path, mode_t mode)
{
	if (mkdir(path, mode) == 0 || errno == EEXIST)
		return CLI_OK;
	return cli_fail_errno(path);
}

static int is_foreign(const struct dirent *entry)
{
	return fnmatch("@(.|..|lost+found|data|run|log|node.key*|raftfs.conf*)",
		       entry->d_name, FNM_EXTMATCH) != 0;
}

/* `cluster remove` moves all that is in a node's directory. */
static int check_unshared(const char *path)
{
	struct dirent **entries = NULL;
	const int count = scandir(path, &entries, is_foreign, NULL);

	for (int i = 0; i < count; i++)
		free(entries[i]);
	free(entries);
	if (count <= 0)
		return CLI_OK;
	fprintf(stderr,
		"raftfs: %s: has other files; a node needs a directory of its "
		"own\n",
		path);
	return CLI_FAILED;
}

/* The node's key: the one that is there, or a new one. */
static int node_key(const char *dir, uint32_t n, char text[KEY_TEXT_BYTES])
{
	char path[PATH_BYTES];
	struct node_key key;
	enum rfs_err err;

	snprintf(path, sizeof(path), "%s/n%u", dir, n);
	int status = make_dir(path, 0755);

	if (status == CLI_OK)
		status = check_unshared(path);
	if (status != CLI_OK)
		return status;
	snprintf(path, sizeof(path), "%s/n%u/node.key", dir, n);
	if (access(path, F_OK) == 0) {
		err = keys_load(path, &key);
	} else {
		err = keys_generate(&key);
		if (err == RFS_ERR_OK)
			err = keys_save(path, &key);
	}
	if (err != RFS_ERR_OK)
		return cli_fail(path, err);
	keys_public_text(key.public_key, text);
	keys_wipe(&key);
	return CLI_OK;
}

struct plan {
	const char *dir;
	uint32_t nodes;
	uint32_t witness_count;
	uint16_t base_port;
	char keys[CONFIG_NODES_MAX][KEY_TEXT_BYTES];
	char cluster_id[CONFIG_NAME_MAX];
};

static void write_config(const struct plan *plan, uint32_t n, FILE *out)
{
	fprintf(out,
		"# Node n%u of a cluster on one machine; see raftfs.conf(5).\n"
		"# Made by \"raftfs cluster up\"; kept when it is run again.\n"
		"self = \"n%u\"\n"
		"data_dir = \"%s/n%u/data\"\n"
		"run_dir = \"%s/n%u/run\"\n"
		"key_file = \"%s/n%u/node.key\"\n\n"
		"cluster {\n\tid = \"%s\"\n}\n",
		n, n, plan->dir, n, plan->dir, n, plan->dir, n,
		plan->cluster_id);
	for (uint32_t i = 1; i <= plan->nodes; i++) {
		unsigned int port = plan->base_port +
				    (i - 1) * CLUSTER_FILES_PORTS_PER_NODE;

		fprintf(out,
			"\nnode \"n%u\" {\n\tid = %u\n"
			"\taddress = \"127.0.0.1\"\n\traft_port = %u\n"
			"\tstorage_port = %u\n\ttime_port = %u\n"
			"\tkey = \"%s\"\n%s}\n",
			i, i, port + 1, port + 2, port + 3, plan->keys[i - 1],
			i + plan->witness_count > plan->nodes
				? "\trole = \"witness\"\n"
				: "");
	}
}

static FILE *open_draft(const char *dir, uint32_t n, char draft[PATH_BYTES])
{
	snprintf(draft, PATH_BYTES, "%s/n%u/raftfs.conf.tmp", dir, n);
	return fopen(draft, "we");
}

static int close_draft(FILE *out, const char *draft)
{
	if (fclose(out) == 0)
		return CLI_OK;
	const int status = cli_fail_errno(draft);

	unlink(draft);
	return status;
}

static int draft_config(const struct plan *plan, uint32_t n)
{
	char draft[PATH_BYTES];
	FILE *out = open_draft(plan->dir, n, draft);

	if (out == NULL)
		return cli_fail_errno(draft);
	write_config(plan, n, out);
	return close_draft(out, draft);
}

static int install_draft(const char *dir, uint32_t n)
{
	char path[PATH_BYTES], draft[PATH_BYTES + 4];

	snprintf(path, sizeof(path), "%s/n%u/raftfs.conf", dir, n);
	snprintf(draft, sizeof(draft), "%s.tmp", path);
	return rename(draft, path) == 0 ? CLI_OK : cli_fail_errno(path);
}

static int check_dir(const char *dir)
{
	if (strlen(dir) > DIR_MAX) {
		fprintf(stderr,
			"raftfs: %s: too long for the sockets in it (at most "
			"%u bytes); choose another --dir\n",
			dir, DIR_MAX);
		return CLI_FAILED;
	}
	if (strpbrk(dir, "\"\\\n$") != NULL) {
		fprintf(stderr,
			"raftfs: %s: quotes, \\, $ and newlines cannot "
			"be in --dir\n",
			dir);
		return CLI_FAILED;
	}
	return CLI_OK;
}

static uint32_t found_nodes(const char *dir)
{
	uint32_t found = 0;

	for (uint32_t n = 1; n <= CONFIG_NODES_MAX; n++) {
		char path[PATH_BYTES];

		snprintf(path, sizeof(path), "%s/n%u/raftfs.conf", dir, n);
		found += access(path, F_OK) == 0;
	}
	return found;
}

static int make_all(struct plan *plan)
{
	int status = CLI_OK;

	for (uint32_t n = 1; n <= plan->nodes && status == CLI_OK; n++)
		status = node_key(plan->dir, n, plan->keys[n - 1]);
	/* The first node's key makes the name of the cluster its own. */
	snprintf(plan->cluster_id, sizeof(plan->cluster_id), "local-%.8s",
		 plan->keys[0]);
	for (char *c = plan->cluster_id; *c != '\0'; c++)
		if (*c == '+' || *c == '/')
			*c = 'x';
	/* A repeat takes the configurations that it finds for all there are. */
	for (uint32_t n = 1; n <= plan->nodes && status == CLI_OK; n++)
		status = draft_config(plan, n);
	for (uint32_t n = 1; n <= plan->nodes && status == CLI_OK; n++)
		status = install_draft(plan->dir, n);
	return status;
}

int cluster_files_make(const char *dir, uint32_t nodes, uint32_t witness_count,
		       uint16_t base_port)
{
	struct plan plan = {.dir = dir,
			    .nodes = nodes,
			    .witness_count = witness_count,
			    .base_port = base_port};
	uint32_t found = found_nodes(dir);
	int status = check_dir(dir);

	if (status != CLI_OK)
		return status;
	if (found > 0 && (nodes == 0 || nodes == found))
		return CLI_OK;
	if (found > 0) {
		fprintf(stderr,
			"raftfs: %s: holds a cluster of %u nodes, not %u; "
			"leave --nodes out, or choose another --dir\n",
			dir, found, nodes);
		return CLI_FAILED;
	}
	if (plan.nodes == 0)
		plan.nodes = 3;
	if (witness_count > plan.nodes ||
	    !role_set_is_sound(plan.nodes - witness_count, witness_count))
		return cli_usage("cluster",
				 "--witnesses %u: at most %u of %u nodes, or a "
				 "majority could have no data node",
				 witness_count, plan.nodes / 2, plan.nodes);
	keys_init();
	return make_all(&plan);
}

/* --- one more, one less --- */

static bool has_entry(const char *dir, uint32_t n, const char *name)
{
	char path[PATH_BYTES];

	snprintf(path, sizeof(path), "%s/n%u/%s", dir, n, name);
	return access(path, F_OK) == 0;
}

/* The K of the next node; 0: said why not. */
static uint32_t choose(const char *dir, const char *name)
{
	uint32_t wanted = 0;

	if (name != NULL && (name[0] != 'n' || name[1] < '1' || name[1] > '9' ||
			     name[2] != '\0')) {
		fprintf(stderr,
			"raftfs: %s: nodes of a local cluster are named n1 to "
			"n9\n",
			name);
		return 0;
	}
	if (name != NULL)
		wanted = (uint32_t)(name[1] - '0');
	for (uint32_t n = 1; n <= CONFIG_NODES_MAX; n++) {
		if (wanted != 0 && n != wanted)
			continue;
		if (!has_entry(dir, n, "raftfs.conf") &&
		    !has_entry(dir, n, "data"))
			return n;
	}
	fprintf(stderr, "raftfs: %s: %s\n", dir,
		wanted != 0 ? "this node exists already"
			    : "has the largest number of nodes already");
	return 0;
}

/* As "up" would have numbered them: by the node that is there. */
static uint16_t base_port(const struct config *any)
{
	const struct config_node *self = config_self(any);
	uint32_t k = (uint32_t)(self->name[1] - '1');

	return (uint16_t)(self->raft_port - 1 -
			  k * CLUSTER_FILES_PORTS_PER_NODE);
}

static void print_joiner(const char *dir, const struct config *any,
			 const struct config_node *members, uint32_t count,
			 const struct config_node *node, FILE *out)
{
	fprintf(out,
		"# Node %s, which joined a cluster on one machine; see "
		"raftfs.conf(5).\n"
		"self = \"%s\"\njoin = true\n"
		"data_dir = \"%s/%s/data\"\nrun_dir = \"%s/%s/run\"\n"
		"key_file = \"%s/%s/node.key\"\n\n"
		"cluster {\n\tid = \"%s\"\n}\n\n",
		node->name, node->name, dir, node->name, dir, node->name, dir,
		node->name, any->cluster_id);
	config_print_members(node, 1, out);
	config_print_members(members, count, out);
}

int cluster_files_add(const char *dir, const char *name,
		      const struct config *any,
		      const struct config_node *members, uint32_t member_count,
		      struct config_node *node)
{
	uint32_t n = choose(dir, name);
	char path[PATH_BYTES], key[KEY_TEXT_BYTES];
	uint32_t port = base_port(any) + (n - 1) * CLUSTER_FILES_PORTS_PER_NODE;
	int status;
	FILE *out;

	if (n == 0)
		return CLI_FAILED;
	keys_init();
	status = node_key(dir, n, key);
	if (status != CLI_OK)
		return status;
	CHECK(keys_public_parse(key, node->key) == RFS_ERR_OK);
	snprintf(node->name, sizeof(node->name), "n%u", n);
	snprintf(node->address, sizeof(node->address), "127.0.0.1");
	node->raft_port = (uint16_t)(port + 1);
	node->storage_port = (uint16_t)(port + 2);
	node->time_port = (uint16_t)(port + 3);
	out = open_draft(dir, n, path);
	if (out == NULL)
		return cli_fail_errno(path);
	print_joiner(dir, any, members, member_count, node, out);
	status = close_draft(out, path);
	return status == CLI_OK ? install_draft(dir, n) : status;
}

int cluster_files_remove(const char *dir, const struct config_node *node)
{
	char from[PATH_BYTES], to[PATH_BYTES];

	snprintf(from, sizeof(from), "%s/%s", dir, node->name);
	snprintf(to, sizeof(to), "%s/%s.removed-%u", dir, node->name, node->id);
	if (rename(from, to) != 0)
		return cli_fail_errno(from);
	result_print("set_aside", "its directory is {to} now",
		     result_path("path", from), result_path("to", to));
	return CLI_OK;
}

/* --- a directory that was copied or moved --- */

/* The first path below `dir` in the text, or NULL. */
static char *find_path(char *text, const char *dir)
{
	size_t bytes = strlen(dir);

	for (char *at = text; (at = strstr(at, dir)) != NULL; at += bytes)
		if (at[bytes] == '/' &&
		    (at == text || strchr("\"'= \t\n", at[-1]) != NULL))
			return at;
	return NULL;
}

static void write_moved(char *text, const struct relocation *relocation,
			FILE *out)
{
	char *path;

	while ((path = find_path(text, relocation->old_dir)) != NULL) {
		fprintf(out, "%.*s%s", (int)(path - text), text,
			relocation->new_dir);
		text = path + strlen(relocation->old_dir);
	}
	fputs(text, out);
}

static char *read_text(const char *path)
{
	FILE *in = fopen(path, "re");
	char *text = NULL;
	size_t room = 0;

	if (in == NULL)
		return NULL;
	if (getdelim(&text, &room, '\0', in) < 0) {
		free(text);
		text = NULL;
	}
	fclose(in);
	return text;
}

/* Whole under its name, with the mode it had, or as it was. */
static int rewrite(const char *path, const struct relocation *relocation)
{
	char temporary[PATH_BYTES];
	char *text = read_text(path);
	struct stat st;
	int status = CLI_OK;
	FILE *out;

	snprintf(temporary, sizeof(temporary), "%s.tmp", path);
	out = text == NULL || stat(path, &st) != 0 ? NULL
						   : fopen(temporary, "we");
	if (out == NULL) {
		status = cli_fail_errno(path);
		free(text);
		return status;
	}
	write_moved(text, relocation, out);
	free(text);
	(void)!fchown(fileno(out), st.st_uid, st.st_gid);
	(void)!fchmod(fileno(out), st.st_mode & 07777);
	if (fclose(out) != 0 || rename(temporary, path) != 0) {
		status = cli_fail_errno(path);
		unlink(temporary);
	}
	return status;
}

int cluster_files_follow(const struct config *config)
{
	struct config *written = calloc(1, sizeof(*written));
	struct relocation relocation;
	int status = CLI_OK;

	if (written == NULL)
		return cli_fail(config->path, RFS_ERR_NOMEM);
	if (config_load(config->path, &config_errors_print, written) !=
	    RFS_ERR_OK) {
		status = CLI_FAILED;
	} else if (relocate_find(written, &relocation)) {
		status = check_dir(relocation.new_dir);
		if (status == CLI_OK)
			status = rewrite(config->path, &relocation);
		if (status == CLI_OK)
			result_print("relocated",
				     "{node}: was made for {path}; its paths "
				     "are in {to} now",
				     result_text("node", config->self),
				     result_path("path", relocation.old_dir),
				     result_path("to", relocation.new_dir));
	}
	free(written);
	return status;
}

int cluster_files_load(const char *dir, struct config *configs, size_t *count)
{

	*count = endpoints_cluster_configs(dir, &config_errors_print, configs);
	if (*count > 0)
		return CLI_OK;
	fprintf(stderr,
		"raftfs: %s: no cluster there; make one with: raftfs cluster "
		"up --dir %s\n",
		dir, dir);
	return CLI_FAILED;
}
