/* Appends more data than one request can carry. The pieces are first sent to
 * the nodes as *deposits*, which the nodes keep but do not add to the file.
 * Then one log entry names all of them. So the append is atomic, even if other
 * nodes append meanwhile.
 *
 * A deposit that no entry names yet is dropped when its node restarts, or when
 * the members change. The request that names it then fails with NOT_STORED.
 */
#ifndef RAFTFS_CLIENT_LIB_APPEND_H
#define RAFTFS_CLIENT_LIB_APPEND_H

#include "client/lib/change.h"

/* Buffer size for the receipts that nodes return for the pieces of the largest
 * append (RAFTFS_APPEND_BYTES_MAX). */
#define APPEND_RECEIPTS_BYTES 4096u

/* Sends the data of a large append to the nodes, which store it but do not add
 * it to the file yet. The nodes return a receipt for each piece, and the
 * function writes these to `receipts`. The append request then carries the
 * receipts in place of the data. Returns PERM or INVALID if the user is not
 * root. */
RFS_MUST_USE enum rfs_err append_deposit(struct raftfs *fs,
					 const struct change_write *write,
					 struct writer *receipts);

#endif
