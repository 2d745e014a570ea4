/* Tests an LMDB file that may be damaged, before storaged starts to use it.
 *
 * A child process works on a copy, so a crash, an assertion of LMDB or an
 * endless loop only gives the answer "damaged". The child checks all records
 * (lmdbcheck.h). Then it writes each record again, fills all free pages, and
 * checks once more. The second check finds damage that only writes would meet:
 * a page that is in use but listed as free has been overwritten by then.
 *
 * The test blocks and forks, so run it before storaged's sandbox forbids
 * fork().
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
