/* Requests and answers on a socket pair. Both ends are the same program, so
 * structures travel as they are. The keeper does not trust a request. */
#include "client/grpc/keeper.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "client/grpc/calls.h"
#include "client/grpc/credentials.h"
#include "common/check.h"
#include "common/os/log.h"
#include "common/os/refusals.h"

#define TERMINATE(text) ((text)[sizeof(text) - 1] = '\0')

struct request {
	enum { LOAD_CONFIG, LOAD_CREDENTIALS } kind;
	struct config_grpc grpc;
	char node_address[HOST_BYTES];
	enum log_level log_level;
};

struct answer {
	enum rfs_err err;
	struct refusals refusals;
	size_t bytes; /* that follow */
};

static int channel = -1;

static bool send_all(const void *data, size_t bytes)
{
	for (size_t done = 0; done < bytes;) {
		ssize_t sent = send(channel, (const char *)data + done,
				    bytes - done, MSG_NOSIGNAL);

		if (sent < 0 && errno != EINTR)
			return false;
		done += sent > 0 ? (size_t)sent : 0;
	}
	return true;
}

static bool receive_all(void *data, size_t bytes)
{
	for (size_t done = 0; done < bytes;) {
		ssize_t got =
			recv(channel, (char *)data + done, bytes - done, 0);

		if (got == 0 || (got < 0 && errno != EINTR))
			return false;
		done += got > 0 ? (size_t)got : 0;
	}
	return true;
}

/* ---- the keeper ---- */

static bool answer(enum rfs_err err, const void *data, size_t bytes)
{
	struct answer head;

	memset(&head, 0, sizeof(head));
	head.err = err;
	refusals_get(&head.refusals);
	head.bytes = err == RFS_ERR_OK ? bytes : 0;
	return send_all(&head, sizeof(head)) && send_all(data, head.bytes);
}

static bool answer_config(const struct config *first)
{
	static struct config fresh;

	return answer(config_load(first->path, &config_errors_log, &fresh),
		      &fresh, sizeof(fresh));
}

static bool answer_credentials(const struct config *first,
			       const struct request *request)
{
	static struct config config;
	BIO *packed = BIO_new(BIO_s_mem());
	enum rfs_err err = RFS_ERR_NOMEM;
	char *data = NULL;
	long bytes = 0;

	config = *first;
	struct config_node *self = (struct config_node *)config_self(&config);

	config.grpc = request->grpc;
	memcpy(self->address, request->node_address, sizeof(self->address));
	TERMINATE(self->address);
	TERMINATE(config.grpc.address);
	TERMINATE(config.grpc.certificate);
	TERMINATE(config.grpc.key);
	TERMINATE(config.grpc.client_ca);
	log_set_level(request->log_level);
	if (packed != NULL) {
		err = credentials_pack(&config, packed);
		bytes = BIO_get_mem_data(packed, &data);
	}
	bool sent = answer(err, data, (size_t)bytes);

	BIO_free(packed);
	return sent;
}

static void serve(const struct config *first)
{
	struct request request;

	/* Its end must not wait for a file that hangs. */
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
	(void)prctl(PR_SET_NAME, "raftfs-keeper", 0, 0, 0);
	/* These may be sent to the whole process group. */
	signal(SIGHUP, SIG_IGN);
	signal(SIGINT, SIG_IGN);
	signal(SIGTERM, SIG_IGN);
	calls_confine_keeper();
	while (receive_all(&request, sizeof(request)) &&
	       (request.kind == LOAD_CONFIG
			? answer_config(first)
			: answer_credentials(first, &request)))
		continue;
}

enum rfs_err keeper_start(const struct config *config)
{
	int ends[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
		log_errno("cannot start the process that reads certificates");
		return RFS_ERR_IO;
	}
	pid = fork();
	if (pid < 0) {
		log_errno("cannot start the process that reads certificates");
		close(ends[0]);
		close(ends[1]);
		return RFS_ERR_IO;
	}
	channel = ends[pid == 0];
	close(ends[pid != 0]);
	if (pid != 0)
		return RFS_ERR_OK;
	serve(config);
	_exit(EXIT_SUCCESS);
}

/* ---- the server ---- */

static void lose_keeper(void) __attribute__((noreturn));

static void lose_keeper(void)
{
	log_error("the process that reads certificates has ended: stopping");
	exit(EXIT_FAILURE);
}

static struct answer ask(const struct request *request)
{
	struct answer head;

	if (!send_all(request, sizeof(*request)) ||
	    !receive_all(&head, sizeof(head)))
		lose_keeper();
	refusals_add(&head.refusals);
	return head;
}

enum rfs_err keeper_load_config(struct config *config)
{
	struct answer head = ask(&(struct request){.kind = LOAD_CONFIG});

	if (head.err == RFS_ERR_OK && !receive_all(config, sizeof(*config)))
		lose_keeper();
	return head.err;
}

enum rfs_err keeper_load_credentials(const struct config *config,
				     SSL_CTX **context)
{
	struct request request = {.kind = LOAD_CREDENTIALS,
				  .grpc = config->grpc,
				  .log_level = config->log_level};

	memcpy(request.node_address, config_self(config)->address,
	       sizeof(request.node_address));
	struct answer head = ask(&request);

	if (head.err != RFS_ERR_OK)
		return head.err;
	char *packed = malloc(head.bytes);

	CHECK(packed != NULL);
	if (!receive_all(packed, head.bytes))
		lose_keeper();
	head.err = credentials_unpack(packed, head.bytes, context);
	OPENSSL_cleanse(packed, head.bytes);
	free(packed);
	return head.err;
}
