/* The certificate that a node makes for its gRPC server when none is
 * configured.
 *
 * The certificate does not use the node's key, for two reasons. The TLS of most
 * gRPC clients refuses Ed25519 certificates. And a program that unknown clients
 * can reach should not hold the key that secures the cluster.
 *
 * The certificate uses P-256 and is self-signed; clients trust exactly this
 * certificate. It never expires, because nobody would renew it. It names the
 * node, grpc.address and the node's address. If these change, the same key gets
 * a new certificate.
 */
#ifndef RAFTFS_SERVICES_GRPC_SELFCERT_H
#define RAFTFS_SERVICES_GRPC_SELFCERT_H

#include <openssl/x509.h>

#include "common/config/config.h"

/* The file in run_dir with the certificate that clients may trust. */
#define SELFCERT_FILE "grpc.pem"

struct selfcert {
	EVP_PKEY *key;
	X509 *certificate;
};

/* Loads key and certificate from data_dir/grpc/own.pem (mode 0400). Makes a
 * certificate if there is none, or if it does not fit the configuration. Also
 * publishes the certificate for all users as run_dir/grpc.pem. After OK, the
 * caller frees *own with selfcert_fini().
 *
 * Errors, all logged: DENIED if other users may read the key; CORRUPT if
 * neither own.pem nor copy.pem beside it has a key (both files stay as they
 * are); IO; NOMEM.
 */
RFS_MUST_USE enum rfs_err selfcert_load(const struct config *config,
					struct selfcert *own);
void selfcert_fini(struct selfcert *own);

#endif
