/* Requests and answers, over common/os/helper.h. */
#include "services/grpc/keeper.h"

#include <stdlib.h>
#include <string.h>

#include "services/grpc/calls.h"
#include "services/grpc/credentials.h"
#include "common/check.h"
#include "common/os/helper.h"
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

/* ---- the keeper ---- */

static struct helper helper;

static bool answer(enum rfs_err err, const void *data, size_t bytes)
{
	struct answer head;

	memset(&head, 0, sizeof(head));
	head.err = err;
	refusals_get(&head.refusals);
	head.bytes = err == RFS_ERR_OK ? bytes : 0;
	return helper_send(&helper, &head, sizeof(head)) &&
	       helper_send(&helper, data, head.bytes);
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

static int serve(const void *ctx)
{
	const struct config *first = ctx;
	struct request request;

	calls_confine_keeper();
	while (helper_receive(&helper, &request, sizeof(request)) &&
	       (request.kind == LOAD_CONFIG
			? answer_config(first)
			: answer_credentials(first, &request)))
		continue;
	return 0;
}

enum rfs_err keeper_start(const struct config *config)
{
	if (helper_start(&helper, "raftfs-keeper", SOCK_STREAM, serve, config))
		return RFS_ERR_OK;
	log_errno("cannot start the process that reads certificates");
	return RFS_ERR_IO;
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

	if (!helper_send(&helper, request, sizeof(*request)) ||
	    !helper_receive(&helper, &head, sizeof(head)))
		lose_keeper();
	refusals_add(&head.refusals);
	return head;
}

enum rfs_err keeper_load_config(struct config *config)
{
	struct answer head = ask(&(struct request){.kind = LOAD_CONFIG});

	if (head.err == RFS_ERR_OK &&
	    !helper_receive(&helper, config, sizeof(*config)))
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
	if (!helper_receive(&helper, packed, head.bytes))
		lose_keeper();
	head.err = credentials_unpack(packed, head.bytes, context);
	OPENSSL_cleanse(packed, head.bytes);
	free(packed);
	return head.err;
}
