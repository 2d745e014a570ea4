/* Applies a MODE argument of chmod(1), such as "640", "u+x,go-w", "a=rX" or
 * "g=u". No I/O. */
#ifndef RAFTFS_CLIENT_CLI_FILES_MODE_CHANGE_H
#define RAFTFS_CLIENT_CLI_FILES_MODE_CHANGE_H

#include <stdbool.h>
#include <stdint.h>

/* Changes the permissions in *mode, which also has the file's type. A clause
 * that names no users leaves out the bits of umask. As with GNU chmod, a
 * directory keeps its set-ID bits unless the text names them, or is a number of
 * five digits. Returns false if the text is not a valid mode; that does not
 * depend on *mode. */
bool mode_change(const char *text, uint32_t umask, uint32_t *mode);

#endif
