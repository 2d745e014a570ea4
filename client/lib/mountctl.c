/* Both ends of the control socket. The process has a thread for each caller. */
#include "client/lib/mountctl.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/sysmacros.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "proto/request_fields.h"

#define STATE_NS	(2 * NS_PER_SEC)
#define NAME_START	"raftfs-mount/"
#define NAME_FORMAT	NAME_START "%u:%u/"
#define SOCKETS		"/proc/net/unix"
#define LISTENING	" 00010000 " /* the flags in a line of SOCKETS */
#define LINE_BYTES	512
#define TIMEOUT_SETTING ",timeout="
#define GREETING_NS	(10 * NS_PER_SEC)
#define ACCEPT_AGAIN_US 100000

static socklen_t make_address(struct sockaddr_un *address, const char *name)
{
	const size_t bytes = strnlen(name, sizeof(address->sun_path) - 1);

	*address = (struct sockaddr_un){.sun_family = AF_UNIX};
	memcpy(address->sun_path + 1, name, bytes);
	return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + bytes);
}

static bool is_trusted(int fd, uid_t owner)
{
	struct ucred peer;
	socklen_t bytes = sizeof(peer);

	return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) == 0 &&
	       (peer.uid == 0 || peer.uid == owner);
}

static void send_text(int fd, const char *text)
{
	(void)!send(fd, text, strlen(text), MSG_DONTWAIT | MSG_NOSIGNAL);
}

/* A peer that closes with a packet unread causes ECONNRESET once. What it sent
 * before can still be read. */
static bool receive_text(int fd, char text[MOUNTCTL_TEXT_BYTES])
{
	ssize_t got;

	do {
		got = recv(fd, text, MOUNTCTL_TEXT_BYTES - 1, 0);
	} while (got < 0 && (errno == EINTR || errno == ECONNRESET));
	text[MAX(got, 0)] = '\0';
	return got > 0;
}

/* --- the mount's process --- */

/* The kernel ends the connection before the last umount(2) returns. Its device
 * number may belong to a new mount by now. */
static bool has_ended(const struct mountctl *ctl)
{
	struct pollfd device = {.fd = ctl->fuse_fd};

	return ctl->stopping || poll(&device, 1, 0) > 0;
}

static void *serve_caller(void *arg)
{
	struct mountctl_caller *caller = arg;
	struct mountctl *ctl = caller->ctl;
	char request[MOUNTCTL_TEXT_BYTES];
	char reply[MOUNTCTL_TEXT_BYTES];

	send_text(caller->fd, ctl->settings);
	while (receive_text(caller->fd, request) && !has_ended(ctl)) {
		ctl->answer(ctl->ctx, request, reply);
		send_text(caller->fd, reply);
	}
	caller->gone = !has_ended(ctl);
	return NULL;
}

static struct mountctl_caller *free_place(struct mountctl *ctl)
{
	for (size_t i = 0; i < MOUNTCTL_CALLERS_MAX; i++) {
		struct mountctl_caller *caller = &ctl->callers[i];

		if (caller->fd >= 0 && caller->gone) {
			pthread_join(caller->thread, NULL);
			close(caller->fd);
			caller->fd = -1;
		}
		if (caller->fd < 0)
			return caller;
	}
	return NULL;
}

static void admit(struct mountctl *ctl, int fd)
{
	struct mountctl_caller *caller = free_place(ctl);

	if (caller != NULL && is_trusted(fd, geteuid()) && !has_ended(ctl)) {
		caller->fd = fd;
		caller->gone = false;
		if (pthread_create(&caller->thread, NULL, serve_caller,
				   caller) == 0)
			return;
		caller->fd = -1;
	}
	close(fd);
}

static void *accept_callers(void *arg)
{
	struct mountctl *ctl = arg;

	while (!ctl->stopping) {
		const int fd =
			accept4(ctl->listen_fd, NULL, NULL, SOCK_CLOEXEC);

		if (fd >= 0)
			admit(ctl, fd);
		else if (!ctl->stopping)
			usleep(ACCEPT_AGAIN_US);
	}
	return NULL;
}

