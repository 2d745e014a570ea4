/* A second process that reads and writes files for the server.
 *
 * A reload may name certificates anywhere, also beside the node's key, and a
 * sandbox cannot be widened later. So the server, which reads from the network,
 * opens none of these files. The keeper does, and returns only a configuration
 * or credentials that passed all checks. It ends with the server.
 */
#ifndef RAFTFS_SERVICES_GRPC_KEEPER_H
#define RAFTFS_SERVICES_GRPC_KEEPER_H

#include <openssl/ssl.h>

#include "common/config/config.h"

/* Forks the keeper. Call this before the server is confined. Fails with IO
 * (logged). */
RFS_MUST_USE enum rfs_err keeper_start(const struct config *config);

/* The next two block until the keeper answers. Errors are logged. Without a
 * keeper no reload can work, so the process exits if it is gone. */

/* config_load() of the file that the first configuration came from. */
RFS_MUST_USE enum rfs_err keeper_load_config(struct config *config);

/* As credentials_load(). */
RFS_MUST_USE enum rfs_err keeper_load_credentials(const struct config *config,
						  SSL_CTX **context);

#endif
