/* The format of change files. They hold the records that have changed since the
 * last full copy of the replicated state, the "base".
 *
 *	DIR/<index>.changes   two pages for the note, then frames
 *
 * The name is the log index of the state before the first frame, in hex. A
 * frame has the changes of one transaction (changeset.h). The last frame of a
 * file is followed by the file whose name is that frame's index.
 *
 * The note says up to which frame the changes are durable, and so form a
 * checkpoint. It is written in place, so it needs no free space. It has two
 * copies, which are never written at the same time.
 *
 * Calls block; any thread. dir_fd is borrowed. Errors are not logged.
 */
#ifndef RAFTFS_STORAGED_DISK_CHANGEFILE_H
#define RAFTFS_STORAGED_DISK_CHANGEFILE_H

#include <stdint.h>

#include "common/bytes.h"
#include "common/err.h"
#include "storaged/disk/totals.h"

#define CHANGEFILE_HEAD_BYTES	    8192u
#define CHANGEFILE_FRAME_HEAD_BYTES 56u
#define CHANGEFILE_META_BYTES_MAX   1024u

/* A position between two frames in the change files, with figures about the
 * state at that point. A frame holds the changes of one transaction. */
struct changefile_mark {
	uint64_t file;
	uint64_t offset;
	uint64_t index;
	struct totals totals; /* unknown if totals.records is 0 */
	/* The approximate size of a new full copy of the state (a base). */
	uint64_t live_bytes;
	/* The approximate space that would be freed by replacing the present
	 * full copy and its change files with a new full copy. */
	uint64_t dead_bytes;
};

struct changefile_note {
	struct changefile_mark mark;
	uint32_t meta_bytes;
	/* The file system's counters and settings (struct meta), encoded. */
	uint8_t meta[CHANGEFILE_META_BYTES_MAX];
};

/* Returns the position of the first change after a full copy of the state (a
 * base) with this log index and size. */
struct changefile_mark changefile_start(uint64_t index, uint64_t base_bytes);

/* Opens the change file that begins at the log index `file`, to read and write.
 * flags may have O_CREAT and O_TRUNC; nothing is synced. Errors: NOENT, IO,
 * NOSPC. */
RFS_MUST_USE enum rfs_err changefile_open(int dir_fd, uint64_t file, int flags,
					  int *fd);

/* Removes the change files that begin at a log index below `first` or above
 * `last`. */
void changefile_keep(int dir_fd, uint64_t first, uint64_t last);

/* Writes one transaction's changed records as a frame at `from`. The caller
 * describes the state after the frame in *to, and this call sets to->file and
 * to->offset. Errors: IO, NOSPC. */
RFS_MUST_USE enum rfs_err changefile_write(int fd,
					   const struct changefile_mark *from,
					   struct bytes records,
					   struct changefile_mark *to);

/* One transaction's changes, as read from a file, with a verified checksum. The
 * descriptor and `records` are borrowed. */
struct changefile_frame {
	int fd;
	struct changefile_mark from, to;
	struct bytes records;
};

typedef enum rfs_err changefile_visit(void *ctx,
				      const struct changefile_frame *frame);

/* Calls visit() for each frame from *at until the state has the log index
 * `index`, and advances *at. visit may be NULL; its error ends the walk.
 * Errors: CORRUPT if a frame is damaged or missing; IO; NOMEM. */
RFS_MUST_USE enum rfs_err changefile_walk(int dir_fd,
					  struct changefile_mark *at,
					  uint64_t index,
					  changefile_visit *visit, void *ctx);

/* Writes and syncs the note, which says up to where the changes are durable. fd
 * must be the change file that note->mark.file names. That file has two copies
 * of the note, and *copy says which is written first. After an error, *copy
 * names the one that may be torn. Errors: IO, NOSPC. */
RFS_MUST_USE enum rfs_err
changefile_save_note(int fd, const struct changefile_note *note,
		     unsigned int *copy);

/* Loads the newest note, which says up to where the changes are durable. It
 * searches the change files that begin at the log index `first` or later. A
 * note is stored twice, and *copy is set to the copy that must be overwritten
 * first. Returns NOENT if there is no note, and IO if a file could not be
 * opened. */
RFS_MUST_USE enum rfs_err changefile_load_note(int dir_fd, uint64_t first,
					       struct changefile_note *note,
					       unsigned int *copy);

/* Returns true if the newest checkpoint record (note) has this log index, and
 * one of its two copies is damaged on the disk. */
bool changefile_has_bad_note(int dir_fd, uint64_t first, uint64_t index);

#endif