static bool listen_for(int fd, dev_t device)
{
	struct sockaddr_un address;
	char name[sizeof(address.sun_path)];
	uint64_t random;

	if (getrandom(&random, sizeof(random), 0) != sizeof(random))
		return false;
	snprintf(name, sizeof(name), NAME_FORMAT "%016" PRIx64, major(device),
		 minor(device), random);
	const socklen_t bytes = make_address(&address, name);

	return bind(fd, (struct sockaddr *)&address, bytes) == 0 &&
	       listen(fd, SOMAXCONN) == 0;
}

int mountctl_listen(dev_t device)
{
	const int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);

	if (fd >= 0 && listen_for(fd, device))
		return fd;
	log_errno("no control socket, so remount and upgrade will not work");
	if (fd >= 0)
		close(fd);
	return -1;
}

void mountctl_start(struct mountctl *ctl, int listen_fd, int fuse_fd)
{
	for (size_t i = 0; i < MOUNTCTL_CALLERS_MAX; i++) {
		ctl->callers[i].ctl = ctl;
		ctl->callers[i].fd = -1;
	}
	ctl->fuse_fd = fuse_fd;
	ctl->listen_fd = listen_fd;
	if (ctl->listen_fd < 0)
		return;
	ctl->started =
		pthread_create(&ctl->thread, NULL, accept_callers, ctl) == 0;
	if (ctl->started)
		return;
	log_error("no thread for the control socket, so remount will not work");
	close(ctl->listen_fd);
}

void mountctl_stop(struct mountctl *ctl)
{
	if (!ctl->started)
		return;
	ctl->stopping = true;
	shutdown(ctl->listen_fd, SHUT_RDWR);
	pthread_join(ctl->thread, NULL);
	close(ctl->listen_fd);
	for (size_t i = 0; i < MOUNTCTL_CALLERS_MAX; i++) {
		if (ctl->callers[i].fd < 0)
			continue;
		shutdown(ctl->callers[i].fd, SHUT_RD);
		pthread_join(ctl->callers[i].thread, NULL);
	}
}

void mountctl_tell_all(struct mountctl *ctl, const char *text)
{
	for (size_t i = 0; i < MOUNTCTL_CALLERS_MAX; i++)
		if (ctl->callers[i].fd >= 0)
			send_text(ctl->callers[i].fd, text);
}

/* --- callers --- */

static bool await_input(int fd, int64_t limit_ns)
{
	const int64_t end_raw_ns = units_add_sat(clock_raw_ns(), limit_ns);
	struct pollfd input = {.fd = fd, .events = POLLIN};

	for (int64_t left_ns = limit_ns; left_ns > 0;
	     left_ns = end_raw_ns - clock_raw_ns())
		if (poll(&input, 1,
			 (int)MIN(left_ns / NS_PER_MS + 1, INT_MAX)) > 0)
			return true;
	return false;
}

/* A request under way and then the commit may each use up the time
 * limit of the mount. */
static int64_t answer_limit_ns(const char *settings)
{
	const char *timeout = strstr(settings, TIMEOUT_SETTING);
	const int64_t timeout_ms =
		timeout != NULL
			? strtoll(timeout + strlen(TIMEOUT_SETTING), NULL, 10)
			: 0;

	return 2 * MIN(timeout_ms, INT_MAX) * NS_PER_MS + GREETING_NS;
}

/* -1: no connection. */
static int dial(const char *name)
{
	struct sockaddr_un address;
	const socklen_t bytes = make_address(&address, name);
	const int fd = socket(AF_UNIX,
			      SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0 || connect(fd, (struct sockaddr *)&address, bytes) == 0)
		return fd;
	close(fd);
	return -1;
}

/* The name of the next listener in SOCKETS; it lies in `line`. prefix: " @" and
 * the start of the name. NULL: there is no other. */
static const char *next_name(FILE *sockets, const char *prefix,
			     char line[LINE_BYTES])
{
	while (fgets(line, LINE_BYTES, sockets)) {
		const char *name = strstr(line, prefix);

		line[strcspn(line, "\n")] = '\0';
		if (name != NULL && strstr(line, LISTENING) != NULL)
			return name + strlen(" @");
	}
	return NULL;
}

static enum mountctl_found greet(const char *name, uid_t owner,
				 struct mountctl_link *link)
{
	enum mountctl_found found = MOUNTCTL_ABSENT;

