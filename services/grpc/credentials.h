/* The TLS settings of the gRPC server: its certificate, and which clients it
 * admits. Only TLS 1.3 with ALPN h2 is accepted. */
#ifndef RAFTFS_SERVICES_GRPC_CREDENTIALS_H
#define RAFTFS_SERVICES_GRPC_CREDENTIALS_H

#include <openssl/ssl.h>

#include "common/config/config.h"

/* Makes a TLS server context from grpc.certificate and grpc.key. If these are
 * not set, it uses the node's self-signed certificate (selfcert.h). With
 * grpc.client_ca, only clients with a certificate of that CA can connect. The
 * caller frees *context with SSL_CTX_free().
 *
 * Errors: DENIED if other users may read the key; NOENT, INVALID, IO. All are
 * logged with the file and the reason.
 */
RFS_MUST_USE enum rfs_err credentials_load(const struct config *config,
					   SSL_CTX **context);

/* Returns true if the configured certificates and key can be loaded, and the
 * certificates are valid today (expiry.h). Faults are logged. Unlike
 * credentials_load(), it never creates a self-signed certificate. */
bool credentials_check(const struct config *config);

/* Prints the certificates in use to stdout, as PEM. Errors are those of
 * credentials_load(). */
RFS_MUST_USE enum rfs_err credentials_print(const struct config *config);

/* These two split credentials_load() between two processes. credentials_pack()
 * reads the certificate and key files, and appends their content to `out`.
 * credentials_unpack() makes the TLS context from those bytes. */
RFS_MUST_USE enum rfs_err credentials_pack(const struct config *config,
					   BIO *out);
RFS_MUST_USE enum rfs_err credentials_unpack(const void *packed, size_t bytes,
					     SSL_CTX **context);

#endif
