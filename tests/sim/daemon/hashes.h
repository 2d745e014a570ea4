/* Makes a storaged compute a wrong SHA-256, as after a fault of its memory. The
 * cluster must correct such a hash from the copies of the data (STORAGE.md E5).
 *
 * The fault strikes only data that begins with a special mark, and only the
 * first time that any storaged hashes that data. So it strikes the node that
 * received the data from the client.
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_HASHES_H
#define RAFTFS_TESTS_SIM_DAEMON_HASHES_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/disk/hash.h"

#define HASHES_MARK_BYTES 16

/* Overwrites the start of `data` with the mark that makes its first hash wrong.
 */
void hashes_mark(uint8_t data[HASHES_MARK_BYTES]);

/* If sha256 is one of the wrong hashes, corrects it and returns true. */
bool hashes_correct(uint8_t sha256[HASH_BYTES]);

#endif
