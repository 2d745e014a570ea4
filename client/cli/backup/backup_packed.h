/* Recognizes a backup that the user has compressed or encrypted. raftfs needs
 * it unpacked, in a file or through a pipe. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_PACKED_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_PACKED_H

#include <stdbool.h>

/* Returns "compressed", "encrypted" or NULL. If the path does not exist, it
 * looks for PATH.gz and similar names. */
const char *backup_packed_state(const char *path);

/* If the backup is compressed or encrypted, prints the command that unpacks it
 * and returns true. */
bool backup_packed_say(const char *path);

#endif
