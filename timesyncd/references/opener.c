/* The helper answers each request with a handout: its kind is the item, and its
 * generation an errno. */
#include "timesyncd/references/opener.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <syslog.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/confine.h"
#include "common/os/helper.h"
#include "common/os/log.h"
#include "common/os/vmclock.h"
#include "proto/handout.h"
#include "timesyncd/references/server_files.h"

#define HELPER_FD 3 /* in the helper process */

static struct helper helper = {.fd = -1};

static struct request {
	enum { IDLE, ASKED, ANSWERED } stage;
	int fd, error; /* of the answer */
} requests[OPENER_ITEMS];

/* -- the items ------------------------------------------------------------- */

/* Removes only a socket that nobody reads: chronyd may still have this one. */
static void remove_stale_socket(int fd, const struct sockaddr_un *address)
{
	struct stat status;

	if (lstat(address->sun_path, &status) == 0 &&
	    S_ISSOCK(status.st_mode) &&
	    connect(fd, (const struct sockaddr *)address, sizeof(*address)) !=
		    0 &&
	    errno == ECONNREFUSED)
		(void)unlink(address->sun_path);
}

static int bind_socket(const struct config_refclock *clock)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int error;

	if (fd < 0)
		return -1;
	memcpy(address.sun_path, clock->path, sizeof(address.sun_path));
	remove_stale_socket(fd, &address);
	/* Any writer to the socket can set the time. */
	if (bind(fd, (const struct sockaddr *)&address, sizeof(address)) == 0 &&
	    chmod(address.sun_path, 0660) == 0)
		return fd;
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

static int open_refclock(const struct config *config, uint32_t index)
{
	const struct config_refclocks clocks = config_refclocks_of(config);

	if (index >= clocks.count) {
		errno = EINVAL;
		return -1;
	}
	if (clocks.list[index].kind == CONFIG_REFCLOCK_SOCK)
		return bind_socket(&clocks.list[index]);
	return open(clocks.list[index].path,
		    O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
}

static int open_item(const struct config *config, uint32_t item)
{
	if (item == OPENER_VMCLOCK)
		return vmclock_open(config->time_sync.vmclock, config->run_dir);
	if (item == OPENER_SERVERS)
		return server_files_collect(config->time_sync.servers_dir);
	return open_refclock(config, item - OPENER_REFCLOCK);
}

/* -- the helper process ---------------------------------------------------- */

/* The helper keeps no socket or lock of the daemon. */
static int serve_daemon(const void *config)
{
	static const char *const calls[] = {
		"@receive",  "@send",	     "@open",
		"@close",    "@read",	     "@write",
		"@stat",     "@fcntl",	     "@readdir",
		"@readlink", "@symlink",     "@unlink",
		"@chmod",    "memfd_create", CONFINE_DATAGRAMS,
		"connect",   "bind",	     NULL};
	uint8_t item;

	closelog();
	if (dup2(helper.fd, HELPER_FD) < 0)
		return EXIT_FAILURE;
	helper.fd = HELPER_FD;
	closefrom(HELPER_FD + 1);
	confine_calls(calls);
	while (helper_receive(&helper, &item, sizeof(item))) {
		const int fd = open_item(config, item);
		const struct handout answer = {.kind = item,
					       .generation = (uint64_t)errno};

		while (handout_send(helper.fd, &answer, fd) == RFS_ERR_BUSY)
			sleep(1);
		if (fd >= 0)
			close(fd);
	}
	return EXIT_SUCCESS;
}

/* -- the daemon ------------------------------------------------------------ */

void opener_start(const struct config *config, bool alone)
{
	const bool awaits_vmclock = alone && !vmclock_is_watched() &&
				    config->time_sync.vmclock[0] != '\0';

	if (!awaits_vmclock && config_refclocks_of(config).count == 0 &&
	    config->time_sync.servers_dir[0] == '\0')
		return;
	if (helper_start(&helper, "raftfs-opener", SOCK_SEQPACKET, serve_daemon,
			 config))
		(void)fcntl(helper.fd, F_SETFL, O_NONBLOCK);
	else
		log_errno("start the process that opens clock devices");
}

/* False: the helper has ended. */
static bool take_answers(void)
{
	static bool told;
	struct handout answer;
	enum rfs_err err;
	int fd;

	while ((err = handout_receive(helper.fd, &answer, &fd)) == RFS_ERR_OK) {
		CHECK(answer.kind < OPENER_ITEMS);
		requests[answer.kind] =
			(struct request){ANSWERED, fd, (int)answer.generation};
	}
	if (err != RFS_ERR_CLOSED)
		return true;
	if (!told)
		log_warn("raftfs-opener has ended: new devices and servers "
			 "need a restart of timesyncd");
	told = true;
	return false;
}

int opener_open(const struct config *config, uint32_t item)
{
	CHECK(item < OPENER_ITEMS);
	if (helper.fd < 0)
		return open_item(config, item);

	struct request *request = &requests[item];
	const uint8_t number = (uint8_t)item;
	const bool lives = take_answers();

	if (request->stage == ANSWERED) {
		request->stage = IDLE;
		errno = request->error;
		return request->fd;
	}
	if (request->stage == IDLE && helper_send(&helper, &number, 1))
		request->stage = ASKED;
	errno = lives ? EINPROGRESS : ECHILD;
	return -1;
}
