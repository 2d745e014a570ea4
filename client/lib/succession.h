/* Lets another process continue a client's work: raftfs-mount uses it for its
 * upgrade and after a crash (RESTART.md).
 *
 * After a planned hand-over, the successor goes on in the same session. After a
 * crash it opens a new one, and changes nothing until it has ended the old one.
 * So no request of the dead process takes effect after one of its successor.
 */
#ifndef RAFTFS_CLIENT_LIB_SUCCESSION_H
#define RAFTFS_CLIENT_LIB_SUCCESSION_H

#include <stdbool.h>
#include <stdint.h>

#include "client/lib/session.h"

/* Keep saved->session current from now on. Call it before any request. */
void succession_follow(struct raftfs *fs, struct succession *saved);

/* Saves the rest. All threads that use fs wait until succession_thaw(). */
void succession_freeze(struct raftfs *fs);
void succession_thaw(struct raftfs *fs);

/* Goes on in the session of a process that was frozen. */
void succession_adopt(struct raftfs *fs);

/* After a crash. Changes wait from now on, until succession_end() has
 * succeeded. Pins do not.
 */
void succession_replace(struct raftfs *fs);

/* Has the inode lost its last name? The question is asked in the predecessor's
 * session, so it does not wait for that session's delegations. */
RFS_MUST_USE enum rfs_err succession_is_unnamed(struct raftfs *fs, uint64_t ino,
						bool *is_unnamed);

/* Ends the predecessor's session, with its locks, delegations and pins. */
RFS_MUST_USE enum rfs_err succession_end(struct raftfs *fs);

#endif
