/* systemd, an init script, or a supervisor in the background. */
#include "client/cli/setup/service.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/cli/admin/cluster_process.h"
#include "common/os/mounts.h"
#include "common/units.h"

#define SUPERVISOR  "raftfs-supervisor"
#define INIT_SCRIPT "/etc/init.d/raftfs"
#define STOP_NS	    (30 * NS_PER_SEC)
#define LOG_FILE    "/var/log/raftfs.log" /* as in the init script */

/* log: the file for its output; NULL: stderr stays ours. True: it exits with 0.
 */
static bool run(const char *const argv[], const char *log)
{
	posix_spawn_file_actions_t files;
	int status = -1;
	pid_t pid;

	posix_spawn_file_actions_init(&files);
	posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0);
	posix_spawn_file_actions_addopen(&files, 1, log ? log : "/dev/null",
					 O_WRONLY | O_CREAT | O_APPEND, 0640);
	if (log != NULL)
		posix_spawn_file_actions_adddup2(&files, 1, 2);
	posix_spawn_file_actions_addclosefrom_np(&files, 3);
	const int failed = posix_spawnp(&pid, argv[0], &files, NULL,
					(char *const *)argv, environ);

	posix_spawn_file_actions_destroy(&files);
	if (failed && failed != ENOENT)
		fprintf(stderr, "raftfs: %s: %s\n", argv[0], strerror(failed));
	return !failed && waitpid(pid, &status, 0) == pid && status == 0;
}

#define RUN(log, ...) run((const char *const[]){__VA_ARGS__, NULL}, log)

int service_check(const struct newhost *host)
{
	char program[PATH_MAX];

	cluster_process_program(SUPERVISOR, program, sizeof(program));
	return RUN(NULL, program, "-V")
		       ? CLI_OK
		       : newhost_fail(host, "a node needs " SUPERVISOR
					    "; install the package raftfs");
}

static bool has_unit(const struct config *config, const char *unit)
{
	return strcmp(config->path, RAFTFS_CONF) == 0 &&
	       access("/run/systemd/system", F_OK) == 0 &&
	       RUN("/dev/null", "systemctl", "cat", unit);
}

/* A reload of systemd examines each mount point of fstab. A mount whose node is
 * down may let it wait for its whole timeout. `enable` and `disable` reload
 * too.
 */
static bool reload_may_hang(void)
{
	struct mounts_entry each;
	struct mounts mounts;
	bool found = false;

	mounts_open(&mounts, MOUNTS_OWN);
	while (!found && mounts_next(&mounts, &each))
		found = mounts_is_raftfs(&each);
	mounts_close(&mounts);
	return found;
}

/* A host with mounts has had a node, so its unit usually fits. */
static bool start_unit_as_it_is(void)
{
	return RUN("/dev/null", "systemctl", "start", "raftfs") &&
	       (RUN(NULL, "systemctl", "--quiet", "is-enabled", "raftfs") ||
		RUN(NULL, "systemctl", "--quiet", "enable", "raftfs"));
}

/* The generator of the unit reads the new configuration at the reload. */
static bool generate_and_start_unit(void)
{
	return RUN(NULL, "systemctl", "daemon-reload") &&
	       RUN(NULL, "systemctl", "--quiet", "enable", "--now", "raftfs");
}

static int start_unit(const struct newhost *host)
{
	/* A node with a dead disk has used up its limit of starts. */
	(void)RUN("/dev/null", "systemctl", "reset-failed", "raftfs");
	if ((reload_may_hang() && start_unit_as_it_is()) ||
	    generate_and_start_unit())
		return CLI_OK;
	return newhost_fail(host,
			    "the node does not start; see \"journalctl -u "
			    "raftfs\", then repeat this command");
}

static int start_directly(const struct newhost *host, const char *program,
			  bool is_usual)
{
	const struct config *config = &host->config;
	const char *log = is_usual ? LOG_FILE : cluster_process_log(config);
	const bool has_script = is_usual && access(INIT_SCRIPT, X_OK) == 0;

	if (has_script ? !RUN(log, INIT_SCRIPT, "start")
		       : !RUN(log, program, "-d", "-c", config->path))
		return newhost_fail(host,
				    "the node does not start; see %s, then "
				    "repeat this command",
				    log);
	if (!has_script)
		fprintf(stderr,
			"raftfs: the node logs to %s; no init system starts it "
			"at boot: see " SUPERVISOR "(8)\n",
			log);
	return CLI_OK;
}

int service_start(const struct newhost *host)
{
	const struct config *config = &host->config;
	const bool is_usual = strcmp(config->path, RAFTFS_CONF) == 0;
	char program[PATH_MAX];

	if (cluster_process_find(config) != 0)
		return CLI_OK;
	cluster_process_program(SUPERVISOR, program, sizeof(program));
	if (!RUN(NULL, program, "-T", "-c", config->path))
		return newhost_fail(host,
				    "the node cannot start; correct that, "
				    "then repeat this command");
	if (has_unit(config, "raftfs.service"))
		return start_unit(host);
	return start_directly(host, program, is_usual);
}

int service_stop_node(const struct newhost *host)
{
	const struct config *config = &host->config;

	if (has_unit(config, "raftfs.service"))
		(void)RUN(NULL, "systemctl", "stop", "raftfs");
	else if (strcmp(config->path, RAFTFS_CONF) == 0 &&
		 access(INIT_SCRIPT, X_OK) == 0)
		(void)RUN(LOG_FILE, INIT_SCRIPT, "stop");
	(void)cluster_process_stop(config, STOP_NS);
	return !cluster_process_any(config)
		       ? CLI_OK
		       : newhost_fail(host, "the node does not stop; stop it, "
					    "then repeat this command");
}

int service_disable(const struct newhost *host)
{
	const char *unit = host->config.is_client ? "raftfs-follower.service"
						  : "raftfs.service";

	if (has_unit(&host->config, unit) &&
	    !RUN(NULL, "systemctl", "--quiet", "disable", "--now", unit,
		 reload_may_hang() ? "--no-reload" : NULL))
		return newhost_fail(host, "cannot disable %s", unit);
	return host->config.is_client ? CLI_OK : service_stop_node(host);
}
