/* Empty files with durable names, made ahead for bundles (STORAGE.md D20).
 *
 *	absent --make--> ready --take--> taken --> sealed --remove--> absent
 *
 * chunks.c seals a blank, and reads the blanks that a crash has left. Any
 * thread may take a blank, and then owns it.
 */
#ifndef RAFTFS_STORAGED_DISK_BLANKS_H
#define RAFTFS_STORAGED_DISK_BLANKS_H

#include <stdbool.h>
#include <stdint.h>

#define BLANKS	   16u
#define BLANK_NAME "blank."

enum blank_state {
	BLANK_ABSENT = 0,
	BLANK_READY,
	/* An open bundle uses the blank. After an error, the blank stays in
	 * this state until a restart. */
	BLANK_TAKEN,
	BLANK_SEALED, /* the names of its chunks are not durable yet */
};

struct blank {
	_Atomic enum blank_state state;
	uint64_t named; /* if sealed, the id of one of its chunks */
	/* chunk_names.failed_syncs before the blank's chunks got names. */
	uint64_t failed_syncs;
	char name[16];
};

struct blanks {
	int dir_fd; /* borrowed */
	struct blank list[BLANKS];
};

/* *blanks must be zeroed. All blanks begin as absent. */
void blanks_init(struct blanks *blanks, int dir_fd);

/* Returns a bit for each blank in this state. */
uint32_t blanks_in(const struct blanks *blanks, enum blank_state state);

/* Makes the absent blanks unless inodes are scarce, and syncs the directory.
 * Only one call may run at a time. */
void blanks_make(struct blanks *blanks);

/* Takes a ready blank, or returns NULL if none is ready. The caller closes
 * *fd. */
struct blank *blanks_take(struct blanks *blanks, int *fd);

void blanks_remove(const struct blanks *blanks, struct blank *blank);

#endif
