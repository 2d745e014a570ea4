/* Frees the dead space of a sealed pack in place. That needs no free byte and
 * no free inode (STORAGE.md D16).
 *
 *	before		A . . B . C D E
 *	first trim	A E D B C C D E		copies the last ones to gaps
 *	second trim	A E D B C		frees their old places
 *
 * Each trim punches holes into the remaining gaps and cuts the dead end off. No
 * trim changes a byte of a record that it was given.
 */
#ifndef RAFTFS_STORAGED_STORE_PACKTRIM_H
#define RAFTFS_STORAGED_STORE_PACKTRIM_H

#include "storaged/store/packindex.h"

/* places: the live records, ascending by offset. On OK the pack is durable, and
 * each place has the offset to use from now on. After an error the old offsets
 * hold. IO, NOSPC, NOMEM (not logged). Blocks; any thread. */
RFS_MUST_USE enum rfs_err packtrim_run(int fd, struct pack_place *places,
				       uint32_t count, bool may_copy);

#endif
