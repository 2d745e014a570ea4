/* Unreadable sectors on the disks of storaged, as Linux shows them: a read
 * stops before one and then fails, and so does a write to a part of one.
 * Writing it whole, or cutting it off, repairs it. Other readers see garbage
 * there. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_BADSECTORS_H
#define RAFTFS_TESTS_SIM_DAEMON_BADSECTORS_H

#include <stdbool.h>
#include <sys/types.h>

/* fd is borrowed, and open to read and write. offset lies in the file. */
void badsectors_add(int fd, off_t offset);

/* True: errno is EIO. */
bool badsectors_refuse_write(int fd, size_t bytes, off_t offset);

#endif
