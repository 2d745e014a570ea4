/* client add, list, remove: the remote clients of the cluster. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "health/collect.h"
#include "common/output/json.h"
#include "common/output/quote.h"
#include "client/cli/setup/invite.h"
#include "client/cli/files/forget.h"
#include "client/cli/files/host_paths.h"
#include "client/lib/change.h"
#include "common/config/config_share.h"

#define CONTROL(name) DISTRIBUTED_FS__CONTROL_KIND__CONTROL_##name

struct wish {
	struct config_client client; /* checks the values as raftfs.conf does */
	struct invite invite;
	bool has_options;
	bool is_read_only;
	bool is_quiet;
	bool wants_time_only;
};

static bool take_option(void *ctx, int letter, const char *value)
{
	struct wish *wish = ctx;

	wish->has_options = true;
	wish->is_read_only |= letter == 'r';
	wish->is_quiet |= letter == 'q';
	wish->wants_time_only |= letter == 'T';
	switch (letter) {
	case 'e':
		return invite_take_lifetime(&wish->invite, value);
	case 's':
		return !config_share_set(&wish->client, "squash", value);
	case 'u':
		return !config_share_set(&wish->client, "anon_uid", value);
	case 'g':
		return !config_share_set(&wish->client, "anon_gid", value);
	default:
		return true;
	}
}

/* --- add --- */

/* The last directory belongs to the user whom the client's root counts as. */
static enum rfs_err make_path(struct raftfs *fs,
			      const struct config_client *client)
{
	const bool squashes = client->squash != CONFIG_SQUASH_NONE;
	struct raftfs_attr at = {.ino = RAFTFS_ROOT_INO};
	char path[CONFIG_PATH_MAX], *rest;
	enum rfs_err err = RFS_ERR_OK;

	strcpy(path, client->allow.path);
	for (const char *name = strtok_r(path, "/", &rest); name && !err;) {
		const char *next = strtok_r(NULL, "/", &rest);
		struct raftfs_new as = {.mode = S_IFDIR | 0755};
		const uint64_t parent = at.ino;

		if (next == NULL && squashes)
			as.who = (struct raftfs_who){client->anon_uid,
						     client->anon_gid};
		err = raftfs_lookup(fs, parent, name, &at);
		if (err == RFS_ERR_NOENT)
			err = change_mkdir_as_root(fs, parent, name, &as, &at);
		if (err == RFS_ERR_EXIST) /* another command was faster */
			err = raftfs_lookup(fs, parent, name, &at);
		if (err == RFS_ERR_OK && !S_ISDIR(at.mode))
			err = RFS_ERR_NOTDIR;
		name = next;
	}
	return err;
}

static int make_directory(struct cli *cli, const struct config_client *client)
{
	int status = cli_open(cli);

	if (status == CLI_OK) {
		const enum rfs_err err = make_path(cli->fs, client);

		if (err == RFS_ERR_OK)
			return CLI_OK;
		status = cli_fail(client->allow.path, err);
	}
	fprintf(stderr, "raftfs: the token is valid, but the client can mount "
			"only if that path is a directory; check it as root\n");
	return status;
}

/* The client will see the past from its admission on. So a removal that a mount
 * with -o fast has confirmed must reach the log first. The admission does not
 * depend on this step: users other than root may be refused it. */
static int collect_removals(struct cli *cli, const char *what)
{
	int status = invite_await_cluster(cli, what);

	if (status == CLI_OK)
		status = cli_open(cli);
	if (status == CLI_OK && forget_collect_unsent(cli->fs) != RFS_ERR_OK &&
	    geteuid() == 0)
		fprintf(stderr,
			"raftfs: %s: the mounts have not sent their latest "
			"changes, so the client may see what they have just "
			"removed; to prevent that, run: raftfs snapshot "
			"forget\n",
			what);
	return status;
}

