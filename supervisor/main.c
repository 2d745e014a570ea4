/* raftfs-supervisor: keeps the three daemons of a node in step. */
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/config/config.h"
#include "common/os/dirlock.h"
#include "common/os/escape.h"
#include "common/os/keys.h"
#include "common/os/log.h"
#include "common/os/logfile.h"
#include "common/os/process.h"
#include "common/version.h"
#include "proto/sockets.h"
#include "supervisor/hangup.h"
#include "supervisor/old_peers.h"
#include "supervisor/pidfile.h"
#include "supervisor/precheck.h"
#include "supervisor/prepare.h"
#include "supervisor/supervisor.h"

#define DEFAULT_CONFIG "/etc/raftfs/raftfs.conf"
#define EXIT_USAGE     2

struct options {
	const char *config;
	bool check_only;
	bool for_init; /* -T */
	bool daemon;
	const char *prepare_for; /* a user, or NULL */
	pid_t reload; /* the supervisor to be asked; 0: none */
};

static void usage(FILE *out)
{
	fprintf(out, "usage: raftfs-supervisor [-dhtV] [-T] [-c file]\n"
		     "       raftfs-supervisor [-c file] --prepare user\n"
		     "       raftfs-supervisor --reload pid\n"
		     "  -c file  configuration, " DEFAULT_CONFIG " by default\n"
		     "  -t       check the configuration, keys, address, ports "
		     "and certificates; exit\n"
		     "  -T       the same, but a missing address and faults of "
		     "gRPC only warn\n"
		     "  -d       go to the background once started\n"
		     "  -p, --prepare user  like -T; then give the key and the directories\n"
		     "                      to the user who will run the supervisor\n"
		     "  -r, --reload pid    send that supervisor SIGHUP; fail if it refuses\n"
		     "                      the configuration\n"
		     "  -h, --help          this text\n"
		     "  -V, --version       the version\n");
}

/* True: go on; otherwise *status is the exit status. */
static bool parse_options(int argc, char **argv, struct options *options,
			  int *status)
{
	static const struct option longs[] = {
		{ "prepare", required_argument, NULL, 'p' },
		{ "reload", required_argument, NULL, 'r' },
		{ "help", no_argument, NULL, 'h' },
		{ "version", no_argument, NULL, 'V' },
		{ NULL, 0, NULL, 0 },
	};
	int option;

	*options = (struct options){ .config = DEFAULT_CONFIG };
	*status = EXIT_SUCCESS;
	while ((option = getopt_long(argc, argv, "c:dhp:r:tTV", longs, NULL)) >= 0) {
		switch (option) {
		case 'c':
			options->config = optarg;
			break;
		case 'd':
			options->daemon = true;
			break;
		case 'p':
			options->prepare_for = optarg;
			break;
		case 'r':
			if (process_parse_pid(optarg, &options->reload))
				break;
			fprintf(stderr,
				"raftfs-supervisor: not a process id: \"%s\"\n",
				optarg);
			*status = EXIT_USAGE;
			return false;
		case 't':
		case 'T':
			options->for_init = option == 'T';
			options->check_only = true;
			break;
		case 'h':
			usage(stdout);
			return false;
		case 'V':
			printf("raftfs-supervisor %s\n", RAFTFS_VERSION);
			return false;
		default:
			usage(stderr);
			*status = EXIT_USAGE;
			return false;
		}
	}
	if (optind == argc)
		return true;
	fprintf(stderr, "raftfs-supervisor: unexpected argument: %s\n",
		argv[optind]);
	usage(stderr);
	*status = EXIT_USAGE;
	return false;
}

/* A relative path means another file after chdir("/"), and at SIGHUP. */
static bool load(const char *path, struct config *config)
{
	char absolute[4096];

	if (realpath(path, absolute) == NULL)
		snprintf(absolute, sizeof(absolute), "%s", path);
	return config_load(absolute, &config_errors_check, config) == RFS_ERR_OK;
}

