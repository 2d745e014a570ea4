/* Writes the note of a file (common/claims.h): finds its name, and the names of
 * the processes. Thread-safe. */
#ifndef RAFTFS_CLIENT_MOUNT_LOCK_FILE_NOTE_H
#define RAFTFS_CLIENT_MOUNT_LOCK_FILE_NOTE_H

#include "client/mount/cache/inodes.h"
#include "common/claims.h"

#define FILE_NOTE_BRIEF_CLAIMS 16u /* in the note of a command */

struct file_claim {
	struct claim claim; /* without the program */
	uint64_t handle;    /* of its description; 0: not known */
};

struct file_note {
	uint64_t ino;
	bool is_of_pin;
	struct file_claim *claims;
	size_t count;
	size_t count_max;
	/* A description outlives the process that has opened it. So many more
	 * searches through all processes may look for an heir. */
	unsigned int searches_left;
};

/* Replaces the claims by one for each process that has the file open, up to
 * count_max. It looks at all descriptions of the mount. */
void file_note_find_openers(struct file_note *note);

/* Claims that do not fit into `image` are left out. */
struct bytes file_note_write(struct file_note *note, struct inodes *inodes,
			     uint8_t *image, size_t size);

#endif
