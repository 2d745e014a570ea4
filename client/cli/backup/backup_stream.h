/* Backups that arrive on standard input or through a pipe. Their readers need
 * random access, so each stream is first copied into a temporary file without a
 * name. That file lasts until the process ends. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_STREAM_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_STREAM_H

#include <stdbool.h>

/* Returns true if the operand is "-", or a pipe such as the shell's <(...). A
 * FIFO with a name is no stream, because it might never get a writer. */
bool backup_stream_is(const char *operand);

/* Reads a stream to its end, and keeps a pointer to `operand`. Prints the error
 * and returns false on failure. */
bool backup_stream_save(const char *operand);

/* Returns the path of the stream's copy, or `operand` itself if it is no saved
 * stream. */
const char *backup_stream_path(const char *operand);

#endif
