/* Tries an LMDB file of unknown health before a start relies on it.
 *
 * A child process works on a copy, so a crash, an assertion of LMDB or an
 * endless loop only gives the answer "damaged". The child checks all records
 * (lmdbcheck.h). Then it writes each of them again, fills all free pages, and
 * checks once more. That finds damage which only writes would meet: a page that
 * is listed as free, but in use, is overwritten by then.
 *
 * Blocks and forks: call it before the sandbox forbids that.
 */
#ifndef RAFTFS_STORAGED_DISK_LMDBTRIAL_H
#define RAFTFS_STORAGED_DISK_LMDBTRIAL_H

#include "common/err.h"

/* Tries a copy of the file at `path`. The copy of a large file is made at
 * spare_path if the disk has room, and is removed afterwards. Any other copy is
 * made in memory.
 *
 * Returns OK if the file is sound, VERSION if its records have no checksums
 * (migrate.h), and NOENT if there is no file. Other errors are logged. CORRUPT
 * means that the file is damaged, or that LMDB does not know its format. Any
 * other error means that the file could not be tried.
 */
RFS_MUST_USE enum rfs_err lmdbtrial_file(const char *path,
					 const char *spare_path);

#endif
