/* The SHA-256 of a file's content, of which only data counts and no hole: where
 * data does not follow the data before it, its offset (u64, little-endian) is
 * hashed too. Without holes it is what sha256sum(1) says. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_CONTENT_HASH_H
#define RAFTFS_CLIENT_CLI_BACKUP_CONTENT_HASH_H

#include <stddef.h>
#include <stdint.h>

#include "client/cli/backup/manifest.h"

struct content_hash {
	void *digest;
	uint64_t next; /* where data would follow */
};

void content_hash_begin(struct content_hash *hash);
void content_hash_add(struct content_hash *hash, uint64_t offset,
		      const void *data, size_t bytes);
/* Ends it; must follow. */
void content_hash_end(struct content_hash *hash,
		      uint8_t sha256[MANIFEST_HASH_BYTES]);

/* All three steps, for data without holes. */
void content_hash_of(const void *data, size_t bytes,
		     uint8_t sha256[MANIFEST_HASH_BYTES]);

#endif
