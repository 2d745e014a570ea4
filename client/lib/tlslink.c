/* OpenSSL on a non-blocking TCP socket. */
#include "client/lib/tlslink.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <unistd.h>

#include "proto/address.h"

#define RECEIVE_BYTES (128 * 1024)
/* Renewals wait behind the data in the socket, so it must hold little. */
#define UNSENT_BYTES (512 * 1024)

/* One system call then brings many records. OpenSSL's own read-ahead would move
 * the rest of its buffer after each record. */
static bool buffer_input(SSL *ssl)
{
	BIO *buffer = BIO_new(BIO_f_buffer());

	if (buffer == NULL ||
	    BIO_set_read_buffer_size(buffer, RECEIVE_BYTES) != 1 ||
	    BIO_up_ref(SSL_get_rbio(ssl)) != 1) {
		BIO_free(buffer);
		return false;
	}
	SSL_set0_rbio(ssl, BIO_push(buffer, SSL_get_rbio(ssl)));
	SSL_set_read_ahead(ssl, 0);
	return true;
}

static SSL *new_session(struct tls *tls, int fd)
{
	SSL *ssl = tls_client_session(tls, fd);

	if (ssl != NULL && buffer_input(ssl))
		return ssl;
	SSL_free(ssl);
	errno = ENOMEM;
	return NULL;
}

SSL *tlslink_open(struct tls *tls, const char *address, uint16_t port)
{
	struct sockaddr_storage where;
	socklen_t bytes;
	const int on = 1, unsent_bytes = UNSENT_BYTES;
	SSL *ssl = NULL;

	errno = EINVAL;
	if (!address_parse(address, port, &where, &bytes))
		return NULL;
	int fd = socket(where.ss_family,
			SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return NULL;
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_bytes,
			 sizeof(unsent_bytes));
	address_notice_silence(fd);
	if (connect(fd, (struct sockaddr *)&where, bytes) == 0 ||
	    errno == EINPROGRESS)
		ssl = new_session(tls, fd);
	if (ssl == NULL)
		close(fd);
	return ssl;
}

/* SSL_get_error() reads both, and the program may have left anything there. */
static void clear_errors(void)
{
	ERR_clear_error();
	errno = 0;
}

/* Returns -1 and sets errno. */
static int failure(SSL *ssl, int result)
{
	const int saved = errno;
	const int error = SSL_get_error(ssl, result);

	ERR_clear_error();
	if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE)
		errno = EAGAIN;
	else
		errno = error == SSL_ERROR_SYSCALL && saved ? saved
							    : ECONNRESET;
	return -1;
}

enum rfs_err tlslink_shake_hands(SSL *ssl, uint8_t key[KEY_PUBLIC_BYTES])
{
	clear_errors();
	int result = SSL_do_handshake(ssl);

	if (result != 1) {
		failure(ssl, result);
		return errno == EAGAIN ? RFS_ERR_BUSY : RFS_ERR_CLOSED;
	}
	return tls_peer_key(ssl, key);
}

ssize_t tlslink_send(SSL *ssl, const void *data, size_t bytes,
		     uint32_t *key_records)
{
	size_t sent;

	if (bytes > (size_t)TLSLINK_RECORD_BYTES)
		tls_gather_output(ssl);
	clear_errors();
	if (!SSL_write_ex(ssl, data, bytes, &sent))
		return failure(ssl, 0);
	tls_record_written(ssl, key_records, TLS_RECORDS_PER_KEY);
	return (ssize_t)sent;
}

bool tlslink_has_input(const SSL *ssl)
{
	return BIO_pending(SSL_get_rbio(ssl)) > 0;
}

ssize_t tlslink_receive(SSL *ssl, uint8_t *room, size_t bytes)
{
	size_t total = 0;
	size_t got;

	clear_errors();
	do {
		if (!SSL_read_ex(ssl, room + total, bytes - total, &got)) {
			failure(ssl, 0);
			return total > 0 ? (ssize_t)total : -1;
		}
		total += got;
	} while ((got == TLSLINK_RECORD_BYTES || tlslink_has_input(ssl)) &&
		 bytes - total >= TLSLINK_RECORD_BYTES);
	return (ssize_t)total;
}
