/* The data of an append that is larger than a request. Its pieces are sent
 * first, as deposits, and then one entry of the log names them all. So the
 * append is atomic, even if other nodes append meanwhile.
 *
 * The cluster drops deposits that no entry names when their node restarts, or
 * when the members change. The request that names them then fails with
 * NOT_STORED.
 */
#ifndef RAFTFS_CLIENT_LIB_APPEND_H
#define RAFTFS_CLIENT_LIB_APPEND_H

#include "client/lib/change.h"

/* Room for the receipts of RAFTFS_APPEND_BYTES_MAX. */
#define APPEND_RECEIPTS_BYTES 4096u

/* Sends the write's data as deposits, and writes the receipts that name them.
 * Returns PERM or INVALID if the user is not root. */
RFS_MUST_USE enum rfs_err append_deposit(struct raftfs *fs,
					 const struct change_write *write,
					 struct writer *receipts);

#endif
