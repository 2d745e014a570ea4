/* Read-ahead of directories: the mount lists them before a program asks. Not
 * part of the interface of libraftfs. */
#ifndef RAFTFS_CLIENT_LIB_LOOK_H
#define RAFTFS_CLIENT_LIB_LOOK_H

#include "client/lib/session.h"

/* Asks for the first names of a directory, with attributes. If it returns true,
 * look_ahead_end() must follow. */
RFS_MUST_USE bool look_ahead_begin(struct raftfs *fs, uint64_t dir,
				   struct call *call);

/* Waits for the listing that look_ahead_begin() has requested. Returns false if
 * there is none, for example because another client has the exclusive right to
 * the directory (a delegation). */
RFS_MUST_USE bool look_ahead_end(struct raftfs *fs, struct call *call,
				 struct raftfs_page *page);

#endif
