/* Blanks: empty files that are created and synced in advance. A new bundle, a
 * file for several chunks, uses a blank and so need not wait for a sync of its
 * directory (STORAGE.md D20).
 *
 *	absent --make--> ready --take--> taken --> sealed --remove--> absent
 *
 * chunks.c "seals" a blank by syncing it and giving its chunks their names. It
 * also reads the blanks that a crash has left. Any thread may take a blank, and
 * then owns it.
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
	/* The file is being filled with chunks, as a bundle. After an error, it
	 * stays in this state until a restart. */
	BLANK_TAKEN,
	/* The chunks' data is synced, but their names are not durable yet. */
	BLANK_SEALED,
};

struct blank {
	_Atomic enum blank_state state;
	/* In the state BLANK_SEALED: the id of one of the chunks in this file.
	 */
	uint64_t named;
	/* The value of chunk_names.failed_syncs before this file's chunks got
	 * names. A higher value later means that a directory sync has failed
	 * since. */
	uint64_t failed_syncs;
	char name[16];
};

struct blanks {
	int dir_fd; /* borrowed */
	struct blank list[BLANKS];
};

/* Initializes the set of empty files that are created in advance. *blanks must
 * be zeroed. All begin as BLANK_ABSENT. */
void blanks_init(struct blanks *blanks, int dir_fd);

/* Returns a bit for each blank in this state. */
uint32_t blanks_in(const struct blanks *blanks, enum blank_state state);

/* Creates the empty files that are BLANK_ABSENT, unless inodes are scarce, and
 * syncs the directory. Only one call may run at a time. */
void blanks_make(struct blanks *blanks);

/* Takes and opens one of the prepared empty files, or returns NULL if none is
 * ready. The caller closes *fd. */
struct blank *blanks_take(struct blanks *blanks, int *fd);

void blanks_remove(const struct blanks *blanks, struct blank *blank);

#endif
