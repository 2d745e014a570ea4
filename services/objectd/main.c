/* raftfs-objectd: the only process that talks to the object store. */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/os/about.h"
#include "common/os/escape.h"
#include "common/os/keys.h"
#include "common/os/log.h"
#include "common/output/result.h"
#include "common/os/process.h"
#include "common/value.h"
#include "services/objectd/loop.h"
#include "services/objectd/secrets.h"
#include "services/objectd/store_check.h"
#include "proto/supervised.h"

#define EXIT_USAGE 2

static const char usage[] =
	"usage: raftfs-objectd\n"
	"       raftfs-objectd [-c FILE] --check [--json] | -t | --serve-fd N\n"
	"Talks to the S3 store for raftfs-storaged; raftfs-supervisor(8) "
	"starts it.\n"
	"  --check       try each permission on the store, and exit\n"
	"  --json        with --check: print one object for each step\n"
	"  -t            check the files of the section objects, and exit\n"
	"  --serve-fd N  serve this connected socket until it closes\n"
	"See raftfs-objectd(8).\n";

struct options {
	const char *config;
	int mode; /* the option's letter; 0: supervised */
	int fd;
};

static bool parse_fd(const char *text, int *fd)
{
	uint64_t number;

	if (!value_number(text, 1, INT32_MAX, &number))
		return false;
	*fd = (int)number;
	return true;
}

static bool parse(int argc, char **argv, struct options *options)
{
	static const struct option longs[] = {
		{"config", required_argument, NULL, 'c'},
		{"check", no_argument, NULL, 'k'},
		{"json", no_argument, NULL, 'j'},
		{"serve-fd", required_argument, NULL, 's'},
		{0},
	};
	int letter;

	while ((letter = getopt_long(argc, argv, "c:t", longs, NULL)) >= 0) {
		if (letter == 'c')
			options->config = optarg;
		else if (letter == 'j')
			result_use_json();
		else if (letter == '?' || options->mode != 0 ||
			 (letter == 's' && !parse_fd(optarg, &options->fd)))
			return false;
		else
			options->mode = letter;
	}
	return optind == argc &&
	       (options->mode != 0 || (argc == 1 && supervised_is()));
}

static bool check_files(const struct config *config)
{
	static struct secrets secrets;
	char fault[SECRETS_FAULT_BYTES];

	if (secrets_load(&config->objects, &secrets, fault))
		return true;
	fprintf(stderr, "%s: %s\n", config->path, fault);
	return false;
}

int main(int argc, char **argv)
{
	static struct config config;
	struct options options = {.config = "/etc/raftfs/raftfs.conf"};

	escape_stderr();
	if (about_print(argc, argv, "raftfs-objectd", usage))
		return EXIT_SUCCESS;
	log_init("raftfs-objectd", NULL);
	if (!parse(argc, argv, &options)) {
		fputs(usage, stderr);
		return EXIT_USAGE;
	}
	process_harden();
	keys_init();
	if (options.mode == 0)
		return loop_serve_node();
	if (config_load_any(options.config, &config_errors_print, &config))
		return EXIT_FAILURE;
	if (config.objects.endpoint[0] == '\0') {
		fprintf(stderr,
			"%s: objects.endpoint is not set; see raftfs.conf(5)\n",
			config.path);
		return EXIT_FAILURE;
	}
	if (options.mode == 's')
		return loop_serve_socket(&config, options.fd);
	log_set_level(LOG_LEVEL_ERROR);
	if (options.mode == 't')
		return check_files(&config) ? EXIT_SUCCESS : EXIT_FAILURE;
	return store_check_run(&config) ? EXIT_SUCCESS : EXIT_FAILURE;
}
