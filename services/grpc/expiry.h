/* Checks the dates of the certificates that the gRPC server uses. */
#ifndef RAFTFS_SERVICES_GRPC_EXPIRY_H
#define RAFTFS_SERVICES_GRPC_EXPIRY_H

#include <openssl/ssl.h>
#include <stdbool.h>

#include "common/config/config.h"

#define EXPIRY_WARN_DAYS 30

/* Log each configured certificate of the context that is not valid now, or
 * expires within EXPIRY_WARN_DAYS. Returns false if clients cannot connect: one
 * of the certificates that the server presents is not valid, or client_ca has
 * no valid certificate. */
bool expiry_check(SSL_CTX *context, const struct config *config);

#endif
