/* Notes: values of any length about directories and their listings, which the
 * mount's next process needs after a crash or an upgrade (MOUNT.md).
 *
 * A note is a linked list of records in the shared state. Whenever the process
 * dies, a note is either complete or absent. A note that finds no room is
 * absent too, so its owner must work without it.
 *
 * Thread-safe, but one thread at a time uses a note.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_DIR_NOTES_H
#define RAFTFS_CLIENT_MOUNT_BASE_DIR_NOTES_H

#include "client/mount/base/mountstate.h"
#include "common/bytes.h"

/* These numbers are stored, so they must not change. A note's owner is an inode
 * number, or for DIR_NOTES_LISTING the handle of the open directory. */
enum dir_notes_kind {
	/* The first four kinds save members of struct inodes_dir. */
	DIR_NOTES_NAME,
	DIR_NOTES_LEFT,
	DIR_NOTES_PROXY,
	DIR_NOTES_REMOVED,
	DIR_NOTES_LISTING, /* the state of a listing (ops/dir.c) */
};

#define DIR_NOTES_INODE_KINDS DIR_NOTES_LISTING

/* Replaces *note, which may be NULL. An empty value leaves no note. */
void dir_notes_set(struct mountstate_note **note, enum dir_notes_kind kind,
		   uint64_t owner, struct bytes value);
void dir_notes_drop(struct mountstate_note **note);

/* Returns a copy of the note's value (note->bytes bytes), followed by a NUL.
 * The caller frees it. Returns NULL if memory runs out. */
void *dir_notes_value(const struct mountstate_note *note);

/* Offers a note, which the mount's previous process has saved, to the inode or
 * open directory that it describes. Returns true if that owner exists and has
 * taken the note. */
typedef bool dir_notes_adopt(void *ctx, struct mountstate_note *note);

/* A process that takes over the mount calls this before the other functions
 * here. It offers each note to adopt(), and frees the notes that nobody takes.
 * adopt() must not set or drop notes. */
void dir_notes_resume(dir_notes_adopt *adopt, void *ctx);

#endif
