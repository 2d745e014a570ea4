/* Values of any length that the next process needs about directories and their
 * listings (MOUNT.md).
 *
 * A note is a chain of records in the shared state. It is whole or absent,
 * wherever the process dies. A note that finds no room is absent too, so its
 * owner must work without it. Release 0.10.0 leaves notes as they are: after a
 * fall-back to it, a note may be old, and its owner may be gone.
 *
 * Thread-safe, but one thread at a time uses a note.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_DIR_NOTES_H
#define RAFTFS_CLIENT_MOUNT_BASE_DIR_NOTES_H

#include "client/mount/base/mountstate.h"
#include "common/bytes.h"

/* These numbers are stored. The owner is an inode number, or for a listing a
 * handle. */
enum dir_notes_kind {
	DIR_NOTES_NAME, /* the first four: struct inodes_dir */
	DIR_NOTES_LEFT,
	DIR_NOTES_PROXY,
	DIR_NOTES_REMOVED,
	DIR_NOTES_LISTING, /* ops/dir.c */
};

#define DIR_NOTES_INODE_KINDS DIR_NOTES_LISTING

/* Replaces *note, which may be NULL. An empty value leaves no note. */
void dir_notes_set(struct mountstate_note **note, enum dir_notes_kind kind,
		   uint64_t owner, struct bytes value);
void dir_notes_drop(struct mountstate_note **note);

/* A copy of the value's note->bytes bytes, and a NUL behind them. The caller
 * frees it. NULL: out of memory. */
void *dir_notes_value(const struct mountstate_note *note);

/* True: the owner exists, and has the note now. */
typedef bool dir_notes_adopt(void *ctx, struct mountstate_note *note);

/* In the next process, before any other call: offers each note, and frees all
 * records that nobody takes. adopt() must not set or drop notes. */
void dir_notes_resume(dir_notes_adopt *adopt, void *ctx);

#endif