/* "/a//b/" becomes "/a/b". */
static void drop_extra_slashes(char *path)
{
	size_t end = 1;

	for (const char *at = path + 1; *at != '\0'; at++)
		if (*at != '/' || path[end - 1] != '/')
			path[end++] = *at;
	path[end > 1 && path[end - 1] == '/' ? end - 1 : end] = '\0';
}

static int take_directory(struct wish *wish, const char *dir)
{
	char allow[CONFIG_SHARE_VALUE_BYTES + 8];

	snprintf(allow, sizeof(allow), "%s:%s",
		 wish->is_read_only ? "ro" : "rw", dir);
	const char *fault =
		dir[0] == '/' ? config_share_set(&wish->client, "allow", allow)
			      : "must begin with /";

	if (fault != NULL)
		return cli_usage("client", "client add: %s: %s", dir, fault);
	drop_extra_slashes(wish->client.allow.path);
	return CLI_OK;
}

static int add(struct cli *cli, struct wish *wish, int argc, char **argv)
{
	DistributedFs__EnrollRequest asked =
		DISTRIBUTED_FS__ENROLL_REQUEST__INIT;
	DistributedFs__ClientRights rights =
		DISTRIBUTED_FS__CLIENT_RIGHTS__INIT;
	char allow[CONFIG_SHARE_VALUE_BYTES], squash[CONFIG_SHARE_VALUE_BYTES];
	char text[CONFIG_NAME_MAX + 32];
	int status;

	if (argc != (wish->wants_time_only ? 1 : 2))
		return cli_usage("client",
				 "client add: NAME and DIR are needed, "
				 "or NAME and --time-only");
	if (argc == 2 && (status = host_paths_open(cli, argv + 1, 1)) != CLI_OK)
		return status;
	if (argc == 2 && (status = take_directory(wish, argv[1])) != CLI_OK)
		return status;
	config_share_get(&wish->client, "allow", allow);
	config_share_get(&wish->client, "squash", squash);
	rights.allow = allow;
	rights.squash = squash;
	rights.anon_uid = wish->client.anon_uid;
	rights.anon_gid = wish->client.anon_gid;
	asked.client = argv[0];
	asked.rights = &rights;
	snprintf(text, sizeof(text), "client add %.31s", argv[0]);
	if (argc == 2 && (status = collect_removals(cli, text)) != CLI_OK)
		return status;
	status = invite_make(cli, text, &asked, &wish->invite);
	if (status != CLI_OK)
		return status;
	if (argc == 2)
		status = make_directory(cli, &wish->client);
	snprintf(text, sizeof(text), "Run this on %.31s", argv[0]);
	invite_print(cli, &wish->invite, wish->is_quiet, text);
	return status;
}

/* --- list, remove --- */

static void print_row(const DistributedFs__ClientStatus *client, int width)
{
	const DistributedFs__ClientRights *rights = client->rights;
	const bool has_files = strchr(rights->allow, ':') != NULL;
	char anon[24] = "-";

	if (strcmp(rights->squash, "none") != 0)
		snprintf(anon, sizeof(anon), "%u:%u", rights->anon_uid,
			 rights->anon_gid);
	printf("%-*s  %-10s  %-6.*s  %-6s  %-11s  ", width, client->name,
	       client->state, has_files ? 2 : 4,
	       has_files ? rights->allow : "time", rights->squash, anon);
	quote_print(stdout, has_files ? rights->allow + 3 : "-");
	putchar('\n');
}

/* The admission is left out: it is no setting, and a restore changes it. */
static void print_json(struct json *json,
		       const DistributedFs__ClientStatus *client)
{
	const DistributedFs__ClientRights *rights = client->rights;

	json_open(json, NULL, '{');
	json_text(json, "name", client->name);
	json_open(json, "rights", '{');
	json_text(json, "allow", rights->allow);
	json_text(json, "squash", rights->squash);
	json_uint(json, "anon_uid", rights->anon_uid);
	json_uint(json, "anon_gid", rights->anon_gid);
	json_close(json, '}');
	json_text(json, "state", client->state);
	json_text(json, "key", client->key);
	json_close(json, '}');
}

