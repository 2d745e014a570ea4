/* The least that one durable change on three processes costs on this machine.
 *
 *	commitfloor DIR SECONDS		prints commits a second
 *
 * A client, a leader and two followers pass numbers over Unix sockets. The
 * leader sends each number to both followers, and all three write and sync one
 * block of a file in DIR. The leader answers once it and one follower have
 * synced. A follower that is behind syncs only for the latest number.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/clock.h"

#define BLOCK_BYTES 4096
#define LOG_BLOCKS  4096
#define NODES	    3 /* the first one leads */

static struct node {
	int log_fd;
	int asking_fd; /* the end of its socket that the client or leader has */
	int own_fd;
	pid_t pid;
} nodes[NODES];

static char block[BLOCK_BYTES];

static void must(bool done, const char *doing)
{
	if (done)
		return;
	fprintf(stderr, "commitfloor: cannot %s: %s\n", doing, strerror(errno));
	exit(1);
}

/* Blocks are written in advance, so that a sync changes no metadata. */
static int make_log(const char *dir)
{
	int fd = open(dir, O_TMPFILE | O_WRONLY, 0600);

	must(fd >= 0, "make a log");
	for (int i = 0; i < LOG_BLOCKS; i++)
		must(write(fd, block, BLOCK_BYTES) == BLOCK_BYTES,
		     "fill a log");
	must(fsync(fd) == 0, "sync a log");
	return fd;
}

static void store(const struct node *node, int64_t index)
{
	must(pwrite(node->log_fd, block, BLOCK_BYTES,
		    index % LOG_BLOCKS * BLOCK_BYTES) == BLOCK_BYTES &&
		     fdatasync(node->log_fd) == 0,
	     "store a block");
}

static void tell(int fd, int64_t index)
{
	must(write(fd, &index, sizeof(index)) == sizeof(index), "send");
}

static int64_t hear(int fd)
{
	int64_t index = 0;

	must(read(fd, &index, sizeof(index)) == sizeof(index), "receive");
	return index;
}

static void follow(const struct node *node)
{
	int64_t index = hear(node->own_fd);

	while (recv(node->own_fd, &index, sizeof(index), MSG_DONTWAIT) > 0)
		continue;
	store(node, index);
	tell(node->own_fd, index);
}

static void lead(const struct node *node)
{
	struct pollfd followers[NODES - 1];
	int64_t index = hear(node->own_fd);
	bool majority = false;

	for (int i = 1; i < NODES; i++) {
		followers[i - 1] = (struct pollfd){.fd = nodes[i].asking_fd,
						   .events = POLLIN};
		tell(nodes[i].asking_fd, index);
	}
	store(node, index);
	while (!majority) {
		must(poll(followers, NODES - 1, -1) > 0, "wait");
		for (int i = 0; i < NODES - 1; i++)
			if (followers[i].revents)
				majority |= hear(followers[i].fd) == index;
	}
	tell(node->own_fd, index);
}

static void start_nodes(const char *dir)
{
	for (int i = 0; i < NODES; i++) {
		int ends[2];

		must(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends) == 0,
		     "make a socket");
		nodes[i] = (struct node){.log_fd = make_log(dir),
					 .asking_fd = ends[0],
					 .own_fd = ends[1]};
	}
	for (int i = 0; i < NODES; i++) {
		nodes[i].pid = fork();
		must(nodes[i].pid >= 0, "fork");
		if (nodes[i].pid > 0)
			continue;
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		for (;;)
			(i == 0 ? lead : follow)(&nodes[i]);
	}
}

int main(int argc, char **argv)
{
	double seconds = argc == 3 ? atof(argv[2]) : 0;
	int64_t start_ns, spent_ns, index = 0;

	if (seconds <= 0) {
		fputs("usage: commitfloor DIR SECONDS\n", stderr);
		return 2;
	}
	memset(block, 'x', sizeof(block));
	start_nodes(argv[1]);
	start_ns = clock_raw_ns();
	do {
		tell(nodes[0].asking_fd, ++index);
		must(hear(nodes[0].asking_fd) == index, "get the answer");
		spent_ns = clock_raw_ns() - start_ns;
	} while ((double)spent_ns < seconds * 1e9);
	printf("%.2f\n", (double)index * 1e9 / (double)spent_ns);
	for (int i = 0; i < NODES; i++) {
		kill(nodes[i].pid, SIGKILL);
		waitpid(nodes[i].pid, NULL, 0);
	}
	return 0;
}
