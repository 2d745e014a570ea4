/* raftfs-timesyncd: measures the other nodes' clocks and publishes cluster
 * time. Started by raftfs-supervisor(8), which hands it all it needs, or by
 * hand, alone. */
#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <string.h>

#include "common/os/about.h"
#include "common/config/config_solo.h"
#include "common/os/escape.h"
#include "common/os/log.h"
#include "common/os/process.h"
#include "timesyncd/daemon.h"
#include "timesyncd/step.h"

#define EXIT_USAGE 2

static const char usage[] =
	"usage: raftfs-timesyncd\n"
	"       raftfs-timesyncd --foreground --config FILE [--bound-log FILE]\n"
	"       raftfs-timesyncd --raise --config FILE\n"
	"Keeps cluster time. In the first form raftfs-supervisor(8) starts it and\n"
	"hands it configuration and pages on descriptor 3. In the second it runs\n"
	"alone: on a single host, in a cluster of clocks without files, or as a\n"
	"follower if `self` names a client section. The third only raises the\n"
	"host's clock to the saved date, early in a boot. See raftfs-timesyncd(8).\n";

struct options {
	bool foreground, raise;
	const char *config;
	const char *bound_log;
};

/* False: wrong usage, or help was asked for (*code 0). */
static bool parse(int argc, char **argv, struct options *options, int *code)
{
	static const struct option longs[] = {
		{ "foreground", no_argument, NULL, 'f' },
		{ "raise", no_argument, NULL, 'r' },
		{ "config", required_argument, NULL, 'c' },
		{ "bound-log", required_argument, NULL, 'b' },
		{ "help", no_argument, NULL, 'h' },
		{ 0 },
	};
	int letter;

	*code = EXIT_USAGE;
	while ((letter = getopt_long(argc, argv, "fc:b:h", longs, NULL)) >= 0) {
		switch (letter) {
		case 'f':
			options->foreground = true;
			break;
		case 'r':
			options->raise = true;
			break;
		case 'c':
			options->config = optarg;
			break;
		case 'b':
			options->bound_log = optarg;
			break;
		case 'h':
			*code = 0;
			return false;
		default:
			return false;
		}
	}
	/* Each makes sense only with the others, or none at all. */
	return optind == argc &&
	       options->foreground + options->raise == (options->config != NULL) &&
	       (options->foreground || options->bound_log == NULL);
}

static enum rfs_err prepare(struct daemon *daemon,
			    const struct options *options)
{
	enum rfs_err err;

	daemon->alone = options->foreground;
	if (!daemon->alone) {
		err = supervised_begin(&daemon->supervised, &daemon->config);
		if (err != RFS_ERR_OK)
			return err;
		supervised_attend(&daemon->supervised,
				  &daemon_supervised_events, daemon);
		if (daemon->publish.page != NULL)
			return RFS_ERR_OK;
		log_error("the supervisor sent no clock page");
		return RFS_ERR_INVALID;
	}
	err = standalone_init(daemon, options->config);
	if (err == RFS_ERR_OK && options->bound_log != NULL)
		err = boundlog_open(&daemon->boundlog, options->bound_log);
	return err;
}

/* With a supervisor that one has compared it with the configuration. */
static enum rfs_err load_key(const struct daemon *daemon, bool alone,
			     struct node_key *key)
{
	const struct config *config = &daemon->config;

	if (!alone)
		return keys_load(config->key_file, key);
	/* No other host knows a single one, so any key will do. */
	if (config_is_solo(config))
		return keys_generate(key);
	return keys_load_own(config->key_file, config_self(config)->key, key);
}

static int raise_clock(struct daemon *daemon, const char *path)
{
	if (config_load_any(path, &config_errors_log, &daemon->config) !=
	    RFS_ERR_OK)
		return 1;
	step_raise_only(daemon);
	return 0;
}

int main(int argc, char **argv)
{
	static struct daemon daemon;
	struct options options = { 0 };
	struct node_key key;
	int code;

	escape_stderr();
	if (about_print(argc, argv, "raftfs-timesyncd", usage))
		return 0;
	log_init("raftfs-timesyncd", NULL);
	if (!parse(argc, argv, &options, &code) ||
	    (options.config == NULL && !supervised_is())) {
		fputs(usage, code == 0 ? stdout : stderr);
		return code;
	}
	process_harden();
	keys_init();
	if (options.raise)
		return raise_clock(&daemon, options.config);

	if (prepare(&daemon, &options) != RFS_ERR_OK)
		return 1;
	if (load_key(&daemon, options.foreground, &key) != RFS_ERR_OK)
		return 1;
	code = daemon_run(&daemon, &key);
	keys_wipe(&key);
	return code;
}
