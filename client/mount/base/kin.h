/* Finds out which processes belong to one job: the ancestors of a process, and
 * the processes that have inherited an open file description.
 *
 * The answers come from /proc, and send no request to any file system.
 * Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_KIN_H
#define RAFTFS_CLIENT_MOUNT_BASE_KIN_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* A walk towards process 1 ends after so many steps. Answers of different ages
 * could form a cycle. */
#define KIN_GENERATIONS 128u

/* These return the thread's process and the process's parent, or 0 if the mount
 * sees none. The answers may be a second old. */
pid_t kin_process(pid_t thread);
pid_t kin_parent(pid_t process);

/* Returns true if `process` is `ancestor`, or one of its descendants. */
bool kin_descends(pid_t process, pid_t ancestor);

/* Returns true if the process has the inode open, although neither it nor a
 * living ancestor has opened it. A daemon gets its descriptors in this way. The
 * call reads all descriptors of the process. */
bool kin_has_inherited(pid_t process, uint64_t ino);

/* Returns a process for which kin_has_inherited() is true, or 0. The call reads
 * all descriptors of the host. */
pid_t kin_find_heir(uint64_t ino);

/* Returns true if the process serves files to other hosts, so that its locks
 * belong to many users. */
bool kin_is_file_server(pid_t process);

#endif
