/* The directories that recent listings have shown, and that nobody has listed
 * since. ops/dir_ahead.h reads them ahead. Times are of the raw clock. */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_FRONTIER_H
#define RAFTFS_CLIENT_MOUNT_CORE_FRONTIER_H

#include <stddef.h>
#include <stdint.h>

#define FRONTIER_DIRS_MAX 2048u /* then the older half is forgotten */

/* Zero at first. */
struct frontier {
	int64_t listed_ns;
	uint64_t changes;
	size_t count;
	uint64_t dirs[FRONTIER_DIRS_MAX];
};

enum frontier_guess {
	FRONTIER_LISTS,	  /* a program lists one directory */
	FRONTIER_WALKS,	  /* it descends into a tree */
	FRONTIER_CHANGES, /* it changes files between its listings */
};

/* A program lists `dir`. changes: the mount's count of its own changes. */
enum frontier_guess frontier_enter(struct frontier *frontier, uint64_t dir,
				   uint64_t changes, int64_t now_ns);

void frontier_add(struct frontier *frontier, uint64_t dir);

/* Removes the latest, because walks go depth first. 0: there is none. */
uint64_t frontier_take(struct frontier *frontier);

#endif
