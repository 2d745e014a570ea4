/* raftfs-csi: volumes for Kubernetes and Nomad. See raftfs-csi(8). */
#include <ctype.h>
#include <getopt.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "services/csi/jobs.h"
#include "services/csi/kubelets.h"
#include "services/grpc/callers.h"
#include "services/volume/users.h"
#include "common/os/about.h"
#include "common/os/confine.h"
#include "common/os/escape.h"
#include "common/os/log.h"
#include "common/version.h"

#define EXIT_USAGE 2

#define DRIVER_NAME "raftfs.csi"
/* It is not Docker's directory, so that no engine can prune these volumes. */
#define DRIVER_ROOT "/csi"

/* Limits of the specification. */
#define NAME_CHARS_MAX	  63
#define NODE_ID_CHARS_MAX 256

static const char usage[] =
	"usage: raftfs-csi [--endpoint SOCKET] [--source SOURCE] [--root DIR]\n"
	"                  [--node-id ID] [--name NAME] [--kubelet DIR]...\n"
	"Serves volumes to Kubernetes and Nomad. See raftfs-csi(8).\n";

struct csi_server {
	const char *endpoint;
	char host_name[HOST_NAME_MAX + 1];
	struct volume_pool_config config;
	struct csi_driver driver;
	struct jobs jobs;
	struct callers *callers;
	struct kubelets kubelets;
	ev_signal stops[2];
};

static bool parse(int argc, char **argv, struct csi_server *server)
{
	static const struct option longs[] = {
		{"endpoint", required_argument, NULL, 0},
		{"source", required_argument, NULL, 0},
		{"root", required_argument, NULL, 0},
		{"node-id", required_argument, NULL, 0},
		{"name", required_argument, NULL, 0},
		{"kubelet", required_argument, NULL, 'k'},
		{0},
	};
	const char **const values[] = {
		&server->endpoint, &server->config.source, &server->config.root,
		&server->driver.node_id, &server->driver.host.driver};
	struct kubelets *kubelets = &server->kubelets;
	int result, index;

	gethostname(server->host_name, HOST_NAME_MAX);
	server->endpoint = getenv("CSI_ENDPOINT");
	server->config.root = DRIVER_ROOT;
	server->driver.node_id = server->host_name;
	server->driver.host.driver = DRIVER_NAME;
	while ((result = getopt_long(argc, argv, "", longs, &index)) >= 0) {
		if (result == 0)
			*values[index] = optarg;
		else if (result == 'k' && kubelets->count < KUBELETS_MAX)
			kubelets->all[kubelets->count++].dir = optarg;
		else
			return false;
	}
	server->driver.host.source = server->config.source;
	return optind == argc;
}

static const char *socket_path(const char *endpoint)
{
	static const char scheme[] = "unix://";

	return strncmp(endpoint, scheme, strlen(scheme)) == 0
		       ? endpoint + strlen(scheme)
		       : endpoint;
}

static bool is_driver_name(const char *name)
{
	return volume_id_is_valid(name) && strpbrk(name, "_+") == NULL &&
	       strlen(name) <= NAME_CHARS_MAX &&
	       isalnum((unsigned char)name[strlen(name) - 1]);
}

/* Returns NULL, or what is wrong with the command line. */
static const char *find_fault(struct csi_server *server)
{
	const size_t id_chars = strlen(server->driver.node_id);
	struct stat st;

	if (server->endpoint == NULL || socket_path(server->endpoint)[0] != '/')
		return "--endpoint or CSI_ENDPOINT must name a socket, such as "
		       "unix:///csi/csi.sock";
	if (lstat(socket_path(server->endpoint), &st) == 0 &&
	    !S_ISSOCK(st.st_mode))
		return "the endpoint exists, and is no socket";
	if (!is_driver_name(server->driver.host.driver))
		return "--name must be a domain name of at most 63 characters";
	if (id_chars == 0 || id_chars > NODE_ID_CHARS_MAX)
		return "--node-id must have 1 to 256 characters";
	if (!kubelets_name_sockets(&server->kubelets,
				   server->driver.host.driver))
		return "--kubelet must name an absolute path that is short "
		       "enough for a socket";
	return NULL;
}

