/* Faults that a start would find. */
#include "supervisor/precheck.h"

#include <errno.h>
#include <libgen.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/keys.h"
#include "common/os/log.h"
#include "common/config/node_dir.h"
#include "common/config/ports.h"
#include "proto/sockets.h"
#include "supervisor/endpoint.h"
#include "supervisor/pidfile.h"
#include "supervisor/spawn.h"

static bool has_real_keys(const struct config *config)
{
	bool real = true;

	for (uint32_t i = 0; i < config->node_count; i++) {
		if (!config_key_is_sample(config->nodes[i].key))
			continue;
		fprintf(stderr,
			"%s: node \"%s\".key: this is the key of the sample "
			"file; run \"raftfs keygen\" on that node and copy "
			"the line it prints\n",
			config->path, config->nodes[i].name);
		real = false;
	}
	return real;
}

static bool has_own_key(const struct config *config)
{
	struct node_key key;

	if (keys_load_own(config->key_file, config_self(config)->key, &key) !=
	    RFS_ERR_OK)
		return false;
	keys_wipe(&key);
	return true;
}

static bool has_user(const struct config *config)
{
	const char *user = config->supervisor.user;

	if (geteuid() != 0 || user[0] == '\0' || getpwnam(user) != NULL)
		return true;
	fprintf(stderr, "%s: supervisor.user: there is no user \"%s\"\n",
		config->path, user);
	return false;
}

static void print_port(const char *text)
{
	fprintf(stderr, "%s\n", text);
}

static bool is_running(const struct config *config)
{
	char path[CONFIG_PATH_MAX + 32];

	snprintf(path, sizeof(path), "%s/%s", config->run_dir,
		 SOCKETS_PID_FILE);
	return pidfile_is_held(path);
}

static bool has_address(const struct config *config, const char *option,
			const char *address)
{
	if (ports_address_is_local(address))
		return true;
	log_plain(LOG_LEVEL_WARN,
		  "%s: %s: this host does not have the address %s; add it, or "
		  "see MOVING NODES in raftfs(7)",
		  config->path, option, address);
	return false;
}

/* A name that does not resolve is no fault: its host may come later. */
static void resolve_names(const struct config *config)
{
	names_await(config);
	ports_choose_listen(config);
	for (uint32_t i = 0; i < config->node_count; i++) {
		const struct config_node *node = &config->nodes[i];

		if (names_fault(node->address) != NULL)
			log_plain(LOG_LEVEL_WARN,
				  "%s: node \"%s\".address: cannot resolve %s: "
				  "%s; the node will keep trying",
				  config->path, node->name, node->address,
				  names_fault(node->address));
	}
}

/* Turn config into what a start would give the daemons. */
static bool overlay(struct config *config, const struct config *written)
{
	struct config_node logged;
	struct endpoint_choices choices = {.logged = &logged,
					   .written = config_self(written)};
	const struct config_node *chosen;
	enum config_standing standing;
	char advice[ENDPOINT_ADVICE_BYTES];

	if (config_overlay(config, &config_errors_print, &standing) !=
	    RFS_ERR_OK)
		fprintf(stderr, "%s/" CONFIG_MEMBERS_FILE " is not used\n",
			config->data_dir);
	resolve_names(config);
	logged = *config_self(config);
	if (is_running(config))
		choices.in_use =
			&logged; /* the node holds these ports itself */
	chosen = endpoint_choose(&choices);
	if (!endpoint_apply(config, chosen, written)) {
		fprintf(stderr, ENDPOINT_CLASH "\n", config->path);
		return false;
	}
	endpoint_advise(&choices, chosen, advice);
	if (advice[0] != '\0')
		log_plain(LOG_LEVEL_WARN, "%s: %s", config->path, advice);
	return true;
}

static bool can_listen(const struct config *written, bool address_may_come)
{
	static struct config config;
	const struct config_node *own = config_self(written);
	const struct config_node *self;
	char option[CONFIG_NAME_MAX + 48];

	config = *written;
	if (!overlay(&config, written))
		return false;
	self = config_self(&config);
	if (!ports_address_is_local(self->address)) {
		/* Then neither endpoint can be bound; say why of both. */
		if (strcmp(self->address, own->address) != 0)
			has_address(&config, CONFIG_MEMBERS_FILE,
				    self->address);
		snprintf(option, sizeof(option), "node \"%s\".address",
			 own->name);
		if (!has_address(&config, option, own->address))
			return address_may_come;
		self = own;
	}
	return is_running(&config) ||
	       ports_of_node_are_free(self, clock_raw_ns() + PORTS_WAIT_NS,
				      print_port);
}

