/* One channel of c-ares, with its sockets and timeouts on libev. */
#include "common/os/resolver.h"

#include <ares.h>
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include "common/list.h"
#include "common/os/helper.h"
#include "common/os/log.h"

#define RESOLV_CONF	    "/etc/resolv.conf"
#define HOSTS		    "/etc/hosts"
#define SOCKETS_MAX	    16
#define TIMEOUT_MS	    2000
#define TRIES		    2
#define HELPER_PATIENCE_SEC 120.
#define HELPER_FD	    3 /* in the helper process */
#define HOST_TEXT_BYTES	    256
/* Beside the statuses of c-ares. */
#define STATUS_NO_HELPER (-1)
/* The largest answer that no IPv6 path fragments. */
#define ANSWER_BYTES 1232

struct resolver {
	struct ev_loop *loop;
	ares_channel channel;	    /* NULL: none yet */
	struct stat conf, hosts;    /* the files in use */
	bool conf_told, hosts_told; /* that the file is out of reach */
	ev_io sockets[SOCKETS_MAX];
	ev_timer timeout;
	ev_io replies; /* of the helper process */
	struct resolver_lookup *lookups;
};

struct resolver_lookup {
	struct resolver_lookup *prev, *next;
	struct resolver *resolver;
	void (*done)(void *ctx, const struct resolver_answer *answer);
	void *ctx;
	ev_timer delivery;
	struct resolver_answer answer;
	int status;
	uint64_t number; /* of its question; 0: none is open */
	struct resolver_lookup *next_asked; /* in helper.asked */
};

/* The messages between a daemon and its helper process. */
struct question {
	uint64_t number;
	char host[HOST_TEXT_BYTES];
};

struct reply {
	uint64_t number;
	int32_t status;
	uint32_t count;
	char addresses[RESOLVER_ADDRESSES_MAX][RESOLVER_ADDRESS_BYTES];
};

static struct {
	int fd; /* -1: this process looks names up itself */
	uint64_t last_number;
	struct resolver_lookup *asked; /* of all resolvers */
} helper = {.fd = -1};

/* -- the channel ----------------------------------------------------------- */

static void set_timeout(struct resolver *resolver)
{
	struct timeval left;

	ev_timer_stop(resolver->loop, &resolver->timeout);
	if (ares_timeout(resolver->channel, NULL, &left) == NULL)
		return;
	ev_timer_set(&resolver->timeout,
		     (double)left.tv_sec + (double)left.tv_usec / 1e6 + 1e-3,
		     0);
	ev_timer_start(resolver->loop, &resolver->timeout);
}

static void on_timeout(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct resolver *resolver = timer->data;

	(void)loop;
	(void)events;
	ares_process_fd(resolver->channel, ARES_SOCKET_BAD, ARES_SOCKET_BAD);
	set_timeout(resolver);
}

static void on_ready(struct ev_loop *loop, ev_io *io, int events)
{
	struct resolver *resolver = io->data;

	(void)loop;
	ares_process_fd(resolver->channel,
			events & EV_READ ? io->fd : ARES_SOCKET_BAD,
			events & EV_WRITE ? io->fd : ARES_SOCKET_BAD);
	set_timeout(resolver);
}

/* A socket beyond SOCKETS_MAX is not watched: its query times out. */
static void watch_socket(void *ctx, ares_socket_t fd, int reads, int writes)
{
	struct resolver *resolver = ctx;
	ev_io *unused = NULL;

	for (size_t i = 0; i < SOCKETS_MAX; i++) {
		ev_io *io = &resolver->sockets[i];

		if (ev_is_active(io) && io->fd == fd)
			ev_io_stop(resolver->loop, io);
		if (!ev_is_active(io))
			unused = io;
	}
	if (unused == NULL || (!reads && !writes))
		return;
	ev_io_init(unused, on_ready, fd,
		   (reads ? EV_READ : 0) | (writes ? EV_WRITE : 0));
	unused->data = resolver;
	ev_io_start(resolver->loop, unused);
}

/* False, and logged once: the file exists, but cannot be opened. */
static bool is_in_reach(const char *path, bool *told)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	bool in_reach = fd >= 0 || errno == ENOENT;

	if (!in_reach && !*told)
		log_warn("cannot read %s: %s", path, strerror(errno));
	*told = !in_reach;
	if (fd >= 0)
		close(fd);
	return in_reach;
}

