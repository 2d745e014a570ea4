/* Without a supervisor: one configuration file and one page file. See
 * "Standalone" and "Followers" in raftfs-timesyncd(8).
 *
 * On a follower daemon->config describes a cluster of this host alone, without
 * references, so that only tiers.c deals with sources. daemon->followed holds
 * the file as it is.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/config/ports.h"
#include "common/os/process.h"
#include "common/os/vmclock.h"
#include "timesyncd/daemon.h"
#include "timesyncd/net/lookups.h"
#include "timesyncd/references/opener.h"
#include "timesyncd/tiers/sources.h"
#include "timesyncd/step.h"

static volatile sig_atomic_t reload_asked;

static void on_hangup(int number)
{
	(void)number;
	reload_asked = 1;
}

/* Of the nodes' family; of both families if a node has a name. */
static const char *any_address(const struct config *file)
{
	for (uint32_t i = 0; i < file->node_count; i++)
		if (!host_is_numeric(file->nodes[i].address))
			return names_listen(file->nodes[i].address);
	return strchr(file->nodes[0].address, ':') ? "::" : "0.0.0.0";
}

/* A leaf listens on any address, at any port. */
static void make_cluster_of_one(const struct config *file,
				struct config *config)
{
	const struct config_client *client =
		config_client_named(file, file->self);
	struct config_node self = {.id = SOURCES_SELF_ID,
				   .time_port = client->time_port};

	memcpy(self.name, client->name, sizeof(self.name));
	memcpy(self.key, client->key, sizeof(self.key));
	snprintf(self.address, sizeof(self.address), "%s",
		 client->time_port != 0 ? client->address : any_address(file));
	*config = *file;
	config->is_client = false;
	config->nodes[0] = self;
	config->node_count = 1;
	config->self_index = 0;
	config->time_sync.reference = CONFIG_REFERENCE_CLUSTER;
	config->time_sync.servers.count = 0;
	config->time_sync.servers_dir[0] = '\0';
	config->time_sync.nts_ca[0] = '\0';
}

enum rfs_err standalone_init(struct daemon *daemon, const char *config_path)
{
	static struct config followed;
	struct sigaction action = {.sa_handler = on_hangup};
	enum rfs_err err = config_load_any(config_path, &config_errors_log,
					   &daemon->config);

	if (err != RFS_ERR_OK)
		return err;
	vmclock_watch(daemon->config.time_sync.vmclock);
	names_await(&daemon->config);
	if (daemon->config.is_client) {
		followed = daemon->config;
		daemon->followed = &followed;
		make_cluster_of_one(&followed, &daemon->config);
	}
	ports_choose_listen(&daemon->config);
	log_set_node(daemon->config.self);
	log_set_level(daemon->config.log_level);
	if (daemon->followed != NULL && lookups_start() != RFS_ERR_OK)
		return RFS_ERR_IO;
	sigemptyset(&action.sa_mask);
	sigaction(SIGHUP, &action, NULL);
	return process_make_dir(daemon->config.run_dir);
}

enum rfs_err standalone_publish(struct daemon *daemon)
{
	return publish_init_file(&daemon->publish, daemon->config.run_dir);
}

bool standalone_has_unix_sockets(void)
{
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd >= 0)
		close(fd);
	if (fd >= 0 || (errno != EINVAL && errno != EAFNOSUPPORT))
		return true;
	log_notice("there are no unix sockets here, so \"raftfs clock\" gets "
		   "no answer");
	return false;
}

static bool same_nodes(const struct config *a, const struct config *b)
{
	return memcmp(a->nodes_digest, b->nodes_digest,
		      sizeof(a->nodes_digest)) == 0;
}

static bool same_self(const struct config *a, const struct config *b)
{
	const struct config_client *x = config_client_named(a, a->self);
	const struct config_client *y = config_client_named(b, b->self);

	return memcmp(x->key, y->key, sizeof(x->key)) == 0 &&
	       strcmp(x->address, y->address) == 0 &&
	       x->time_port == y->time_port;
}

