/* Listings that the mount reads before a program asks for them. Not part of the
 * interface of libraftfs. */
#ifndef RAFTFS_CLIENT_LIB_LOOK_H
#define RAFTFS_CLIENT_LIB_LOOK_H

#include "client/lib/session.h"

/* Asks for the first names of a directory, with attributes. If it returns true,
 * look_ahead_end() must follow. */
RFS_MUST_USE bool look_ahead_begin(struct raftfs *fs, uint64_t dir,
				   struct call *call);

/* Returns false if there is no page, for example because another client holds
 * the directory's delegation. */
RFS_MUST_USE bool look_ahead_end(struct raftfs *fs, struct call *call,
				 struct raftfs_page *page);

#endif