static void on_callers_gone(void *loop)
{
	ev_break(loop, EVBREAK_ALL);
}

static void on_stop(struct ev_loop *loop, ev_signal *stop, int events)
{
	struct csi_server *server = stop->data;

	(void)events;
	log_notice("stopping; the mounts stay");
	kubelets_stop(&server->kubelets, loop);
	callers_leave(server->callers, on_callers_gone, loop);
}

/* Threads that start afterwards have the signals blocked. */
static void watch_signal(struct csi_server *server, struct ev_loop *loop,
			 ev_signal *stop, int number)
{
	ev_signal_init(stop, on_stop, number);
	stop->data = server;
	ev_signal_start(loop, stop);
}

static void *tend_mounts(void *ctx)
{
	const struct csi_driver *driver = ctx;

	volume_host_upgrade(&driver->host);
	users_follow(&(struct users_host){driver->pool, driver->host.driver,
					  driver->node_id},
		     volume_pool_current);
	return NULL;
}

static void start_thread(void *(*run)(void *), struct csi_driver *driver)
{
	pthread_t thread;

	if (pthread_create(&thread, NULL, run, driver) == 0)
		pthread_detach(thread);
	else
		log_warn("cannot start a thread: mounts keep their program");
}

static void *adopt_mounts(void *ctx)
{
	const struct csi_driver *driver = ctx;

	volume_host_upgrade(&driver->host);
	return NULL;
}

/* The other driver may have made mounts since this one started. */
static void on_took_over(void *driver)
{
	start_thread(adopt_mounts, driver);
}

static bool start(struct csi_server *server, struct ev_loop *loop)
{
	struct csi_driver *driver = &server->driver;
	const char *path = socket_path(server->endpoint);

	watch_signal(server, loop, &server->stops[0], SIGTERM);
	watch_signal(server, loop, &server->stops[1], SIGINT);
	if (volume_pool_open(&server->config, &driver->pool) != RFS_ERR_OK) {
		log_error("%s", volume_reason());
		return false;
	}
	driver->labels_node = server->kubelets.count > 0 &&
			      volume_pool_is_on_node(driver->pool);
	if (jobs_init(&server->jobs, loop, driver) != RFS_ERR_OK)
		return false;
	server->callers = callers_new(loop, &server->jobs.service);
	if (server->callers == NULL ||
	    callers_listen_unix(server->callers, path) != RFS_ERR_OK)
		return false;
	start_thread(tend_mounts, driver);
	log_notice("%s %s serves the volumes in %s at %s", driver->host.driver,
		   RAFTFS_VERSION, server->config.root, path);
	server->kubelets.took_over = on_took_over;
	server->kubelets.ctx = driver;
	kubelets_start(&server->kubelets, loop, server->callers);
	return true;
}

int main(int argc, char **argv)
{
	static struct csi_server server;

	escape_stderr();
	if (about_print(argc, argv, "raftfs-csi", usage))
		return EXIT_SUCCESS;
	if (!parse(argc, argv, &server)) {
		fputs(usage, stderr);
		return EXIT_USAGE;
	}
	const char *fault = find_fault(&server);

	if (fault != NULL) {
		fprintf(stderr, "raftfs-csi: %s\n", fault);
		return EXIT_USAGE;
	}
	log_init("raftfs-csi", server.driver.node_id);
	umask(027);
	confine_mounter();
	signal(SIGPIPE, SIG_IGN);
	/* The default loop would collect the children of the volume code. */
	struct ev_loop *loop = ev_loop_new(EVFLAG_SIGNALFD);
	const bool has_started = loop != NULL && start(&server, loop);

	if (has_started)
		ev_run(loop, 0);
	/* Workers may still wait for the cluster. Their calls can be repeated.
	 */
	_exit(has_started ? EXIT_SUCCESS : EXIT_FAILURE);
}
