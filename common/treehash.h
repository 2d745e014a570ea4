/* Hash functions for inode numbers, and for names in directories.
 *
 * storaged records in shared memory, under these hashes, which inodes and names
 * have changed. The mounts on the same node look there to validate their caches
 * (shm/coherence.h). So storaged and the mounts must use the same functions.
 * The hashes are never stored on disk.
 */
#ifndef RAFTFS_COMMON_TREEHASH_H
#define RAFTFS_COMMON_TREEHASH_H

#include <stddef.h>
#include <stdint.h>

/* The finalizer of splitmix64: neighbouring numbers get distant hashes. */
static inline uint64_t treehash_inode(uint64_t ino)
{
	ino = (ino ^ (ino >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
	ino = (ino ^ (ino >> 27)) * UINT64_C(0x94d049bb133111eb);
	return ino ^ (ino >> 31);
}

/* FNV-1a over the name, with a start value derived from the directory's
 * number. */
static inline uint64_t treehash_name(uint64_t dir, const void *name,
				     size_t bytes)
{
	uint64_t hash = UINT64_C(0xcbf29ce484222325) ^ treehash_inode(~dir);
	const uint8_t *data = name;

	for (size_t i = 0; i < bytes; i++)
		hash = (hash ^ data[i]) * UINT64_C(0x100000001b3);
	return treehash_inode(hash);
}

#endif
