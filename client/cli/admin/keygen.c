/* keygen and config: make a node key; check, show and compare configurations.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/cli.h"
#include "common/config/config_json.h"
#include "common/os/keys.h"

int command_keygen(struct cli *cli, int argc, char **argv)
{
	struct node_key key;
	char text[KEY_TEXT_BYTES];
	int status = cli_options(cli, &argc, &argv, "", NULL, NULL);

	if (status != CLI_OK)
		return status;
	if (argc != 1)
		return cli_usage("keygen", "keygen: one FILE is needed");
	keys_init();
	enum rfs_err err = keys_generate(&key);

	if (err == RFS_ERR_OK)
		err = keys_save(argv[0], &key);
	if (err == RFS_ERR_OK) {
		keys_public_text(key.public_key, text);
		result_print("key", "key = \"{key}\"",
			     result_text("key", text));
		/* A repeat can print the line only for a new key. */
		if (fflush(stdout) != 0) {
			status = cli_fail_errno("stdout");
			(void)unlink(argv[0]);
		}
	}
	keys_wipe(&key);
	return err == RFS_ERR_OK ? status : cli_fail(argv[0], err);
}

static bool load(const char *path, struct config *config)
{
	return config_load_any(path, &config_errors_check, config) ==
	       RFS_ERR_OK;
}

struct differences {
	bool in_shared; /* in an option that all nodes must have in common */
};

static void print_difference(void *ctx, const char *name, const char *a,
			     const char *b, bool shared)
{
	struct differences *found = ctx;

	result_print("differs", NULL, result_text("option", name),
		     result_text("first", a), result_text("second", b),
		     result_bool("must_agree", shared));
	result_advise("%-32s %-24s %-24s%s\n", name, a, b,
		      shared ? " must be the same on all nodes" : "");
	found->in_shared |= shared;
}

static int diff_files(const char *a_path, const char *b_path)
{
	struct differences found = {false};
	const struct config_diff diff = {print_difference, &found};
	struct config *both = calloc(2, sizeof(*both));
	int status = CLI_FAILED;

	if (both == NULL)
		return cli_fail(a_path, RFS_ERR_NOMEM);
	if (load(a_path, &both[0]) && load(b_path, &both[1])) {
		config_compare(&both[0], &both[1], &diff);
		status = found.in_shared ? CLI_FAILED : CLI_OK;
	}
	free(both);
	return status;
}

int command_config(struct cli *cli, int argc, char **argv)
{
	bool units = false;
	int status = cli_options(cli, &argc, &argv, "u", cli_flag, &units);

	if (status != CLI_OK)
		return status;
	if (argc == 3 && strcmp(argv[0], "diff") == 0)
		return diff_files(argv[1], argv[2]);
	if (argc < 1 || argc > 2 ||
	    (strcmp(argv[0], "check") != 0 && strcmp(argv[0], "show") != 0))
		return cli_usage("config", "config: check or show a file, or "
					   "diff two files");
	const char *path = argc == 2		? argv[1]
			   : cli->where != NULL ? cli->where
						: RAFTFS_CONF;
	struct config *config = calloc(1, sizeof(*config));

	if (config == NULL)
		return cli_fail(path, RFS_ERR_NOMEM);
	bool good = load(path, config);

	if (good && argv[0][0] == 's' && cli->json)
		config_json_print(config, stdout);
	else if (good && argv[0][0] == 's' && (units || isatty(STDOUT_FILENO)))
		config_print(config, stdout);
	else if (good && argv[0][0] == 's')
		config_print_plain(config, stdout);
	else if (good && config->is_client)
		result_print("good",
			     "{path}: good: client \"{client}\" of cluster "
			     "\"{cluster}\"",
			     result_path("path", path),
			     result_text("client", config->self),
			     result_text("cluster", config->cluster_id));
	else if (good)
		result_print("good",
			     "{path}: good: node \"{node}\" of {nodes} in "
			     "cluster \"{cluster}\"",
			     result_path("path", path),
			     result_text("node", config->self),
			     result_uint("nodes", config->node_count),
			     result_text("cluster", config->cluster_id));
	free(config);
	return good ? CLI_OK : CLI_FAILED;
}
