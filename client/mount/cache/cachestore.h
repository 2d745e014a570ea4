/* The cache's storage, in bounded memory: values by (kind, inode, name), each
 * with the log index of the state that gave it. cache.h decides whether one is
 * still valid.
 *
 * Thread-safe; the store is divided, so that threads seldom meet at one lock.
 * When a part is full, the values used least recently go.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CACHE_CACHESTORE_H
#define RAFTFS_CLIENT_MOUNT_CACHE_CACHESTORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define CACHESTORE_NAME_MAX 255u /* a value with a longer name is not kept */

struct cachestore;

struct cachestore_key {
	uint32_t kind; /* the caller's */
	uint32_t name_bytes;
	uint64_t ino;
	const void *name; /* borrowed; NULL with 0 bytes */
	uint64_t hash; /* of ino, well spread; used here only without a name */
};

/* At most so many bytes, with what it takes to manage them. NULL: out of
 * memory. */
struct cachestore *cachestore_new(size_t bytes_max);
void cachestore_free(struct cachestore *store); /* may be NULL */

/* Keep a copy of the value, unless one of a later index is there. A value
 * larger than half of a part, which is a sixteenth of all, is not kept. */
void cachestore_put(struct cachestore *store, const struct cachestore_key *key,
		    uint64_t index, const void *value, size_t bytes);

/* False: not there, or of another size. */
bool cachestore_get(struct cachestore *store, const struct cachestore_key *key,
		    uint64_t *index, void *value, size_t bytes);

/* A copy of a value of any size, to be freed by the caller. NULL: not there, or
 * out of memory. *bytes may be 0. */
void *cachestore_copy(struct cachestore *store,
		      const struct cachestore_key *key, uint64_t *index,
		      size_t *bytes);

void cachestore_drop(struct cachestore *store,
		     const struct cachestore_key *key);

size_t cachestore_bytes(struct cachestore *store);

#endif
