/* The TLS side of a link to a node on another host. Nothing here waits, and
 * nothing raises SIGPIPE. Errors as in link.h. */
#ifndef RAFTFS_CLIENT_LIB_TLSLINK_H
#define RAFTFS_CLIENT_LIB_TLSLINK_H

#include <stdbool.h>

#include "proto/tls.h"

#define TLSLINK_RECORD_BYTES (16u * 1024)

/* Begin to connect to a numeric address. The caller frees the session and
 * closes its descriptor. Returns NULL and sets errno on failure. */
SSL *tlslink_open(struct tls *tls, const char *address, uint16_t port);

/* Continues the handshake. `key` gets the public key that the peer has proved.
 * Returns DENIED if the peer has no key. */
RFS_MUST_USE enum rfs_err tlslink_shake_hands(SSL *ssl,
					      uint8_t key[KEY_PUBLIC_BYTES]);

/* These two work like send(2) and recv(2). After EAGAIN, the caller must send
 * the same bytes again. Call tls_flush() after the last bytes. `room` must have
 * space for a TLS record, TLSLINK_RECORD_BYTES. */
ssize_t tlslink_send(SSL *ssl, const void *data, size_t bytes,
		     uint32_t *key_records);
ssize_t tlslink_receive(SSL *ssl, uint8_t *room, size_t bytes);

/* Returns true if the TLS library has buffered input, which poll(2) on the
 * socket does not show. */
bool tlslink_has_input(const SSL *ssl);

#endif
