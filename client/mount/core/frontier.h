/* The directories that recent listings have shown, and that nobody has listed
 * since. ops/dir_ahead.h reads them ahead. Times are of the raw clock. */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_FRONTIER_H
#define RAFTFS_CLIENT_MOUNT_CORE_FRONTIER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The most directories kept. At this limit, the older half is forgotten. */
#define FRONTIER_DIRS_MAX 2048u

/* A stack of directories that a program may list next. Initialize it to all
 * zero. */
struct frontier {
	int64_t listed_ns;
	uint64_t changes;
	/* A program has missed the cache for the entries of a directory. So it
	 * reads this tree, even if it changes another, as cp does. */
	bool has_missed;
	size_t count;
	uint64_t dirs[FRONTIER_DIRS_MAX];
};

enum frontier_guess {
	FRONTIER_LISTS,	  /* a program lists one directory */
	FRONTIER_WALKS,	  /* a program descends into a tree */
	FRONTIER_CHANGES, /* a program changes files between its listings */
};

/* Call when a program lists `dir`. Returns a guess of what the program is
 * doing. `changes` is the number of changes made through this mount so far.
 * is_missed: the mount lists `dir` itself, because lookups miss the cache. */
enum frontier_guess frontier_enter(struct frontier *frontier, uint64_t dir,
				   uint64_t changes, bool is_missed,
				   int64_t now_ns);

void frontier_add(struct frontier *frontier, uint64_t dir);

/* Removes and returns the directory that was added last, because walks go depth
 * first. Returns 0 if there is none. */
uint64_t frontier_take(struct frontier *frontier);

#endif
