/* Keeps disk space allocated so that a pack (a file of many small chunks) can
 * be compacted even on a full disk (STORAGE.md D16).
 *
 *	DIR/spare	an empty file with allocated blocks
 *
 * The spare becomes a pack by a rename, so no other writer can take its blocks
 * or its inode in between. Calls block; failures are not logged.
 */
#ifndef RAFTFS_STORAGED_DISK_PACKSPARE_H
#define RAFTFS_STORAGED_DISK_PACKSPARE_H

#include <stdbool.h>
#include <stdint.h>

/* Returns the bytes allocated to the spare, or 0 if there is no spare. */
uint64_t packspare_bytes(int dir_fd);

/* Makes the spare, and allocates `bytes` to it, as far as the disk has room. */
void packspare_keep(int dir_fd, uint64_t bytes);

/* Turns the spare into the empty pack of this number. On failure, returns false
 * and changes nothing. */
bool packspare_take(int dir_fd, uint32_t number);

#endif
