/* The private directory of one benchmark run, and the small files in it. */
#ifndef RAFTFS_CLIENT_BENCH_PLACE_H
#define RAFTFS_CLIENT_BENCH_PLACE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/raftfs.h"

#define PLACE_NAME_BYTES 16

struct place {
	/* The directory's name, which is unique in the cluster's root
	 * directory. */
	char name[48];
	uint64_t dir;
	uint32_t count; /* number of files made */
};

/* place_make() creates the directory, and place_add() adds one file to it. Both
 * return false on failure, with the reason on standard error. */
bool place_make(struct place *place, struct raftfs *fs);
bool place_add(struct place *place, struct raftfs *fs, const void *data,
	       size_t bytes, uint64_t *ino);
/* Stores the name of file number `index` in `name`, for a raftfs_put() that
 * replaces that file. */
void place_name(uint32_t index, char name[PLACE_NAME_BYTES]);
/* Removes the files and the directory, as far as possible, over a new
 * connection. The caller must first close the connections that wrote. Otherwise
 * an unanswered raftfs_put() could still create its file again, until its
 * session ends. */
void place_remove(const struct place *place, const char *endpoints);

/* Prints the error on standard error. Always returns false. */
bool place_failed(const char *doing, enum rfs_err err);

#endif
