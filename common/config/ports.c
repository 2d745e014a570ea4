/* Ports in use, and by whom: see ports.h.
 *
 * A port is tried by binding it. Who holds it is then looked up: the inode of
 * the socket in /proc/net/{tcp,udp}{,6}, and the process with a descriptor of
 * that inode (proc(5)). */
#include "common/config/ports.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/units.h"

/* The errno of socket(2) or bind(2); 0: it can be bound. */
static int try_bind(const char *address, uint16_t port, int type)
{
	const struct addrinfo hints = {.ai_flags =
					       AI_NUMERICHOST | AI_NUMERICSERV,
				       .ai_socktype = type};
	const int on = 1;
	struct addrinfo *to;
	char service[8];
	int error = 0;

	snprintf(service, sizeof(service), "%u", port);
	if (getaddrinfo(names_listen(address), service, &hints, &to) != 0)
		return 0;
	int fd = socket(to->ai_family, type | SOCK_CLOEXEC, 0);

	/* Of TCP only a listener counts, no connection that has ended. */
	if (fd >= 0 && type == SOCK_STREAM)
		(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (fd < 0 || bind(fd, to->ai_addr, to->ai_addrlen) != 0)
		error = errno;
	freeaddrinfo(to);
	if (fd >= 0)
		close(fd);
	return error;
}

bool ports_address_is_local(const char *address)
{
	int error = try_bind(address, 0, SOCK_DGRAM);

	return error != EADDRNOTAVAIL && error != EAFNOSUPPORT;
}

/* NULL: this machine has none of the host's addresses. */
static const char *first_local(const char *host)
{
	const char *address, *loopback = NULL;

	for (uint32_t i = 0; (address = names_address(host, i)) != NULL; i++) {
		if (!ports_address_is_local(address))
			continue;
		if (!host_is_loopback(address))
			return address;
		if (loopback == NULL || strcmp(loopback, "::1") == 0)
			loopback = address;
	}
	return loopback;
}

const char *ports_find_address(const char *host,
			       char address[NAMES_ADDRESS_BYTES])
{
	const char *found = host_is_numeric(host) ? host : first_local(host);

	if (found != NULL) {
		snprintf(address, NAMES_ADDRESS_BYTES, "%.45s", found);
		return NULL;
	}
	names_ask(host);
	return names_fault(host) != NULL
		       ? names_fault(host)
		       : "the name has no address of this host";
}

/* `own` is this node's address. Names may be badly resolved, so loopback counts
 * only if the whole cluster is there. */
static bool has_neighbour(const struct config *config, const char *own)
{
	const struct config_node *self = config_self(config);
	bool found = false;

	for (uint32_t i = 0; i < config->node_count; i++) {
		struct config_node peer = config->nodes[i];
		const char *its = first_local(config->nodes[i].address);

		if (host_is_loopback(own) && its == NULL &&
		    names_address(peer.address, 0) != NULL)
			return false;
		memcpy(peer.address, self->address, sizeof(peer.address));
		found |= its != NULL && strcmp(its, own) != 0 &&
			 host_is_loopback(its) == host_is_loopback(own) &&
			 config_node_clash(self, &peer) != NULL;
	}
	return found;
}

bool ports_choose_listen(const struct config *config)
{
	const char *host = config_self(config)->address;
	const char *own = host_is_numeric(host) ? NULL : first_local(host);

	if (own == NULL) {
		/* The machine may have lost the one address that was chosen. */
		if (!ports_address_is_local(host))
			names_ask(host);
		return false;
	}
	if (strcmp(host, "localhost") != 0 && !has_neighbour(config, own))
		own = "";
	return names_set_listen(host, own);
}

/* The daemons of a supervisor that was killed let go of their ports a moment
 * later. */
static bool becomes_free(const char *address, uint16_t port, int type,
			 int64_t until_ns)
{
	const struct timespec nap = {.tv_nsec = 50 * NS_PER_MS};

	/* Other faults are the daemon's to tell, which knows more about them.
	 */
	while (try_bind(address, port, type) == EADDRINUSE) {
		if (clock_raw_ns() >= until_ns)
			return false;
		nanosleep(&nap, NULL);
	}
	return true;
}

/* The inode of the socket with that local port in one table; 0: none. */
static unsigned long find_inode(const char *table, uint16_t port, int type)
{
	FILE *in = fopen(table, "re");
	unsigned long found = 0;
	char line[512];

	while (in != NULL && found == 0 && fgets(line, sizeof(line), in)) {
		unsigned int local, state;
		unsigned long inode;

		if (sscanf(line,
			   " %*d: %*[0-9A-Fa-f]:%x %*[0-9A-Fa-f]:%*x %x "
			   "%*s %*s %*s %*s %*s %lu",
			   &local, &state, &inode) == 3 &&
		    local == port &&
		    (type == SOCK_DGRAM || state == 10)) /* TCP_LISTEN */
			found = inode;
	}
	if (in != NULL)
		fclose(in);
	return found;
}

static bool holds(const char *pid, unsigned long inode)
{
	char path[300], wanted[48], target[64];
	struct dirent *entry;
	bool found = false;

	snprintf(path, sizeof(path), "/proc/%s/fd", pid);
	snprintf(wanted, sizeof(wanted), "socket:[%lu]", inode);
	DIR *fds = opendir(path);

	while (fds != NULL && !found && (entry = readdir(fds)) != NULL) {
		ssize_t bytes = readlinkat(dirfd(fds), entry->d_name, target,
					   sizeof(target) - 1);

		target[bytes > 0 ? bytes : 0] = '\0';
		found = strcmp(target, wanted) == 0;
	}
	if (fds != NULL)
		closedir(fds);
	return found;
}

static void name_process(const char *pid, char *text, size_t bytes)
{
	char path[300], name[17] = "a process";
	FILE *in;

	snprintf(path, sizeof(path), "/proc/%s/comm", pid);
	in = fopen(path, "re");
	if (in != NULL) {
		if (fgets(name, sizeof(name), in) != NULL)
			name[strcspn(name, "\n")] = '\0';
		fclose(in);
	}
	snprintf(text, bytes, "%s, pid %s", name, pid);
}

/* "raftfs-raftd, pid 1234"; "another process" when it cannot be seen. */
static void find_holder(uint16_t port, int type, char *text, size_t bytes)
{
	static const char *const tables[2][2] = {
		{"/proc/net/tcp", "/proc/net/tcp6"},
		{"/proc/net/udp", "/proc/net/udp6"},
	};
	const char *const *table = tables[type == SOCK_DGRAM];
	unsigned long inode = find_inode(table[0], port, type);
	struct dirent *entry;
	DIR *proc;

	snprintf(text, bytes, "another process");
	if (inode == 0)
		inode = find_inode(table[1], port, type);
	proc = inode == 0 ? NULL : opendir("/proc");
	while (proc != NULL && (entry = readdir(proc)) != NULL) {
		if (entry->d_name[0] < '1' || entry->d_name[0] > '9' ||
		    !holds(entry->d_name, inode))
			continue;
		name_process(entry->d_name, text, bytes);
		break;
	}
	if (proc != NULL)
		closedir(proc);
}

bool ports_of_node_are_free(const struct config_node *self, int64_t until_ns,
			    void (*tell)(const char *text))
{
	const struct {
		const char *option;
		uint16_t port;
		int type;
	} ports[] = {
		{"raft_port", self->raft_port, SOCK_STREAM},
		{"storage_port", self->storage_port, SOCK_STREAM},
		{"time_port", self->time_port, SOCK_DGRAM},
	};
	bool all_free = true;

	for (size_t i = 0; i < sizeof(ports) / sizeof(ports[0]); i++) {
		char holder[300], text[800];

		if (becomes_free(self->address, ports[i].port, ports[i].type,
				 until_ns))
			continue;
		if (tell == NULL)
			return false;
		find_holder(ports[i].port, ports[i].type, holder,
			    sizeof(holder));
		snprintf(text, sizeof(text),
			 "%s: port %u of %s (%s) is in use by %s; stop that "
			 "first",
			 self->name, ports[i].port, self->address,
			 ports[i].option, holder);
		tell(text);
		all_free = false;
	}
	return all_free;
}

bool ports_are_free(const struct config *config, int64_t until_ns,
		    void (*tell)(const char *text))
{
	return ports_of_node_are_free(config_self(config), until_ns, tell);
}
