/* Saves the journal of recent file changes (core/journal/journal.h) to disk, so
 * that clients which watch for changes can continue after a restart.
 *
 *	DIR/journal	 blocks of records, each for a range of log entries
 *	DIR/journal.old	 the file before it
 *
 * Nothing is synced, and no failure is an error. A block that is missing or
 * damaged only shortens the journal, and watchers that need it are told so.
 */
#ifndef RAFTFS_STORAGED_DISK_JOURNALFILE_H
#define RAFTFS_STORAGED_DISK_JOURNALFILE_H

#include "storaged/core/journal/journal.h"

struct journalfile;

/* Loads the saved records into `journal`, which must be empty, up to the log
 * index `applied`. dir_fd and journal are borrowed. When the file has reached
 * file_bytes, a new file is begun. Returns NULL if out of memory. */
struct journalfile *journalfile_open(int dir_fd, uint64_t file_bytes,
				     struct journal *journal, uint64_t applied);
void journalfile_close(struct journalfile *file);

/* Appends the journal's new records, up to the log index `applied`, to the
 * file. Call it before the state database commits these log entries, because a
 * restart does not apply them again. If the journal was emptied, the older
 * records leave the disk. */
void journalfile_save(struct journalfile *file, uint64_t applied);

/* Removes the files of a closed journal, to free their blocks and inodes. */
void journalfile_remove(int dir_fd);

#endif