static void print_table(const DistributedFs__EnrollReply *list)
{
	int width = 4;

	for (size_t i = 0; i < list->n_clients; i++)
		if ((int)strlen(list->clients[i]->name) > width)
			width = (int)strlen(list->clients[i]->name);
	printf("%-*s  %-10s  %-6s  %-6s  %-11s  %s\n", width, "NAME", "STATE",
	       "RIGHTS", "SQUASH", "AS", "DIRECTORY");
	for (size_t i = 0; i < list->n_clients; i++)
		print_row(list->clients[i], width);
}

static int list(struct cli *cli)
{
	DistributedFs__EnrollRequest asked =
		DISTRIBUTED_FS__ENROLL_REQUEST__INIT;
	DistributedFs__ControlReply *reply;
	struct json json;
	int status = invite_ask(cli, "client list", CONTROL(CLIENTS), &asked,
				&reply);

	if (status != CLI_OK)
		return status;
	if (cli->json) {
		json_init(&json, stdout);
		json_open(&json, NULL, '[');
		for (size_t i = 0; i < reply->enroll->n_clients; i++)
			print_json(&json, reply->enroll->clients[i]);
		json_close(&json, ']');
	} else {
		print_table(reply->enroll);
	}
	collect_free(reply);
	return CLI_OK;
}

static int remove_client(struct cli *cli, char *name)
{
	DistributedFs__EnrollRequest asked =
		DISTRIBUTED_FS__ENROLL_REQUEST__INIT;
	DistributedFs__ControlReply *reply;
	char what[CONFIG_NAME_MAX + 32];

	asked.client = name;
	snprintf(what, sizeof(what), "client remove %.31s", name);
	int status = invite_ask(cli, what, CONTROL(REVOKE), &asked, &reply);

	if (status != CLI_OK)
		return status;
	collect_free(reply);
	result_print("removed",
		     "{client} is no longer a client; its files are kept",
		     result_text("client", name));
	return CLI_OK;
}

static int run(struct cli *cli, struct wish *wish, int argc, char **argv)
{
	const char *verb = argc > 0 ? argv[0] : "list";
	const bool adds = strcmp(verb, "add") == 0;

	if (!adds && strcmp(verb, "list") != 0 && strcmp(verb, "remove") != 0)
		return cli_usage("client", "client: cannot \"%s\"", verb);
	if (argc > 1 && !config_share_is_name(argv[1]))
		return cli_usage(
			"client",
			"client %s: a name has 1 to 31 letters, digits, "
			"'.', '_' and '-'",
			verb);
	if (adds)
		return add(cli, wish, argc - 1, argv + 1);
	if (wish->has_options)
		return cli_usage("client",
				 "client %s: these options are for add", verb);
	if (verb[0] == 'l')
		return argc <= 1 ? list(cli)
				 : cli_usage("client",
					     "client list: takes no name");
	return argc == 2 ? remove_client(cli, argv[1])
			 : cli_usage("client",
				     "client remove: one NAME is needed");
}

int command_client(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"read-only", no_argument, NULL, 'r'},
		{"time-only", no_argument, NULL, 'T'},
		{"squash", required_argument, NULL, 's'},
		{"anon-uid", required_argument, NULL, 'u'},
		{"anon-gid", required_argument, NULL, 'g'},
		{"expires", required_argument, NULL, 'e'},
		{"quiet", no_argument, NULL, 'q'},
		{"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0},
	};
	struct wish wish = {.invite.lifetime_ns = INVITE_LIFETIME_NS};

	config_share_new_client(&wish.client, "");
	int status = cli_long_options(cli, "client", &argc, &argv, "hq", longs,
				      take_option, &wish);

	return status == CLI_OK ? run(cli, &wish, argc, argv) : status;
}
