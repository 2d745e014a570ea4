/* Handing out descriptors, from the table of order.c. */
#include "supervisor/handouts.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/log.h"
#include "common/os/vmclock.h"
#include "common/config/names.h"
#include "proto/handout.h"

static bool hand(struct child *child, enum handout_kind kind,
		 uint64_t generation, int fd)
{
	const struct handout handout = { .kind = kind,
					 .generation = generation };
	enum rfs_err err;

	if (child->channel_fd < 0)
		return false;
	err = handout_send(child->channel_fd, &handout, fd);
	/* Its exit, or its missing heartbeat, will be seen in its own time. */
	if (err != RFS_ERR_OK)
		log_line(err == RFS_ERR_CLOSED ? LOG_LEVEL_INFO : LOG_LEVEL_WARN,
			 "%s: handout %d: %s", supervisor_names[child->which],
			 kind, rfs_err_text(err));
	return err == RFS_ERR_OK;
}

void handouts_names(struct child *child)
{
	int fd;

	if (child->channel_fd < 0 ||
	    child->names_generation == names_generation())
		return;
	fd = names_export();
	if (fd < 0)
		return;
	if (hand(child, HANDOUT_NAMES, names_generation(), fd))
		child->names_generation = names_generation();
	close(fd);
}

static struct page_slot *page_of(struct supervisor *supervisor,
				 enum order_thing thing)
{
	if (thing == ORDER_SHIFT_PAGE)
		return &supervisor->shift;
	return thing == ORDER_CLOCK_PAGE ? &supervisor->clock :
					   &supervisor->cons;
}

static enum rfs_err renew_pages(struct supervisor *supervisor,
				enum order_child which)
{
	for (int thing = ORDER_CLOCK_PAGE; thing <= ORDER_SHIFT_PAGE; thing++) {
		if (order_renews(which, thing) &&
		    pages_renew(page_of(supervisor, thing)) != RFS_ERR_OK)
			return RFS_ERR_IO;
	}
	return RFS_ERR_OK;
}

static void hand_page(struct child *child, enum order_thing thing)
{
	static const enum handout_kind kinds[][2] = {
		{ HANDOUT_CLOCK_READER, HANDOUT_CLOCK_WRITER },
		{ HANDOUT_CONS_READER, HANDOUT_CONS_WRITER },
		{ HANDOUT_SHIFT_READER, HANDOUT_SHIFT_WRITER },
	};
	const struct page_slot *slot = page_of(child->supervisor, thing);
	enum order_role role = order_role(child->which, thing);
	bool writer = role == ORDER_WRITER;

	/* No page before the first start of its writer: it comes then. */
	if (role == ORDER_NONE || slot->fd < 0)
		return;
	hand(child, kinds[thing][writer], slot->generation,
	     writer ? slot->fd : slot->reader_fd);
}

/* A new stream between storaged and another child, when both run. */
static void hand_link(struct supervisor *supervisor, enum order_child which,
		      enum handout_kind kind)
{
	struct child *other = &supervisor->children[which];
	struct child *storaged = &supervisor->children[ORDER_STORAGED];
	int ends[2];

	if (other->channel_fd < 0 || storaged->channel_fd < 0)
		return;
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0,
		       ends) != 0) {
		log_errno("link of %s and storaged", supervisor_names[which]);
		return;
	}
	supervisor->link_generation += kind == HANDOUT_LINK;
	hand(other, kind, supervisor->link_generation, ends[0]);
	hand(storaged, kind, supervisor->link_generation, ends[1]);
	close(ends[0]);
	close(ends[1]);
}

/* The siblings' share; only then is the old page marked, so that whoever sees
 * the mark has the new one on its way. */
static void hand_siblings(struct supervisor *supervisor, enum order_child which,
			  enum order_thing thing)
{
	for (int i = 0; i < ORDER_CHILDREN; i++) {
		if (i != (int)which)
			hand_page(&supervisor->children[i], thing);
	}
	pages_supersede(page_of(supervisor, thing));
}

void handouts_paths(struct supervisor *supervisor)
{
	if (supervisor->paths_fd >= 0)
		hand(&supervisor->children[ORDER_TIMESYNCD], HANDOUT_PATHS, 0,
		     supervisor->paths_fd);
}

static void hand_written(struct child *child)
{
	int fd = handouts_make_config(&child->supervisor->written);

	if (fd < 0)
		return;
	hand(child, HANDOUT_WRITTEN, 0, fd);
	close(fd);
}

enum rfs_err handouts_start(struct supervisor *supervisor,
			    enum order_child which)
{
	struct child *child = &supervisor->children[which];
	enum rfs_err err = renew_pages(supervisor, which);

