/* A client that takes as much of a node as it gets, and holds on to it.
 *
 *	greedy SOCKET connections N	N connections
 *	greedy SOCKET requests N	N connections, each with a request of
 *					4 MiB that never ends
 *	greedy SOCKET answers N NAME	N reads of 1 MiB on one connection, of a
 *					file in the root directory, and no
 *					answer is read
 *
 * Says "ready" when all of that is done, waits for SIGTERM, and then says what
 * the node answered: how often each error, and the last reason.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/err.h"
#include "proto/files.pb-c.h"
#include "proto/frame.h"

#define CONNECTIONS_MAX 4000
#define BODY_BYTES_MAX	(2u * 1024 * 1024)
#define PART_BYTES	64u
#define LENGTH		(1024u * 1024)

static struct {
	unsigned int served, limit, busy, other, gone;
	char reason[200];
} said;

static int connect_to(const char *path)
{
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);

	strncpy(at.sun_path, path, sizeof(at.sun_path) - 1);
	if (fd < 0 || connect(fd, (struct sockaddr *)&at, sizeof(at)) != 0) {
		perror(path);
		exit(2);
	}
	return fd;
}

static void begin_request(int fd)
{
	uint8_t part[PART_BYTES] = {0};

	frame_head_encode(&(struct frame_head){FRAME_BODY_BYTES_MAX,
					       FRAME_FILES_REQUEST,
					       FRAME_VERSION},
			  part);
	part[FRAME_HEAD_BYTES] = 0x08; /* id = 1 */
	part[FRAME_HEAD_BYTES + 1] = 1;
	(void)!send(fd, part, sizeof(part), MSG_NOSIGNAL);
}

static void ask(int fd, const DistributedFs__FileRequest *request)
{
	uint8_t image[FRAME_HEAD_BYTES + 512];
	struct frame_head head = {.type = FRAME_FILES_REQUEST,
				  .version = FRAME_VERSION};

	head.body_bytes = (uint32_t)distributed_fs__file_request__pack(
		request, image + FRAME_HEAD_BYTES);
	frame_head_encode(&head, image);
	(void)!send(fd, image, FRAME_HEAD_BYTES + head.body_bytes,
		    MSG_NOSIGNAL);
}

static bool receive_all(int fd, uint8_t *to, size_t bytes)
{
	struct pollfd wait = {.fd = fd, .events = POLLIN};

	while (bytes > 0) {
		if (poll(&wait, 1, 1000) <= 0)
			return false;
		ssize_t got = recv(fd, to, bytes, 0);

		if (got <= 0) {
			said.gone++;
			return false;
		}
		to += got;
		bytes -= (size_t)got;
	}
	return true;
}

static void count(const DistributedFs__FileReply *reply)
{
	switch (reply->err) {
	case RFS_ERR_OK:
		said.served++;
		return;
	case RFS_ERR_LIMIT:
		said.limit++;
		break;
	case RFS_ERR_BUSY:
		said.busy++;
		break;
	default:
		said.other++;
	}
	snprintf(said.reason, sizeof(said.reason), "%s", reply->reason);
}

/* NULL: there is none, or no sound one. */
static DistributedFs__FileReply *next_answer(int fd)
{
	static uint8_t body[BODY_BYTES_MAX];
	uint8_t image[FRAME_HEAD_BYTES];
	struct frame_head head;

	if (!receive_all(fd, image, sizeof(image)) ||
	    frame_head_decode(image, &head) != RFS_ERR_OK ||
	    head.body_bytes > sizeof(body) ||
	    !receive_all(fd, body, head.body_bytes))
		return NULL;
	return distributed_fs__file_reply__unpack(NULL, head.body_bytes, body);
}

/* Whatever the node has to say on this connection, up to `most` answers. */
static void listen_to(int fd, unsigned int most)
{
	DistributedFs__FileReply *reply;

	while (most-- > 0 && (reply = next_answer(fd)) != NULL) {
		count(reply);
		distributed_fs__file_reply__free_unpacked(reply, NULL);
	}
}

/* A user may read only what it has looked up. */
static void read_often(int fd, const char *name, unsigned int times)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	request.op = DISTRIBUTED_FS__FILE_OP__OP_LOOKUP;
	request.ino = 1;
	request.name.data = (uint8_t *)name;
	request.name.len = strlen(name);
	ask(fd, &request);
	DistributedFs__FileReply *reply = next_answer(fd);

	if (reply == NULL || reply->attr == NULL) {
		fprintf(stderr, "greedy: cannot look up %s\n", name);
		exit(2);
	}
	request =
		(DistributedFs__FileRequest)DISTRIBUTED_FS__FILE_REQUEST__INIT;
	request.op = DISTRIBUTED_FS__FILE_OP__OP_READ;
	request.ino = reply->attr->ino;
	request.ticket = reply->attr->ticket;
	request.length = LENGTH;
	for (request.id = 1; request.id <= times; request.id++)
		ask(fd, &request);
	distributed_fs__file_reply__free_unpacked(reply, NULL);
}

int main(int argc, char **argv)
{
	static int fds[CONNECTIONS_MAX];
	bool reads = argc == 5 && strcmp(argv[2], "answers") == 0;
	unsigned int wanted = argc > 3 ? (unsigned int)atoi(argv[3]) : 0;
	unsigned int connections = reads ? 1 : wanted;
	sigset_t end;
	int signal;

	if (argc < 4 || connections > CONNECTIONS_MAX) {
		fprintf(stderr, "usage: greedy SOCKET connections|requests N | "
				"answers N NAME\n");
		return 2;
	}
	sigemptyset(&end);
	sigaddset(&end, SIGTERM);
	sigprocmask(SIG_BLOCK, &end, NULL);
	for (unsigned int i = 0; i < connections; i++) {
		fds[i] = connect_to(argv[1]);
		if (strcmp(argv[2], "requests") == 0)
			begin_request(fds[i]);
	}
	if (reads)
		read_often(fds[0], argv[4], wanted);
	printf("ready\n");
	fflush(stdout);
	sigwait(&end, &signal);
	for (unsigned int i = 0; i < connections; i++) {
		struct pollfd now = {.fd = fds[i], .events = POLLIN};

		if (poll(&now, 1, 0) > 0)
			listen_to(fds[i], reads ? wanted : 1);
	}
	printf("%u served, %u limit, %u busy, %u other: %s\n", said.served,
	       said.limit, said.busy, said.other, said.reason);
	return 0;
}
