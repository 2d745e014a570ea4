/* Keeps the journal (core/journal/journal.h) across restarts.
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

/* Fills an empty journal up to the applied index of the state. dir_fd and
 * journal are borrowed. A new file begins after file_bytes. Returns NULL if out
 * of memory. */
struct journalfile *journalfile_open(int dir_fd, uint64_t file_bytes,
				     struct journal *journal, uint64_t applied);
void journalfile_close(struct journalfile *file);

/* Append up to this index. Call it before the state commits these entries: a
 * restart does not apply them again. */
void journalfile_save(struct journalfile *file, uint64_t applied);

/* Removes the files of a closed journal, to free their blocks and inodes. */
void journalfile_remove(int dir_fd);

#endif
