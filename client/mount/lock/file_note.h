/* Writes the note that tells the cluster which processes lock or keep a file
 * (common/claims.h). It finds the file's name, and the names of those
 * processes. Thread-safe. */
#ifndef RAFTFS_CLIENT_MOUNT_LOCK_FILE_NOTE_H
#define RAFTFS_CLIENT_MOUNT_LOCK_FILE_NOTE_H

#include "client/mount/cache/inodes.h"
#include "common/claims.h"

/* A command that locks a file, or keeps a removed file, carries a note that
 * lists the processes concerned. This is the most entries (claims) in such a
 * note. */
#define FILE_NOTE_BRIEF_CLAIMS 16u

struct file_claim {
	struct claim claim; /* the program's name is not filled in yet */
	/* The open file description through which the process locks or uses the
	 * file; 0 if unknown. */
	uint64_t handle;
};

struct file_note {
	uint64_t ino;
	bool is_of_pin;
	struct file_claim *claims;
	size_t count;
	size_t count_max;
	/* An open file description can outlive the process that opened it.
	 * Finding a process that has inherited it takes a search through all
	 * processes. This is the number of such searches that may still be
	 * made. */
	unsigned int searches_left;
};

/* Replaces note->claims by one entry for each process that has the file open,
 * up to count_max. It looks at all open file descriptions of the mount. */
void file_note_find_openers(struct file_note *note);

/* Encodes the note into `image`, and returns the bytes used. Claims that do not
 * fit into `size` bytes are left out. */
struct bytes file_note_write(struct file_note *note, struct inodes *inodes,
			     uint8_t *image, size_t size);

#endif
