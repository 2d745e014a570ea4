/* Reads a file whose disk may hang. Any thread may call it. */
#ifndef RAFTFS_CLIENT_LIB_TIMED_READ_H
#define RAFTFS_CLIENT_LIB_TIMED_READ_H

#include <sys/types.h>

/* Like pread(2), but fails after half a second. While a read that has timed out
 * still waits for the disk, later calls succeed only for data in the page
 * cache. */
ssize_t timed_read(int fd, void *to, size_t bytes, off_t offset);

#endif
