/* The room that the pack store keeps for one compaction (STORAGE.md D16).
 *
 *	DIR/spare	an empty file with allocated blocks
 *
 * The spare becomes a pack by a rename, so no other writer can take its blocks
 * or its inode in between. Calls block; failures are not logged.
 */
#ifndef RAFTFS_STORAGED_STORE_PACKSPARE_H
#define RAFTFS_STORAGED_STORE_PACKSPARE_H

#include <stdbool.h>
#include <stdint.h>

/* Its allocated bytes; 0: there is none. */
uint64_t packspare_bytes(int dir_fd);

/* Makes it, and allocates as many of these bytes as the disk has. */
void packspare_keep(int dir_fd, uint64_t bytes);

/* Turns it into the empty pack of this number. False: nothing has changed. */
bool packspare_take(int dir_fd, uint32_t number);

#endif
