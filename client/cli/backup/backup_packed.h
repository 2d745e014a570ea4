/* Recognizes a backup that was compressed or encrypted. A backup is not read in
 * order, so the user has to unpack it, on a disk that has the room. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_PACKED_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_PACKED_H

#include <stdbool.h>

/* "compressed", "encrypted" or NULL. If the path does not exist, the answer is
 * about PATH.gz and the like. */
const char *backup_packed_state(const char *path);

/* The same; if true, the cause and the command that helps are reported. */
bool backup_packed_say(const char *path);

#endif
