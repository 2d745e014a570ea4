/* The format of change files: the changed records that follow a base.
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

/* A place between two frames, and the state there. */
struct changefile_mark {
	uint64_t file;
	uint64_t offset;
	uint64_t index;
	struct totals totals; /* unknown if totals.records is 0 */
	uint64_t live_bytes;  /* about the size of a new base */
	uint64_t dead_bytes;  /* about what a new base would free */
};

struct changefile_note {
	struct changefile_mark mark;
	uint32_t meta_bytes;
	uint8_t meta[CHANGEFILE_META_BYTES_MAX]; /* the state's meta record */
};

/* The place that follows a base of this index and size. */
struct changefile_mark changefile_start(uint64_t index, uint64_t base_bytes);

/* Opens a file to read and write. flags may have O_CREAT and O_TRUNC; nothing
 * is synced. Errors: NOENT, IO, NOSPC. */
RFS_MUST_USE enum rfs_err changefile_open(int dir_fd, uint64_t file, int flags,
					  int *fd);

/* Removes the files before `first` and after `last`. */
void changefile_keep(int dir_fd, uint64_t first, uint64_t last);

/* Writes a frame at `from`. The caller describes the state after the frame in
 * *to, and this call sets to->file and to->offset. Errors: IO, NOSPC. */
RFS_MUST_USE enum rfs_err changefile_write(int fd,
					   const struct changefile_mark *from,
					   struct bytes records,
					   struct changefile_mark *to);

/* A frame with a right checksum. All of it is borrowed. */
struct changefile_frame {
	int fd;
	struct changefile_mark from, to;
	struct bytes records;
};

typedef enum rfs_err changefile_visit(void *ctx,
				      const struct changefile_frame *frame);

/* Visits the frames from *at up to the state of that log index, and moves *at.
 * visit may be NULL; its error ends the walk. Errors: CORRUPT if a frame is
 * damaged or missing; IO; NOMEM. */
RFS_MUST_USE enum rfs_err changefile_walk(int dir_fd,
					  struct changefile_mark *at,
					  uint64_t index,
					  changefile_visit *visit, void *ctx);

/* Makes the note durable in fd, the file of its mark. *copy says which copy is
 * written first; after an error, it names the one that may be torn. Errors: IO,
 * NOSPC. */
RFS_MUST_USE enum rfs_err
changefile_save_note(int fd, const struct changefile_note *note,
		     unsigned int *copy);

/* Loads the newest note in the files from `first` on, and sets *copy to the
 * copy that must be written first. Returns NOENT if there is no note, and IO if
 * a file could not be opened. */
RFS_MUST_USE enum rfs_err changefile_load_note(int dir_fd, uint64_t first,
					       struct changefile_note *note,
					       unsigned int *copy);

/* Returns true if the newest note has this log index, and one of its two copies
 * is bad on the disk. */
bool changefile_has_bad_note(int dir_fd, uint64_t first, uint64_t index);

#endif
