/* raftfs-grpc: cluster time and the state of consensus for ordinary gRPC
 * clients. Started by raftfs-supervisor(8), or by hand beside a node. */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "services/grpc/credentials.h"
#include "services/grpc/server.h"
#include "common/os/about.h"
#include "common/os/escape.h"
#include "common/os/keys.h"
#include "common/os/log.h"
#include "common/os/process.h"
#include "common/os/vmclock.h"

#define EXIT_USAGE 2

static const char usage[] =
	"usage: raftfs-grpc\n"
	"       raftfs-grpc --config FILE\n"
	"       raftfs-grpc --config FILE --certificate\n"
	"       raftfs-grpc --config FILE -t\n"
	"Tells cluster time and the state of consensus to gRPC clients. In "
	"the\n"
	"first form raftfs-supervisor(8) starts it, in the second it runs by "
	"hand\n"
	"beside a node; the third prints what clients may trust, and exits.\n"
	"-t checks the configured certificates, and exits.\n"
	"See raftfs-grpc(8).\n";

struct options {
	const char *config;
	bool certificate;
	bool check;
};

/* False: wrong usage, or help was asked for (*code 0). */
static bool parse(int argc, char **argv, struct options *options, int *code)
{
	static const struct option longs[] = {
		{"config", required_argument, NULL, 'c'},
		{"certificate", no_argument, NULL, 'p'},
		{"help", no_argument, NULL, 'h'},
		{0},
	};
	int letter;

	*code = EXIT_USAGE;
	while ((letter = getopt_long(argc, argv, "c:th", longs, NULL)) >= 0) {
		switch (letter) {
		case 'c':
			options->config = optarg;
			break;
		case 't':
			options->check = true;
			break;
		case 'p':
			options->certificate = true;
			break;
		case 'h':
			*code = EXIT_SUCCESS;
			return false;
		default:
			return false;
		}
	}
	return optind == argc && (!(options->certificate || options->check) ||
				  options->config != NULL);
}

/* A relative path would mean the same file at SIGHUP, but not in messages. */
static enum rfs_err load_file(const char *path, struct config *config)
{
	char absolute[4096];

	if (realpath(path, absolute) == NULL)
		snprintf(absolute, sizeof(absolute), "%s", path);
	return config_load(absolute, &config_errors_print, config);
}

/* As who will serve it, so that he can read what is made on this occasion. */
static int print_certificate(const struct config *config)
{
	if (geteuid() == 0 &&
	    process_become(config->supervisor.user) != RFS_ERR_OK)
		return EXIT_FAILURE;
	return credentials_print(config) == RFS_ERR_OK ? EXIT_SUCCESS
						       : EXIT_FAILURE;
}

/* As the user of the server, who may be unable to read what root can. */
static int check_certificates(const struct config *config)
{
	log_set_level(LOG_LEVEL_WARN);
	if (geteuid() == 0 &&
	    process_become(config->supervisor.user) != RFS_ERR_OK)
		return EXIT_FAILURE;
	return credentials_check(config) ? EXIT_SUCCESS : EXIT_FAILURE;
}

int main(int argc, char **argv)
{
	static struct config config;
	static struct supervised supervised;
	struct options options = {0};
	enum rfs_err err;
	int code;

	escape_stderr();
	if (about_print(argc, argv, "raftfs-grpc", usage))
		return 0;
	log_init("raftfs-grpc", NULL);
	if (!parse(argc, argv, &options, &code) ||
	    (options.config == NULL && !supervised_is())) {
		fputs(usage, code == EXIT_SUCCESS ? stdout : stderr);
		return code;
	}
	process_harden();
	keys_init();
	err = options.config != NULL ? load_file(options.config, &config)
				     : supervised_begin(&supervised, &config);
	if (err != RFS_ERR_OK)
		return EXIT_FAILURE;
	vmclock_watch(config.time_sync.vmclock);
	log_set_node(config.self);
	log_set_level(config.log_level);
	if (options.check)
		return check_certificates(&config);
	if (options.certificate)
		return print_certificate(&config);
	if (config.grpc.port == 0) {
		log_error("grpc.port: not set: there is nothing to serve");
		return EXIT_FAILURE;
	}
	return server_run(&config, options.config != NULL ? NULL : &supervised);
}