static int open_channel(struct resolver *resolver, ares_channel *channel)
{
	struct ares_options options = {
		.flags = ARES_FLAG_EDNS,
		.timeout = TIMEOUT_MS,
		.tries = TRIES,
		.ednspsz = ANSWER_BYTES,
		.sock_state_cb = watch_socket,
		.sock_state_cb_data = resolver,
	};
	int mask = ARES_OPT_FLAGS | ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES |
		   ARES_OPT_EDNSPSZ | ARES_OPT_SOCK_STATE_CB;

#ifdef ARES_OPT_QUERY_CACHE
	mask |= ARES_OPT_QUERY_CACHE; /* with a life of 0: no cache */
#endif
	return ares_init_options(channel, &options, mask);
}

static bool is_unchanged(const struct stat *a, const struct stat *b)
{
	return a->st_ino == b->st_ino && a->st_size == b->st_size &&
	       a->st_ctim.tv_sec == b->st_ctim.tv_sec &&
	       a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

/* A channel keeps the name servers that it began with, and HOSTS until that has
 * a later mtime. Lookups on the old channel fail. Returns a status of c-ares.
 */
static int follow_conf(struct resolver *resolver)
{
	struct stat file = {0}, hosts = {0};
	ares_channel fresh;
	int status;

	(void)is_in_reach(HOSTS, &resolver->hosts_told);
	if (!is_in_reach(RESOLV_CONF, &resolver->conf_told))
		return resolver->channel != NULL ? ARES_SUCCESS : ARES_EFILE;
	(void)stat(RESOLV_CONF, &file);
	(void)stat(HOSTS, &hosts);
	if (resolver->channel != NULL && is_unchanged(&file, &resolver->conf) &&
	    is_unchanged(&hosts, &resolver->hosts))
		return ARES_SUCCESS;
	status = open_channel(resolver, &fresh);
	if (status != ARES_SUCCESS)
		return status;
	if (resolver->channel != NULL)
		ares_destroy(resolver->channel);
	resolver->channel = fresh;
	resolver->conf = file;
	resolver->hosts = hosts;
	return ARES_SUCCESS;
}

/* -- lookups --------------------------------------------------------------- */

static const char *why_of(int status)
{
	switch (status) {
	case ARES_ENOTFOUND:
		return "no such name";
	case ARES_SUCCESS:
	case ARES_ENODATA:
		return "the name has no address";
	case ARES_ETIMEOUT:
		return "no name server answers";
	case ARES_ECONNREFUSED:
		return "no name server is reachable, or all refuse";
	case ARES_EDESTRUCTION:
		return RESOLV_CONF " or " HOSTS " changed meanwhile";
	case ARES_EFILE:
		return "cannot read " RESOLV_CONF " or " HOSTS;
	case STATUS_NO_HELPER:
		return "raftfs-resolver does not answer; restart this daemon";
	default:
		return ares_strerror(status);
	}
}

static void add_address(struct resolver_answer *answer, int family,
			const void *raw)
{
	char *text;

	if (answer->count == RESOLVER_ADDRESSES_MAX)
		return;
	if (family == AF_INET6 &&
	    IN6_IS_ADDR_V4MAPPED((const struct in6_addr *)raw)) {
		family = AF_INET;
		raw = (const uint8_t *)raw + 12;
	}
	text = answer->addresses[answer->count];
	if (inet_ntop(family, raw, text, RESOLVER_ADDRESS_BYTES) == NULL)
		return;
	for (uint32_t i = 0; i < answer->count; i++)
		if (strcmp(answer->addresses[i], text) == 0)
			return;
	answer->count++;
}

static void finish(struct resolver_lookup *lookup, int status)
{
	if (lookup->answer.count == 0)
		lookup->answer.why = why_of(status);
	lookup->status = status;
	ev_timer_stop(lookup->resolver->loop, &lookup->delivery);
	ev_timer_set(&lookup->delivery, 0, 0);
	ev_timer_start(lookup->resolver->loop, &lookup->delivery);
}

/* Closes the open question with this number. NULL: there is none. */
static struct resolver_lookup *take_asked(uint64_t number)
{
	struct resolver_lookup **link = &helper.asked, *lookup;

	while (*link != NULL && (*link)->number != number)
		link = &(*link)->next_asked;
	lookup = *link;
	if (lookup != NULL) {
		*link = lookup->next_asked;
		lookup->number = 0;
	}
	return lookup;
}

static void on_answer(void *ctx, int status, int timeouts,
		      struct ares_addrinfo *info)
{
	struct resolver_lookup *lookup = ctx;
	const struct ares_addrinfo_node *node = info ? info->nodes : NULL;

	(void)timeouts;
	for (; node != NULL; node = node->ai_next) {
		const struct sockaddr_in *in = (const void *)node->ai_addr;
		const struct sockaddr_in6 *in6 = (const void *)node->ai_addr;

		if (node->ai_family == AF_INET)
			add_address(&lookup->answer, AF_INET, &in->sin_addr);
		else if (node->ai_family == AF_INET6)
			add_address(&lookup->answer, AF_INET6, &in6->sin6_addr);
	}
	if (info != NULL)
		ares_freeaddrinfo(info);
	finish(lookup, status);
}

static void on_delivery(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct resolver_lookup *lookup = timer->data;

	(void)loop;
	(void)events;
	if (take_asked(lookup->number) != NULL)
		lookup->answer.why = why_of(STATUS_NO_HELPER);
	DL_DELETE(lookup->resolver->lookups, lookup);
	if (lookup->done != NULL)
		lookup->done(lookup->ctx, &lookup->answer);
	free(lookup);
}

static bool take_numeric(struct resolver_answer *answer, const char *host)
{
	int family = strchr(host, ':') != NULL ? AF_INET6 : AF_INET;
	struct in6_addr raw;

	if (inet_pton(family, host, &raw) == 1)
		add_address(answer, family, &raw);
	return answer->count > 0;
}

/* The helper parses what name servers send, so its replies are checked. */
static void on_reply(struct ev_loop *loop, ev_io *io, int events)
{
	struct resolver_lookup *lookup;
	struct reply reply;
	const ssize_t bytes = recv(io->fd, &reply, sizeof(reply), 0);

	(void)events;
	if (bytes == 0 || (bytes < 0 && errno != EAGAIN && errno != EINTR)) {
		ev_io_stop(loop, io);
		while (helper.asked != NULL)
			finish(take_asked(helper.asked->number),
			       STATUS_NO_HELPER);
	}
	if (bytes != sizeof(reply) ||
	    (lookup = take_asked(reply.number)) == NULL)
		return;
	for (uint32_t i = 0; i < reply.count && i < RESOLVER_ADDRESSES_MAX;
	     i++) {
		reply.addresses[i][RESOLVER_ADDRESS_BYTES - 1] = '\0';
		(void)take_numeric(&lookup->answer, reply.addresses[i]);
	}
	finish(lookup, reply.status);
}

static void ask_helper(struct resolver_lookup *lookup, const char *host)
{
	struct resolver *resolver = lookup->resolver;
	struct question question = {.number = ++helper.last_number};

	if (strlen(host) >= sizeof(question.host)) {
		finish(lookup, ARES_EBADNAME);
		return;
	}
	strcpy(question.host, host);
	if (send(helper.fd, &question, sizeof(question), MSG_NOSIGNAL) < 0) {
		finish(lookup, STATUS_NO_HELPER);
		return;
	}
	lookup->number = question.number;
	lookup->next_asked = helper.asked;
	helper.asked = lookup;
	ev_timer_set(&lookup->delivery, HELPER_PATIENCE_SEC, 0);
	ev_timer_start(resolver->loop, &lookup->delivery);
	if (ev_is_active(&resolver->replies))
		return;
	ev_io_init(&resolver->replies, on_reply, helper.fd, EV_READ);
	ev_io_start(resolver->loop, &resolver->replies);
}

struct resolver_lookup *
resolver_lookup(struct resolver *resolver, const char *host,
		void (*done)(void *ctx, const struct resolver_answer *answer),
		void *ctx)
{
	const struct ares_addrinfo_hints hints = {.ai_family = AF_UNSPEC,
						  .ai_socktype = SOCK_DGRAM};
	struct resolver_lookup *lookup = calloc(1, sizeof(*lookup));
	int status = ARES_SUCCESS;

	if (lookup == NULL)
		return NULL;
	lookup->resolver = resolver;
	lookup->done = done;
	lookup->ctx = ctx;
	ev_timer_init(&lookup->delivery, on_delivery, 0, 0);
	lookup->delivery.data = lookup;
	DL_APPEND(resolver->lookups, lookup);
	if (!take_numeric(&lookup->answer, host)) {
		if (helper.fd >= 0) {
			ask_helper(lookup, host);
			return lookup;
		}
		status = follow_conf(resolver);
	}
	if (lookup->answer.count > 0 || status != ARES_SUCCESS) {
		finish(lookup, status);
		return lookup;
	}
	ares_getaddrinfo(resolver->channel, host, NULL, &hints, on_answer,
			 lookup);
	set_timeout(resolver);
	return lookup;
}

/* c-ares cannot cancel a single query, so the lookup runs to its end. */
void resolver_cancel(struct resolver_lookup *lookup)
{
	if (lookup != NULL)
		lookup->done = NULL;
}

/* -- life ------------------------------------------------------------------ */

struct resolver *resolver_new(struct ev_loop *loop)
{
	struct resolver *resolver = calloc(1, sizeof(*resolver));

	if (resolver == NULL)
		return NULL;
	resolver->loop = loop;
	ev_init(&resolver->timeout, on_timeout);
	resolver->timeout.data = resolver;
	return resolver;
}

void resolver_free(struct resolver *resolver)
{
	struct resolver_lookup *lookup;

	if (resolver == NULL)
		return;
	if (resolver->channel != NULL)
		ares_destroy(resolver->channel);
	ev_timer_stop(resolver->loop, &resolver->timeout);
	ev_io_stop(resolver->loop, &resolver->replies);
	while ((lookup = DL_SHIFT(resolver->lookups)) != NULL) {
		(void)take_asked(lookup->number);
		ev_timer_stop(resolver->loop, &lookup->delivery);
		free(lookup);
	}
	free(resolver);
}

/* -- the helper process ---------------------------------------------------- */

/* systemd-resolved, NetworkManager and resolvconf replace the file in a
 * directory of their own below /run, and RESOLV_CONF is a link to it. Early in
 * a boot, the file, its directory or the link may not exist yet. */
static const char *conf_directory(void)
{
	static char path[PATH_MAX];

	if (realpath(RESOLV_CONF, path) == NULL)
		return "/run";
	if (strncmp(path, "/run/", 5) != 0)
		return RESOLV_CONF;
	*strrchr(path, '/') = '\0';
	return path;
}

/* Landlock binds a rule to an inode, so only a rule for the directory covers a
 * file that is replaced by a rename. */
void resolver_confine(void)
{
	static const char *const calls[] = {
		"@epoll", "@poll", CONFINE_INTERNET, "bind", "connect",
		"@sockopt", "@send", "@receive", "@read", "@write", "@open",
		"@close", "@seek", "@stat", "@fcntl", "ioctl",
		/* names_export() */
		"memfd_create", NULL};

	confine_files((const struct confine_path[]){
		{"/etc", CONFINE_READ},
		{HOSTS, CONFINE_READ},
		{conf_directory(), CONFINE_READ},
		{"/etc/nsswitch.conf", CONFINE_READ},
		{.path = NULL}});
	confine_calls(calls);
}

struct served {
	uint64_t number;
	const struct resolver_lookup *lookup;
};

static void send_reply(void *ctx, const struct resolver_answer *answer)
{
	struct served *served = ctx;
	struct reply reply = {.number = served->number,
			      .status = served->lookup->status,
			      .count = answer->count};

	memcpy(reply.addresses, answer->addresses, sizeof(reply.addresses));
	(void)send(HELPER_FD, &reply, sizeof(reply), MSG_NOSIGNAL);
	free(served);
}

static void on_question(struct ev_loop *loop, ev_io *io, int events)
{
	struct question question;
	struct served *served;
	const ssize_t bytes = recv(io->fd, &question, sizeof(question), 0);

	(void)events;
	if (bytes == 0 || (bytes < 0 && errno != EAGAIN && errno != EINTR))
		ev_break(loop, EVBREAK_ALL);
	if (bytes != sizeof(question) ||
	    (served = malloc(sizeof(*served))) == NULL)
		return;
	question.host[sizeof(question.host) - 1] = '\0';
	served->number = question.number;
	served->lookup =
		resolver_lookup(io->data, question.host, send_reply, served);
	if (served->lookup == NULL)
		free(served);
}

/* The helper keeps no socket or lock of the daemon. */
static int serve_daemon(const void *ctx)
{
	const struct helper *self = ctx;
	struct ev_loop *loop;
	ev_io questions;

	closelog();
	if (dup2(self->fd, HELPER_FD) < 0)
		return EXIT_FAILURE;
	closefrom(HELPER_FD + 1);
	loop = ev_loop_new(EVFLAG_NOENV);
	if (loop == NULL)
		return EXIT_FAILURE;
	ev_io_init(&questions, on_question, HELPER_FD, EV_READ);
	questions.data = resolver_new(loop);
	if (questions.data == NULL)
		return EXIT_FAILURE;
	ev_io_start(loop, &questions);
	resolver_confine();
	ev_run(loop, 0);
	return EXIT_SUCCESS;
}

void resolver_start_helper(void)
{
	struct helper child = {.fd = -1};

	if (helper_start(&child, "raftfs-resolver",
			 SOCK_SEQPACKET | SOCK_NONBLOCK, serve_daemon, &child))
		helper.fd = child.fd;
	else
		log_errno("start the process that resolves host names");
}