	if (err != RFS_ERR_OK)
		return err;
	hand(child, HANDOUT_CONFIG, supervisor->config_generation,
	     supervisor->config_fd);
	child->names_generation = 0;
	handouts_names(child);
	hand_page(child, ORDER_CLOCK_PAGE);
	hand_page(child, ORDER_CONS_PAGE);
	hand_page(child, ORDER_SHIFT_PAGE);
	if (which == ORDER_TIMESYNCD)
		handouts_paths(supervisor);
	if (which == ORDER_RAFTD)
		hand_written(child);
	if (order_renews(which, ORDER_LINK))
		hand_link(supervisor, ORDER_RAFTD, HANDOUT_LINK);
	if (which == ORDER_TIMESYNCD || which == ORDER_STORAGED)
		hand_link(supervisor, ORDER_TIMESYNCD, HANDOUT_ROLL);
	hand(child, HANDOUT_START, 0, -1);
	if (order_renews(which, ORDER_CLOCK_PAGE))
		hand_siblings(supervisor, which, ORDER_CLOCK_PAGE);
	if (order_renews(which, ORDER_CONS_PAGE))
		hand_siblings(supervisor, which, ORDER_CONS_PAGE);
	if (order_renews(which, ORDER_SHIFT_PAGE))
		hand_siblings(supervisor, which, ORDER_SHIFT_PAGE);
	return RFS_ERR_OK;
}

/* -1: logged. */
static int make_status(struct supervisor *supervisor)
{
	const DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply reply = DISTRIBUTED_FS__CONTROL_REPLY__INIT;
	uint8_t *image = NULL;
	size_t bytes = 0;
	int fd = memfd_create("status", MFD_CLOEXEC | MFD_ALLOW_SEALING);

	if (supervisor_answer(supervisor, &request, &reply) == RFS_ERR_OK) {
		bytes = distributed_fs__supervisor_status__get_packed_size(
			reply.supervisor);
		image = malloc(bytes);
	}
	if (image != NULL)
		distributed_fs__supervisor_status__pack(reply.supervisor,
							image);
	if (fd < 0 || image == NULL ||
	    write(fd, image, bytes) != (ssize_t)bytes ||
	    fcntl(fd, F_ADD_SEALS,
		  F_SEAL_WRITE | F_SEAL_GROW | F_SEAL_SHRINK | F_SEAL_SEAL)) {
		log_errno("status for other nodes");
		if (fd >= 0)
			close(fd);
		fd = -1;
	}
	free(image);
	return fd;
}

void handouts_status(struct supervisor *supervisor)
{
	int fd = make_status(supervisor);

	if (fd < 0)
		return;
	hand(&supervisor->children[ORDER_RAFTD], HANDOUT_STATUS, 0, fd);
	hand(&supervisor->children[ORDER_STORAGED], HANDOUT_STATUS, 0, fd);
	close(fd);
}

void handouts_config_to(struct child *child)
{
	hand(child, HANDOUT_CONFIG, child->supervisor->config_generation,
	     child->supervisor->config_fd);
}

void handouts_config(struct supervisor *supervisor)
{
	for (int i = 0; i < ORDER_CHILDREN; i++)
		handouts_config_to(&supervisor->children[i]);
}

void handouts_log(struct supervisor *supervisor)
{
	for (int i = 0; i < ORDER_CHILDREN; i++)
		hand(&supervisor->children[i], HANDOUT_LOG, 0, STDERR_FILENO);
}

void handouts_vmclock(struct supervisor *supervisor)
{
	const struct config *config = &supervisor->config;
	struct stat status;

	if (supervisor->handed_vmclock ||
	    stat(config->time_sync.vmclock, &status) != 0)
		return;
	/* A daemon that starts later must be able to open it too. */
	if (config->supervisor.user[0] != '\0' && !(status.st_mode & S_IROTH))
		return;
	const int fd = vmclock_open(config->time_sync.vmclock, config->run_dir);

	if (fd < 0)
		return;
	supervisor->handed_vmclock = true;
	for (int i = 0; i < ORDER_CHILDREN; i++) {
		struct child *child = &supervisor->children[i];

		if (child->channel_fd >= 0 &&
		    !hand(child, HANDOUT_VMCLOCK, 0, fd))
			supervisor->handed_vmclock = false;
	}
	close(fd);
}

int handouts_make_config(const struct config *config)
{
	int fd = memfd_create("raftfs.conf", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	int copy = fd >= 0 ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1;
	FILE *out = copy >= 0 ? fdopen(copy, "w") : NULL;
	bool good;

	if (out == NULL) {
		log_errno("configuration: memfd");
		if (copy >= 0)
			close(copy);
		if (fd >= 0)
			close(fd);
		return -1;
	}
	config_print_exact(config, out);
	good = ferror(out) == 0;
	good = fclose(out) == 0 && good;
	if (!good || fcntl(fd, F_ADD_SEALS,
			   F_SEAL_WRITE | F_SEAL_SHRINK | F_SEAL_GROW |
				   F_SEAL_SEAL) != 0) {
		log_errno("configuration: seal");
		close(fd);
		return -1;
	}
	return fd;
}
