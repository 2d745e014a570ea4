/* Blocks of XChaCha20-Poly1305, by libsodium. */
#include "services/objectd/cipher.h"

#include <endian.h>
#include <sodium.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"

#define NONCE_BYTES crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define ADDED_BYTES (NONCE_BYTES + crypto_aead_xchacha20poly1305_ietf_ABYTES)

_Static_assert(CIPHER_STORED_BYTES == CIPHER_BLOCK_BYTES + ADDED_BYTES,
	       "the stored form");

struct place {
	uint64_t block_le;
	char name[CIPHER_NAME_MAX];
};

/* Returns the length of the additional data. */
static size_t set_place(struct place *place, const char *name, uint64_t block)
{
	const size_t length = strlen(name);

	CHECK(length <= sizeof(place->name));
	place->block_le = htole64(block);
	memcpy(place->name, name, length);
	return sizeof(place->block_le) + length;
}

size_t cipher_stored_bytes(size_t plain_bytes)
{
	return plain_bytes +
	       howmany(plain_bytes, CIPHER_BLOCK_BYTES) * ADDED_BYTES;
}

void cipher_seal(const uint8_t key[CIPHER_KEY_BYTES], const char *name,
		 struct bytes plain, uint8_t *stored)
{
	struct place place;

	for (size_t at = 0; at < plain.bytes; at += CIPHER_BLOCK_BYTES) {
		const size_t block = at / CIPHER_BLOCK_BYTES;
		const size_t place_bytes = set_place(&place, name, block);
		uint8_t *nonce = stored + block * CIPHER_STORED_BYTES;

		randombytes_buf(nonce, NONCE_BYTES);
		crypto_aead_xchacha20poly1305_ietf_encrypt(
			nonce + NONCE_BYTES, NULL, plain.data + at,
			MIN(plain.bytes - at, CIPHER_BLOCK_BYTES),
			(const uint8_t *)&place, place_bytes, NULL, nonce, key);
	}
}

bool cipher_open(const uint8_t key[CIPHER_KEY_BYTES], const char *name,
		 uint64_t first_block, struct bytes stored, uint8_t *plain,
		 size_t *plain_bytes)
{
	struct place place;
	size_t opened = 0;

	for (size_t at = 0; at < stored.bytes; at += CIPHER_STORED_BYTES) {
		const size_t bytes =
			MIN(stored.bytes - at, CIPHER_STORED_BYTES);
		const size_t place_bytes = set_place(
			&place, name, first_block + at / CIPHER_STORED_BYTES);
		const uint8_t *nonce = stored.data + at;

		if (bytes <= ADDED_BYTES ||
		    crypto_aead_xchacha20poly1305_ietf_decrypt(
			    plain + opened, NULL, NULL, nonce + NONCE_BYTES,
			    bytes - NONCE_BYTES, (const uint8_t *)&place,
			    place_bytes, nonce, key) != 0)
			return false;
		opened += bytes - ADDED_BYTES;
	}
	*plain_bytes = opened;
	return true;
}
