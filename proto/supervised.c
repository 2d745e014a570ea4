/* Handouts, received the same way in every daemon. */
#include "proto/supervised.h"

#include <inttypes.h>
#include <stdio.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/dirlock.h"
#include "common/os/log.h"
#include "common/os/logfile.h"
#include "common/config/names.h"
#include "common/os/process.h"
#include "common/os/vmclock.h"
#include "common/units.h"

/* A daemon that lost its supervisor is about to stop. */
#define LOCK_WAIT_NS (10 * NS_PER_SEC)

static enum rfs_err load(int fd, struct config *config)
{
	enum rfs_err err = config_load_handed(fd, config);

	if (err != RFS_ERR_OK)
		return err;
	log_set_node(config->self);
	log_set_level(config->log_level);
	return RFS_ERR_OK;
}

bool supervised_is(void)
{
	struct stat status;

	return fstat(HANDOUT_FD, &status) == 0 && S_ISSOCK(status.st_mode);
}

/* Keep one for supervised_attend(); true: this was START. */
static enum rfs_err take_early(struct supervised *supervised,
			       struct config *config, bool *started)
{
	unsigned int at = supervised->early_count;
	struct handout handout;
	int fd;
	enum rfs_err err = handout_receive(HANDOUT_FD, &handout, &fd);

	if (err != RFS_ERR_OK)
		return err;
	*started = handout.kind == HANDOUT_START;
	if (handout.kind == HANDOUT_CONFIG) {
		err = load(fd, config);
		if (err == RFS_ERR_OK)
			vmclock_watch(config->time_sync.vmclock);
		supervised->config = config;
	} else if (handout.kind == HANDOUT_NAMES) {
		names_import(fd);
	} else if (fd >= 0 && at < SUPERVISED_EARLY_MAX) {
		supervised->early[at].handout = handout;
		supervised->early[at].fd = fd;
		supervised->early_count++;
		return RFS_ERR_OK;
	}
	if (fd >= 0)
		close(fd);
	return err;
}

enum rfs_err supervised_begin(struct supervised *supervised,
			      struct config *config)
{
	bool started = false;

	*supervised = (struct supervised){.config = NULL};
	log_copy_errors(HANDOUT_FD);
	while (!started) {
		enum rfs_err err = take_early(supervised, config, &started);

		if (err != RFS_ERR_OK) {
			log_error("handouts on descriptor %d: %s", HANDOUT_FD,
				  rfs_err_text(err));
			return err;
		}
	}
	if (supervised->config == NULL) {
		log_error("the supervisor sent no configuration");
		return RFS_ERR_INVALID;
	}
	fcntl(HANDOUT_FD, F_SETFD, FD_CLOEXEC);
	fcntl(HANDOUT_FD, F_SETFL, O_NONBLOCK);
	return RFS_ERR_OK;
}

enum rfs_err supervised_start(struct supervised *supervised, const char *role,
			      struct config *config, struct node_key *key)
{
	enum rfs_err err;
	int lock_fd; /* held until the process ends */

	process_harden();
	keys_init();
	err = supervised_begin(supervised, config);
	if (err == RFS_ERR_OK)
		err = keys_load(config->key_file, key);
	if (err != RFS_ERR_OK)
		return err;
	return dirlock_take(config->data_dir, role, LOCK_WAIT_NS, &lock_fd);
}

static void reload(struct supervised *supervised, uint64_t generation, int fd)
{
	static struct config fresh;
	const char *blocker;

	if (load(fd, &fresh) != RFS_ERR_OK)
		return;
	supervised->config_generation = generation;
	blocker = config_reload_blocker(supervised->config, &fresh);
	if (blocker != NULL)
		log_warn("%s changed: takes effect at the next start", blocker);
	else
		supervised->events->reloaded(supervised->ctx, &fresh);
}

void supervised_tell_applied(const struct supervised *supervised,
			     const char *fault)
{
	char text[256];

	snprintf(text, sizeof(text), "X_CONFIG=%" PRIu64 "\nX_FAULT=%s",
		 supervised->config_generation, fault != NULL ? fault : "");
	process_notify(text);
}

static void give(struct supervised *supervised, const struct handout *handout,
		 int fd)
{
	const struct supervised_events *events = supervised->events;

	if (handout->kind == HANDOUT_CONFIG)
		reload(supervised, handout->generation, fd);
	else if (handout->kind == HANDOUT_LOG)
		logfile_adopt(fd);
	else if (handout->kind == HANDOUT_NAMES)
		names_import(fd);
	else if (handout->kind == HANDOUT_VMCLOCK)
		vmclock_adopt(fd);
	else if (events->handed != NULL &&
		 events->handed(supervised->ctx, handout, fd))
		return;
	if (fd >= 0)
		close(fd);
}

void supervised_attend(struct supervised *supervised,
		       const struct supervised_events *events, void *ctx)
{
	supervised->events = events;
	supervised->ctx = ctx;
	for (unsigned int i = 0; i < supervised->early_count; i++)
		give(supervised, &supervised->early[i].handout,
		     supervised->early[i].fd);
	supervised->early_count = 0;
}

static void on_channel(struct ev_loop *loop, ev_io *io, int events)
{
	struct supervised *supervised = io->data;
	struct handout handout;
	enum rfs_err err;
	int fd;

	(void)events;
	while ((err = handout_receive(HANDOUT_FD, &handout, &fd)) ==
		       RFS_ERR_OK ||
	       err == RFS_ERR_INVALID)
		if (err == RFS_ERR_OK)
			give(supervised, &handout, fd);
	if (err == RFS_ERR_BUSY) {
		if (supervised->events->handed_all != NULL)
			supervised->events->handed_all(supervised->ctx);
		return;
	}
	ev_io_stop(loop, io);
	log_notice("the supervisor has ended: stopping");
	supervised->events->left(supervised->ctx);
}

void supervised_watch(struct supervised *supervised, struct ev_loop *loop)
{
	ev_io_init(&supervised->channel, on_channel, HANDOUT_FD, EV_READ);
	supervised->channel.data = supervised;
	ev_io_start(loop, &supervised->channel);
}

void supervised_unwatch(struct supervised *supervised, struct ev_loop *loop)
{
	ev_io_stop(loop, &supervised->channel);
}
