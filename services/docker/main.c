/* raftfs-docker: the volume plugin for Docker and podman. */
#include <getopt.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "services/docker/attach.h"
#include "services/docker/plugin_http.h"
#include "common/os/about.h"
#include "common/os/confine.h"
#include "common/os/dirlock.h"
#include "common/os/escape.h"
#include "common/os/log.h"
#include "common/os/process.h"
#include "common/units.h"
#include "common/value.h"

#define PROGRAM	    "raftfs-docker"
#define SOCKET_DIR  "/run/docker/plugins"
#define SOCKET_PATH SOCKET_DIR "/raftfs.sock"
#define PASSED_FD   3 /* sd_listen_fds(3) */
/* CSI volumes have no claims, so `docker volume rm` must not see them. */
#define ROOT VOLUME_DOCKER_ROOT
/* dockerd gives a call two minutes. */
#define WAIT_MAX_NS (100 * NS_PER_SEC)
#define DRAIN_NS    (60 * NS_PER_SEC)

static const char usage[] =
	"usage: " PROGRAM " [--source WHERE] [--root DIR] [--wait TIME]\n"
	"  --source WHERE  the cluster's configuration or sockets\n"
	"  --root DIR      its directory for volumes (" ROOT ")\n"
	"  --wait TIME     how long a change waits for it (30s)\n";

static bool take_option(int letter, const char *text,
			struct plugin_config *config)
{
	char root[VOLUME_PATH_BYTES / 2];

	switch (letter) {
	case 's':
		config->pool.source = text;
		return true;
	case 'r':
		config->pool.root = text;
		return (text[0] == '/' &&
			value_path(text, root, sizeof(root))) ||
		       value_refuse("an absolute path without \"..\"");
	default:
		return value_duration(text, NS_PER_SEC, WAIT_MAX_NS,
				      &config->wait_ns);
	}
}

static bool parse_arguments(int argc, char **argv, struct plugin_config *config)
{
	static const struct option longs[] = {
		{"source", required_argument, NULL, 's'},
		{"root", required_argument, NULL, 'r'},
		{"wait", required_argument, NULL, 'w'},
		{NULL, 0, NULL, 0},
	};
	int letter, index = 0;

	while ((letter = getopt_long(argc, argv, "", longs, &index)) != -1) {
		if (letter == '?')
			return false;
		if (take_option(letter, optarg, config))
			continue;
		fprintf(stderr, PROGRAM ": --%s %s: expected %s\n",
			longs[index].name, optarg, value_expected());
		return false;
	}
	return optind == argc;
}

static bool has_passed_socket(void)
{
	const char *text = getenv("LISTEN_PID");
	pid_t pid;

	return text != NULL && process_parse_pid(text, &pid) && pid == getpid();
}

/* Returns -1 after an error, which is logged. A socket that answers is
 * systemd's. */
static int make_socket(void)
{
	const struct sockaddr_un address = {AF_UNIX, SOCKET_PATH};
	const struct sockaddr *name = (const struct sockaddr *)&address;

	if (process_make_dir(SOCKET_DIR) != RFS_ERR_OK)
		return -1;
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (connect(fd, name, sizeof(address)) != 0)
		(void)unlink(SOCKET_PATH);
	if (bind(fd, name, sizeof(address)) == 0 && listen(fd, SOMAXCONN) == 0)
		return fd;
	log_errno("cannot listen on " SOCKET_PATH);
	close(fd);
	return -1;
}

static int serve(const struct plugin_config *config)
{
	const bool is_passed = has_passed_socket();
	struct plugin *plugin;
	sigset_t stops;
	int number;

	sigemptyset(&stops);
	sigaddset(&stops, SIGTERM);
	sigaddset(&stops, SIGINT);
	sigprocmask(SIG_BLOCK, &stops, NULL);
	signal(SIGPIPE, SIG_IGN);
	if (plugin_start(config, &plugin) != RFS_ERR_OK) {
		log_error("%s", volume_reason());
		return 1;
	}
	const int listener = is_passed ? PASSED_FD : make_socket();

	if (listener < 0)
		return 1;
	struct MHD_Daemon *server = plugin_http_start(plugin, listener);

	if (server != NULL) {
		log_notice("serving the volumes in %s", config->pool.root);
		sigwait(&stops, &number);
		plugin_http_drain(server, DRAIN_NS);
	} else {
		log_error("cannot start the HTTP server");
	}
	/* dockerd would wait for a socket that nobody serves. */
	if (!is_passed)
		(void)unlink(SOCKET_PATH);
	return server == NULL;
}

int main(int argc, char **argv)
{
	struct plugin_config config = {.pool.root = ROOT,
				       .wait_ns = 30 * NS_PER_SEC};
	int lock;

	escape_stderr();
	if (about_print(argc, argv, PROGRAM, usage))
		return 0;
	if (!parse_arguments(argc, argv, &config)) {
		fputs(usage, stderr);
		return 2;
	}
	log_init(PROGRAM, NULL);
	if (geteuid() != 0) {
		log_error("only root can mount volumes for containers");
		return 1;
	}
	umask(077);
	confine_mounter();
	if (process_make_dir(ATTACH_RUN_DIR) ||
	    process_make_dir(ATTACH_STATE_DIR) ||
	    dirlock_take(ATTACH_RUN_DIR, "plugin", NS_PER_SEC, &lock))
		return 1;
	/* Threads may still wait for the cluster, so no exit handler may run.
	 */
	_exit(serve(&config));
}
