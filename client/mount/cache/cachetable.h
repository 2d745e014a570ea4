/* The cache's storage, in bounded memory: values by (kind, inode, name), each
 * with the log index of the state that gave it. cache.h decides whether a value
 * is still valid.
 *
 * Thread-safe; the table is divided into parts with their own locks, so that
 * threads seldom contend. A full part evicts its least recently used values.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CACHE_CACHETABLE_H
#define RAFTFS_CLIENT_MOUNT_CACHE_CACHETABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define CACHETABLE_NAME_MAX 255u /* a value with a longer name is not kept */

struct cachetable;

struct cachetable_key {
	uint32_t kind; /* the caller defines the kinds */
	uint32_t name_bytes;
	uint64_t ino;
	const void *name; /* borrowed; NULL if name_bytes is 0 */
	/* A well-spread hash of `ino`. It is used only for keys without a
	 * name. */
	uint64_t hash;
};

/* A condition for reusing a cached reply: this inode or name must not have
 * changed after log index `index`. */
struct cache_rest {
	uint64_t ino;  /* the inode, or the directory of the name */
	uint64_t hash; /* of the inode or name, by common/treehash.h */
	uint64_t index;
};

/* The table takes at most bytes_max of memory, including its overhead. Returns
 * NULL if memory runs out. */
struct cachetable *cachetable_new(size_t bytes_max);
void cachetable_free(struct cachetable *table); /* may be NULL */

/* Keeps a copy of the value, unless the key already has a value with a later
 * log index. A value larger than 1/32 of the table's bytes_max is not kept. */
void cachetable_put(struct cachetable *table, const struct cachetable_key *key,
		    uint64_t index, const void *value, size_t bytes);

/* Copies the key's value to `value`, and its log index to *index. Returns false
 * if the key has no value, or if the value's length is not `bytes`. */
bool cachetable_get(struct cachetable *table, const struct cachetable_key *key,
		    uint64_t *index, void *value, size_t bytes);

/* Returns a copy of a value of any length, including 0. The caller frees it.
 * Returns NULL if the key has no value, or if memory runs out. */
void *cachetable_copy(struct cachetable *table,
		      const struct cachetable_key *key, uint64_t *index,
		      size_t *bytes);

size_t cachetable_bytes(struct cachetable *table);

#endif
