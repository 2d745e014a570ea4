/* Unreadable sectors on the disks of storaged, as Linux shows them: a read
 * stops before a bad sector and then fails, and a write to a part of that
 * sector fails too. Writing the whole sector, or truncating it away, repairs
 * it. Other readers see garbage there. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_BADSECTORS_H
#define RAFTFS_TESTS_SIM_DAEMON_BADSECTORS_H

#include <stdbool.h>
#include <sys/types.h>

/* Makes the sector at `offset` unreadable. The offset must lie in the file. fd
 * is borrowed, and must be open for reading and writing. */
void badsectors_add(int fd, off_t offset);

/* Returns true, with errno EIO, if the write covers only a part of a bad
 * sector. */
bool badsectors_refuse_write(int fd, size_t bytes, off_t offset);

#endif
