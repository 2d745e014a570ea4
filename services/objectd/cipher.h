/* The stored form of an encrypted object. It is a sequence of blocks of the
 * form
 *
 *	nonce (24 bytes) | up to CIPHER_BLOCK_BYTES, encrypted | tag (16 bytes)
 *
 * The cipher is XChaCha20-Poly1305. Only the last block may be shorter. Nonces
 * are random. The additional data is the block's number (8 bytes,
 * little-endian) and the object's name below the prefix, so a block is valid in
 * one place only. The object's length is not authenticated: a reader knows how
 * much it needs.
 *
 * Any thread.
 */
#ifndef RAFTFS_SERVICES_OBJECTD_CIPHER_H
#define RAFTFS_SERVICES_OBJECTD_CIPHER_H

#include "common/bytes.h"
#include "common/err.h"

#define CIPHER_KEY_BYTES   32u
#define CIPHER_BLOCK_BYTES 16384u
/* The stored size of a full block. */
#define CIPHER_STORED_BYTES (CIPHER_BLOCK_BYTES + 40u)
#define CIPHER_NAME_MAX	    1024u

size_t cipher_stored_bytes(size_t plain_bytes);

/* Encrypts `plain`, the content of the object `name`, into `stored`. `stored`
 * must have room for cipher_stored_bytes(plain.bytes). */
void cipher_seal(const uint8_t key[CIPHER_KEY_BYTES], const char *name,
		 struct bytes plain, uint8_t *stored);

/* Decrypt the blocks from first_block on. `plain` has room for stored.bytes.
 * Returns false if key, name or first_block is wrong, or if the data is
 * damaged. */
RFS_MUST_USE bool cipher_open(const uint8_t key[CIPHER_KEY_BYTES],
			      const char *name, uint64_t first_block,
			      struct bytes stored, uint8_t *plain,
			      size_t *plain_bytes);

#endif
