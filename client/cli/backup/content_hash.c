/* Hashes the data extents of a file with OpenSSL's SHA-256. */
#include "client/cli/backup/content_hash.h"

#include <openssl/evp.h>

#include "common/check.h"

void content_hash_begin(struct content_hash *hash)
{
	hash->digest = EVP_MD_CTX_new();
	hash->next = 0;
	CHECK(hash->digest != NULL);
	CHECK(EVP_DigestInit_ex(hash->digest, EVP_sha256(), NULL) == 1);
}

void content_hash_add(struct content_hash *hash, uint64_t offset,
		      const void *data, size_t bytes)
{
	if (offset != hash->next) {
		uint8_t number[8];

		for (int i = 0; i < 8; i++)
			number[i] = (uint8_t)(offset >> (8 * i));
		CHECK(EVP_DigestUpdate(hash->digest, number, 8) == 1);
	}
	CHECK(EVP_DigestUpdate(hash->digest, data, bytes) == 1);
	hash->next = offset + bytes;
}

void content_hash_end(struct content_hash *hash,
		      uint8_t sha256[MANIFEST_HASH_BYTES])
{
	CHECK(EVP_DigestFinal_ex(hash->digest, sha256, NULL) == 1);
	EVP_MD_CTX_free(hash->digest);
	hash->digest = NULL;
}

void content_hash_of(const void *data, size_t bytes,
		     uint8_t sha256[MANIFEST_HASH_BYTES])
{
	CHECK(EVP_Digest(data, bytes, sha256, NULL, EVP_sha256(), NULL) == 1);
}
