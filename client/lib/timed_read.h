/* Reads a file whose disk may hang. Any thread. */
#ifndef RAFTFS_CLIENT_LIB_TIMED_READ_H
#define RAFTFS_CLIENT_LIB_TIMED_READ_H

#include <sys/types.h>

/* As pread(2), but it fails after half a second. Until the disk has answered
 * such a read, only data in the page cache can be read. */
ssize_t timed_read(int fd, void *to, size_t bytes, off_t offset);

#endif