	link->fd = dial(name);
	if (link->fd < 0)
		return found;
	if (is_trusted(link->fd, owner)) {
		if (!await_input(link->fd, GREETING_NS))
			found = MOUNTCTL_SILENT;
		else if (receive_text(link->fd, link->settings))
			found = MOUNTCTL_ANSWERS;
	}
	if (found == MOUNTCTL_ANSWERS)
		link->limit_ns = answer_limit_ns(link->settings);
	else
		close(link->fd);
	return found;
}

enum mountctl_found mountctl_connect(const struct mountinfo *info,
				     struct mountctl_link *link)
{
	FILE *sockets = fopen(SOCKETS, "re");
	enum mountctl_found found = MOUNTCTL_ABSENT;
	char prefix[64];
	char line[LINE_BYTES];
	const char *name;

	if (sockets == NULL)
		return found;
	snprintf(prefix, sizeof(prefix), " @" NAME_FORMAT, major(info->device),
		 minor(info->device));
	while (found == MOUNTCTL_ABSENT &&
	       (name = next_name(sockets, prefix, line)) != NULL)
		found = greet(name, info->owner, link);
	fclose(sockets);
	return found;
}

bool mountctl_ask(const struct mountctl_link *link, const char *request,
		  char reply[MOUNTCTL_TEXT_BYTES])
{
	/* If this fails, the last words may be there already. */
	send_text(link->fd, request);
	return await_input(link->fd, link->limit_ns) &&
	       receive_text(link->fd, reply);
}

/* The settings come before the answer, and show that the process runs. */
static void ask_until(const char *name, const char *request, int64_t end_raw_ns)
{
	char text[MOUNTCTL_TEXT_BYTES];
	const int fd = dial(name);

	if (fd < 0)
		return;
	send_text(fd, request);
	if (await_input(fd, end_raw_ns - clock_raw_ns()) &&
	    receive_text(fd, text) && end_raw_ns != 0)
		(void)await_input(fd, MOUNTCTL_ANSWER_NS);
	close(fd);
}

static bool ask_each(const char *request, int64_t end_raw_ns)
{
	FILE *sockets = fopen(SOCKETS, "re");
	char line[LINE_BYTES];
	const char *name;

	if (sockets == NULL)
		return false;
	while ((name = next_name(sockets, " @" NAME_START, line)) != NULL)
		ask_until(name, request, end_raw_ns);
	fclose(sockets);
	return true;
}

/* The first pass waits for nobody, so that a silent process does not use up the
 * time of the others. */
bool mountctl_ask_all(const char *request, int64_t limit_ns)
{
	return ask_each(request, 0) &&
	       (limit_ns == 0 || ask_each(request, clock_raw_ns() + limit_ns));
}

/* A connection of its own keeps a late answer from passing for a commit's. */
bool mountctl_has_stopped(const struct mountinfo *info,
			  char reason[MOUNTCTL_TEXT_BYTES])
{
	const size_t word = strlen(MOUNTCTL_STOPPED " ");
	struct mountctl_link link;

	if (mountctl_connect(info, &link) != MOUNTCTL_ANSWERS)
		return false;
	link.limit_ns = STATE_NS;
	const bool has_stopped =
		mountctl_ask(&link, MOUNTCTL_STATE, reason) &&
		strncmp(reason, MOUNTCTL_STOPPED " ", word) == 0;

	close(link.fd);
	if (has_stopped)
		memmove(reason, reason + word, strlen(reason + word) + 1);
	return has_stopped;
}

void mountctl_await_saving(const struct mountctl_link *link,
			   char reason[MOUNTCTL_TEXT_BYTES])
{
	const size_t word = strlen(MOUNTCTL_STOPPED " ");
	char reply[MOUNTCTL_TEXT_BYTES];

	if (strstr(reason, REQUEST_STOPS_UNSENT) != NULL &&
	    mountctl_ask(link, MOUNTCTL_COMMIT, reply) &&
	    mountctl_ask(link, MOUNTCTL_STATE, reply) &&
	    strncmp(reply, MOUNTCTL_STOPPED " ", word) == 0)
		memcpy(reason, reply + word, strlen(reply + word) + 1);
}

void mountctl_await_exit(const struct mountctl_link *link, int64_t limit_ns)
{
	struct pollfd end = {.fd = link->fd};

	(void)poll(&end, 1, (int)(limit_ns / NS_PER_MS));
}
