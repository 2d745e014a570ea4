/* TLS 1.3 between nodes: OpenSSL contexts around one node key.
 *
 * The certificate is throw-away, self-signed, made in memory; names and dates
 * in it mean nothing. Only the Ed25519 public key counts. The handshake proves
 * that the peer holds that key, and proto/conn.c compares it with the expected
 * key.
 */
#ifndef RAFTFS_PROTO_TLS_H
#define RAFTFS_PROTO_TLS_H

#include <openssl/ssl.h>

#include "common/err.h"
#include "common/os/keys.h"

/* Lets OpenSSL allocate from the pool of block.h, as tls_new() does. It has no
 * effect once OpenSSL has allocated, so call it before confine_files(). */
void tls_pool_memory(void);

/* Sets up TLS for this node, with a certificate for its key that is made in
 * memory. A process needs only one struct tls. Logs an error and returns NULL
 * if OpenSSL fails. */
struct tls *tls_new(const struct node_key *key);
/* Like tls_new(), for a library: OpenSSL keeps the program's memory
 * functions. */
struct tls *tls_new_in_library(const struct node_key *key);
void tls_free(struct tls *tls);

/* Make a session on the borrowed socket fd, or return NULL if memory is
 * lacking. The session raises no SIGPIPE. */
SSL *tls_client_session(struct tls *tls, int fd);
SSL *tls_server_session(struct tls *tls, int fd);

/* Makes the session buffer its output, so that TCP sends fewer, larger packets.
 * From now on, TLS records leave several at a time, and the last ones only by
 * tls_flush(). A second call does no harm. Does nothing if memory is short. */
void tls_gather_output(SSL *ssl);
/* Sends the buffered records. Returns BUSY if the socket is full, and CLOSED if
 * it is broken. */
RFS_MUST_USE enum rfs_err tls_flush(SSL *ssl);
size_t tls_unflushed_bytes(const SSL *ssl);

/* Gets the peer's key after the handshake. Returns DENIED if the peer has no
 * Ed25519 key. */
RFS_MUST_USE enum rfs_err tls_peer_key(SSL *ssl, uint8_t key[KEY_PUBLIC_BYTES]);

/* The most records that one key may protect. RFC 8446, section 5.5 allows
 * 2^24.5 full records with AES-GCM. */
#define TLS_RECORDS_PER_KEY (1u << 23)

/* Call it after each written record. *count counts the records that were sent
 * with the present key. Once it reaches records_max, the sending key is
 * renewed, as soon as the socket has room for the key update. Each side renews
 * its own sending key. */
void tls_record_written(SSL *ssl, uint32_t *count, uint32_t records_max);

/* Log and clear OpenSSL's error queue at debug level. */
void tls_log_errors(const char *doing);

#endif