/* Of a directory that does not exist yet, its nearest parent counts. NULL: no
 * fault was found. */
static const char *fault_of_dir(const char *path)
{
	char copy[CONFIG_PATH_MAX + 2];
	char *dir = copy;
	struct statvfs fs;

	snprintf(copy, sizeof(copy), "%s/", path);
	while (statvfs(dir, &fs) != 0) {
		if (errno == ENOTDIR)
			return "is not a directory";
		if (errno != ENOENT || dir[1] == '\0')
			return NULL;
		dir = dirname(dir);
	}
	if (fs.f_flag & ST_RDONLY)
		return "is on a read-only file system; mount a writable one "
		       "there, or add it to ReadWritePaths of the systemd unit";
	if (node_dir_is_locked(path))
		return NODE_DIR_LOCKED "; " NODE_DIR_UNLOCK
				       ", and restart raftfs";
	return NULL;
}

static bool has_dir(const struct config *config, const char *option,
		    const char *path)
{
	const char *fault = fault_of_dir(path);

	if (fault != NULL)
		fprintf(stderr, "%s: %s: %s %s\n", config->path, option, path,
			fault);
	return fault == NULL;
}

/* The only founder of a cluster would found another one on an empty disk. */
static bool has_its_log(const struct config *config)
{
	if (!node_dir_lacks_log(config))
		return true;
	fprintf(stderr,
		"%s: founded: %s does not have this node's log; mount its "
		"disk, or run \"raftfs join --replace\": see JOINING in "
		"raftfs(7)\n",
		config->path, config->data_dir);
	return false;
}

bool precheck_dirs(const struct config *config)
{
	bool data = has_dir(config, "data_dir", config->data_dir) &&
		    has_its_log(config);

	return has_dir(config, "run_dir", config->run_dir) && data;
}

static bool has_grpc_address(const struct config *config)
{
	char address[NAMES_ADDRESS_BYTES];
	const char *fault;

	names_await(config);
	fault = ports_find_address(config->grpc.address, address);
	if (fault == NULL)
		return has_address(config, "grpc.address", address);
	fprintf(stderr, "%s: grpc.address: %s: %s\n", config->path,
		config->grpc.address, fault);
	return false;
}

/* Run "PROGRAM -t". `option` is the one that asks for the program. */
static bool passes_own_check(const struct config *config, const char *program,
			     const char *option)
{
	const char *argv[] = {program, "-t", "-c", config->path, NULL};
	char path[600];
	const struct spawn spawn = {
		.path = path,
		.argv = argv,
		.user = "",
		.channel_fd = -1,
		.cgroup_fd = -1,
	};
	int pidfd, status;
	pid_t pid;

	if (spawn_find(program, path, sizeof(path)) != RFS_ERR_OK) {
		fprintf(stderr, "%s: %s: %s is not installed\n", config->path,
			option, path);
		return false;
	}
	if (spawn_child(&spawn, &pid, &pidfd) != RFS_ERR_OK)
		return false;
	close(pidfd);
	return waitpid(pid, &status, 0) == pid && status == 0;
}

bool precheck_optional(const struct config *config)
{
	const bool grpc =
		config->grpc.port == 0 ||
		(has_grpc_address(config) &&
		 passes_own_check(config, "raftfs-grpc", "grpc.port"));

	return (config->objects.endpoint[0] == '\0' ||
		passes_own_check(config, "raftfs-objectd",
				 "objects.endpoint")) &&
	       grpc;
}

bool precheck(const struct config *config, bool address_may_come)
{
	bool real = has_real_keys(config);
	/* Next to a sample key the key file cannot fit. */
	bool own = !real || has_own_key(config);
	bool user = has_user(config);
	bool dirs = precheck_dirs(config);

	return can_listen(config, address_may_come) && real && own && user &&
	       dirs;
}
