/* objects: the options and verbs of the command, and the verb check. */
#include "client/cli/objects/objects.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/admin/cluster_process.h"
#include "client/cli/setup/recover.h"
#include "client/lib/endpoints.h"
#include "common/value.h"

#define OBJECTD "raftfs-objectd"

/* The file that -c names, or that of the first node of -d. */
static bool find_config(const char *where, char path[CONFIG_PATH_MAX])
{
	struct config *configs;
	struct stat st;
	bool found;

	if (stat(where, &st) != 0 || S_ISREG(st.st_mode))
		return snprintf(path, CONFIG_PATH_MAX, "%s", where) <
		       CONFIG_PATH_MAX;
	configs = calloc(CONFIG_NODES_MAX, sizeof(*configs));
	found = configs != NULL && S_ISDIR(st.st_mode) &&
		endpoints_cluster_configs(where, &config_errors_print,
					  configs) > 0;
	if (found)
		snprintf(path, CONFIG_PATH_MAX, "%s", configs[0].path);
	free(configs);
	return found;
}

/* Only objectd links libcurl and reads the credentials. */
static int check(struct cli *cli, const struct objects_wish *wish)
{
	const char *where = cli->where ? cli->where : getenv("RAFTFS_SOCKET");
	char config[CONFIG_PATH_MAX], program[PATH_MAX];

	if (!find_config(where ? where : RAFTFS_CONF, config))
		return cli_usage("objects",
				 "%s: needs a configuration; name it with -c",
				 wish->what);
	cluster_process_program(OBJECTD, program, sizeof(program));
	execlp(program, OBJECTD, "--check", "-c", config,
	       cli->json ? "--json" : NULL, (char *)NULL);
	return cli_fail_errno(OBJECTD);
}

static const struct verb {
	const char *name;
	objects_verb *run;
	const char *letters; /* of the options that it takes */
} verbs[] = {
	{"status", objects_status, ""},
	{"check", check, ""},
	{"damaged", objects_damaged, ""},
	{"on", objects_on, "wTf"},
	{"off", objects_off, "nT"},
	{"checkpoint", objects_checkpoint, "T"},
	{"adopt", objects_adopt, "f"},
};

static const struct option longs[] = {
	{"wait", no_argument, NULL, 'w'},
	{"no-wait", no_argument, NULL, 'n'},
	{"timeout", required_argument, NULL, 'T'},
	{"force", no_argument, NULL, 'f'},
	{"help", no_argument, NULL, 'h'},
	{NULL, 0, NULL, 0},
};

struct options {
	bool given[CHAR_MAX];
	int64_t limit_ns;
};

static bool take_option(void *ctx, int letter, const char *value)
{
	struct options *options = ctx;

	options->given[letter] = true;
	return letter != 'T' || value_duration(value, 1, VALUE_DURATION_MAX_NS,
					       &options->limit_ns);
}

static int run(struct cli *cli, const struct verb *verb,
	       const struct options *options)
{
	struct objects_wish wish = {
		.waits = verb->run == objects_on ? options->given['w']
						 : !options->given['n'],
		.is_forced = options->given['f'],
		.limit_ns = options->limit_ns,
	};

	snprintf(wish.what, sizeof(wish.what), "objects %s", verb->name);
	for (const struct option *each = longs; each->name != NULL; each++)
		if (options->given[each->val] &&
		    strchr(verb->letters, each->val) == NULL)
			return cli_usage("objects", "%s: cannot use --%s",
					 wish.what, each->name);
	return verb->run(cli, &wish);
}

int command_objects(struct cli *cli, int argc, char **argv)
{
	struct options options = {.limit_ns = 0};

	if (argc > 1 && strcmp(argv[1], "recover") == 0)
		return objects_recover(cli, argc - 1, argv + 1);
	int status = cli_long_options(cli, "objects", &argc, &argv, "hf", longs,
				      take_option, &options);

	if (status != CLI_OK)
		return status;
	if (argc > 1)
		return cli_usage("objects", "objects: cannot use %s", argv[1]);
	for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++)
		if (strcmp(argc == 0 ? "status" : argv[0], verbs[i].name) == 0)
			return run(cli, &verbs[i], &options);
	return cli_usage("objects", "objects: there is no verb \"%s\"",
			 argv[0]);
}
