/* File I/O in which an unreadable sector costs only its own bytes (STORAGE.md
 * E12). Linux widens that damage in three ways:
 *
 *  - The page cache reads folios of up to 2 MiB, and fails each as a whole.
 *    On arm64 even one page can have several sectors.
 *  - A write to a part of a sector reads the rest first. So it fails for good,
 *    although the disk would replace a sector that is written whole.
 *  - A truncation into the sector can make the whole file system read-only.
 *
 * These calls differ from the system calls only at such a sector. They block,
 * and any thread may use them. The descriptor must be open for reading, and the
 * sandbox must allow @open, @close, @fadvise, @stat and @ftruncate.
 */
#ifndef RAFTFS_COMMON_OS_SECTORS_H
#define RAFTFS_COMMON_OS_SECTORS_H

#include <stdint.h>
#include <sys/types.h>

#define SECTORS_BYTES 4096

/* Like pread(2), but EIO means that the very sector at `offset` is unreadable,
 * and not one nearby. After an error, read-ahead is turned off for the
 * descriptor. */
ssize_t sectors_pread(int fd, void *data, size_t bytes, off_t offset);

/* Reads up to the end of the range or of the file. Unreadable sectors give
 * bytes of 0xff, and are added to *bad_count. After another error it returns -1
 * and sets errno. */
ssize_t sectors_read_remains(int fd, void *data, size_t bytes, off_t offset,
			     uint32_t *bad_count);

/* Like pwrite(2) and ftruncate(2), but an unreadable sector in their way is
 * first overwritten with zeros, which is logged. The file must have its own
 * checksums, so that readers notice that loss. */
ssize_t sectors_pwrite(int fd, const void *data, size_t bytes, off_t offset);
int sectors_ftruncate(int fd, off_t bytes);

/* Returns the number of sectors at which reads of this process have met EIO.
 * Each sector counts once, unless 1024 others were met before it is read
 * again. */
uint64_t sectors_bad_count(void);

/* Counts an unreadable sector that was found by other means. */
void sectors_note_bad(int fd, off_t offset);

/* These two drop the file, or a range of it, from the page cache, so that the
 * next reads come from the disk. Dirty and mapped pages stay. */
void sectors_drop_cache(int fd);
void sectors_drop_range(int fd, off_t offset, off_t bytes);

#endif