/* The parent waits until the child has started the node, or died. Returns in
 * the child only; *ready_fd is for tell_parent(). */
static void go_to_background(int *ready_fd)
{
	int ends[2];
	char byte;
	pid_t child;

	if (pipe2(ends, O_CLOEXEC) != 0 || (child = fork()) < 0) {
		log_errno("go to the background");
		exit(EXIT_FAILURE);
	}
	if (child != 0) {
		close(ends[1]);
		/* End of file: it died, and has said why. */
		_exit(read(ends[0], &byte, 1) == 1 ? EXIT_SUCCESS :
						     EXIT_FAILURE);
	}
	close(ends[0]);
	setsid();
	if (chdir("/") != 0)
		log_warn("chdir /: %s", strerror(errno));
	*ready_fd = ends[1];
}

static void tell_parent(void *ctx)
{
	const int *ready_fd = ctx;

	if (*ready_fd < 0)
		return;
	if (write(*ready_fd, "1", 1) != 1)
		log_warn("the process that started this one is gone");
	close(*ready_fd);
}

static int run(const struct config *config, bool background)
{
	struct node_key key;
	char pid_path[CONFIG_PATH_MAX + 32];
	int ready_fd = -1;
	int pid_fd;
	int lock_fd; /* of the data directory: held until the process ends */
	int status = EXIT_FAILURE;

	if (!precheck_dirs(config))
		return EXIT_FAILURE;
	if (keys_load_own(config->key_file, config_self(config)->key,
			  &key) != RFS_ERR_OK)
		return EXIT_FAILURE;
	if (!old_peers_allow_start(config, &key) || !prepare_files(config))
		return EXIT_FAILURE;
	if (background)
		go_to_background(&ready_fd);
	snprintf(pid_path, sizeof(pid_path), "%s/%s", config->run_dir,
		 SOCKETS_PID_FILE);
	if (pidfile_take(pid_path, &pid_fd) == RFS_ERR_OK) {
		if (dirlock_take(config->data_dir, "supervisor", 0, &lock_fd) ==
		    RFS_ERR_OK) {
			old_peers_note_start(lock_fd);
			status = supervisor_run(config, &key, tell_parent,
						&ready_fd);
		}
		pidfile_drop(pid_path, pid_fd);
	}
	keys_wipe(&key);
	return status;
}

static void ignore_fault(void *ctx, const char *text)
{
	(void)ctx;
	(void)text;
}

/* Under systemd, only this command runs as root. The running supervisor reports
 * the faults of the file. */
static bool ask_reload(const struct options *options, struct config *config)
{
	static const struct config_errors quiet = { .line = ignore_fault };

	if (geteuid() == 0 &&
	    config_load(options->config, &quiet, config) == RFS_ERR_OK)
		prepare_secrets(config);
	return hangup_ask(options->reload);
}

int main(int argc, char **argv)
{
	static struct config config;
	struct options options;
	int status;

	escape_stderr();
	if (!parse_options(argc, argv, &options, &status))
		return status;
	log_init("raftfs-supervisor", NULL);
	keys_init();
	if (options.reload != 0)
		return ask_reload(&options, &config) ? EXIT_SUCCESS :
						       EXIT_FAILURE;
	logfile_remember();
	if (!load(options.config, &config))
		return EXIT_FAILURE;
	if (options.prepare_for != NULL)
		return prepare_for(&config, options.prepare_for) ? EXIT_SUCCESS :
								   EXIT_FAILURE;
	if (options.check_only) {
		bool optional = precheck_optional(&config) || options.for_init;

		if (!precheck(&config, options.for_init) || !optional)
			return EXIT_FAILURE;
		printf("%s: ok\n", options.config);
		return EXIT_SUCCESS;
	}
	log_set_node(config.self);
	log_set_level(config.log_level);
	process_harden();
	return run(&config, options.daemon);
}
