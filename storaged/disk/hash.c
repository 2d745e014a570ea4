/* One-shot and whole-file SHA-256. */
#include "storaged/disk/hash.h"

#include <openssl/evp.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/check.h"
#include "common/crc32c.h"
#include "common/os/log.h"
#include "common/os/sectors.h"

#define HASH_PIECE_BYTES (256 * 1024)
#define MATCHED_MAX	 65536u

static EVP_MD *sha256;

static void fetch_sha256(void)
{
	sha256 = EVP_MD_fetch(NULL, "SHA256", NULL);
	CHECK(sha256 != NULL);
}

/* With EVP_sha256(), OpenSSL would look the algorithm up at each call, which
 * takes longer than to hash a small chunk. */
void hash_bytes(const void *data, size_t bytes, uint8_t hash[HASH_BYTES])
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	unsigned int length = 0;

	pthread_once(&once, fetch_sha256);
	int ok = EVP_Digest(data, bytes, hash, &length, sha256, NULL);

	CHECK(ok == 1);
	CHECK(length == HASH_BYTES);
}

bool hash_matches(const void *data, size_t bytes,
		  const uint8_t hash[HASH_BYTES])
{
	/* An entry is a fact about a content, so it never becomes outdated. */
	static _Atomic uint64_t matched[MATCHED_MAX];
	_Atomic uint64_t *entry = &matched[hash[0] << 8 | hash[1]];
	const uint64_t sums = (uint64_t)crc32c(0, hash, HASH_BYTES) << 32 |
			      crc32c(0, data, bytes);
	uint8_t found[HASH_BYTES];

	if (atomic_load_explicit(entry, memory_order_relaxed) == sums)
		return true;
	hash_bytes(data, bytes, found);
	if (memcmp(found, hash, HASH_BYTES) != 0)
		return false;
	atomic_store_explicit(entry, sums, memory_order_relaxed);
	return true;
}

static enum rfs_err hash_pieces(int fd, EVP_MD_CTX *md, uint8_t *piece,
				const atomic_bool *stop, uint64_t *bytes)
{
	*bytes = 0;
	while (!stop || !atomic_load(stop)) {
		ssize_t n = sectors_pread(fd, piece, HASH_PIECE_BYTES,
					  (off_t)*bytes);

		if (n < 0) {
			log_errno("hash: read at %ju", (uintmax_t)*bytes);
			return RFS_ERR_IO;
		}
		if (n == 0)
			return RFS_ERR_OK;
		CHECK(EVP_DigestUpdate(md, piece, (size_t)n) == 1);
		*bytes += (uint64_t)n;
	}
	return RFS_ERR_BUSY;
}

enum rfs_err hash_file(int fd, uint64_t *bytes, uint8_t hash[HASH_BYTES])
{
	return hash_file_until(fd, NULL, bytes, hash);
}

enum rfs_err hash_file_until(int fd, const atomic_bool *stop, uint64_t *bytes,
			     uint8_t hash[HASH_BYTES])
{
	EVP_MD_CTX *md = EVP_MD_CTX_new();
	uint8_t *piece = malloc(HASH_PIECE_BYTES);
	unsigned int length = 0;
	enum rfs_err err = RFS_ERR_NOMEM;

	if (md && piece) {
		CHECK(EVP_DigestInit_ex(md, EVP_sha256(), NULL) == 1);
		err = hash_pieces(fd, md, piece, stop, bytes);
		if (err == RFS_ERR_OK)
			CHECK(EVP_DigestFinal_ex(md, hash, &length) == 1);
	}
	free(piece);
	EVP_MD_CTX_free(md);
	return err;
}
