/* A preloaded shim that makes a node speak another version of the protocol to
 * other nodes. It changes the version in the first frame of each TLS read and
 * write; no connection gets further than that frame. */
#include <dlfcn.h>
#include <openssl/ssl.h>
#include <string.h>

#define VERSION_AT 6 /* in the head of a frame: proto/frame.h */
#define OTHER_BIT  0x40

int SSL_write_ex(SSL *ssl, const void *data, size_t bytes, size_t *written)
{
	typeof(SSL_write_ex) *real = dlsym(RTLD_NEXT, "SSL_write_ex");
	static unsigned char copy[4096];

	if (bytes > sizeof(copy))
		bytes = sizeof(copy);
	memcpy(copy, data, bytes);
	copy[VERSION_AT] |= OTHER_BIT;
	return real(ssl, copy, bytes, written);
}

int SSL_read_ex(SSL *ssl, void *data, size_t bytes, size_t *got)
{
	typeof(SSL_read_ex) *real = dlsym(RTLD_NEXT, "SSL_read_ex");
	int result = real(ssl, data, bytes, got);

	if (result == 1 && *got > VERSION_AT)
		((unsigned char *)data)[VERSION_AT] |= OTHER_BIT;
	return result;
}
