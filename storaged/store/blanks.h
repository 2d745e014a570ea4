/* Empty files with durable names, made ahead for bundles (STORAGE.md D20).
 *
 *	absent --make--> ready --take--> taken --> sealed --remove--> absent
 *
 * chunks.c seals a blank, and reads the blanks that a crash has left. Any
 * thread may take one, and then owns it.
 */
#ifndef RAFTFS_STORAGED_STORE_BLANKS_H
#define RAFTFS_STORAGED_STORE_BLANKS_H

#include <stdbool.h>
#include <stdint.h>

#define BLANKS	   16u
#define BLANK_NAME "blank."

enum blank_state {
	BLANK_ABSENT = 0,
	BLANK_READY,
	BLANK_TAKEN,  /* by an open bundle; after an error, until a restart */
	BLANK_SEALED, /* the names of its chunks are not durable yet */
};

struct blank {
	_Atomic enum blank_state state;
	uint64_t named;	       /* sealed: one of its chunks */
	uint64_t failed_syncs; /* of the store, before its chunks got names */
	char name[16];
};

struct blanks {
	int dir_fd; /* borrowed */
	struct blank list[BLANKS];
};

/* *blanks is zeroed. All count as absent. */
void blanks_init(struct blanks *blanks, int dir_fd);

/* Returns a bit for each blank in this state. */
uint32_t blanks_in(const struct blanks *blanks, enum blank_state state);

/* Makes the absent ones unless inodes are scarce, and syncs the directory. One
 * call at a time. */
void blanks_make(struct blanks *blanks);

/* The caller closes *fd. NULL: none is ready. */
struct blank *blanks_take(struct blanks *blanks, int *fd);

void blanks_remove(const struct blanks *blanks, struct blank *blank);

#endif
