/* Writes the note that tells the cluster which processes lock or keep a file
 * (common/claims.h). It finds the file's name, and the names of those
 * processes. Thread-safe. */
#ifndef RAFTFS_CLIENT_MOUNT_LOCK_FILE_NOTE_H
#define RAFTFS_CLIENT_MOUNT_LOCK_FILE_NOTE_H

#include "client/mount/cache/inodes.h"
#include "common/claims.h"

/* The most claims in a note that travels with a command. */
#define FILE_NOTE_BRIEF_CLAIMS 16u

struct file_claim {
	struct claim claim; /* the program's name is not filled in yet */
	uint64_t handle;    /* the claim's open description; 0 if unknown */
};

struct file_note {
	uint64_t ino;
	bool is_of_pin;
	struct file_claim *claims;
	size_t count;
	size_t count_max;
	/* A description can outlive the process that opened it. This many more
	 * searches through all processes may be made to find one that has
	 * inherited it. */
	unsigned int searches_left;
};

/* Replaces the claims by one for each process that has the file open, up to
 * count_max. It looks at all descriptions of the mount. */
void file_note_find_openers(struct file_note *note);

/* Claims that do not fit into `image` are left out. */
struct bytes file_note_write(struct file_note *note, struct inodes *inodes,
			     uint8_t *image, size_t size);

#endif
