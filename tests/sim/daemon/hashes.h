/* A storaged that computes a wrong SHA-256, as with a fault of its memory (E5).
 *
 * The fault strikes data that begins with a mark, and only the first time that
 * any storaged hashes it. That is the node which a client has sent it to.
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_HASHES_H
#define RAFTFS_TESTS_SIM_DAEMON_HASHES_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/disk/hash.h"

#define HASHES_MARK_BYTES 16

/* Overwrite the start of data with the mark. */
void hashes_mark(uint8_t data[HASHES_MARK_BYTES]);

/* If this is a wrong hash, make it the true one and return true. */
bool hashes_correct(uint8_t sha256[HASH_BYTES]);

#endif