/* NULL: `file` may replace the configuration in force. The mesh rule counts the
 * nodes that it started with. */
static const char *needs_restart(const struct daemon *daemon,
				 const struct config *file)
{
	const struct config *old =
		daemon->followed != NULL ? daemon->followed : &daemon->config;
	const char *option = config_reload_blocker(old, file);

	if (option != NULL)
		return option;
	if (old->is_client != file->is_client)
		return "the kind of this host's section";
	if (old->is_client)
		return same_self(old, file)
			       ? NULL
			       : "this host's key, address or port";
	return same_nodes(old, file) ? NULL : "a node section";
}

static void follow_members(struct daemon *daemon)
{
	memset(daemon->settings.peer_drift_ppb, 0,
	       sizeof(daemon->settings.peer_drift_ppb));
	tiers_configure(daemon->tiers, daemon->followed, &daemon->settings);
	timesync_configure(daemon->timesync, &daemon->settings);
	step_tick(daemon);
}

static void look_for_vmclock(const struct config *config)
{
	struct stat status;

	if (vmclock_is_watched() ||
	    stat(config->time_sync.vmclock, &status) != 0)
		return;
	const int fd = opener_open(config, OPENER_VMCLOCK);

	if (fd < 0)
		return;
	vmclock_adopt(fd);
	close(fd);
}

void standalone_look(struct daemon *daemon)
{
	struct config *file;
	const char *fixed;

	if (daemon->alone)
		look_for_vmclock(&daemon->config);
	if (tiers_has_learned(daemon->tiers))
		follow_members(daemon);
	if (!reload_asked)
		return;
	reload_asked = 0;
	file = malloc(sizeof(*file));
	if (file == NULL ||
	    config_load_any(daemon->config.path, &config_errors_log, file) !=
		    RFS_ERR_OK) {
		log_error("reload refused; the earlier configuration stays");
	} else if ((fixed = needs_restart(daemon, file)) != NULL) {
		log_error(
			"reload refused: %s has changed, which needs a restart",
			fixed);
	} else {
		if (daemon->followed != NULL) {
			*daemon->followed = *file;
			make_cluster_of_one(daemon->followed, file);
		}
		log_set_level(file->log_level);
		daemon_supervised_events.reloaded(daemon, file);
		step_tick(daemon);
	}
	free(file);
}

/* Cluster time minus the timeline; 0 unless a single host has learnt a rate. */
static int64_t shift_ns(const struct daemon *daemon)
{
	const struct interval stamp = timesync_clock_at(
		timesync_clock(daemon->layers.timeline), clock_raw_ns());

	return interval_is_empty(stamp)
		       ? 0
		       : shiftline_at(&daemon->shown.scale.held.line,
				      stamp.low_ns);
}

const char *standalone_set_date(struct daemon *daemon, uint64_t epoch,
				int64_t by_ns)
{
	const uid_t asker = control_server_asker(daemon->control);
	const char *refusal;

	if (!daemon->meshed)
		return "this host only follows the date; set it on a node";
	if (asker != 0 && asker != geteuid())
		return "only root may set the date";
	if (step_is_steered_alone(daemon) &&
	    daemon->config.time_sync.step_limit == 0)
		return "time_sync.step_limit is 0, so the daemon may not step "
		       "this host's clock; set it by date -s";
	(void)step_ballot(daemon);
	/* The move ends the shift. */
	refusal = meshdate_command(&daemon->carrier.date, epoch,
				   units_add_sat(by_ns, shift_ns(daemon)));
	if (refusal != NULL)
		return refusal;
	log_notice("user %u sets the date, by %+.3f s", (unsigned)asker,
		   (double)by_ns / 1e9);
	daemon->set_in_epoch = daemon->carrier.epoch;
	step_poll_mesh(daemon);
	return NULL;
}
