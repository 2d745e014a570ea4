/* libsodium's SipHash, keyed with the random bytes that Linux gives to each
 * program at its start. They need no system call, and cannot be missing. */
#include "common/os/keyhash.h"

#include <sodium.h>
#include <string.h>
#include <sys/auxv.h>

static uint8_t secret[crypto_shorthash_KEYBYTES];

/* The C library makes its stack guard from the same bytes, so the secret is
 * derived from them and is no copy. */
__attribute__((constructor)) static void derive_secret(void)
{
	static const uint8_t purpose[] = "raftfs tables";

	crypto_shorthash_siphashx24(secret, purpose, sizeof(purpose),
				    (const uint8_t *)getauxval(AT_RANDOM));
}

uint64_t keyhash(const void *key, size_t bytes)
{
	uint8_t out[crypto_shorthash_BYTES];
	uint64_t hash;

	crypto_shorthash(out, key, bytes, secret);
	memcpy(&hash, out, sizeof(hash));
	return hash;
}
