/* The SHA-256 of a file's content, without its holes. Where data does not
 * directly follow the data before it, its offset (u64, little-endian) is hashed
 * too. For a file without holes, the result equals that of sha256sum(1). */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_CONTENT_HASH_H
#define RAFTFS_CLIENT_CLI_BACKUP_CONTENT_HASH_H

#include <stddef.h>
#include <stdint.h>

#include "client/cli/backup/manifest.h"

struct content_hash {
	void *digest;
	uint64_t next; /* the file offset after the data added last */
};

void content_hash_begin(struct content_hash *hash);
void content_hash_add(struct content_hash *hash, uint64_t offset,
		      const void *data, size_t bytes);
/* Writes the result and frees the digest. Call it after every
 * content_hash_begin(). */
void content_hash_end(struct content_hash *hash,
		      uint8_t sha256[MANIFEST_HASH_BYTES]);

/* Hashes data without holes in one call: begin, add and end. */
void content_hash_of(const void *data, size_t bytes,
		     uint8_t sha256[MANIFEST_HASH_BYTES]);

#endif
