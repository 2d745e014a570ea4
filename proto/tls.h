/* TLS 1.3 between nodes: OpenSSL contexts around one node key.
 *
 * The certificate is throw-away, self-signed, made in memory; names and dates
 * in it mean nothing. What counts is the Ed25519 public key, which the
 * handshake proves the peer holds and proto/conn.c compares with the pin.
 */
#ifndef RAFTFS_PROTO_TLS_H
#define RAFTFS_PROTO_TLS_H

#include <openssl/ssl.h>

#include "common/err.h"
#include "common/os/keys.h"

/* Lets OpenSSL allocate from the pool of block.h, as tls_new() does. It has no
 * effect once OpenSSL has allocated, so call it before confine_files(). */
void tls_pool_memory(void);

/* TLS for this node: certificate around its key, made in memory. One per
 * process; NULL when OpenSSL refuses (logged). */
struct tls *tls_new(const struct node_key *key);
/* The same for a library: OpenSSL keeps the program's memory functions. */
struct tls *tls_new_in_library(const struct node_key *key);
void tls_free(struct tls *tls);

/* A session on socket fd (borrowed); NULL: out of memory. It raises no SIGPIPE.
 */
SSL *tls_client_session(struct tls *tls, int fd);
SSL *tls_server_session(struct tls *tls, int fd);

/* From now on, records leave several at a time, and the last ones only by
 * tls_flush(). TCP then makes fewer, larger packets. It may be called again.
 * Without memory it does nothing. */
void tls_gather_output(SSL *ssl);
/* BUSY: the socket is full. CLOSED: it is broken. */
RFS_MUST_USE enum rfs_err tls_flush(SSL *ssl);
size_t tls_unflushed_bytes(const SSL *ssl);

/* After the handshake: the peer's key. DENIED: none, or not Ed25519. */
RFS_MUST_USE enum rfs_err tls_peer_key(SSL *ssl, uint8_t key[KEY_PUBLIC_BYTES]);

/* Records protected by one key at most. RFC 8446, section 5.5 allows 2^24.5
 * full records with AES-GCM. */
#define TLS_RECORDS_PER_KEY (1u << 23)

/* Call it after each record written; *count is of those with the present key.
 * From records_max on, a new sending key follows as soon as the socket has room
 * for it. Each side renews its own. */
void tls_record_written(SSL *ssl, uint32_t *count, uint32_t records_max);

/* Log and clear OpenSSL's error queue at debug level. */
void tls_log_errors(const char *doing);

#endif
