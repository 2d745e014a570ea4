/* The keeper: a second process that reads and writes files for the gRPC server.
 *
 * A reloaded configuration may name certificates anywhere, also beside the
 * node's secret key, and a sandbox cannot be widened later. So the server,
 * which reads from the network, opens none of these files. The keeper opens
 * them, and returns only a configuration or credentials that passed all checks.
 * The keeper ends with the server.
 */
#ifndef RAFTFS_SERVICES_GRPC_KEEPER_H
#define RAFTFS_SERVICES_GRPC_KEEPER_H

#include <openssl/ssl.h>

#include "common/config/config.h"

/* Forks the keeper. Call this before the server is confined. Fails with IO
 * (logged). */
RFS_MUST_USE enum rfs_err keeper_start(const struct config *config);

/* The next two functions block until the keeper process answers. Errors are
 * logged. If the keeper is gone, the server exits, because no reload could work
 * any more. */

/* Has the keeper process read the server's configuration file again, with
 * config_load(). */
RFS_MUST_USE enum rfs_err keeper_load_config(struct config *config);

/* Has the keeper process read the certificates and key, and makes a TLS context
 * from them. Ownership and errors are those of credentials_load(). */
RFS_MUST_USE enum rfs_err keeper_load_credentials(const struct config *config,
						  SSL_CTX **context);

#endif
